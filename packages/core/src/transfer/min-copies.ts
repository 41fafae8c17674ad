/**
 * The minimum number of copies of an S3 write, like Ceph's `min_size`. Other writes lower their quorum to the
 * members that can take a copy, down to one, and report the count. S3 cannot report it, so it refuses.
 */
import type { PeerId } from '../base/block.ts'
import {
  type Holders,
  isWriteTarget,
  onlineStoringMembers,
  reachableHolders,
  writeOrder
} from '../placement/holders.ts'

/** The network's setting: a number of copies, or a majority of a bucket's replication factor. */
export type MinCopies = number | 'majority'

/** Fewer members can take a copy than a write needs. */
export interface CopyShortage {
  /** `space`: the full members would cause it even if all others were online. */
  cause: 'space' | 'offline'
  writable: number
  full: number
}

/** The copies that a write needs: never more than its replication factor or the network's storing nodes. */
export function minimumCopies(setting: MinCopies, replicas: number, storingNodes: number): number {
  const wanted = setting === 'majority' ? Math.floor(replicas / 2) + 1 : setting
  return Math.max(1, Math.min(wanted, replicas, storingNodes))
}

/** Undefined if enough members can take a copy. A write that needs only one is always tried. */
export function copyShortage(
  holders: Holders,
  minimum: number,
  storingNodes: number
): CopyShortage | undefined {
  if (minimum <= 1) return undefined
  let [writable, full] = [0, 0]
  for (const id of onlineStoringMembers(holders)) {
    if (isWriteTarget(holders, id) && ++writable === minimum) return undefined
    if (holders.placement.has(id) && holders.standing.get(id)?.full) full++
  }
  return { cause: storingNodes - full < minimum ? 'space' : 'offline', writable, full }
}

/**
 * The members that must have an inlined payload before the members of a bucket's log drop it. While dead
 * holders keep their places, the acting holders alone may be fewer than the minimum.
 */
export function payloadHolders(
  holders: Holders,
  slot: number,
  { replicas, minimum }: { replicas: number; minimum: number }
): readonly PeerId[] {
  const acting = reachableHolders(holders, slot, replicas)
  if (acting.length >= minimum) return acting
  return [...new Set([...acting, ...writeOrder(holders, slot, replicas).slice(0, minimum)])]
}
