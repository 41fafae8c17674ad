/**
 * Entry point of seat admission. In each round a member dials the members on whose panels it sits and
 * publishes the results; at the end it recomputes the seats from the vouchers it received.
 */
import type { PeerId } from '../base/block.ts'
import { isOnline, type Member } from '../membership/member.ts'
import { isBehindNat } from '../membership/nat-record.ts'
import { seatMembers } from '../placement/holders.ts'
import { isSameSeating, type Seating } from '../placement/seating.ts'
import { rangeOf } from './address-ranges.ts'
import { absencesLearned, type Bootstrap, bootstrapTick, createBootstrap } from './bootstrap.ts'
import { type ExpiryContext, expiryDeadline, expiryTick, onOwned, onOwnerReturned } from './lease-expiry.ts'
import { adoptAbsences, leaseMs, recordOwnerOffline } from './leases.ts'
import type { OwnedEvent, SeatAction } from './messages.ts'
import { forwardReports, renewReports } from './reports.ts'
import { roundAt } from './round-timing.ts'
import { assignedTo, endRound, forget, meet, panelsOf, type Seats } from './seats.ts'
import { DIAL_INTERVAL_MS, knownSinceMs, type Rounds, type SeatContext } from './state.ts'
import { seatingOf } from './weights.ts'
import { onReached, publishVouchers, remainingToDial } from './witness.ts'

/** A member resyncs its seats if unseated reporters exceed both this count and this fraction of the seats. */
const RESYNC_MIN_UNSEATED = 4
const RESYNC_SEATS_DIVISOR = 8
/** Interval between bootstrap ticks, ms. */
const BOOTSTRAP_TICK_MS = 200
/** An elder that is offline for less than this, or than a round, stays one, ms. It covers a reboot. */
const ELDER_GRACE_MS = 300_000
/**
 * A member that reaches nobody cannot tell who is gone, so it takes no seat away. Once it has company again,
 * the members that it has missed have this many rounds to show up: a week, by the default rules.
 */
const MISSED_ROUNDS = 7
/** Delay before changed member records apply to the seating, whose computation visits all seats. */
const REVIEW = { ms: 1_000, msPerSeat: 20 }

/**
 * The seating in this member's view, in which it is always either seated or a newcomer. Ages and absences are
 * those at the start of the round, so that a member that restarts during it agrees with the others.
 */
export function seatingFor(rounds: Rounds, members: readonly Member[], nowMs: number): Seating {
  const { seats, self, leaseExpiry } = rounds
  const known = new Map(members.map((member) => [member.id, member]))
  const capacityOf = (id: PeerId) => known.get(id)?.capacity ?? 0
  const { lengthMs, leftMs } = roundAt(seats, nowMs)
  // The oldest member's weight doubles exactly at such a start, which rounding must not decide.
  const startMs = nowMs + leftMs - lengthMs + 1
  const graceMs = Math.min(ELDER_GRACE_MS, lengthMs)
  const isUp = (id: PeerId) =>
    isOnline(known.get(id)?.state ?? 'dead') ||
    startMs < (leaseExpiry.leases.offline.get(id)?.sinceMs ?? Number.NEGATIVE_INFINITY) + graceMs
  const seating = seatingOf(seats, { capacityOf, isOnline: isUp }, startMs)
  if (seating.members.has(self) || seating.newcomers.has(self)) return seating
  const own = { id: self, weight: 1, zone: undefined }
  return { ...seating, newcomers: new Map([...seating.newcomers, [self, own]]) }
}

/** Applies a new or changed member record. */
export function observeMember(rounds: Rounds, member: Member, nowMs: number): void {
  const { id, addresses, state } = member
  const { seats, leaseExpiry, reached } = rounds
  reached.delete(id) // its address may have changed
  if (state === 'alive' && seats.seated.has(id))
    rounds.reviewMs = Math.min(rounds.reviewMs, nowMs + REVIEW.ms + REVIEW.msPerSeat * seats.seated.size)
  observeNat(rounds, member)
  meet(
    seats,
    id,
    addresses.map(rangeOf).find((range) => range !== undefined),
    nowMs
  )
  if (isOnline(state)) onOwnerReturned(leaseExpiry, id, nowMs)
  else recordOwnerOffline(leaseExpiry.leases, id, knownSinceMs(seats, id) ?? nowMs, nowMs)
}

