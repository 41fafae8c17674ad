/**
 * Leak detection: counts a node's unfinished operations by kind. In a quiescent network every count must
 * reach 0.
 */
import type { Core } from '@cairn/core'

/** Counts a core's unfinished operations. In a quiescent network each count is 0. */
export function pendingOf({ fetches, writes, reconciler, surveys, gc }: Core): Record<string, number> {
  const { surplus, claiming, collecting } = gc
  const { trims } = surplus
  const loads = [...fetches.loads.values()].map((load) => load.pending + load.reported)
  return {
    wants: fetches.wants.byKey.size,
    fetches: fetches.transfers.size,
    repairing: fetches.repairing,
    asked: Math.max(0, ...loads),
    puts: writes.puts.size,
    sends: writes.transfers.size,
    pages: reconciler.listings.served.size,
    lookups: reconciler.listings.lookups.size,
    surveys: surveys.open.size + surveys.lookups.open.size,
    attempts: trims.attempts.size + trims.copies.size,
    checks: trims.checks.size,
    claims: claiming.waiting.size + claiming.taking.size + claiming.notices.size,
    ended: collecting.scan.known.size + collecting.queried.size + collecting.queries.size
  }
}
