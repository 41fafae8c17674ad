/**
 * Coarse model of a public network of 300 honest members under attack for months. Full cores would take days,
 * so it runs the real admission and placement functions in two-hour steps over a sample of slots. All honest
 * members receive the same vouchers, so one view represents them all.
 */
import {
  type Attestation,
  actingHolders,
  applyMember,
  buildVoucher,
  candidates,
  createHolders,
  createSeats,
  endRound,
  forget,
  type Holders,
  isUncounted,
  type Member,
  meet,
  type PeerId,
  panelsOf,
  pick,
  type Random,
  receiveVouchers,
  removeExpiredMembers,
  type SeatRules,
  type Seats,
  SLOTS,
  seatingOf,
  seatMembers,
  seeded
} from '@cairn/core'

const HOUR_MS = 3_600_000
export const DAY_MS = 24 * HOUR_MS
export const STEP_MS = 2 * HOUR_MS
const N = 3
const REPAIR_DELAY_MS = 15_000
/** Mean times of an honest member: online for three days, offline for six hours, and gone after a year. */
const UP_MS = 3 * DAY_MS
const OFFLINE_MS = 6 * HOUR_MS
const DURATION_MS = 365 * DAY_MS
/** A member that is offline for this long is forgotten. */
const FORGET_MS = 7 * DAY_MS
/** A surplus replica is retained for a week, so that a return costs nothing. */
const SURPLUS_RETENTION_MS = 7 * DAY_MS

export interface Participant {
  readonly id: PeerId
  readonly isHonest: boolean
  /** The address range at which it is reachable. Undefined for an invented member. */
  readonly range: string | undefined
  readonly capacity: number
  isUp: boolean
  /** When it next goes online or offline, and when it leaves for good. */
  nextMs: number
  readonly endMs: number
  sinceMs: number
}

export interface World {
  readonly random: Random
  readonly seats: Seats
  readonly holders: Holders
  readonly members: Map<PeerId, Participant>
  /** The members that really have a replica of each sampled slot, and when each was last a holder. */
  readonly slots: Map<number, Map<PeerId, number>>
  nowMs: number
  /** The number of honest members created so far. */
  honest: number
  /** Whether the attackers really store their replicas. */
  behaves: boolean
  readonly metrics: Metrics
}

/** The measurements of a run. */
export interface Metrics {
  /** Copies that honest members fetched. */
  copied: number
  /** Slots without any copy left. */
  lost: number
  /** How often an honest member trimmed the last honest copy. */
  lastLetGo: number
  /** How often an honest member lost its seat. */
  unseated: number
  /** The peak number of seat records in memory. */
  remembered: number
  /** Steps during which the circuit breaker was open. */
  braked: number
}

export interface Attack {
  /** The attackers' actions in one step. */
  step?(world: World): void
  /** An attacker's voucher for a member on whose panel it sits. Truthful by default. */
  attest?(world: World, subject: Participant): { range: string | undefined; knownMs?: number } | undefined
  /** Whether an accomplice with the blocks answers audits for attackers that discarded theirs. */
  hasFriends?: boolean
}

export interface Setting {
  seed: number
  rules: SeatRules
  days: number
  attack: Attack
  slots?: number
  honest?: number
  /** Whether a member is behind NAT, or an invented one claims to be. */
  isBehindNat?: (member: Participant) => boolean
  /** A defence to disable, to show that the attack then succeeds. */
  without?: 'elders' | 'reaching' | 'audits' | undefined
}

export function simulatePublicNetwork(setting: Setting): World {
  const world = found(setting)
  const rounds = setting.rules.roundMs
  for (const endMs = setting.days * DAY_MS; world.nowMs < endMs;) {
    world.nowMs += STEP_MS
    churn(world)
    setting.attack.step?.(world)
    removeExpiredMembers(world.holders, world.nowMs)
    if (world.nowMs % rounds === 0) round(world, setting)
    if (world.nowMs < world.holders.circuitBreaker.untilMs) world.metrics.braked++
    repair(world)
  }
  return world
}

