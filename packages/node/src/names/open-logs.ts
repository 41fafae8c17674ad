/** The view of names on the logs of buckets: a root has all objects only after a checkpoint. */
import { runTask } from '@cairn/blocks'
import { CairnError, distancesOf, facetsOf, type LogHeader, type RefRecord } from '@cairn/core'
import type { RefView } from '../api/refs.ts'
import { within } from '../base/within.ts'
import type { RefFiles } from '../home/ref-files.ts'
import type { AttachedLog, BucketLogs } from '../shell/names.ts'
import { hasOpenLog } from './log-headers.ts'
import { hasPayloadSpace } from './payload-space.ts'
import { getRef } from './ref-reads.ts'
import { type RefsComponents, type RefsState, votersOnline } from './ref-state.ts'

/** Time that a stopping node spends on closing its logs, at most, ms. */
const STOP_MS = 2_000
/** Wait for a checkpoint in a read that needs no quorum, ms. */
const CHECKPOINT_MS = 3_000
/** Logs that one listing checks. Further buckets are listed as of their last checkpoint. */
const LISTED_LOGS_MAX = 32

export function createBucketLogs(shell: RefsComponents, files: RefFiles): BucketLogs {
  const { promise: attached, resolve } = Promise.withResolvers<AttachedLog>()
  let log: AttachedLog | undefined
  const closeAll = async () => (shell.claimer.shared ? await runTask((await attached).closeAll()) : undefined)
  return {
    attached,
    closeAll,
    attach(one) {
      log = one
      resolve(one)
    },
    // A log that stays open is closed by its other members, or at the next start.
    stop: (end) =>
      log?.hasLogs() === true ? within(STOP_MS, Promise.allSettled([closeAll()])).then(() => end()) : end(),
    journal: {
      ...files.logs,
      logBlocks: files.logBlocks,
      releaseBlocks: files.releaseBlocks,
      hasSpace: () => hasPayloadSpace(shell, files)
    }
  }
}

/** A record with all acknowledged writes. Without `latest`, it may be that of the last checkpoint. */
export async function withLogFolded(state: RefsState, found: RefView | undefined, latest: boolean) {
  if (found === undefined || !hasOpenLog(state.shell, found)) return found
  return latest ? await readFolded(state, found) : ((await tryReadFolded(state, found)) ?? found)
}

/** Lists names again if some had entries in their logs. */
export async function listFolded<Listing>(
  state: RefsState,
  list: () => Promise<Listing>,
  recordsOf: (listing: Listing) => readonly LoggedRef[]
): Promise<Listing> {
  const listing = await list()
  const open = recordsOf(listing).filter((record) => hasOpenLog(state.shell, record))
  if (open.length === 0) return listing
  const { seemsFolded } = await state.shell.refs.logs.attached
  const unsure = open
    .filter(({ metadata }) => !seemsFolded(facetsOf(metadata).bucket?.log as LogHeader))
    .slice(0, LISTED_LOGS_MAX)
  const hasChanged = async (one: LoggedRef) => ((await tryReadFolded(state, one)) ?? one).hash !== one.hash
  return (await Promise.all(unsure.map(hasChanged))).includes(true) ? await list() : listing
}

type LoggedRef = Pick<RefRecord | RefView, 'owner' | 'name' | 'hash' | 'metadata'>

async function readFolded(state: RefsState, ref: LoggedRef): Promise<RefView | undefined> {
  await runTask((await state.shell.refs.logs.attached).checkpoint(ref.name))
  return await getRef(state, ref, true)
}

/** Undefined if there seems to be no need, or the checkpoint fails. */
async function tryReadFolded(state: RefsState, ref: LoggedRef): Promise<RefView | undefined> {
  const { shell } = state
  const { online, voters } = votersOnline(shell, ref)
  const { seemsFolded } = await shell.refs.logs.attached
  if (2 * online <= voters || seemsFolded(facetsOf(ref.metadata).bucket?.log as LogHeader)) return undefined
  const reading = readFolded(state, ref).catch((error: unknown) => {
    if (CairnError.is(error)) return undefined // a read with `latest` reports it
    throw error
  })
  return await within(CHECKPOINT_MS + distancesOf(shell.core).slackMs(), reading)
}