function observeNat({ seats: { hidden } }: Rounds, member: Member): void {
  if (isBehindNat(member)) hidden.add(member.id)
  else hidden.delete(member.id)
}

/** The lease that this member's data would have if it went offline now, ms. */
export function ownLeaseMs({ seats, self }: Rounds, nowMs: number): number {
  return leaseMs(seats.rules, nowMs - (knownSinceMs(seats, self) ?? nowMs))
}

export function forgetMember(rounds: Rounds, context: SeatContext, id: PeerId): void {
  const { seats, unreached, missed } = rounds
  unreached.delete(id)
  if (seats.attested.has(id) && isAlone(rounds, context)) missed.set(id, MISSED_ROUNDS)
  else forget(seats, id)
}

function isAlone({ self }: Rounds, { members }: SeatContext): boolean {
  return !members().some(({ id, state }) => id !== self && isOnline(state))
}

/** Call once per round. Members that have returned keep their seats, and the others lose them in time. */
function reviewMissed(rounds: Rounds, context: SeatContext): void {
  const { missed, seats } = rounds
  if (missed.size === 0 || isAlone(rounds, context)) return
  for (const [id, roundsLeft] of missed) {
    const isBack = context.memberOf(id) !== undefined
    if (!isBack && roundsLeft === 0) forget(seats, id)
    if (isBack || roundsLeft === 0) missed.delete(id)
    else missed.set(id, roundsLeft - 1)
  }
}

export function roundsDeadline(rounds: Rounds): number {
  const { bootstrap, toDial, dialling, vouchers, announceMs, nextMs, endMs, leaseExpiry, reports } = rounds
  const workMs = Math.min(bootstrap?.tickAtMs ?? endMs, toDial.length > 0 ? nextMs : endMs)
  const isReady = vouchers.length > 0 && toDial.length === 0 && dialling.size === 0
  const dueMs = Math.min(endMs, workMs, isReady ? announceMs : endMs, reports.forwardAtMs)
  return Math.min(dueMs, rounds.reviewMs, expiryDeadline(leaseExpiry), ...dialling.values())
}

export function roundsTick(rounds: Rounds, context: SeatContext, nowMs: number): SeatAction[] {
  // Computed lazily, because this function runs for every event.
  const others = (): PeerId[] =>
    context.members().flatMap(({ id, state }) => (id !== rounds.self && isOnline(state) ? [id] : []))
  const actions =
    rounds.bootstrap === undefined
      ? []
      : advanceBootstrap(rounds, context, { bootstrap: rounds.bootstrap, others }, nowMs)
  for (const [peer, untilMs] of rounds.dialling) {
    if (nowMs >= untilMs) onReached(rounds, context, { peer, address: undefined }, nowMs)
  }
  const isRoundOver = nowMs >= rounds.endMs
  if (
    isRoundOver ||
    (nowMs >= rounds.announceMs && rounds.toDial.length === 0 && rounds.dialling.size === 0)
  ) {
    actions.push(...publishVouchers(rounds, context, others, nowMs))
  }
  if (isRoundOver) actions.push(...beginRound(rounds, context, nowMs))
  if (nowMs >= rounds.reviewMs) applySeating(rounds, context, nowMs)
  const neighbours = () => context.neighbours() ?? others()
  actions.push(...forwardReports(rounds.reports, { neighbours, random: rounds.random }, nowMs))
  if (nowMs >= expiryDeadline(rounds.leaseExpiry)) {
    actions.push(...expiryTick(rounds.leaseExpiry, expiryContext(rounds, context, others), nowMs))
  }
  const peer = nowMs >= rounds.nextMs ? rounds.toDial.pop() : undefined
  if (peer === undefined) return actions
  rounds.nextMs = nowMs + rounds.gapMs
  rounds.dialling.set(peer, nowMs + rounds.reachMs)
  const addresses = rounds.seats.hidden.has(peer) ? [] : (context.memberOf(peer)?.addresses ?? [])
  return [...actions, { type: 'reach', peer, addresses }]
}

function expiryContext(
  { self, seats }: Rounds,
  { holders, sha256, memberOf }: SeatContext,
  others: () => readonly PeerId[]
): ExpiryContext {
  const isUp = (id: PeerId) => id === self || isOnline(memberOf(id)?.state ?? 'dead')
  return {
    self,
    holders,
    sha256,
    isOnline: isUp,
    others,
    knownSinceMs: (id) => knownSinceMs(seats, id),
    seesMajority() {
      const seated = [...seats.seated.keys()]
      return others().length > 0 && 2 * seated.filter(isUp).length >= seated.length
    }
  }
}

