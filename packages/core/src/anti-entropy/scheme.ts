/**
 * Choice of the fingerprint scheme: `sum` while every online member supports it, otherwise `sorted`. Members
 * switch at different moments, so a round names its scheme, and a member that has the other one ignores it.
 * A switch changes no block, and so leaves intact what is known about the peers' replicas.
 */
import type { PeerId } from '../base/block.ts'
import type { SlotSummary } from '../claims/fingerprint.ts'
import { partitionOf } from '../placement/partition.ts'
import type { CompareAction } from './messages.ts'
import { forgetKnown } from './round.ts'
import { type Reconciler, setSummary } from './state.ts'

/** Records whether a member needs `sorted` fingerprints, and switches the scheme if that decides it. */
export function setSortedOnly(state: Reconciler, id: PeerId, isSortedOnly: boolean): CompareAction[] {
  if (isSortedOnly) state.sortedOnly.add(id)
  else state.sortedOnly.delete(id)
  const scheme = state.sortedOnly.size === 0 ? 'sum' : 'sorted'
  if (scheme === state.scheme) return []
  state.scheme = scheme
  // Partitions that the last switch had not reached yet have the right scheme again.
  const { unconverted } = state
  for (const partition of state.mine.keys()) if (!unconverted.delete(partition)) unconverted.add(partition)
  for (const peer of state.peers.values()) {
    peer.round = undefined
    peer.answering = undefined
    peer.agreedVersion = -1
    peer.fruitless = 0
    forgetKnown(peer)
  }
  return [{ type: 'summarize' }]
}

/** Replaces the fingerprint of an unchanged partition with that of the other scheme. */
export function convertSummary(state: Reconciler, value: SlotSummary): void {
  setSummary(state, value)
  const surplus = state.surplusPartitions.get(partitionOf(value))
  if (surplus !== undefined) surplus.fingerprint = value.fingerprint
}