function found({ seed, rules, slots = 256, honest = 300, without }: Setting): World {
  const random = seeded(seed * 9_173 + 11)
  const members = new Map<PeerId, Participant>()
  const attested = new Map<PeerId, Attestation>()
  for (let n = 0; n < honest; n++) {
    const member = honestMember(random, n, -random() * 400 * DAY_MS - rules.ageingMs)
    members.set(member.id, member)
    attested.set(member.id, { sinceMs: member.sinceMs, range: member.range as string })
  }
  const seats = createSeats(rules, attested, 0)
  const holders = createHolders(REPAIR_DELAY_MS, seating(seats, members, { nowMs: 0, without }))
  for (const member of members.values()) applyMember(holders, memberOf(member), 0)
  const sample = Array.from({ length: slots }, (_, i) => Math.floor((i * SLOTS) / slots))
  const metrics = { copied: 0, lost: 0, lastLetGo: 0, unseated: 0, remembered: 0, braked: 0 }
  const world: World = {
    random,
    seats,
    holders,
    members,
    nowMs: 0,
    honest,
    behaves: true,
    metrics,
    slots: new Map(
      sample.map((slot) => [slot, new Map(actingHolders(holders, slot, N).map((id) => [id, 0]))])
    )
  }
  return world
}

function seating(
  seats: Seats,
  members: ReadonlyMap<PeerId, Participant>,
  { nowMs, without }: { nowMs: number; without: Setting['without'] }
) {
  const capacityOf = (id: PeerId) => members.get(id)?.capacity ?? 0
  const isOnline = (id: PeerId) => members.get(id)?.isUp === true
  const all = seatingOf(seats, { capacityOf, isOnline }, nowMs)
  return without === 'elders' ? { ...all, elders: new Set(all.members.keys()) } : all
}

/** Most members have their own address range; a tenth share a few providers. Most offer about 1 TiB. */
function honestMember(random: Random, n: number, sinceMs: number): Participant {
  const range = pick(random, 10) === 0 ? `198.51.${pick(random, 12)}.0/24` : `10.${n >> 8}.${n & 255}.0/24`
  const capacity = 2 ** (38 + pick(random, 5))
  const endMs = Math.max(0, sinceMs) - DURATION_MS * Math.log(1 - random())
  const nextMs = Math.max(0, sinceMs) - UP_MS * Math.log(1 - random())
  return { id: `honest-${n}` as PeerId, isHonest: true, range, capacity, isUp: true, nextMs, endMs, sinceMs }
}

/** Adds an attacker, which goes offline only deliberately. */
export function join(
  world: World,
  name: string,
  advertised: { range?: string | undefined; capacity?: number }
): void {
  const { range, capacity = 2 ** 40 } = advertised
  const id = name as PeerId
  const forever = { nextMs: Number.POSITIVE_INFINITY, endMs: Number.POSITIVE_INFINITY }
  enter(world, { id, isHonest: false, range, capacity, isUp: true, sinceMs: world.nowMs, ...forever })
}

function enter({ members, seats, holders, nowMs }: World, member: Participant): void {
  members.set(member.id, member)
  // An invented member advertises somebody else's address.
  meet(seats, member.id, member.range ?? `192.0.${members.size & 255}.0/24`, nowMs)
  applyMember(holders, memberOf(member), nowMs)
}

/** Adds `count` honest members at once. */
export function grow(world: World, count: number): void {
  for (let i = 0; i < count; i++) enter(world, honestMember(world.random, world.honest++, world.nowMs))
}

/** Takes a member online or offline. */
export function setOnline({ holders, nowMs }: World, member: Participant, isUp: boolean): void {
  member.isUp = isUp
  applyMember(holders, memberOf(member), nowMs)
}

function memberOf({ id, capacity, isUp }: Participant): Member {
  const metadata = {
    addresses: [],
    zone: undefined,
    name: undefined,
    http: undefined,
    version: '1',
    full: false
  }
  return { id, capacity, incarnation: 0, state: isUp ? 'alive' : 'dead', ...metadata }
}

/** Applies the churn of honest members. Each one that leaves for good is replaced. */
function churn(world: World): void {
  const { members, nowMs, random, seats, slots } = world
  for (const member of [...members.values()]) {
    if (member.nextMs <= nowMs && member.endMs > nowMs) {
      setOnline(world, member, !member.isUp)
      member.nextMs = nowMs - (member.isUp ? UP_MS : OFFLINE_MS) * Math.log(1 - random())
    }
    if (member.endMs > nowMs) continue
    if (member.endMs > nowMs - STEP_MS) {
      setOnline(world, member, false)
      for (const copies of slots.values()) copies.delete(member.id)
      enter(world, honestMember(random, world.honest++, nowMs))
    }
    if (member.endMs > nowMs - FORGET_MS) continue
    forget(seats, member.id)
    members.delete(member.id)
  }
}

