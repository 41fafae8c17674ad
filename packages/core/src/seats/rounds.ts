/**
 * Entry point of seat admission. In each round a member dials the members on whose panels it sits and
 * publishes the results; at the end it recomputes the seats from the vouchers it received.
 */
import type { PeerId } from '../base/block.ts'
import { isOnline, type Member } from '../membership/member.ts'
import { BEHIND_ROUTER } from '../membership/reachability.ts'
import { seatMembers } from '../placement/holders.ts'
import { isSameSeating, type Seating } from '../placement/seating.ts'
import { rangeOf } from './address-ranges.ts'
import { absencesLearned, type Bootstrap, bootstrapTick, createBootstrap } from './bootstrap.ts'
import { type ExpiryContext, expiryDeadline, expiryTick, onOwned, ownerIsBack } from './lease-expiry.ts'
import { leaseMs, ownerWent, takeAbsences } from './leases.ts'
import type { OwnedEvent, SeatAction } from './messages.ts'
import { panelOf, witnessesAmong } from './panel.ts'
import { forwardReports, renewReports } from './reports.ts'
import { roundAt } from './round-timing.ts'
import { dutiesOf, endRound, forget, meet, type Seats } from './seats.ts'
import { knownSinceMs, REACH_GAP_MS, type Rounds, type SeatContext } from './state.ts'
import { seatingOf } from './weights.ts'
import { onReached, publishVouchers, stillToReach } from './witness.ts'

/** A member resyncs its seats if unseated reporters exceed both this count and this fraction of the seats. */
const BEHIND_LEAST = 4
const BEHIND_PART = 8
/** Interval between bootstrap ticks, ms. */
const LEARN_GAP_MS = 200

/** The seating in this member's view, in which it is always either seated or a newcomer. */
export function seatingFor({ seats, self }: Rounds, members: readonly Member[], nowMs: number): Seating {
  const known = new Map(members.map((member) => [member.id, member]))
  const capacityOf = (id: PeerId) => known.get(id)?.capacity ?? 0
  const isUp = (id: PeerId) => isOnline(known.get(id)?.state ?? 'dead')
  const seating = seatingOf(seats, { capacityOf, isOnline: isUp }, nowMs)
  for (const [id, member] of seating.members) {
    // At most one of N replicas is placed on undialable members.
    if (known.get(id)?.zone === BEHIND_ROUTER) seating.members.set(id, { ...member, zone: BEHIND_ROUTER })
  }
  if (seating.members.has(self) || seating.newcomers.has(self)) return seating
  const own = { id: self, weight: 1, zone: undefined }
  return { ...seating, newcomers: new Map([...seating.newcomers, [self, own]]) }
}

/** Applies a new or changed member record. */
export function meetMember(rounds: Rounds, { id, addresses, state }: Member, nowMs: number): void {
  const { seats, leaseExpiry, reached } = rounds
  reached.delete(id) // its address may have changed
  meet(
    seats,
    id,
    addresses.map(rangeOf).find((range) => range !== undefined),
    nowMs
  )
  if (isOnline(state)) ownerIsBack(leaseExpiry, id, nowMs)
  else ownerWent(leaseExpiry.leases, id, knownSinceMs(seats, id) ?? nowMs, nowMs)
}

/** The lease that this member's data would have if it went offline now, ms. */
export function ownLeaseMs({ seats, self }: Rounds, nowMs: number): number {
  return leaseMs(seats.rules, nowMs - (knownSinceMs(seats, self) ?? nowMs))
}

export function forgetMember({ seats }: Rounds, id: PeerId): void {
  forget(seats, id)
}

export function roundsDeadline(rounds: Rounds): number {
  const { learning, duties, reaching, found, announceMs, nextMs, endMs, leaseExpiry, reports } = rounds
  const isBusy = learning !== undefined || duties.length > 0
  const isReady = found.length > 0 && duties.length === 0 && reaching.size === 0
  const dueMs = Math.min(endMs, isBusy ? nextMs : endMs, isReady ? announceMs : endMs, reports.passMs)
  return Math.min(dueMs, expiryDeadline(leaseExpiry), ...reaching.values())
}

