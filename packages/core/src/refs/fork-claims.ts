/** The collector of a name also claims the blocks of its forks, which another node may have released. */
import type { RefGc, RefGcAction } from './gc-state.ts'
import type { RefEntry } from './rules/entry.ts'
import type { RefRecord } from './rules/record.ts'

/**
 * Least interval between two claims on the same forks, ms. They are repeated after each later record, whose
 * tombstones may come from a node that has not learned of the forks. Well within the grace period.
 */
const FORKS_RECLAIM_MS = 120_000

export function claimForks(state: RefGc, best: RefRecord, entry: RefEntry, nowMs: number): RefGcAction[] {
  const forks = entry.forks.map(({ record }) => record)
  const hashes = forks.map(({ hash }) => hash).join()
  const last = state.forks.get(best.id)
  if (last?.forks === hashes && (last.above === best.hash || nowMs < last.retryAtMs)) return []
  state.forks.set(best.id, { forks: hashes, above: best.hash, retryAtMs: Number.POSITIVE_INFINITY })
  return [{ type: 'claim-forks', best, forks }]
}

export interface ForksClaimed {
  id: string
  /** Whether all their blocks were found and claimed. Others may be on a node that is still offline. */
  complete: boolean
}

export function onForksClaimed(state: RefGc, { id, complete }: ForksClaimed, nowMs: number): void {
  const claims = state.forks.get(id)
  if (claims === undefined) return
  claims.retryAtMs = nowMs + FORKS_RECLAIM_MS
  if (!complete) claims.above = undefined
}
