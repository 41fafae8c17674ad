/**
 * Tombstone expiry. A tombstone is dropped at the end of its lifetime, counted from when this member learned
 * of it, provided that anti-entropy shows the slot in sync with all its holders.
 * Dropping a tombstone early loses no data, but a member that has missed it still has the live claim, and
 * brings the deleted block back. So the lifetime is long while any member may have missed tombstones.
 */

import type { Reconciler } from '../anti-entropy/state.ts'
import { type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { REPLICAS_MAX } from '../claims/claim.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import { partitionOf } from '../placement/partition.ts'
import type { Copy } from './trim.ts'

/** A block with tombstones, and the age of the youngest as known to this member. */
export interface TombstonedCopy extends Copy {
  forMs: number
  /** For a collected block: the inventories show that no member still has a live claim on it. */
  isSettled?: boolean
}

export interface SyncContext {
  holders: Holders
  reconciler: Reconciler
}

/** The long lifetime as a multiple of `keepEndedMs`: 400 days, which outlast an absence of a year. */
const LONG_LIFETIME_FACTOR = 50

export interface Circumstances {
  /** Whether every member has been online lately (`attendance.ts`). Only a roster can show that. */
  haveAllAttended: boolean
  /** Whether this member is out of space, so that old tombstones would displace those of new deletions. */
  isFull: boolean
}

export function tombstoneLifetimeMs(
  { haveAllAttended, isFull }: Circumstances,
  { keepEndedMs }: Pick<DataConfig, 'keepEndedMs'>
): number {
  return haveAllAttended || isFull ? keepEndedMs : LONG_LIFETIME_FACTOR * keepEndedMs
}

/** Whether the tombstones can be dropped. A member that is not a holder need not wait for anti-entropy. */
export function isTombstoneExpired(
  { key, replicas, forMs }: TombstonedCopy,
  { holders, reconciler }: SyncContext,
  lifetimeMs: number
): boolean {
  if (forMs < lifetimeMs) return false
  const slot = slotOf(key)
  const acting = actingHolders(holders, slot, replicas)
  if (!acting.includes(reconciler.self)) return true
  return acting.every((id) => id === reconciler.self || isSlotInSync(reconciler, id, slot))
}

/** Whether anti-entropy has found this slot in sync with a member. */
function isSlotInSync({ peers }: Reconciler, id: PeerId, slot: number): boolean {
  const peer = peers.get(id)
  if (peer === undefined || (peer.agreedVersion < 0 && peer.known === undefined)) return false
  for (let replicas = 1; replicas <= REPLICAS_MAX; replicas++) {
    const partition = partitionOf({ slot, replicas })
    if (peer.differing.has(partition) || peer.changed.has(partition)) return false
  }
  return true
}
