/**
 * Sybil-resistant admission to a public network. Every member receives the same vouchers and applies the same
 * rules, so all reach the same seats without a coordinator. Vouchers carry ages rather than timestamps,
 * because clocks differ.
 */
import type { PeerId } from '../base/block.ts'
import type { Voucher } from './messages.ts'
import { panelOf, quorumOf, witnessesAmong } from './panel.ts'
import type { SeatRules } from './rules.ts'

/** A panel's decision about a member. It stands until a panel decides otherwise. */
export interface Attestation {
  readonly sinceMs: number
  readonly range: string
}

/** A member as first seen locally. `range` is the one that it advertises, and is not yet verified. */
interface Observation {
  readonly sinceMs: number
  range: string | undefined
}

export interface Seats {
  readonly rules: SeatRules
  /** All known members, in the order in which newcomers are examined. */
  readonly met: Map<PeerId, Observation>
  /** The known members that report to be behind NAT. */
  readonly hidden: Set<PeerId>
  readonly attested: Map<PeerId, Attestation>
  /** The vouched members that have a seat, oldest first. Changes once a round. */
  seated: ReadonlyMap<PeerId, Attestation>
  /** The vouchers of this round: by member, and then by witness. */
  readonly received: Map<PeerId, Map<PeerId, { sinceMs: number; range: string | undefined }>>
}

type IsAlive = (id: PeerId) => boolean

/**
 * A smaller panel cannot revoke a seat. Otherwise the first newcomer in a new network, as the founder's whole
 * panel, could take the network over.
 */
const REVOKING_PANEL_MIN = 5

/**
 * Newcomers examined per round: as many as there are seats, with this minimum. They are taken in order of
 * arrival, which bounds a witness's cost during a Sybil swarm, though honest newcomers must wait.
 */
const NEWCOMERS_MIN = 64

/** @param attested the network's agreed members, or only its founder */
export function createSeats(
  rules: SeatRules,
  attested: Iterable<readonly [PeerId, Attestation]>,
  nowMs: number
): Seats {
  const agreed = new Map(attested)
  const seats = { rules, met: new Map(agreed), attested: agreed, seated: new Map(), received: new Map() }
  return Object.assign(seats, { hidden: new Set<PeerId>(), seated: seatedAt(seats, nowMs) })
}

/** Records a new member or a changed address range. */
export function meet({ met }: Seats, id: PeerId, range: string | undefined, nowMs: number): void {
  const known = met.get(id)
  if (known === undefined) met.set(id, { sinceMs: nowMs, range })
  else if (known.range !== range) met.set(id, { ...known, range })
}

/** Replaces the vouched members with a list from peers or from the previous run. */
export function replaceSeats(seats: Seats, known: readonly Voucher[], nowMs: number): void {
  seats.attested.clear()
  for (const { id, knownMs, range } of known) {
    if (range === undefined) continue
    const one = { sinceMs: nowMs - knownMs, range }
    seats.attested.set(id, one)
    if (!seats.met.has(id)) seats.met.set(id, one)
  }
  seats.seated = seatedAt(seats, nowMs)
}

/** Removes a member that left, or was offline for so long that it would return as a new one. */
export function forget({ met, hidden, attested, received }: Seats, id: PeerId): void {
  hidden.delete(id)
  met.delete(id)
  attested.delete(id)
  received.delete(id)
}

/** The members that panels examine: all vouched ones, and the first newcomers of each range. */
export function candidates({ met, attested, seated, rules }: Seats, isOnline: IsAlive): PeerId[] {
  const found = [...attested.keys()].filter(isOnline)
  const limit = found.length + Math.max(NEWCOMERS_MIN, seated.size)
  const inRange = new Map<string, number>()
  for (const { range } of attested.values()) inRange.set(range, (inRange.get(range) ?? 0) + 1)
  for (const [id, { range }] of met) {
    if (found.length >= limit) break
    if (range === undefined || attested.has(id) || !isOnline(id)) continue
    const before = inRange.get(range) ?? 0
    if (before >= rules.rangeMembers) continue
    inRange.set(range, before + 1)
    found.push(id)
  }
  return found
}

/**
 * Draws the panels of a round. Two members behind NAT meet only through a relay, which shows no address. So a
 * member behind NAT is examined by dialable witnesses, to which it connects directly.
 */
