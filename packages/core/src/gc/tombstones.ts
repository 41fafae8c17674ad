/**
 * When ended claims are dropped: once no member can bring back what they ended. That is the case after the
 * time for which an absent member is remembered, counted from when this member knew of the end, if no holder
 * of the slot has a live claim there that we have not.
 *
 * Nothing is lost if they are dropped too early or too late, since an ended claim stops nobody from claiming
 * the block again. A member that was away for longer may bring back garbage, which is then collected like
 * anything new.
 */

import type { Reconciler } from '../anti-entropy/state.ts'
import { type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { REPLICAS_MAX } from '../claims/claim.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import { placeOf } from '../placement/place.ts'
import type { Copy } from './release.ts'

/** A block with ended claims, and for how long at least all have ended, as far as this member knows. */
export interface EndedCopy extends Copy {
  forMs: number
}

export interface SyncContext {
  holders: Holders
  reconciler: Reconciler
}

/** Whether the claims can be dropped. If this member must not hold the slot, no other asks it about them. */
export function isTombstoneExpired(
  { key, replicas, forMs }: EndedCopy,
  { holders, reconciler }: SyncContext,
  { keepEndedMs }: Pick<DataConfig, 'keepEndedMs'>
): boolean {
  if (forMs < keepEndedMs) return false
  const slot = slotOf(key)
  const acting = actingHolders(holders, slot, replicas)
  if (!acting.includes(reconciler.self)) return true
  return acting.every((id) => id === reconciler.self || isSlotInSync(reconciler, id, slot))
}

/** Whether we have compared this slot with a member, and found the same there. */
function isSlotInSync({ peers }: Reconciler, id: PeerId, slot: number): boolean {
  const peer = peers.get(id)
  if (peer === undefined || (peer.agreedVersion < 0 && peer.known === undefined)) return false
  for (let replicas = 1; replicas <= REPLICAS_MAX; replicas++) {
    const place = placeOf({ slot, replicas })
    if (peer.differing.has(place) || peer.changed.has(place)) return false
  }
  return true
}
