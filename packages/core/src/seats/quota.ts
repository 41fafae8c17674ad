/**
 * Per-owner storage quota in a public network, proportional to the capacity that the owner contributes. There
 * is no global ledger: placement is uniform, so each holder sees a fair sample of an owner's blocks and
 * enforces its own share.
 */

import { type PeerId, SLOTS } from '../base/block.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import { WEIGHT_QUANTUM_BYTES, weightOf } from '../placement/rendezvous.ts'
import type { Seating } from '../placement/seating.ts'
import type { FairShare } from './fair-share.ts'
import type { SeatRules } from './rules.ts'

/** The chunk size of a large file, the unit in which deviations are computed. */
const BLOCK_BYTES = 2 ** 20
/** What a block costs a holder beyond its bytes: its index row and a few signed claims of 600 bytes each. */
export const BLOCK_OVERHEAD_BYTES = 4_000
/** Slots from which the holders' shares are computed. The error of a share of a quarter is 5 %. */
const SAMPLE_SLOTS = 1_024
/** Elders hold somewhat more than their share, because one replica of every block is on an elder. */
const ELDER_FACTOR = 1.1
/** Tolerance above an owner's expected share: standard deviations, plus extra blocks for small samples. */
const DEVIATIONS = 4
const EXTRA_BLOCKS = 8
/** The reasons for a refusal. Owners recognise them, so they must not change. */
const QUOTA_REACHED = 'the owner has reached its quota'
const NEWCOMER_SPACE_FULL = 'the space that this node reserves for owners without a seat is full'

/** A holder's inputs to a quota decision. */
export interface QuotaContext {
  readonly rules: SeatRules
  readonly seating: Seating
  readonly self: PeerId
  /** The network's replication factor. */
  readonly replicas: number
  /** Bytes that this member offers. */
  readonly capacity: number
  /** Its fraction of the slots. Among few members or zones, that can be far above its part of the weight. */
  readonly share?: number
  /** Bytes charged to each owner on this member. */
  readonly charged: ReadonlyMap<PeerId, number>
}

export function chargeOf(size: number): number {
  return size + BLOCK_OVERHEAD_BYTES
}

/** An owner's network-wide quota in bytes of content, before replication. */
export function quotaOf(
  { rules, seating, replicas }: Omit<QuotaContext, 'self' | 'capacity' | 'charged'>,
  owner: PeerId
): number {
  return quotaOfWeight(rules, replicas, seating.members.get(owner)?.weight ?? 0)
}

/** The quota of an old member that has its address range to itself. */
export function eventualQuota({
  rules,
  replicas,
  capacity
}: Pick<QuotaContext, 'rules' | 'replicas' | 'capacity'>): number {
  return quotaOfWeight(rules, replicas, weightOf(Math.min(capacity, rules.rangeBytes)))
}

function quotaOfWeight({ newcomerBytes, quotaPercent }: SeatRules, replicas: number, weight: number): number {
  return Math.max(newcomerBytes, Math.floor((weight * WEIGHT_QUANTUM_BYTES * quotaPercent) / 100 / replicas))
}

/** The fraction of the slots that each member holds, from a sample. */
export function slotShares(holders: Holders, replicas: number): Map<PeerId, number> {
  const shares = new Map<PeerId, number>()
  for (let slot = 0; slot < SLOTS; slot += SLOTS / SAMPLE_SLOTS) {
    for (const id of actingHolders(holders, slot, replicas))
      shares.set(id, (shares.get(id) ?? 0) + 1 / SAMPLE_SLOTS)
  }
  return shares
}

/** This member's share of an owner's quota, bytes. */
export function localQuota(context: QuotaContext, owner: PeerId): number {
  const { seating, self, replicas, share = 0 } = context
  let total = 0
  for (const { weight } of seating.members.values()) total += weight
  const own = seating.members.get(self)?.weight ?? 0
  const part = Math.max(share, total === 0 ? 0 : (replicas * own) / total)
  return withTolerance(quotaOf(context, owner) * Math.min(1, ELDER_FACTOR * part))
}

/** What a holder knows about a block outside the slots for which its accounts were counted. */
export interface UncountedSlot {
  readonly isAmongFriends: boolean
  /** Whether it has become a holder of the slot since the count. Otherwise it is a stand-in. */
  readonly isHeldNow: boolean
  /** The larger of its fractions of the slots, at the count and now. */
  readonly share: number
}

/**
 * The fraction of an owner's quota that may be on one node, surplus replicas included, when it gets a block
 * for such a slot. Those blocks are no fair sample: while others are offline, one node may get all of them.
 * Only stand-ins among strangers keep to their share, because an owner could fill hundreds of them.
 */
export function shareWithSurplus({ isAmongFriends, isHeldNow, share }: UncountedSlot): number {
  return isAmongFriends || isHeldNow ? 1 : share
}

/** The most that chance puts on a holder that expects these bytes. */
export function withTolerance(bytes: number): number {
  const blocks = bytes / BLOCK_BYTES
  return (blocks + DEVIATIONS * squareRoot(blocks) + EXTRA_BLOCKS) * BLOCK_BYTES
}

/** Square root by Newton's method, to a thousandth. The core must not depend on an engine's rounding. */
function squareRoot(value: number): number {
  let root = Math.max(1, value)
  while (root * root - value > root / 500) root = (root + value / root) / 2
  return value === 0 ? 0 : root
}

/** The reason to refuse `charge` more bytes from an owner. Undefined if they are within its quota. */
export function overQuota(context: QuotaContext, owner: PeerId, charge: number): string | undefined {
  const { seating, self, charged, rules, capacity } = context
  if (owner === self) return undefined
  if ((charged.get(owner) ?? 0) + charge > localQuota(context, owner)) return reached(quotaOf(context, owner))
  if (seating.members.has(owner)) return undefined
  let unseatedBytes = charge
  // An owner with more than a newcomer's quota stored the rest while it had a seat, as a lost machine did.
  const newcomerMax = localQuota(context, owner)
  for (const [id, bytes] of charged)
    if (id !== self && !seating.members.has(id)) unseatedBytes += Math.min(bytes, newcomerMax)
  const limit = (capacity * rules.newcomersPercent) / 100
  return unseatedBytes > limit ? NEWCOMER_SPACE_FULL : undefined
}

/** `overQuota` among friends, for a holder of this fraction of the slots. */
export function overFairShare(
  { share, charged }: Required<Pick<QuotaContext, 'share' | 'charged'>>,
  { nodes, quotaBytes }: FairShare,
  charge: number
): string | undefined {
  const bytes = nodes.reduce((sum, id) => sum + (charged.get(id) ?? 0), charge)
  return bytes > withTolerance(quotaBytes * share) ? reached(quotaBytes) : undefined
}

const reached = (quotaBytes: number) =>
  `${QUOTA_REACHED} of ${Math.floor(quotaBytes / 1e6)} MB in this network`

/** Whether the failures of a block include a result of `overQuota`. */
export function isQuotaRefusal(reason = ''): boolean {
  return reason.includes(QUOTA_REACHED) || isNewcomerRefusal(reason)
}

/** Whether a holder has refused for the space of all newcomers, whatever this owner uses. */
export function isNewcomerRefusal(reason: string): boolean {
  return reason.includes(NEWCOMER_SPACE_FULL)
}
