/**
 * NAT detection and connection reversal. A member asks peers to dial it back, and if they cannot, advertises
 * a special zone. Zone-aware placement, which every version implements, then puts at most one of N replicas
 * on such members. To reach one, a node asks a common neighbour to relay a request, and the member dials out.
 */

import type { PeerId } from '../base/block.ts'
import { GOSSIP_LIMITS as LIMITS } from '../base/limits.ts'
import { announce } from './gossip.ts'
import { isOnline } from './member.ts'
import type { Gossip } from './messages.ts'
import { neighboursOf } from './neighbours.ts'
import { type Membership, ownMember, type Reachability, send } from './state.ts'
import { sampleIds } from './table.ts'

/** The zone of all undialable members. */
export const BEHIND_ROUTER = 'behind a router'

/** Members asked for a dial-back per round, if that many are connected. An estimate. */
const DIAL_BACKS = 5
/** Members asked to relay a reverse-dial request. */
const RELAYS = 3
/** Delay before the first round, ms, to let some peers connect. An estimate. */
const FIRST_ROUND_MS = 3_000
/** Timeout of a round, ms: a dial may take 10 s, and peers may be busy. */
const ROUND_TIMEOUT_MS = 20_000
/**
 * Delay before a confirming round, so that brief overload does not decide, and after a new connection, ms.
 */
const CONFIRM_DELAY_MS = 12_000
/**
 * Interval between rounds once the result is stable, ms. Routers and addresses seldom change. An estimate.
 */
const STABLE_INTERVAL_MS = 600_000
/** Consecutive rounds that must agree before the zone changes, because that moves blocks. */
const ROUNDS = 2

type ReachMessage = Extract<Gossip, { type: 'call' | 'called' | 'dial-me' | 'dialled' }>

export function createReach(originalZone: string | undefined, nowMs: number): Reachability {
  const transmissionsMax = { pauseMs: FIRST_ROUND_MS, dueMs: nowMs + FIRST_ROUND_MS }
  const none = { answers: new Map(), dialling: new Set<PeerId>(), diallingRelays: new Set<PeerId>() }
  return { replies: 0, rounds: 0, ...transmissionsMax, originalZone, ...none }
}

/** Postpones the deadline after a stall, because replies may still be unread. */
export function delayReach(reach: Reachability, nowMs: number): void {
  reach.dueMs = Math.max(reach.dueMs, nowMs + FIRST_ROUND_MS)
}

export function tickReach(state: Membership, nowMs: number): void {
  const { reach } = state
  if (nowMs < reach.dueMs) return
  if (reach.answers.size > 0 || requestDialBacks(state) === 0) endRound(state, nowMs)
  else reach.dueMs = nowMs + ROUND_TIMEOUT_MS
}

/** Starts a round. Returns the number of members asked. */
function requestDialBacks(state: Membership): number {
  const capable = [...state.connected].filter((id) => isOnlineMember(state, id))
  const peers =
    capable.length <= DIAL_BACKS ? capable : sampleIds(capable, DIAL_BACKS, state.random, () => true)
  for (const id of peers) {
    state.reach.answers.set(id, undefined)
    send(state, id, { type: 'dial-me' })
  }
  return peers.length
}

function endRound(state: Membership, nowMs: number): void {
  const { reach, connected } = state
  const isBehindNat = ownMember(state).zone === BEHIND_ROUTER
  const answers = [...reach.answers.values()]
  const successes = answers.filter((reached) => reached === true).length
  const failures = answers.filter((reached) => reached === false).length
  reach.answers.clear()
  reach.replies = successes + failures
  if (reach.replies > 0)
    reach.rounds = isHidden(successes, failures, isBehindNat) === isBehindNat ? 0 : reach.rounds + 1
  if (reach.rounds === ROUNDS) {
    reach.rounds = 0
    toggleHidden(state, isBehindNat, nowMs)
  }
  if (isHidden(successes, failures, false)) state.out.push({ type: 'seek-address' })
  const hasEnoughReplies = reach.replies >= Math.min(DIAL_BACKS, connected.size)
  if (reach.replies > 0 && reach.rounds > 0) reach.pauseMs = CONFIRM_DELAY_MS
  else reach.pauseMs = hasEnoughReplies ? STABLE_INTERVAL_MS : Math.min(STABLE_INTERVAL_MS, 2 * reach.pauseMs)
  reach.dueMs = nowMs + reach.pauseMs
}

