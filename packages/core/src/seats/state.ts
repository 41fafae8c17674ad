/** State of seat admission, and its view of the rest of the node. */
import type { PeerId } from '../base/block.ts'
import type { Crypto } from '../base/crypto.ts'
import type { Random } from '../base/random.ts'
import type { Member } from '../membership/member.ts'
import type { Holders } from '../placement/holders.ts'
import { type Bootstrap, createBootstrap } from './bootstrap.ts'
import { createLeaseExpiry, type LeaseExpiry } from './lease-expiry.ts'
import type { Voucher } from './messages.ts'
import { createReports, type Reports } from './reports.ts'
import { roundAt } from './round-timing.ts'
import type { SeatRules } from './rules.ts'
import { createSeats, meet, type Seats } from './seats.ts'

/** Between two dials, ms, so that a panel's members are not all dialled at once. Less in a short round. */
export const REACH_GAP_MS = 1_000

/** The range of the founder until others have reached it. */
const NOWHERE = '0.0.0.0/24'

export interface Rounds {
  readonly self: PeerId
  readonly random: Random
  readonly seats: Seats
  /** Deletion of blocks with expired leases. */
  readonly lapses: LeaseExpiry
  /** Undefined once this member knows who has a seat. */
  learning: Bootstrap | undefined
  /** Members that are still to be dialled in this round, and until when those that were may answer. */
  duties: PeerId[]
  readonly reaching: Map<PeerId, number>
  /** Whether this member was vouched for when the round began. */
  wasVouched: boolean
  /** Where members were reached lately, and until when that counts. */
  readonly reached: Map<PeerId, { readonly range: string; readonly untilMs: number }>
  /** When each member was last told who has a seat. */
  readonly answered: Map<PeerId, number>
  /** What was found in this round, until it is sent: not before others have begun their round, too. */
  found: Voucher[]
  tellMs: number
  /** What witnesses of a large network found, on its way to all. */
  readonly reports: Reports
  readonly crypto: Pick<Crypto, 'sign' | 'verify'>
  nextMs: number
  gapMs: number
  endMs: number
  /** How long a dial may take, ms. */
  readonly reachMs: number
}

/** This module's view of the rest of the node. */
export interface SeatScene {
  readonly holders: Holders
  readonly sha256: Crypto['sha256']
  members(): readonly Member[]
  memberOf(id: PeerId): Member | undefined
  /** In a large network: to whom this member passes on what it hears. In a small one it tells all. */
  near(): readonly PeerId[] | undefined
  /** Whether audits found nothing against a member. */
  isSound(id: PeerId): boolean
}

/** @param founds whether this member makes the network now, and so has its first seat */
export function createRounds(
  rules: SeatRules,
  options: Pick<Rounds, 'self' | 'random' | 'crypto' | 'reachMs'> & { founds: boolean },
  nowMs: number
): Rounds {
  const { founds, ...given } = options
  const { self } = given
  const seats = createSeats(rules, founds ? [[self, { sinceMs: nowMs, range: NOWHERE }]] : [], nowMs)
  meet(seats, self, undefined, nowMs)
  const learning = founds ? undefined : createBootstrap()
  const none = {
    duties: [],
    reaching: new Map(),
    reached: new Map(),
    answered: new Map(),
    found: [],
    tellMs: nowMs,
    wasVouched: false,
    nextMs: nowMs,
    gapMs: REACH_GAP_MS
  }
  const lapses = createLeaseExpiry(rules, nowMs)
  const reports = createReports()
  const endMs = nowMs + roundAt(seats, nowMs).leftMs
  return { ...given, seats, lapses, learning, reports, ...none, endMs }
}

/** Since when a member is known, as most agree, or as this one met it. */
export function knownSinceMs({ vouched, met }: Seats, id: PeerId): number | undefined {
  return (vouched.get(id) ?? met.get(id))?.sinceMs
}
