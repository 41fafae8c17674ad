/**
 * Release of what a name no longer retains. A root is released for one of two reasons: the name's history has
 * it, or this node's log has it. Only a final record releases, because any other may still be superseded.
 */
import {
  claimsToAbandon,
  claimsToEnd,
  collectionHorizon,
  includesRoot,
  type LoggedRoot,
  type RefRecord,
  rootsAboveHorizon,
  toHex
} from '@cairn/core'
import type { OnWork } from '../api/node.ts'
import type { FinalRecords } from '../shell/names.ts'
import { handOverRoots } from './collector-handover.ts'
import type { ClaimsState } from './state.ts'
import { nameClaimer } from './trees.ts'

/** Whether some roots are left until the name's collection horizon has passed them. */
export interface Released {
  readonly waitsForHorizon: boolean
}

interface ReleaseOptions {
  /** The name's lifetime has ended, so it retains nothing. */
  readonly expired?: boolean
  readonly onProgress?: OnWork | undefined
}

/** Ends the claims on the roots in a record's history that neither it nor a fork retains. */
export async function releaseRecord(
  state: ClaimsState,
  record: RefRecord,
  { expired = false, onProgress }: ReleaseOptions = {}
): Promise<Released> {
  const { shell, tombstones, fallbacks } = state
  const forks = (shell.core.refs.table.stored.get(record.id)?.entry.forks ?? []).map((fork) => fork.record)
  const plans = claimsToEnd(nameClaimer(shell), record, expired, forks)
  if (record.root === undefined || expired) {
    await fallbacks.drop(record, async (dropped) => {
      for (const plan of plans) await tombstones.end({ ...plan, unfinished: dropped }, onProgress)
    })
    return { waitsForHorizon: false }
  }
  const [plan] = plans
  if (plan === undefined) return { waitsForHorizon: false } // a pin that relies on the claims of its upload
  // Also if nothing is released yet: other nodes must know the fallbacks before this one can be lost.
  await fallbacks.review(record)
  const released = await releaseHistory(state, { best: record, forks }, plan.roots)
  await fallbacks.freeDeleted(record, forks)
  return released
}

/**
 * A history has up to 16 roots, and each costs a lookup on its holders. Without a shared key, a node logs
 * every root that it claims, also one that returns. So a root of the history needs only one release.
 */
async function releaseHistory(
  state: ClaimsState,
  records: FinalRecords,
  history: readonly Uint8Array[]
): Promise<Released> {
  const { shell, releasedHistories } = state
  const { id } = records.best
  const finished = releasedHistories.get(id) ?? []
  const unfinished = history.filter((root) => !includesRoot(finished, root))
  const released = await releaseLoggedRoots(state, records, unfinished)
  const isFinished = !shell.claimer.shared && !released.waitsForHorizon && records.forks.length === 0
  if (isFinished) releasedHistories.set(id, history)
  else releasedHistories.delete(id)
  return released
}

/**
 * Ends the claims on the logged roots that the records do not retain: those of failed proposals, and of
 * states that have been replaced.
 * @param history further roots to release, newest first
 */
export async function releaseLoggedRoots(
  state: ClaimsState,
  records: FinalRecords,
  history: readonly Uint8Array[] = []
): Promise<Released> {
  const { claimedRoots } = state
  const { best } = records
  const horizon = collectionHorizon(best)
  // These roots may leave the history before the horizon passes them.
  await claimedRoots.takeOver(best, rootsAboveHorizon(best))
  if (claimedRoots.waitingAt.get(best.id) === horizon) return { waitsForHorizon: true }
  await releaseBacklog(state, records)

  const logged = await claimedRoots.locked(best.id, (log) => log.read())
  const plan = planOf(state, records, logged)
  const roots = [...plan.tombstones.roots, ...history.toReversed()]
  // Updates may run meanwhile: their claims have a later sequence than these tombstones.
  const isReleased = roots.length === 0 || (await handOverRoots(state, { ...plan.tombstones, roots }, best))
  if (!isReleased) return { waitsForHorizon: false }

  await claimedRoots.locked(best.id, async (log) => {
    const current = await log.read()
    const rest = withoutRoots(current, withoutRoots(logged, plan.remaining))
    if (rest.length < current.length) await log.replace(rest)
    if (plan.isFinished && current.length === logged.length) claimedRoots.setFinished(best.id)
  })
  if (plan.isDeferred) claimedRoots.waitingAt.set(best.id, horizon)
  else claimedRoots.waitingAt.delete(best.id)
  return { waitsForHorizon: plan.isDeferred }
}

/** The roots of the backlog that cannot be released yet return to the log. */
function releaseBacklog(state: ClaimsState, records: FinalRecords): Promise<void> {
  const { best } = records
  return state.claimedRoots.drainBacklog(best.id, async (oldest) => {
    const { tombstones, remaining } = planOf(state, records, oldest)
    const isReleased = tombstones.roots.length === 0 || (await handOverRoots(state, tombstones, best))
    await state.claimedRoots.locked(best.id, (log) => log.append(isReleased ? remaining : oldest))
  })
}

function planOf({ shell }: ClaimsState, records: FinalRecords, logged: readonly LoggedRoot[]) {
  return claimsToAbandon(nameClaimer(shell), records, logged)
}

/** The entries of a log that are not among `removed`. */
function withoutRoots(logged: readonly LoggedRoot[], removed: readonly LoggedRoot[]): LoggedRoot[] {
  const keyOf = ({ root, sequence }: LoggedRoot) => `${toHex(root)} ${sequence}`
  const keys = new Set(removed.map(keyOf))
  return logged.filter((one) => !keys.has(keyOf(one)))
}
