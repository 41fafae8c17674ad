/** The peers from which this node is repairing blocks, and the measured rate of each. */
import type { PeerId } from '../base/block.ts'
import type { Fetches } from './fetch-state.ts'
import { rateOf } from './throughput.ts'

/** The fastest first. Empty once no block is wanted, although a meter remembers its last window. */
export function repairSources(fetches: Fetches, nowMs: number): { peer: PeerId; bytesPerSecond: number }[] {
  if (fetches.wants.byKey.size === 0) return []
  return [...fetches.loads]
    .map(([peer, { repaired }]) => ({ peer, bytesPerSecond: rateOf(repaired, nowMs) }))
    .filter(({ bytesPerSecond }) => bytesPerSecond > 0)
    .sort((a, b) => b.bytesPerSecond - a.bytesPerSecond)
}
