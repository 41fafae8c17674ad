/** The rules by which 0.4.0 suspected a loss. They remain only because that release exported them. */
import type { PeerId } from '../base/block.ts'

/** The fewest copies that any retained block should have. Each name and pin has its own factor. */
export function lowestReplicas(
  networkReplicas: number,
  refs: readonly { root?: unknown; replicas: number }[]
): number {
  return refs
    .filter(({ root }) => root !== undefined)
    .reduce((lowest, { replicas }) => Math.min(lowest, replicas), networkReplicas)
}

/** Compares the nodes that were offline or forgotten at two consecutive healthy surveys. */
export function mayHaveLostBlocks(
  absentBefore: ReadonlySet<PeerId>,
  absentNow: ReadonlySet<PeerId>,
  replicas: number
): boolean {
  return [...absentNow].filter((id) => !absentBefore.has(id)).length >= replicas
}
