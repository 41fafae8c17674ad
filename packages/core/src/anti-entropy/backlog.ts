/**
 * The backlog: the bytes that this member lacks in the partitions that it holds, estimated from the summaries
 * of its peers. A nearly full member clears a small backlog, because deferring it would save little space.
 */
import type { Holders } from '../placement/holders.ts'
import type { Partition } from '../placement/partition.ts'
import type { Reconciler } from './state.ts'

/** The largest small backlog, as a share of the capacity. It leaves four fifths of the headroom free. */
const SMALL_BACKLOG_PERCENT = 2
/** How long an estimate serves, ms. Each reads all differences, and a round asks for hundreds. */
const ESTIMATE_MS = 1_000

export function isBacklogSmall({ self, mine, peers }: Reconciler, { standing }: Holders): boolean {
  const lacking = new Map<Partition, number>()
  for (const { differing } of peers.values()) {
    for (const [partition, theirs] of differing) {
      const bytes = (theirs?.bytes ?? 0) - (mine.get(partition)?.bytes ?? 0)
      if (bytes > (lacking.get(partition) ?? 0)) lacking.set(partition, bytes)
    }
  }
  const backlogBytes = [...lacking.values()].reduce((sum, bytes) => sum + bytes, 0)
  return 100 * backlogBytes <= SMALL_BACKLOG_PERCENT * (standing.get(self)?.capacity ?? 0)
}

/** Like `isBacklogSmall`, but by a recent estimate if there is one. */
export function wasBacklogSmall(state: Reconciler, holders: Holders, nowMs: number): boolean {
  if (nowMs >= state.backlog.untilMs)
    state.backlog = { isSmall: isBacklogSmall(state, holders), untilMs: nowMs + ESTIMATE_MS }
  return state.backlog.isSmall
}
