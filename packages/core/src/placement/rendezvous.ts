/**
 * Weighted rendezvous hashing (Thaler & Ravishankar 1998; logarithmic weighting from Schindelhauer &
 * Schomaker, SPAA 2005). A member's cost for a slot is -log2(u) / weight, where u is a hash of both. The
 * cheapest member comes first, so each is first with probability weight / total. Costs are compared by cross
 * multiplication and never divided.
 * This function is frozen: different costs would move every block of every network.
 */

import { type PeerId, SLOTS } from '../base/block.ts'
import { negativeLog2 } from './logarithm.ts'

/** A member that takes part in placement. Dead, leaving and left ones do not. */
export interface PlacementMember {
  readonly id: PeerId
  /** Capacity in quanta, from `weightOf`: an integer, 1 … WEIGHT_MAX. */
  readonly weight: number
  /** Members of one zone are expected to fail together. With `undefined` the member is a zone of its own. */
  readonly zone: string | undefined
}

/**
 * Bytes for each unit of weight. Small enough that laptops with a few GiB get their share, and large enough
 * that a slightly different capacity after a restart moves nothing.
 */
export const WEIGHT_QUANTUM_BYTES = 256 * 1024 * 1024
/**
 * 256 TiB. A cost is at most 2^31 (`logarithm.ts`), so a cost times a weight is at most 2^51 and exact in a
 * double. The limit also keeps a single declared capacity from outweighing a whole network.
 */
export const WEIGHT_MAX = 2 ** 20

/** The weight of a capacity: whole quanta, at least 1. @throws RangeError if it is negative or NaN */
export function weightOf(capacityBytes: number): number {
  if (!(capacityBytes >= 0)) throw new RangeError(`not a capacity in bytes: ${capacityBytes}`)
  return Math.min(WEIGHT_MAX, Math.max(1, Math.floor(capacityBytes / WEIGHT_QUANTUM_BYTES)))
}

/** Mixes 32 bits so that each input bit changes every output bit. One-to-one (C. Wellons, lowbias32). */
export function mix(bits: number): number {
  let h = bits
  h = Math.imul(h ^ (h >>> 16), 0x7feb352d)
  h = Math.imul(h ^ (h >>> 15), 0x846ca68b)
  return h ^ (h >>> 16)
}

/** A member's id as 64 bits. With 32, two of 10,000 members would have equal scores in 1 % of networks. */
export interface IdHash {
  readonly low: number
  readonly high: number
}

/** Runs once per member, so it may be slow: both halves mix in every character. */
export function hashId(id: string): IdHash {
  let low = id.length
  let high = 0x9e3779b9 | 0 // 2^32 / golden ratio. Any start works that differs from that of `low`.
  for (let i = 0; i < id.length; i++) {
    low = mix(low ^ id.charCodeAt(i))
    high = mix((high + low) | 0)
  }
  return { low, high }
}

/** The hash seed shared by all costs of one slot. */
export function seedOf(slot: number): number {
  return mix(slot + SLOTS)
}

/** The 32 bits that a member draws for a slot, from the halves of its id's hash and the slot's seed. */
export function draw(low: number, high: number, slotSeed: number): number {
  return mix((mix(low ^ slotSeed) + high) | 0)
}

/** The cost of a member for a slot at weight 1, in units of 2^-26: 1 … 2^31. */
export function costOf(low: number, high: number, slotSeed: number): number {
  return negativeLog2(draw(low, high, slotSeed))
}
