/** The peers from which this node is repairing blocks, and the measured rate of each. */
import type { PeerId } from '../base/block.ts'
import { arrivingFrom, isLineBound } from './fetch-progress.ts'
import type { Fetches } from './fetch-state.ts'
import { rateOf } from './throughput.ts'

/** The fastest first. Empty once no block is wanted, although a meter remembers its last window. */
export function repairSources(fetches: Fetches, nowMs: number): { peer: PeerId; bytesPerSecond: number }[] {
  if (fetches.wants.byKey.size === 0) return []
  // On a slow line the completed blocks lag far behind, so the arriving bytes count, as they do for the ETA.
  const { byKey, reads } = fetches.wants
  const countsArrivals = byKey.size > reads.size && isLineBound(fetches, nowMs)
  return [...fetches.loads]
    .map(([peer, load]) => {
      const arriving = countsArrivals ? Math.round(1_000 * arrivingFrom(load, nowMs)) : 0
      return { peer, bytesPerSecond: arriving || rateOf(load.repaired, nowMs) }
    })
    .filter(({ bytesPerSecond }) => bytesPerSecond > 0)
    .sort((a, b) => b.bytesPerSecond - a.bytesPerSecond)
}
