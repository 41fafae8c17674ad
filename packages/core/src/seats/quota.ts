/**
 * Per-owner storage quota in a public network, proportional to the capacity that the owner contributes. There
 * is no global ledger: placement is uniform, so each holder sees a fair sample of an owner's blocks and
 * enforces its own share.
 */
import type { PeerId } from '../base/block.ts'
import { WEIGHT_QUANTUM_BYTES } from '../placement/rendezvous.ts'
import type { Seating } from '../placement/seating.ts'
import type { SeatRules } from './rules.ts'

/** The size of a chunk of a large file. Deviations are counted in these. */
const BLOCK_BYTES = 2 ** 20
/** What a small block costs at least: a claim, an index entry and a place in a comparison. */
const CHARGE_LEAST_BYTES = 2 ** 16
/** Elders hold somewhat more than their part, since one copy of everything is on one of them. */
const ELDER_FACTOR = 1.1
/** Standard deviations that an honest owner's sample may be above the mean, and blocks for small samples. */
const DEVIATIONS = 4
const BLOCKS_MORE = 8

/** What a holder knows when it judges. */
export interface QuotaScene {
  readonly rules: SeatRules
  readonly seating: Seating
  readonly self: PeerId
  /** N of the network. */
  readonly replicas: number
  /** Bytes that this member offers. */
  readonly capacity: number
  /** Bytes that are charged to each owner here. */
  readonly charged: ReadonlyMap<PeerId, number>
}

export function chargeOf(size: number): number {
  return Math.max(size, CHARGE_LEAST_BYTES)
}

/** Bytes of content that a member may keep in the whole network, each with N copies. */
export function quotaOf(
  { rules, seating, replicas }: Omit<QuotaScene, 'self' | 'capacity' | 'charged'>,
  owner: PeerId
): number {
  const counted = (seating.members.get(owner)?.weight ?? 0) * WEIGHT_QUANTUM_BYTES
  return Math.max(rules.newcomerBytes, Math.floor((counted * rules.quotaPercent) / 100 / replicas))
}

/** Bytes that may be charged to an owner here. */
export function quotaHere(scene: QuotaScene, owner: PeerId): number {
  const { seating, self, replicas } = scene
  let total = 0
  for (const { weight } of seating.members.values()) total += weight
  const own = seating.members.get(self)?.weight ?? 0
  const part = total === 0 ? 0 : Math.min(1, (ELDER_FACTOR * replicas * own) / total)
  const blocks = (quotaOf(scene, owner) * part) / BLOCK_BYTES
  return (blocks + DEVIATIONS * rootOf(blocks) + BLOCKS_MORE) * BLOCK_BYTES
}

/** The square root by Newton's method, to a thousandth: core must not depend on an engine's last bits. */
function rootOf(value: number): number {
  let root = Math.max(1, value)
  while (root * root - value > root / 500) root = (root + value / root) / 2
  return value === 0 ? 0 : root
}

/** Why a holder does not take so many bytes more of an owner. Undefined if it does. */
export function overQuota(scene: QuotaScene, owner: PeerId, charge: number): string | undefined {
  const { seating, self, charged, rules, capacity } = scene
  if (owner === self) return undefined
  if ((charged.get(owner) ?? 0) + charge > quotaHere(scene, owner)) {
    return `the owner has reached its quota of ${Math.floor(quotaOf(scene, owner) / 1e6)} MB in this network`
  }
  if (seating.members.has(owner)) return undefined
  let strangers = charge
  for (const [id, bytes] of charged) if (id !== self && !seating.members.has(id)) strangers += bytes
  const most = (capacity * rules.newcomersPercent) / 100
  return strangers > most ? 'the space that this node reserves for owners without a seat is full' : undefined
}