export function roundsTick(rounds: Rounds, context: SeatContext, nowMs: number): SeatAction[] {
  // Computed lazily, because this function runs for every event.
  const others = (): PeerId[] =>
    context.members().flatMap(({ id, state }) => (id !== rounds.self && isOnline(state) ? [id] : []))
  const actions =
    rounds.learning === undefined
      ? []
      : askOthers(rounds, context, { learning: rounds.learning, others }, nowMs)
  for (const [peer, untilMs] of rounds.reaching) {
    if (nowMs >= untilMs) onReached(rounds, context, { peer, address: undefined }, nowMs)
  }
  const isOver = nowMs >= rounds.endMs
  if (isOver || (nowMs >= rounds.announceMs && rounds.duties.length === 0 && rounds.reaching.size === 0)) {
    actions.push(...publishVouchers(rounds, context, others, nowMs))
  }
  if (isOver) actions.push(...beginRound(rounds, context, nowMs))
  const near = () => context.near() ?? others()
  actions.push(...forwardReports(rounds.reports, { near, random: rounds.random }, nowMs))
  if (nowMs >= expiryDeadline(rounds.leaseExpiry)) {
    actions.push(...expiryTick(rounds.leaseExpiry, expiryContext(rounds, context, others), nowMs))
  }
  const peer = nowMs >= rounds.nextMs ? rounds.duties.pop() : undefined
  if (peer === undefined) return actions
  rounds.nextMs = nowMs + rounds.gapMs
  rounds.reaching.set(peer, nowMs + rounds.reachMs)
  return [...actions, { type: 'reach', peer, addresses: context.memberOf(peer)?.addresses ?? [] }]
}

function expiryContext(
  { self, seats }: Rounds,
  { holders, sha256, memberOf }: SeatContext,
  others: () => readonly PeerId[]
): ExpiryContext {
  const isUp = (id: PeerId) => id === self || isOnline(memberOf(id)?.state ?? 'dead')
  return {
    ...{ self, holders, sha256, isOnline: isUp, others },
    knownSinceMs: (id) => knownSinceMs(seats, id),
    isTogether() {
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

function askOthers(
  rounds: Rounds,
  context: SeatContext,
  { learning, others }: { learning: Bootstrap; others: () => readonly PeerId[] },
  nowMs: number
): SeatAction[] {
  if (nowMs < rounds.nextMs) return []
  const actions: SeatAction[] = []
  const emit = (action: SeatAction) => void actions.push(action)
  rounds.nextMs = nowMs + LEARN_GAP_MS
  if (
    bootstrapTick(
      learning,
      rounds.seats,
      { self: rounds.self, others: others(), random: rounds.random, emit },
      nowMs
    )
  ) {
    const away = absencesLearned(learning).filter(
      ({ id }) => !isOnline(context.memberOf(id)?.state ?? 'dead')
    )
    if (!learning.isAgain) takeAbsences(rounds.leaseExpiry.leases, away, nowMs)
    rounds.learning = undefined
    // The seats apply at once. A running round continues: otherwise its vouchers would be missing in the next
    // round, and this member would again conclude that it has fallen behind.
    if (learning.isAgain) applySeating(rounds, context, nowMs)
    else rounds.endMs = nowMs
  }
  return actions
}

/** Applies the seating only if it changed. Otherwise every round would restart placement and anti-entropy. */
function applySeating(rounds: Rounds, { holders, members }: SeatContext, nowMs: number): void {
  const seating = seatingFor(rounds, members(), nowMs)
  if (!isSameSeating(holders.seating, seating)) seatMembers(holders, seating, members(), nowMs)
}

function beginRound(rounds: Rounds, context: SeatContext, nowMs: number): SeatAction[] {
  const { memberOf, near } = context
  const { seats, self } = rounds
  const isUp = (id: PeerId) => isOnline(memberOf(id)?.state ?? 'dead')
  endRound(seats, isUp, nowMs)
  const unseated = [...rounds.reports.unseated].filter((id) => isUp(id) && !seats.seated.has(id)).length
  const isBehind = near() !== undefined && unseated > Math.max(BEHIND_LEAST, seats.seated.size / BEHIND_PART)
  if (isBehind) rounds.learning ??= createBootstrap(true)
  const { lengthMs, leftMs } = roundAt(seats, nowMs)
  rounds.endMs = nowMs + leftMs
  // With less than half a round left, vouchers would arrive too late.
  const duties = 2 * leftMs < lengthMs ? [] : dutiesOf(seats, self, isUp)
  rounds.duties = stillToReach(rounds, context, duties, nowMs)
  rounds.gapMs = Math.min(REACH_GAP_MS, leftMs / 4 / (rounds.duties.length + 1))
  rounds.announceMs = nowMs + leftMs / 4
  applySeating(rounds, context, nowMs)
  renewReports(rounds.reports, seats, lengthMs)
  // Greet once more after being vouched for: other members may lack the votes of witnesses that had not met
  // it.
  const isNew = !rounds.wasAttested
  rounds.wasAttested = seats.attested.has(self)
  // In a small network, all members already know each other.
  return isNew && near() !== undefined ? greetPanel(seats, self, isUp) : []
}

/** Connects to this member's panel, so that its witnesses learn of it. */
function greetPanel(seats: Seats, self: PeerId, isOnline: (id: PeerId) => boolean): SeatAction[] {
  const panel = panelOf(self, witnessesAmong(seats.seated, isOnline), seats.rules)
  return panel.map((to) => ({ type: 'send', to, message: { type: 'vouchers', vouchers: [] } }))
}
