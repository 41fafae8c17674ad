/**
 * Per-owner storage quota in a public network, proportional to the capacity that the owner contributes. There
 * is no global ledger: placement is uniform, so each holder sees a fair sample of an owner's blocks and
 * enforces its own share.
 */
import type { PeerId } from '../base/block.ts'
import { WEIGHT_QUANTUM_BYTES } from '../placement/rendezvous.ts'
import type { Seating } from '../placement/seating.ts'
import type { SeatRules } from './rules.ts'

/** The chunk size of a large file, the unit in which deviations are computed. */
const BLOCK_BYTES = 2 ** 20
/** Minimum charge per block, for its claim, its index entry and its share of anti-entropy. */
const CHARGE_MIN_BYTES = 2 ** 16
/** Elders hold somewhat more than their share, because one replica of every block is on an elder. */
const ELDER_FACTOR = 1.1
/** Tolerance above an owner's expected share: standard deviations, plus extra blocks for small samples. */
const DEVIATIONS = 4
const EXTRA_BLOCKS = 8

/** A holder's inputs to a quota decision. */
export interface QuotaContext {
  readonly rules: SeatRules
  readonly seating: Seating
  readonly self: PeerId
  /** The network's replication factor. */
  readonly replicas: number
  /** Bytes that this member offers. */
  readonly capacity: number
  /** Bytes charged to each owner on this member. */
  readonly charged: ReadonlyMap<PeerId, number>
}

export function chargeOf(size: number): number {
  return Math.max(size, CHARGE_MIN_BYTES)
}

/** An owner's network-wide quota in bytes of content, before replication. */
export function quotaOf(
  { rules, seating, replicas }: Omit<QuotaContext, 'self' | 'capacity' | 'charged'>,
  owner: PeerId
): number {
  const counted = (seating.members.get(owner)?.weight ?? 0) * WEIGHT_QUANTUM_BYTES
  return Math.max(rules.newcomerBytes, Math.floor((counted * rules.quotaPercent) / 100 / replicas))
}

/** This member's share of an owner's quota, bytes. */
export function localQuota(context: QuotaContext, owner: PeerId): number {
  const { seating, self, replicas } = context
  let total = 0
  for (const { weight } of seating.members.values()) total += weight
  const own = seating.members.get(self)?.weight ?? 0
  const part = total === 0 ? 0 : Math.min(1, (ELDER_FACTOR * replicas * own) / total)
  const blocks = (quotaOf(context, owner) * part) / BLOCK_BYTES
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
  if ((charged.get(owner) ?? 0) + charge > localQuota(context, owner)) {
    const megabytes = Math.floor(quotaOf(context, owner) / 1e6)
    return `the owner has reached its quota of ${megabytes} MB in this network`
  }
  if (seating.members.has(owner)) return undefined
  let unseatedBytes = charge
  for (const [id, bytes] of charged) if (id !== self && !seating.members.has(id)) unseatedBytes += bytes
  const limit = (capacity * rules.newcomersPercent) / 100
  return unseatedBytes > limit
    ? 'the space that this node reserves for owners without a seat is full'
    : undefined
}
