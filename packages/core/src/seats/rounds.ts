/**
 * Entry point of seat admission. In each round a member dials the members on whose panels it sits and
 * publishes the results; at the end it recomputes the seats from the vouchers it received.
 */
import type { PeerId } from '../base/block.ts'
import { isLiving, type Member } from '../membership/member.ts'
import { BEHIND_ROUTER } from '../membership/reachability.ts'
import { seatMembers } from '../placement/holders.ts'
import { isSameSeating, type Seating } from '../placement/seating.ts'
import { rangeOf } from './address-ranges.ts'
import { absencesLearned, type Bootstrap, bootstrapTick, createBootstrap } from './bootstrap.ts'
import { type ExpiryScene, expiryDeadline, expiryTick, onOwned, ownerIsBack } from './lease-expiry.ts'
import { leaseMs, ownerWent, takeAbsences } from './leases.ts'
import type { OwnedEvent, SeatAction } from './messages.ts'
import { panelOf, witnessesAmong } from './panel.ts'
import { forwardReports, renewReports } from './reports.ts'
import { roundAt } from './round-timing.ts'
import { dutiesOf, endRound, forget, meet, type Seats } from './seats.ts'
import { knownSinceMs, REACH_GAP_MS, type Rounds, type SeatScene } from './state.ts'
import { seatingOf } from './weights.ts'
import { onReached, publishVouchers, stillToReach } from './witness.ts'

/** If so many report that have no seat here, and this part of those that have one, a member asks who has. */
const BEHIND_LEAST = 4
const BEHIND_PART = 8
/** Between two looks for members to learn from, ms. */
const LEARN_GAP_MS = 200

/** What counts for placement as this member knows it. It always is a holder or a newcomer in its own eyes. */
export function seatingFor({ seats, self }: Rounds, members: readonly Member[], nowMs: number): Seating {
  const known = new Map(members.map((member) => [member.id, member]))
  const capacityOf = (id: PeerId) => known.get(id)?.capacity ?? 0
  const lives = (id: PeerId) => isLiving(known.get(id)?.state ?? 'dead')
  const seating = seatingOf(seats, { capacityOf, lives }, nowMs)
  for (const [id, placed] of seating.members) {
    // At most one of N copies lies on members that nobody can dial.
    if (known.get(id)?.zone === BEHIND_ROUTER) seating.members.set(id, { ...placed, zone: BEHIND_ROUTER })
  }
  if (seating.members.has(self) || seating.newcomers.has(self)) return seating
  const own = { id: self, weight: 1, zone: undefined }
  return { ...seating, newcomers: new Map([...seating.newcomers, [self, own]]) }
}

/** A member came, or says something else about itself. */
export function meetMember(rounds: Rounds, { id, addresses, state }: Member, nowMs: number): void {
  const { seats, lapses, reached } = rounds
  reached.delete(id) // it may be elsewhere now
  meet(
    seats,
    id,
    addresses.map(rangeOf).find((range) => range !== undefined),
    nowMs
  )
  if (isLiving(state)) ownerIsBack(lapses, id, nowMs)
  else ownerWent(lapses.leases, id, knownSinceMs(seats, id) ?? nowMs, nowMs)
}

/** How long what this member put would stay if it were offline from now on, ms. */
export function ownLeaseMs({ seats, self }: Rounds, nowMs: number): number {
  return leaseMs(seats.rules, nowMs - (knownSinceMs(seats, self) ?? nowMs))
}

export function forgetMember({ seats }: Rounds, id: PeerId): void {
  forget(seats, id)
}

export function roundsDeadline(rounds: Rounds): number {
  const { learning, duties, reaching, found, tellMs, nextMs, endMs, lapses, reports } = rounds
  const isBusy = learning !== undefined || duties.length > 0
  const isReady = found.length > 0 && duties.length === 0 && reaching.size === 0
  const dueMs = Math.min(endMs, isBusy ? nextMs : endMs, isReady ? tellMs : endMs, reports.passMs)
  return Math.min(dueMs, expiryDeadline(lapses), ...reaching.values())
}

