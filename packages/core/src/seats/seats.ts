/**
 * Sybil-resistant admission to a public network. Every member receives the same vouchers and applies the same
 * rules, so all reach the same seats without a coordinator. Vouchers carry ages rather than timestamps,
 * because clocks differ.
 */
import type { PeerId } from '../base/block.ts'
import type { Voucher } from './messages.ts'
import { panelOf, quorumOf, type Witness, witnessesAmong } from './panel.ts'
import type { SeatRules } from './rules.ts'

/** What a panel agreed on. It holds until a panel agrees on something else. */
export interface Vouched {
  readonly sinceMs: number
  readonly range: string
}

/** A member as this one met it. `range`: that of the address that it states. */
interface Met {
  readonly sinceMs: number
  range: string | undefined
}

export interface Seats {
  readonly rules: SeatRules
  /** All members that there are, in the order in which newcomers are looked at. */
  readonly met: Map<PeerId, Met>
  readonly vouched: Map<PeerId, Vouched>
  /** Those of them that have a seat, the oldest first. Changes once a round. */
  seated: ReadonlyMap<PeerId, Vouched>
  /** The vouchers of this round: by member, and then by witness. */
  readonly heard: Map<PeerId, Map<PeerId, { sinceMs: number; range: string | undefined }>>
}

type Lives = (id: PeerId) => boolean

/**
 * A smaller panel cannot revoke a seat. Otherwise the first stranger in a new network, as the founder's whole
 * panel, could take the network over.
 */
const ACCUSERS_LEAST = 5

/**
 * Newcomers that are looked at: as many as there are seats, but at least so many. The first that came go
 * first, so a swarm costs each witness no more than that, though honest newcomers wait while it lasts.
 */
const NEWCOMERS_LEAST = 64

/** @param vouched what the members of this network agree on, or its founder alone */
export function createSeats(
  rules: SeatRules,
  vouched: Iterable<readonly [PeerId, Vouched]>,
  nowMs: number
): Seats {
  const agreed = new Map(vouched)
  const seats = { rules, met: new Map(agreed), vouched: agreed, seated: new Map(), heard: new Map() }
  return Object.assign(seats, { seated: seatedAt(seats, nowMs) })
}

/** A member came, or states another address. */
export function meet({ met }: Seats, id: PeerId, range: string | undefined, nowMs: number): void {
  const known = met.get(id)
  if (known === undefined) met.set(id, { sinceMs: nowMs, range })
  else if (known.range !== range) met.set(id, { ...known, range })
}

/** Takes what other members, or the last run of this one, knew of all. */
export function takeSeats(seats: Seats, known: readonly Voucher[], nowMs: number): void {
  seats.vouched.clear()
  for (const { id, knownMs, range } of known) {
    if (range === undefined) continue
    const one = { sinceMs: nowMs - knownMs, range }
    seats.vouched.set(id, one)
    if (!seats.met.has(id)) seats.met.set(id, one)
  }
  seats.seated = seatedAt(seats, nowMs)
}

/** A member left for good, or has been offline for so long that it is a new one if it comes back. */
export function forget({ met, vouched, heard }: Seats, id: PeerId): void {
  met.delete(id)
  vouched.delete(id)
  heard.delete(id)
}

/** The members that a panel looks at: all that were vouched for, and the first newcomers of each range. */
export function candidates({ met, vouched, seated, rules }: Seats, lives: Lives): PeerId[] {
  const found = [...vouched.keys()].filter(lives)
  const most = found.length + Math.max(NEWCOMERS_LEAST, seated.size)
  const inRange = new Map<string, number>()
  for (const { range } of vouched.values()) inRange.set(range, (inRange.get(range) ?? 0) + 1)
  for (const [id, { range }] of met) {
    if (found.length >= most) break
    if (range === undefined || vouched.has(id) || !lives(id)) continue
    const before = inRange.get(range) ?? 0
    if (before >= rules.rangeMembers) continue
    inRange.set(range, before + 1)
    found.push(id)
  }
  return found
}

/** Whom a member must look at in this round, and tell the others what it found. */
export function dutiesOf(seats: Seats, self: PeerId, lives: Lives): PeerId[] {
  const witnesses = witnessesAmong(seats.seated, lives)
  if (!witnesses.some(({ id }) => id === self)) return []
  return candidates(seats, lives).filter((id) => panelOf(id, witnesses, seats.rules).includes(self))
}