/** Runs one seat round: panels dial their candidates and report, then the seats are recomputed. */
function round(world: World, { attack, without, isBehindNat }: Setting): void {
  // Audits soon catch a member that discarded blocks (`audits.ts`), unless an accomplice answers for it.
  const isFound = (subject: Participant) =>
    !subject.isHonest && !world.behaves && attack.hasFriends !== true && without !== 'audits'
  const reached = (witness: PeerId, subject: Participant) => {
    const isRelayed = seats.hidden.has(witness) && seats.hidden.has(subject.id)
    if (isRelayed || isFound(subject)) return undefined
    return subject.range ?? (without === 'reaching' ? world.seats.met.get(subject.id)?.range : undefined)
  }
  const { seats, members, holders, nowMs } = world
  const isOnline = (id: PeerId) => members.get(id)?.isUp === true
  for (const member of members.values()) if (isBehindNat?.(member)) seats.hidden.add(member.id)
  const panelFor = panelsOf(seats, isOnline)
  for (const id of candidates(seats, isOnline)) {
    const subject = members.get(id) as Participant
    for (const witness of panelFor(id)) {
      const lie = members.get(witness)?.isHonest ? undefined : attack.attest?.(world, subject)
      receiveVouchers(
        seats,
        witness,
        [{ ...buildVoucher(seats, id, reached(witness, subject), nowMs), ...lie }],
        nowMs
      )
    }
  }
  world.metrics.remembered = Math.max(world.metrics.remembered, seats.received.size + seats.attested.size)
  const before = [...seats.seated.keys()]
  endRound(seats, isOnline, nowMs)
  world.metrics.unseated += before.filter((id) => members.get(id)?.isHonest && !seats.seated.has(id)).length
  seatMembers(
    holders,
    seating(seats, members, { nowMs, without }),
    [...members.values()].map(memberOf),
    nowMs
  )
}

/** Holders fetch their slots, and former holders trim theirs once N others have promised to keep them. */
function repair(world: World): void {
  const { slots, metrics } = world
  for (const [slot, copies] of slots) if (copies.size > 0) repairSlot(world, slot, copies)
  metrics.lost = [...slots.values()].filter(({ size }) => size === 0).length
}

function repairSlot(world: World, slot: number, copies: Map<PeerId, number>): void {
  const { holders, members, metrics, behaves, nowMs } = world
  const isReal = (id: PeerId) => members.get(id)?.isHonest === true || behaves
  const acting = actingHolders(holders, slot, N)
  const survives = [...copies.keys()].some((id) => members.get(id)?.isUp && isReal(id))
  for (const id of acting) {
    if (!isReal(id) || !(survives || copies.has(id))) continue
    if (!copies.has(id) && members.get(id)?.isHonest) metrics.copied++
    copies.set(id, nowMs)
  }
  if (acting.filter((id) => !isUncounted(holders, id)).length < N) return
  for (const [id, heldMs] of copies) {
    if (heldMs > nowMs - SURPLUS_RETENTION_MS || !members.get(id)?.isUp) continue
    copies.delete(id)
    if (![...copies.keys()].some((one) => members.get(one)?.isHonest)) metrics.lastLetGo++
  }
}

/** The fraction of replicas that attackers hold, and of slots whose replicas they all hold. */
export function takenBy({ slots, holders, members }: World): { copies: number; all: number } {
  let [copies, all] = [0, 0]
  for (const slot of slots.keys()) {
    const acting = actingHolders(holders, slot, N).filter((id) => !isUncounted(holders, id))
    const theirs = acting.filter((id) => members.get(id)?.isHonest === false).length
    copies += theirs
    if (theirs === acting.length) all++
  }
  return { copies: copies / (N * slots.size), all: all / slots.size }
}

export function seatsOfAttackers({ seats, members }: World): number {
  return [...seats.seated.keys()].filter((id) => members.get(id)?.isHonest === false).length
}