export function roundsTick(rounds: Rounds, scene: SeatScene, nowMs: number): SeatAction[] {
  // Asked for seldom, because this runs with each event.
  const others = (): PeerId[] =>
    scene.members().flatMap(({ id, state }) => (id !== rounds.self && isLiving(state) ? [id] : []))
  const actions =
    rounds.learning === undefined
      ? []
      : askOthers(rounds, scene, { learning: rounds.learning, others }, nowMs)
  for (const [peer, untilMs] of rounds.reaching) {
    if (nowMs >= untilMs) onReached(rounds, scene, { peer, address: undefined }, nowMs)
  }
  const isOver = nowMs >= rounds.endMs
  if (isOver || (nowMs >= rounds.tellMs && rounds.duties.length === 0 && rounds.reaching.size === 0)) {
    actions.push(...publishVouchers(rounds, scene, others, nowMs))
  }
  if (isOver) actions.push(...beginRound(rounds, scene, nowMs))
  const near = () => scene.near() ?? others()
  actions.push(...forwardReports(rounds.reports, { near, random: rounds.random }, nowMs))
  if (nowMs >= expiryDeadline(rounds.lapses)) {
    actions.push(...expiryTick(rounds.lapses, expiryScene(rounds, scene, others), nowMs))
  }
  const peer = nowMs >= rounds.nextMs ? rounds.duties.pop() : undefined
  if (peer === undefined) return actions
  rounds.nextMs = nowMs + rounds.gapMs
  rounds.reaching.set(peer, nowMs + rounds.reachMs)
  return [...actions, { type: 'reach', peer, addresses: scene.memberOf(peer)?.addresses ?? [] }]
}

function expiryScene(
  { self, seats }: Rounds,
  { holders, sha256, memberOf }: SeatScene,
  others: () => readonly PeerId[]
): ExpiryScene {
  const lives = (id: PeerId) => id === self || isLiving(memberOf(id)?.state ?? 'dead')
  return {
    ...{ self, holders, sha256, lives, others },
    knownSinceMs: (id) => knownSinceMs(seats, id),
    isTogether() {
      const seated = [...seats.seated.keys()]
      return others().length > 0 && 2 * seated.filter(lives).length >= seated.length
    }
  }
}

/** The disk has said who claims what in some slots. */
export function onOwnedListed(
  rounds: Rounds,
  scene: SeatScene,
  event: OwnedEvent,
  nowMs: number
): SeatAction[] {
  return onOwned(
    rounds.lapses,
    expiryScene(rounds, scene, () => []),
    event,
    nowMs
  )
}

function askOthers(
  rounds: Rounds,
  scene: SeatScene,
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
    const away = absencesLearned(learning).filter(({ id }) => !isLiving(scene.memberOf(id)?.state ?? 'dead'))
    if (!learning.isAgain) takeAbsences(rounds.lapses.leases, away, nowMs)
    rounds.learning = undefined
    // The seats count at once. A round that was under way goes on: its vouchers would be missing in the next,
    // and this member would take itself for one that has fallen behind again.
    if (learning.isAgain) placeAnew(rounds, scene, nowMs)
    else rounds.endMs = nowMs
  }
  return actions
}

/**
 * Only what changed: else each round would have everybody look at all that is placed, and compare it anew.
 */
function placeAnew(rounds: Rounds, { holders, members }: SeatScene, nowMs: number): void {
  const seating = seatingFor(rounds, members(), nowMs)
  if (!isSameSeating(holders.seating, seating)) seatMembers(holders, seating, members(), nowMs)
}

function beginRound(rounds: Rounds, scene: SeatScene, nowMs: number): SeatAction[] {
  const { memberOf, near } = scene
  const { seats, self } = rounds
  const lives = (id: PeerId) => isLiving(memberOf(id)?.state ?? 'dead')
  endRound(seats, lives, nowMs)
  const unseated = [...rounds.reports.unseated].filter((id) => lives(id) && !seats.seated.has(id)).length
  const isBehind = near() !== undefined && unseated > Math.max(BEHIND_LEAST, seats.seated.size / BEHIND_PART)
  if (isBehind) rounds.learning ??= createBootstrap(true)
  const { lengthMs, leftMs } = roundAt(seats, nowMs)
  rounds.endMs = nowMs + leftMs
  // What is found in a short rest would come too late.
  const duties = 2 * leftMs < lengthMs ? [] : dutiesOf(seats, self, lives)
  rounds.duties = stillToReach(rounds, scene, duties, nowMs)
  rounds.gapMs = Math.min(REACH_GAP_MS, leftMs / 4 / (rounds.duties.length + 1))
  rounds.tellMs = nowMs + leftMs / 4
  placeAnew(rounds, scene, nowMs)
  renewReports(rounds.reports, seats, lengthMs)
  // Once more after it was vouched for: those of its panel that had not met it may be missing elsewhere.
  const isNew = !rounds.wasVouched
  rounds.wasVouched = seats.vouched.has(self)
  // In a small network everybody has met everybody.
  return isNew && near() !== undefined ? greetPanel(seats, self, lives) : []
}

/** Connects to the members that will look at this one, so that they hear of it. */
function greetPanel(seats: Seats, self: PeerId, lives: (id: PeerId) => boolean): SeatAction[] {
  const panel = panelOf(self, witnessesAmong(seats.seated, lives), seats.rules)
  return panel.map((to) => ({ type: 'send', to, message: { type: 'vouchers', vouchers: [] } }))
}