/** Handles the reply to `list-owned`. */
export function onOwnedListed(
  rounds: Rounds,
  context: SeatContext,
  event: OwnedEvent,
  nowMs: number
): SeatAction[] {
  return onOwned(
    rounds.leaseExpiry,
    expiryContext(rounds, context, () => []),
    event,
    nowMs
  )
}

function advanceBootstrap(
  rounds: Rounds,
  context: SeatContext,
  { bootstrap, others }: { bootstrap: Bootstrap; others: () => readonly PeerId[] },
  nowMs: number
): SeatAction[] {
  if (nowMs < bootstrap.tickAtMs) return []
  const actions: SeatAction[] = []
  const emit = (action: SeatAction) => void actions.push(action)
  bootstrap.tickAtMs = nowMs + BOOTSTRAP_TICK_MS
  if (
    bootstrapTick(
      bootstrap,
      rounds.seats,
      { self: rounds.self, others: others(), random: rounds.random, emit },
      nowMs
    )
  ) {
    const offline = absencesLearned(bootstrap).filter(
      ({ id }) => !isOnline(context.memberOf(id)?.state ?? 'dead')
    )
    if (!bootstrap.isResync) adoptAbsences(rounds.leaseExpiry.leases, offline, nowMs)
    rounds.bootstrap = undefined
    // The seats apply at once. A running round continues: otherwise its vouchers would be missing in the next
    // round, and this member would again conclude that it has fallen behind.
    if (bootstrap.isResync) applySeating(rounds, context, nowMs)
    else rounds.endMs = nowMs
  }
  return actions
}

/** Applies the seating only if it changed. Otherwise every round would restart placement and anti-entropy. */
function applySeating(rounds: Rounds, { holders, members }: SeatContext, nowMs: number): void {
  rounds.reviewMs = Number.POSITIVE_INFINITY
  const seating = seatingFor(rounds, members(), nowMs)
  if (!isSameSeating(holders.seating, seating)) seatMembers(holders, seating, members(), nowMs)
}

function beginRound(rounds: Rounds, context: SeatContext, nowMs: number): SeatAction[] {
  reviewMissed(rounds, context)
  const { memberOf, neighbours } = context
  const { seats, self } = rounds
  const isUp = (id: PeerId) => isOnline(memberOf(id)?.state ?? 'dead')
  observeNat(rounds, memberOf(self) as Member)
  endRound(seats, isUp, nowMs)
  const unseated = [...rounds.reports.unseated].filter((id) => isUp(id) && !seats.seated.has(id)).length
  const isBehind =
    neighbours() !== undefined &&
    unseated > Math.max(RESYNC_MIN_UNSEATED, seats.seated.size / RESYNC_SEATS_DIVISOR)
  if (isBehind) rounds.bootstrap ??= createBootstrap(true, nowMs)
  const { lengthMs, leftMs } = roundAt(seats, nowMs)
  rounds.endMs = nowMs + leftMs
  // With less than half a round left, vouchers would arrive too late.
  const assigned = 2 * leftMs < lengthMs ? [] : assignedTo(seats, self, isUp)
  rounds.toDial = remainingToDial(rounds, context, assigned, nowMs)
  rounds.gapMs = Math.min(DIAL_INTERVAL_MS, leftMs / 4 / (rounds.toDial.length + 1))
  rounds.announceMs = nowMs + leftMs / 4
  applySeating(rounds, context, nowMs)
  renewReports(rounds.reports, seats, lengthMs)
  // Greet once more after being vouched for: other members may lack the votes of witnesses that had not met
  // it.
  const isNew = !rounds.wasAttested
  rounds.wasAttested = seats.attested.has(self)
  // In a small network, all members already know each other.
  return isNew && neighbours() !== undefined ? greetPanel(seats, self, isUp) : []
}

/** Connects to this member's panel, so that its witnesses learn of it. */
function greetPanel(seats: Seats, self: PeerId, isOnline: (id: PeerId) => boolean): SeatAction[] {
  const panel = panelsOf(seats, isOnline)(self)
  return panel.map((to) => ({ type: 'send', to, message: { type: 'vouchers', vouchers: [] } }))
}
