/**
 * Placement weights from seats. A member's weight grows with its age, and the total weight of an address
 * range is capped. The older half of all weight are the elders: they hold one replica of every block, so
 * later arrivals can never hold all replicas of anything.
 */
import type { PeerId } from '../base/block.ts'
import { type PlacementMember, weightOf } from '../placement/rendezvous.ts'
import type { Seating } from '../placement/seating.ts'
import type { SeatRules } from './rules.ts'
import { type Attestation, byAge, type Seats } from './seats.ts'

/** Maximum doublings of a member's weight. The cap on its range applies long before. */
const DOUBLINGS_MAX = 30

interface MemberLookup {
  /** A member's advertised capacity, bytes. */
  capacityOf: (id: PeerId) => number
  /** Elders are chosen among live members, because a dead one cannot hold the replica that must survive. */
  isOnline: (id: PeerId) => boolean
}

export function seatingOf(seats: Seats, { capacityOf, isOnline }: MemberLookup, nowMs: number) {
  const { seated, rules } = seats
  const weights = new Map<PeerId, number>()
  for (const [id, { sinceMs }] of seated) {
    weights.set(id, weightOf(countedBytes(rules, { offered: capacityOf(id), knownMs: nowMs - sinceMs })))
  }
  const members = capped(seated, weights, weightOf(rules.rangeBytes))
  const newcomers = new Map<PeerId, PlacementMember>()
  for (const [id, { range }] of newcomersOf(seats)) {
    newcomers.set(id, { id, weight: weightOf(Math.min(capacityOf(id), rules.startBytes)), zone: range })
  }
  const elders = eldersOf([...members.values()].filter(({ id }) => isOnline(id)))
  return { members, newcomers, elders } satisfies Seating
}

/** The part of a member's advertised capacity that counts at its age. */
function countedBytes(
  { startBytes, ageingMs }: SeatRules,
  { offered, knownMs }: { offered: number; knownMs: number }
): number {
  const doublings = Math.min(DOUBLINGS_MAX, Math.max(0, Math.floor(knownMs / ageingMs) - 1))
  return Math.min(offered, startBytes * 2 ** doublings)
}

/** The placed members, oldest first. Weights in a range above the cap are scaled down proportionally. */
function capped(
  seated: ReadonlyMap<PeerId, Attestation>,
  weights: ReadonlyMap<PeerId, number>,
  limit: number
): Map<PeerId, PlacementMember> {
  const sums = new Map<string, number>()
  for (const [id, { range }] of seated) {
    sums.set(range, (sums.get(range) ?? 0) + (weights.get(id) as number))
  }
  const members = new Map<PeerId, PlacementMember>()
  for (const [id, { range }] of seated) {
    const sum = sums.get(range) as number
    const own = weights.get(id) as number
    const weight = sum <= limit ? own : Math.max(1, Math.floor((own * limit) / sum))
    members.set(id, { id, weight, zone: range })
  }
  return members
}

/** The oldest members that have half of the weight together. @param members the oldest first */
function eldersOf(members: readonly PlacementMember[]): Set<PeerId> {
  let total = 0
  for (const { weight } of members) total += weight
  const elders = new Set<PeerId>()
  let sum = 0
  for (const { id, weight } of members) {
    if (2 * sum >= total) break
    elders.add(id)
    sum += weight
  }
  return elders
}

/** Vouched members that are too young for a seat, limited to the free seats of their range. */
function newcomersOf({ seated, attested, rules }: Seats): [PeerId, Attestation][] {
  const inRange = new Map<string, number>()
  for (const { range } of seated.values()) inRange.set(range, (inRange.get(range) ?? 0) + 1)
  return byAge(attested).filter(([id, { range }]) => {
    if (seated.has(id)) return false
    const before = inRange.get(range) ?? 0
    inRange.set(range, before + 1)
    return before < rules.rangeMembers
  })
}
