/**
 * The places that changed here recently. Holders summarise a write at different moments, so a difference in
 * such a place is no evidence of a missing replica. `../safety/recount.ts` reads the stores to decide.
 */
import type { Partition } from '../placement/partition.ts'
import { REST_MS_PER_PARTITION } from './scheduler.ts'
import type { Reconciler } from './state.ts'

/** Time until anti-entropy has compared a change under load, ms. Summaries alone may be 8 s late. */
const RECENT_MS = 30_000
/**
 * Additional time per place, ms. When all of them change, a full pass takes eight rounds with each of about
 * five peers, with a pause after each round.
 */
const PASS_MS_PER_PARTITION = 8 * 5 * REST_MS_PER_PARTITION

function windowMs({ mine }: Reconciler): number {
  return RECENT_MS + PASS_MS_PER_PARTITION * mine.size
}

/** When the place last changed. Undefined if that was long ago, or before the last change of placement. */
export function recentChangeMs(state: Reconciler, partition: Partition, nowMs: number): number | undefined {
  const atMs = state.recent.get(partition)
  return atMs !== undefined && nowMs < atMs + windowMs(state) ? atMs : undefined
}

export function recordChange({ recent }: Reconciler, partition: Partition, nowMs: number): void {
  recent.delete(partition)
  recent.set(partition, nowMs)
}

export function expireChanges(state: Reconciler, nowMs: number): void {
  for (const [partition, atMs] of state.recent) {
    if (nowMs < atMs + windowMs(state)) return // ordered oldest first
    state.recent.delete(partition)
  }
}
