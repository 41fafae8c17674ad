/** Forecast of a member's own seat, for its user. It follows the rules of `seats.ts`, and decides nothing. */
import type { PeerId } from '../base/block.ts'
import { roundAt } from './round-timing.ts'
import { byAge, type Seats } from './seats.ts'
import { knownSinceMs } from './state.ts'

/** A panel examines a newcomer in its first full round. After so many rounds, something prevents that. */
const OVERDUE_ROUNDS = 6
/** The rounds of a young network can be shorter than a dial. */
const OVERDUE_MS_MIN = 300_000

export const SEAT_STATES = ['seated', 'probation', 'unknown', 'unconfirmed', 'range-full'] as const

export interface SeatProspect {
  /** `unknown` until the node has learned the network's seats. The last two states may never end. */
  state: (typeof SEAT_STATES)[number]
  /** On probation: the expected wait, ms. */
  inMs?: number | undefined
}

export function seatProspect(seats: Seats, self: PeerId, nowMs: number): SeatProspect {
  const { rules, attested, seated } = seats
  if (seated.has(self)) return { state: 'seated' }
  const all = byAge(attested).map(([, one]) => one)
  if (all[0] === undefined) return { state: 'unknown' }
  const own = attested.get(self)
  const range = (own ?? seats.met.get(self))?.range
  const older = own === undefined ? all : all.slice(0, all.indexOf(own))
  if (older.filter((one) => one.range === range).length >= rules.rangeMembers) return { state: 'range-full' }
  const sinceMs = knownSinceMs(seats, self) ?? nowMs
  const { lengthMs, leftMs } = roundAt(seats, nowMs)
  if (own === undefined && nowMs - sinceMs > Math.max(OVERDUE_MS_MIN, OVERDUE_ROUNDS * lengthMs))
    return { state: 'unconfirmed' }
  const agedMs = sinceMs + Math.min(rules.ageingMs, sinceMs - all[0].sinceMs)
  const dueMs = Math.max(agedMs, own === undefined ? nowMs + leftMs + 1 : nowMs)
  return { state: 'probation', inMs: Math.round(dueMs + roundAt(seats, dueMs).leftMs - nowMs) }
}

const TEXTS = {
  seated: 'this node has a seat: the copies on it count',
  unknown: 'no other node has reported the seats yet',
  unconfirmed:
    "no seat: the witnesses have not confirmed this node's address. It needs direct connections to most of " +
    'them, and a free seat in its address range',
  'range-full':
    "no seat: older nodes have all seats of this node's address range; run it elsewhere to get one"
}

export function seatText({ state, inMs = 0 }: SeatProspect, duration: (ms: number) => string): string {
  return state === 'probation'
    ? `on probation: the copies on this node count in about ${duration(inMs)}`
    : TEXTS[state]
}
