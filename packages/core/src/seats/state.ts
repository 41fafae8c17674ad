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

/** Interval between a witness's dials, ms, to spread them out. Shorter in a short round. */
export const DIAL_INTERVAL_MS = 1_000

/** The founder's placeholder range until a witness has reached it. */
const PLACEHOLDER_RANGE = '0.0.0.0/24'

export interface Rounds {
  readonly self: PeerId
  readonly random: Random
  readonly seats: Seats
  /** Deletion of blocks with expired leases. */
  readonly leaseExpiry: LeaseExpiry
  /** The running bootstrap. Undefined once the seats are known. */
  bootstrap: Bootstrap | undefined
  /** Members still to be dialled in this round, and the deadlines of dials in progress. */
  toDial: PeerId[]
  readonly dialling: Map<PeerId, number>
  /** Whether this member was vouched for when the round began. */
  wasAttested: boolean
  /** The ranges at which members were recently reached, with an expiry. */
  readonly reached: Map<PeerId, { readonly range: string; readonly untilMs: number }>
  /** Vouched members whose last dial failed. */
  readonly unreached: Set<PeerId>
  /** Vouched members that left the member table while this one was alone, and the rounds left to each. */
  readonly missed: Map<PeerId, number>
  /** When each member's `ask-seats` was last answered. */
  readonly answered: Map<PeerId, number>
  /** This round's vouchers, held until `announceMs` so that the other members have begun the round too. */
  vouchers: Voucher[]
  announceMs: number
  /** State of report gossip in a large network. */
  readonly reports: Reports
  readonly crypto: Pick<Crypto, 'sign' | 'verify'>
  nextMs: number
  gapMs: number
  endMs: number
  /** When the seating is computed again within the round, because a member's record has arrived. */
  reviewMs: number
  /** The dial timeout, ms. */
  readonly reachMs: number
}

/** This module's view of the rest of the node. */
export interface SeatContext {
  readonly holders: Holders
  readonly sha256: Crypto['sha256']
  members(): readonly Member[]
  memberOf(id: PeerId): Member | undefined
  /**
   * The neighbours to forward reports to. Undefined in a small network, where vouchers go directly to all.
   */
  neighbours(): readonly PeerId[] | undefined
  /** Whether a member responds to audits. */
  passesAudits(id: PeerId): boolean
}

/** @param founds whether this member is founding the network, and so takes the first seat */
export function createRounds(
  rules: SeatRules,
  options: Pick<Rounds, 'self' | 'random' | 'crypto' | 'reachMs'> & { founds: boolean },
  nowMs: number
): Rounds {
  const { founds, ...rest } = options
  const { self } = rest
  const seats = createSeats(
    rules,
    founds ? [[self, { sinceMs: nowMs, range: PLACEHOLDER_RANGE }]] : [],
    nowMs
  )
  meet(seats, self, undefined, nowMs)
  const bootstrap = founds ? undefined : createBootstrap(false, nowMs)
  const none = {
    toDial: [],
    dialling: new Map(),
    reached: new Map(),
    unreached: new Set<PeerId>(),
    missed: new Map(),
    answered: new Map(),
    vouchers: [],
    announceMs: nowMs,
    wasAttested: false,
    nextMs: nowMs,
    reviewMs: Number.POSITIVE_INFINITY,
    gapMs: DIAL_INTERVAL_MS
  }
  const leaseExpiry = createLeaseExpiry(rules, nowMs)
  const reports = createReports()
  const endMs = nowMs + roundAt(seats, nowMs).leftMs
  return { ...rest, seats, leaseExpiry, bootstrap, reports, ...none, endMs }
}

/** Since when a member is known: the agreed time, or else the locally observed one. */
export function knownSinceMs({ attested, met }: Seats, id: PeerId): number | undefined {
  return (attested.get(id) ?? met.get(id))?.sinceMs
}
