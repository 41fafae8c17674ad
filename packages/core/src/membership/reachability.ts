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
import { type Membership, ownMember, type Reach, send } from './state.ts'
import { drawSome } from './table.ts'

/** The zone of all undialable members. */
export const BEHIND_ROUTER = 'behind a router'

/** Members asked for a dial-back per round, if that many are connected. An estimate. */
const DIAL_BACKS = 5
/** Members asked to relay a reverse-dial request. */
const CALLED = 3
/** Delay before the first round, ms, to let some peers connect. An estimate. */
const FIRST_MS = 3_000
/** Timeout of a round, ms: a dial may take 10 s, and peers may be busy. */
const ANSWERS_MS = 20_000
/**
 * Delay before a confirming round, so that brief overload does not decide, and after a new connection, ms.
 */
const PAUSE_MS = 12_000
/**
 * Interval between rounds once the result is stable, ms. Routers and addresses seldom change. An estimate.
 */
const REST_MS = 600_000
/** Consecutive rounds that must agree before the zone changes, because that moves blocks. */
const ROUNDS = 2

type ReachMessage = Extract<Gossip, { type: 'call' | 'called' | 'dial-me' | 'dialled' }>

export function createReach(ownZone: string | undefined, nowMs: number): Reach {
  const times = { pauseMs: FIRST_MS, dueMs: nowMs + FIRST_MS }
  const none = { answers: new Map(), dialling: new Set<PeerId>(), calling: new Set<PeerId>() }
  return { replies: 0, rounds: 0, ...times, ownZone, ...none }
}

/** Postpones the deadline after a stall, because replies may still be unread. */
export function delayReach(reach: Reach, nowMs: number): void {
  reach.dueMs = Math.max(reach.dueMs, nowMs + FIRST_MS)
}

export function tickReach(state: Membership, nowMs: number): void {
  const { reach } = state
  if (nowMs < reach.dueMs) return
  if (reach.answers.size > 0 || requestDialBacks(state) === 0) endRound(state, nowMs)
  else reach.dueMs = nowMs + ANSWERS_MS
}

/** Starts a round. Returns the number of members asked. */
function requestDialBacks(state: Membership): number {
  const fit = [...state.connected].filter((id) => isOnlineMember(state, id))
  const peers = fit.length <= DIAL_BACKS ? fit : drawSome(fit, DIAL_BACKS, state.random, () => true)
  for (const id of peers) {
    state.reach.answers.set(id, undefined)
    send(state, id, { type: 'dial-me' })
  }
  return peers.length
}

/** Ends a round. */
function endRound(state: Membership, nowMs: number): void {
  const { reach, connected } = state
  const isBehind = ownMember(state).zone === BEHIND_ROUTER
  const answers = [...reach.answers.values()]
  const yes = answers.filter((reached) => reached === true).length
  const no = answers.filter((reached) => reached === false).length
  reach.answers.clear()
  reach.replies = yes + no
  if (reach.replies > 0) reach.rounds = isHidden(yes, no, isBehind) === isBehind ? 0 : reach.rounds + 1
  if (reach.rounds === ROUNDS) {
    reach.rounds = 0
    toggleHidden(state, isBehind, nowMs)
  }
  if (isHidden(yes, no, false)) state.out.push({ type: 'seek-address' })
  const isSure = reach.replies >= Math.min(DIAL_BACKS, connected.size)
  if (reach.replies > 0 && reach.rounds > 0) reach.pauseMs = PAUSE_MS
  else reach.pauseMs = isSure ? REST_MS : Math.min(REST_MS, 2 * reach.pauseMs)
  reach.dueMs = nowMs + reach.pauseMs
}

/**
 * Half of the dial-backs failing is enough, because peers behind the same router succeed. Reverting needs
 * twice as many successes as failures; without this hysteresis the zone would flap and move blocks.
 */
function isHidden(yes: number, no: number, isBehind: boolean): boolean {
  return no > 0 && (isBehind ? yes < 2 * no : yes <= no)
}

/** Switches between the member's own zone and `BEHIND_ROUTER`. */
function toggleHidden(state: Membership, isBehind: boolean, nowMs: number): void {
  const own = ownMember(state)
  if (!isBehind) state.reach.ownZone = own.zone
  const zone = isBehind ? state.reach.ownZone : BEHIND_ROUTER
  announce(state, { ...own, zone, incarnation: own.incarnation + 1 }, nowMs)
}

/** Records a new connection. If few members have replied so far, the next round starts sooner. */
export function recordConnected({ reach }: Membership, peer: PeerId, nowMs: number): void {
  reach.calling.delete(peer)
  if (reach.replies >= DIAL_BACKS) return
  reach.pauseMs = FIRST_MS
  if (reach.answers.size === 0) reach.dueMs = Math.min(reach.dueMs, nowMs + PAUSE_MS)
}

/**
 * Asks neighbours of an undialable member to have it dial us, preferring connected ones. A failed dial to
 * such a relay triggers no further request: under overload each failure would otherwise cause three more.
 */
export function requestReverseDial(state: Membership, peer: PeerId): void {
  const { reach, connected, random } = state
  if (reach.calling.delete(peer) || !isOnlineMember(state, peer)) return
  const near = neighboursOf({ table: state.table, self: peer }).filter((id) => {
    return id !== state.self && id !== peer && isOnlineMember(state, id)
  })
  const nearBoth = near.filter((id) => connected.has(id))
  if (nearBoth.length === 0 && reach.calling.size >= LIMITS.dials) return
  for (const id of drawSome(nearBoth.length > 0 ? nearBoth : near, CALLED, random, () => true)) {
    if (!connected.has(id)) reach.calling.add(id)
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