/** What a member says of another, once it has looked. */
export function vouchFor(
  { met, vouched }: Seats,
  id: PeerId,
  range: string | undefined,
  nowMs: number
): Voucher {
  const sinceMs = vouched.get(id)?.sinceMs ?? met.get(id)?.sinceMs ?? nowMs
  return { id, knownMs: Math.round(nowMs - sinceMs), range }
}

/** Members that this one never met and keeps vouchers of: twice as many as Cairn is made for. */
const UNMET_MAX = 20_000

/**
 * Takes the vouchers of a witness. Of one member, the last that it says in a round counts. In a large network
 * most newcomers are first heard of like this.
 */
export function hearVouchers(
  { seated, heard, met }: Seats,
  witness: PeerId,
  vouchers: readonly Voucher[],
  nowMs: number
): void {
  if (!seated.has(witness)) return
  for (const { id, knownMs, range } of vouchers) {
    if (id === witness || (!met.has(id) && !heard.has(id) && heard.size >= UNMET_MAX)) continue
    const said = heard.get(id) ?? new Map()
    heard.set(id, said)
    said.set(witness, { sinceMs: nowMs - knownMs, range })
  }
}

/** Ends a round: applies what the panels agree on, and gives the seats anew. */
export function endRound(seats: Seats, lives: Lives, nowMs: number): void {
  const witnesses = witnessesAmong(seats.seated, lives)
  for (const [id, said] of seats.heard) judge(seats, id, { said, witnesses })
  seats.heard.clear()
  seats.seated = seatedAt(seats, nowMs)
}

type Said = ReadonlyMap<PeerId, { sinceMs: number; range: string | undefined }>

function judge(
  { vouched, met, rules }: Seats,
  id: PeerId,
  { said, witnesses }: { said: Said; witnesses: readonly Witness[] }
): void {
  const panel = panelOf(id, witnesses, rules)
  const votes = panel.flatMap((witness) => said.get(witness) ?? [])
  const needed = quorumOf(panel)
  const agreed = votes.find(({ range }) => votes.filter((vote) => vote.range === range).length >= needed)
  if (agreed === undefined) return
  const { range } = agreed
  // An age that was agreed on stays, so that no later panel makes a member older.
  if (range !== undefined) vouched.set(id, { sinceMs: vouched.get(id)?.sinceMs ?? medianOf(votes), range })
  else if (!vouched.has(id) || panel.length >= ACCUSERS_LEAST) {
    vouched.delete(id)
    sendBack(met, id)
  }
}

/** Moves a candidate to the end of the queue, so that invented members do not block real ones. */
function sendBack(met: Map<PeerId, Met>, id: PeerId): void {
  const known = met.get(id)
  if (known === undefined) return
  met.delete(id)
  met.set(id, known)
}

function medianOf(votes: readonly { sinceMs: number }[]): number {
  const sorted = votes.map(({ sinceMs }) => sinceMs).sort((a, b) => a - b)
  return sorted[Math.floor(sorted.length / 2)] as number
}

/** The oldest first. */
export function byAge(vouched: ReadonlyMap<PeerId, Vouched>): [PeerId, Vouched][] {
  return [...vouched].sort(([a, x], [b, y]) => x.sinceMs - y.sinceMs || (a < b ? -1 : 1))
}

/**
 * Members of age, at most a few of each range. In a young network a member waits for as long as the network
 * was old when it came: so its founder counts at once, and a swarm that comes on the second day has to wait a
 * day.
 */
function seatedAt({ rules, vouched }: Pick<Seats, 'rules' | 'vouched'>, nowMs: number): Map<PeerId, Vouched> {
  const all = byAge(vouched)
  const oldestMs = nowMs - (all[0]?.[1].sinceMs ?? nowMs)
  const inRange = new Map<string, number>()
  const seated = new Map<PeerId, Vouched>()
  for (const [id, one] of all) {
    const knownMs = nowMs - one.sinceMs
    if (knownMs < rules.ageingMs && 2 * knownMs < oldestMs) break // all others are younger
    const before = inRange.get(one.range) ?? 0
    if (before === rules.rangeMembers) continue
    inRange.set(one.range, before + 1)
    seated.set(id, one)
  }
  return seated
}