/**
 * Half of the dial-backs failing is enough, because peers behind the same router succeed. Reverting needs
 * twice as many successes as failures; without this hysteresis the zone would flap and move blocks.
 */
function isHidden(successes: number, failures: number, isBehindNat: boolean): boolean {
  return failures > 0 && (isBehindNat ? successes < 2 * failures : successes <= failures)
}

/** Switches between the member's own zone and `BEHIND_ROUTER`. */
function toggleHidden(state: Membership, isBehindNat: boolean, nowMs: number): void {
  const own = ownMember(state)
  if (!isBehindNat) state.reach.originalZone = own.zone
  const zone = isBehindNat ? state.reach.originalZone : BEHIND_ROUTER
  announce(state, { ...own, zone, incarnation: own.incarnation + 1 }, nowMs)
}

/** Records a new connection. If few members have replied so far, the next round starts sooner. */
export function recordConnected({ reach }: Membership, peer: PeerId, nowMs: number): void {
  reach.diallingRelays.delete(peer)
  if (reach.replies >= DIAL_BACKS) return
  reach.pauseMs = FIRST_ROUND_MS
  if (reach.answers.size === 0) reach.dueMs = Math.min(reach.dueMs, nowMs + CONFIRM_DELAY_MS)
}

/**
 * Asks neighbours of an undialable member to have it dial us, preferring connected ones. A failed dial to
 * such a relay triggers no further request: under overload each failure would otherwise cause three more.
 */
export function requestReverseDial(state: Membership, peer: PeerId): void {
  const { reach, connected, random } = state
  if (reach.diallingRelays.delete(peer) || !isOnlineMember(state, peer)) return
  const neighbours = neighboursOf({ table: state.table, self: peer }).filter((id) => {
    return id !== state.self && id !== peer && isOnlineMember(state, id)
  })
  const connectedNeighbours = neighbours.filter((id) => connected.has(id))
  if (connectedNeighbours.length === 0 && reach.diallingRelays.size >= LIMITS.dials) return
  for (const id of sampleIds(
    connectedNeighbours.length > 0 ? connectedNeighbours : neighbours,
    RELAYS,
    random,
    () => true
  )) {
    if (!connected.has(id)) reach.diallingRelays.add(id)
    send(state, id, { type: 'call', peer })
  }
}

export function onReachMessage(state: Membership, from: PeerId, message: ReachMessage, nowMs: number): void {
  const { reach, connected, table } = state
  if (!isOnlineMember(state, from)) return
  if (message.type === 'call') {
    if (connected.has(message.peer) && isOnlineMember(state, message.peer)) {
      send(state, message.peer, { type: 'called', peer: from })
    }
  } else if (message.type === 'called') {
    const caller = table.known.get(message.peer)?.member
    if (caller === undefined || !isOnline(caller.state) || connected.has(caller.id)) return
    state.out.push({ type: 'dial', peer: caller.id, addresses: caller.addresses })
  } else if (message.type === 'dial-me') {
    if (reach.dialling.size >= LIMITS.dials || reach.dialling.has(from)) return
    reach.dialling.add(from)
    state.out.push({ type: 'dial-anew', peer: from })
  } else if (reach.answers.has(from)) {
    reach.answers.set(from, message.reached)
    if (![...reach.answers.values()].includes(undefined)) reach.dueMs = nowMs
  }
}

export function dialledAnew(state: Membership, peer: PeerId, reached: boolean): void {
  if (state.reach.dialling.delete(peer)) send(state, peer, { type: 'dialled', reached })
}

function isOnlineMember({ table }: Membership, id: PeerId): boolean {
  return isOnline(table.known.get(id)?.member.state ?? 'dead')
}
