/**
 * Gossip of vouchers in a large network, where direct delivery would need a full mesh. A witness signs its
 * vouchers as one report and sends it to a few neighbours, which forward it. Each member still counts each
 * witness's vote itself.
 */
import type { PeerId } from '../base/block.ts'
import { concat, toUtf8 } from '../base/bytes.ts'
import { decode, encode } from '../base/codec.ts'
import type { Crypto } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import { type Random, shuffle } from '../base/random.ts'
import {
  REPORT_BYTES,
  REPORTS_BYTES,
  type Report,
  type SeatAction,
  unsignedReportCodec,
  VOUCHERS_PER_MESSAGE,
  type Voucher,
  vouchersCodec
} from './messages.ts'
import type { Seats } from './seats.ts'

/**
 * Neighbours that each member forwards a report to. A report misses one member in 150, which is tolerable
 * because a panel needs only two thirds of its witnesses.
 */
const FANOUT = 5
/**
 * Batching delay before forwarding: this fraction of a round, up to a maximum in ms. A report takes about
 * five hops, and witnesses publish after a quarter of a round.
 */
const BATCH_DELAYS_PER_ROUND = 40
const BATCH_DELAY_MAX_MS = 5_000
/** Reports accepted per witness and round, enough for 4,096 members. */
const ACCEPTED_PER_ROUND = 8
/** Reports queued for forwarding: two rounds of 10,000 members. Further ones are dropped. */
const WAITING_MAX = 20_000

/**
 * An agreed voucher stays valid without repetition. For members that missed it, it is repeated in the first
 * four rounds (agreement on a new member takes up to two), and then in two of every eight. Of two consecutive
 * witness rounds, one falls within a round of every other member.
 */
const FIRST_ROUNDS = 4
const REPEAT_ROUNDS = 8
const REPEATED_ROUNDS = 2

const UNSEATED_MAX = 1_024

const DOMAIN = toUtf8('cairn/vouchers/1\n')

/** The latest report accepted from a witness. */
interface LatestReport {
  incarnation: number
  number: number
  /** Reports accepted in this round. */
  accepted: number
}

export interface Reports {
  /** Reports that this member has made in this run. */
  sentCount: number
  readonly received: Map<PeerId, LatestReport>
  /** Members that reported in this round but have no seat in our view. */
  readonly unseated: Set<PeerId>
  /** Reports to forward at `forwardAtMs`. */
  waiting: Report[]
  forwardAtMs: number
  batchDelayMs: number
}

export function createReports(): Reports {
  return {
    sentCount: 0,
    received: new Map(),
    unseated: new Set(),
    waiting: [],
    forwardAtMs: Number.POSITIVE_INFINITY,
    batchDelayMs: 0
  }
}

/** Whether a voucher must be published in this round, because it is new or due for repetition. */
export function mustPublish(
  { attested }: Pick<Seats, 'attested'>,
  { id, range }: Voucher,
  { lengthMs, nowMs }: { lengthMs: number; nowMs: number }
): boolean {
  const known = attested.get(id)
  if (known === undefined || known.range !== range) return true
  const round = Math.floor((nowMs - known.sinceMs) / lengthMs)
  return round < FIRST_ROUNDS || round % REPEAT_ROUNDS < REPEATED_ROUNDS
}

/** Signs this member's vouchers and queues them for gossip. @param incarnation its incarnation */
export function publishReport(
  reports: Reports,
  vouchers: readonly Voucher[],
  { by, incarnation, crypto }: { by: PeerId; incarnation: number; crypto: Pick<Crypto, 'sign'> },
  nowMs: number
): void {
  for (let at = 0; at < vouchers.length; at += VOUCHERS_PER_MESSAGE) {
    const encoded = encode(vouchersCodec, vouchers.slice(at, at + VOUCHERS_PER_MESSAGE))
    const statement = { by, incarnation, number: ++reports.sentCount, vouchers: encoded }
    enqueueReport(reports, { ...statement, signature: crypto.sign(statementOf(statement)) }, nowMs)
  }
}

function statementOf(statement: Omit<Report, 'signature'>): Uint8Array {
  return concat([DOMAIN, encode(unsignedReportCodec, statement)])
}

function enqueueReport(reports: Reports, one: Report, nowMs: number): void {
  if (reports.waiting.length >= WAITING_MAX) return
  reports.waiting.push(one)
  reports.forwardAtMs = Math.min(reports.forwardAtMs, nowMs + reports.batchDelayMs)
}

/** Handles a forwarded report. Returns its vouchers if it is new and signed by a seated member. */
export function onReport(
  reports: Reports,
  { seated }: Seats,
  one: Report,
  { crypto, nowMs }: { crypto: Pick<Crypto, 'verify'>; nowMs: number }
): Voucher[] {
  const { by, incarnation, number, signature } = one
  if (!seated.has(by)) {
    if (reports.unseated.size < UNSEATED_MAX) reports.unseated.add(by)
    return []
  }
  const last = reports.received.get(by) ?? { incarnation: 0, number: 0, accepted: 0 }
  const isLater = incarnation > last.incarnation || (incarnation === last.incarnation && number > last.number)
  if (!isLater || last.accepted >= ACCEPTED_PER_ROUND) return []
  if (!crypto.verify(by, statementOf(one), signature)) return []
  reports.received.set(by, { incarnation, number, accepted: last.accepted + 1 })
  const vouchers = vouchersIn(one)
  if (vouchers.length > 0) enqueueReport(reports, one, nowMs)
  return vouchers
}

/** Returns no vouchers if the signed bytes are malformed. */
function vouchersIn({ vouchers }: Report): Voucher[] {
  try {
    return decode(vouchersCodec, vouchers)
  } catch (error) {
    if (CairnError.is(error, 'BAD_MESSAGE')) return []
    throw error
  }
}

/** Resets the per-round state, and forgets witnesses that lost their seats. */
export function renewReports(reports: Reports, { seated }: Seats, lengthMs: number): void {
  const { received, unseated } = reports
  unseated.clear()
  reports.batchDelayMs = Math.min(BATCH_DELAY_MAX_MS, lengthMs / BATCH_DELAYS_PER_ROUND)
  for (const [by, one] of received) {
    if (seated.has(by)) one.accepted = 0
    else received.delete(by)
  }
}

/** Forwards the queued reports when they are due. */
export function forwardReports(
  reports: Reports,
  { neighbours, random }: { neighbours: () => readonly PeerId[]; random: Random },
  nowMs: number
): SeatAction[] {
  if (nowMs < reports.forwardAtMs) return []
  const pages = pagesOf(reports.waiting)
  Object.assign(reports, { waiting: [], forwardAtMs: Number.POSITIVE_INFINITY })
  const targets = shuffle(random, [...neighbours()]).slice(0, FANOUT)
  return pages.flatMap((page) => {
    const message = { type: 'reports', reports: page } as const // shared, so that it is encoded once
    return targets.map((to): SeatAction => ({ type: 'send', to, message }))
  })
}

function pagesOf(waiting: readonly Report[]): Report[][] {
  const pages: Report[][] = []
  let available = 0
  for (const one of waiting) {
    const length = REPORT_BYTES + one.vouchers.length
    if (length > available) {
      pages.push([])
      available = REPORTS_BYTES
    }
    available -= length
    pages.at(-1)?.push(one)
  }
  return pages
}
