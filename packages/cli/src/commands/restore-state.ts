/**
 * Choice of the state that `cairn restore NAME` restores. A backup without a quorum saves its state and
 * leaves the name behind, so the states decide. They are pins, which any machine of their owner can list.
 */
import { type Client, putFacts, type Ref } from '@cairn/client'
import { backupReportOf, CairnError } from '@cairn/core'
import { isInFuture } from '../local/retention.ts'
import { safe } from '../output/format.ts'
import type { Session } from '../session/session.ts'
import { backupRef } from '../trees/backup-record.ts'
import {
  allBackups,
  type BackupState,
  isDecrypted,
  latestState,
  originalOf,
  parseNameAtState
} from '../trees/backup-states.ts'

/** A title has whole seconds. */
const TITLE_RESOLUTION_MS = 1_000

/** Replaces the name of a backup by the title of its latest state, if the name is behind. */
export async function withLatestState(session: Session, what: string): Promise<string> {
  if (/^\s*https?:/i.test(what) || parseNameAtState(what) !== undefined) return what
  const { out, signal } = session
  const client = await session.client()
  const backups = await allBackups(client, signal)
  const name = await backupNameIn(client, what, [...backups.keys()], signal)
  if (name === undefined) return what
  // A pin with a lifetime is a version that a put has replaced.
  const states = (backups.get(name) ?? []).filter(({ lifetimeMs }) => lifetimeMs === 0)
  const latest = latestState(states, Date.now())
  if (latest === undefined) return what
  const { ref, hasQuorum } = await readName(client, name, signal)
  const isBehind = isBehindState(ref, latest, states)
  if (!hasQuorum) {
    const chosen = isBehind || latest.root.equals(ref?.root) ? latest.name : name
    out.warn(
      `restoring ${safe(chosen)}, the latest state that the online nodes know.\n` +
        `  The name ${safe(name)} has no quorum, so an offline node may have a later one.`
    )
  } else if (isBehind)
    out.info(`Restoring ${safe(latest.name)}: the name does not point to this latest state yet.`)
  return isBehind ? latest.name + what.slice(name.length) : what
}

/** As in other commands, an exact match wins, and otherwise the shortest name that is a prefix. */
async function backupNameIn(
  client: Client,
  what: string,
  names: readonly string[],
  signal: AbortSignal
): Promise<string | undefined> {
  const prefixes = names
    .filter((name) => `${what}/`.startsWith(`${name}/`))
    .sort((a, b) => a.length - b.length)
  const name = prefixes.includes(what) ? what : prefixes[0]
  if (name === undefined || name === what) return name
  const resolved = await client.meant(what, { signal }).catch((error: unknown) => {
    if (!CairnError.is(error, 'NOT_FOUND') && !CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
  })
  const found = resolved?.ref?.name ?? name
  return prefixes.includes(found) ? found : undefined
}

async function readName(
  client: Client,
  name: string,
  signal: AbortSignal
): Promise<{ ref: Ref | undefined; hasQuorum: boolean }> {
  try {
    return { ref: await client.refs.get(name, { latest: true, signal }), hasQuorum: true }
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return { ref: undefined, hasQuorum: true }
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    return { ref: await backupRef(client, name, signal), hasQuorum: false }
  }
}

/** A name that points to no state is behind only if it was written before the latest state was saved. */
function isBehindState(ref: Ref | undefined, latest: BackupState, states: readonly BackupState[]): boolean {
  if (ref?.root === undefined) return true
  if (isDecrypted(ref) && !isDecrypted(latest)) return false // another person's backup
  if (states.some(({ root }) => root.equals(ref.root)))
    return !latest.root.equals(ref.root) && !wasSetBack(ref, latest, states)
  const writtenMs = backupReportOf(ref)?.atMs ?? putFacts(ref)?.putMs
  const savedMs = Math.min(latest.createdMs, latest.atMs + TITLE_RESOLUTION_MS)
  return writtenMs !== undefined && (writtenMs < savedMs || isInFuture(writtenMs, Date.now()))
}

/** Whether the name has pointed to the latest state before, so that a user has chosen an earlier one. */
function wasSetBack({ history }: Ref, latest: BackupState, states: readonly BackupState[]): boolean {
  // If the files have returned to an older content, the history may show that older state.
  const original = originalOf(latest, states)
  const hasReturned = states.some(
    (one) => one.root.equals(latest.root) && originalOf(one, states) !== original
  )
  return !hasReturned && history.some(({ root }) => latest.root.equals(root))
}
