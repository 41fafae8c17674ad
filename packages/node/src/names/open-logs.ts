/** The view of names on the logs of buckets: a root has all objects only once its log is closed. */
import { CairnError, mayInline } from '@cairn/core'
import type { RefView } from '../api/refs.ts'
import { within } from '../base/within.ts'
import type { BucketLogs, LogCloser } from '../shell/subsystems.ts'
import { reportSpace } from './inline-commit.ts'
import { hasOpenLog } from './log-marks.ts'
import { getRef } from './ref-reads.ts'
import { type State, votersOnline } from './ref-state.ts'

/** Time that a stopping node spends on closing its logs, at most, ms. */
const STOP_MS = 2_000

export function createBucketLogs({ shell, files }: State): BucketLogs {
  const { promise: closer, resolve: attach } = Promise.withResolvers<LogCloser>()
  let attached: LogCloser | undefined
  /** A log that stays open is closed by the next request, or by its other members. */
  const closeThen = async ({ closeAll }: LogCloser, end: () => Promise<void>): Promise<void> => {
    await within(STOP_MS, Promise.allSettled([closeAll()]))
    await end()
  }
  return {
    attach(logs) {
      attached = logs
      attach(logs)
    },
    close: async (name) => (await closer).close(name),
    closeAll: async () => (shell().claimer.shared ? (await closer).closeAll() : undefined),
    stop: (end) => (attached?.hasLogs() === true ? closeThen(attached, end) : end()),
    journal: {
      ...files.logs,
      logBlocks: files.logBlocks,
      releaseBlocks: files.releaseBlocks,
      hasSpace() {
        reportSpace(shell(), files)
        return shell().core.refs.inline.hasSpace
      },
      haveAllSpace: () => mayInline(shell().core, [])
    }
  }
}

/**
 * A record with all writes that were acknowledged before. It may name a later log. Without `latest`, a bucket
 * that has no quorum is returned as of its last checkpoint.
 */
export async function withClosedLog(state: State, found: RefView | undefined, latest: boolean) {
  if (found === undefined || !hasOpenLog(state, found)) return found
  const { online, voters } = votersOnline(state.shell(), found)
  if (!latest && 2 * online <= voters) return found
  try {
    await state.shell().refs.logs.close(found.name)
    return await getRef(state, found, true)
  } catch (error) {
    if (latest || !CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    return found
  }
}