export function panelsOf({ seated, hidden, rules }: Seats, isOnline: IsAlive): (id: PeerId) => PeerId[] {
  const all = witnessesAmong(seated, isOnline)
  const dialable = witnessesAmong(seated, (id) => isOnline(id) && !hidden.has(id))
  return (id) => panelOf(id, hidden.has(id) ? dialable : all, rules)
}

/** The members that `self` must examine and report on in this round. */
export function assignedTo(seats: Seats, self: PeerId, isOnline: IsAlive): PeerId[] {
  if (!seats.seated.has(self)) return []
  const panelFor = panelsOf(seats, isOnline)
  return candidates(seats, isOnline).filter((id) => panelFor(id).includes(self))
}

/** Builds the voucher for an examined member. */
export function buildVoucher(
  { met, attested }: Seats,
  id: PeerId,
  range: string | undefined,
  nowMs: number
): Voucher {
  const sinceMs = attested.get(id)?.sinceMs ?? met.get(id)?.sinceMs ?? nowMs
  return { id, knownMs: Math.round(nowMs - sinceMs), range }
}

/** Limit on members with vouchers, beyond which unknown ones are ignored. Twice the design size. */
const UNOBSERVED_MAX = 20_000

/**
 * Records a witness's vouchers. Its last voucher for a member in a round counts. In a large network, this is
 * how most newcomers first become known.
 */
export function receiveVouchers(
  { seated, received, met }: Seats,
  witness: PeerId,
  vouchers: readonly Voucher[],
  nowMs: number
): void {
  if (!seated.has(witness)) return
  for (const { id, knownMs, range } of vouchers) {
    if (id === witness || (!met.has(id) && !received.has(id) && received.size >= UNOBSERVED_MAX)) continue
    const vouchers = received.getOrInsertComputed(id, () => new Map())
    vouchers.set(witness, { sinceMs: nowMs - knownMs, range })
  }
}

/** Ends a round: applies the panels' decisions and recomputes the seats. */
export function endRound(seats: Seats, isOnline: IsAlive, nowMs: number): void {
  const panelFor = panelsOf(seats, isOnline)
  for (const [id, vouchers] of seats.received) applyPanelVotes(seats, id, { vouchers, panel: panelFor(id) })
  seats.received.clear()
  seats.seated = seatedAt(seats, nowMs)
}

type Vouchers = ReadonlyMap<PeerId, { sinceMs: number; range: string | undefined }>

function applyPanelVotes(
  { attested, met }: Seats,
  id: PeerId,
  { vouchers, panel }: { vouchers: Vouchers; panel: readonly PeerId[] }
): void {
  const votes = panel.flatMap((witness) => vouchers.get(witness) ?? [])
  const needed = quorumOf(panel)
  const agreed = votes.find(({ range }) => votes.filter((vote) => vote.range === range).length >= needed)
  if (agreed === undefined) return
  const { range } = agreed
  // An agreed age is final, so that no later panel can make a member older.
  if (range !== undefined) attested.set(id, { sinceMs: attested.get(id)?.sinceMs ?? medianOf(votes), range })
  else if (!attested.has(id) || panel.length >= REVOKING_PANEL_MIN) {
    attested.delete(id)
    moveToBack(met, id)
  }
}

/** Moves a candidate to the end of the queue, so that invented members do not block real ones. */
function moveToBack(met: Map<PeerId, Observation>, id: PeerId): void {
  const known = met.get(id)
  if (known === undefined) return
  met.delete(id)
  met.set(id, known)
}

function medianOf(votes: readonly { sinceMs: number }[]): number {
  const sorted = votes.map(({ sinceMs }) => sinceMs).sort((a, b) => a - b)
  return sorted[Math.floor(sorted.length / 2)] as number
}

/** Sorts vouched members, oldest first. */
export function byAge(attested: ReadonlyMap<PeerId, Attestation>): [PeerId, Attestation][] {
  return [...attested].sort(([a, x], [b, y]) => x.sinceMs - y.sinceMs || (a < b ? -1 : 1))
}

/**
 * The members old enough for a seat, up to a limit per range. In a young network, a member waits as long as
 * the network's age when it joined: the founder is seated at once, and a swarm that arrives after a day waits
 * a day.
 */
function seatedAt(
  { rules, attested }: Pick<Seats, 'rules' | 'attested'>,
  nowMs: number
): Map<PeerId, Attestation> {
  const all = byAge(attested)
  const oldestMs = nowMs - (all[0]?.[1].sinceMs ?? nowMs)
  const inRange = new Map<string, number>()
  const seated = new Map<PeerId, Attestation>()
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
