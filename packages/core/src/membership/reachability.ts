/**
 * NAT detection by dial-back. A member asks peers to dial it, and they report the result and the host that
 * they observe. If they fail, it announces that it is behind NAT, and reserves relays (`relays.ts`).
 */
import type { PeerId } from '../base/block.ts'
import { GOSSIP_LIMITS as LIMITS } from '../base/limits.ts'
import { describe } from './local-member.ts'
import type { MemberMetadata } from './member.ts'
import type { Gossip } from './messages.ts'
import { isIpHost, isSameSite } from './nat-record.ts'
import { reviewRelays } from './relays.ts'
import {
  type DialBack,
  isDirect,
  type Membership,
  onlineMember,
  ownMember,
  type Reachability,
  send
} from './state.ts'
import { sampleIds } from './table.ts'

/** Members asked for a dial-back per round, if that many are connected. An estimate. */
const DIAL_BACKS = 5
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
/** Consecutive rounds that must agree to overturn a result, because that moves blocks and reservations. */
const ROUNDS = 2

export function createReach(
  { addresses, zone }: MemberMetadata,
  previous: Pick<Reachability, 'isHidden' | 'host'>,
  nowMs: number
): Reachability {
  return {
    ...previous,
    configured: { addresses, zone },
    hasResult: previous.isHidden,
    answers: new Map(),
    replies: 0,
    rounds: 0,
    pauseMs: FIRST_ROUND_MS,
    dueMs: nowMs + FIRST_ROUND_MS,
    dialling: new Set(),
    intermediaries: new Set()
  }
}

/** Postpones the deadline after a stall, because replies may still be unread. */
export function delayReach(reach: Reachability, nowMs: number): void {
  reach.dueMs = Math.max(reach.dueMs, nowMs + FIRST_ROUND_MS)
}

/** Starts the next round soon, because an address may have changed. */
export function expediteReach({ reach }: Membership, nowMs: number): void {
  if (reach.answers.size === 0) reach.dueMs = Math.min(reach.dueMs, nowMs + FIRST_ROUND_MS)
}

export function tickReach(state: Membership, nowMs: number): void {
  const { reach } = state
  if (nowMs < reach.dueMs) return
  if (reach.answers.size > 0 || requestDialBacks(state) === 0) endRound(state, nowMs)
  else reach.dueMs = nowMs + ROUND_TIMEOUT_MS
}

/** The members that can judge. One behind the same router would always succeed, and a punched one fail. */
function judgesOf(state: Membership): PeerId[] {
  return [...state.connected].filter((id) => {
    const member = onlineMember(state, id)
    const isDialled = isDirect(state, id) && state.paths.get(id)?.type !== 'punched'
    return member !== undefined && isDialled && !isSameSite(ownMember(state), member)
  })
}

/** Starts a round. Returns the number of members asked. */
function requestDialBacks(state: Membership): number {
  const judges = judgesOf(state)
  const sample =
    judges.length <= DIAL_BACKS ? judges : sampleIds(judges, DIAL_BACKS, state.random, () => true)
  // On a large site, the sample may miss the few members that are elsewhere.
  const remote = [...sample, ...judges].find((id) => isElsewhere(state, id))
  for (const id of new Set(remote === undefined ? sample : [...sample, remote])) {
    state.reach.answers.set(id, undefined)
    send(state, id, { type: 'dial-me' })
  }
  return state.reach.answers.size
}

/** A guess from the first part of the first address, such as `/ip4/192`. */
function isElsewhere(state: Membership, id: PeerId): boolean {
  const prefixOf = (of: PeerId) =>
    /^\/(?:ip.\/\w+|dns)/.exec(onlineMember(state, of)?.addresses[0] ?? '')?.[0]
  return prefixOf(id) !== prefixOf(state.self)
}

function endRound(state: Membership, nowMs: number): void {
  const { reach } = state
  const answers = [...reach.answers].flatMap(([by, answer]) => (answer ? [{ ...answer, by }] : []))
  // Relays and sites concern the world outside, so the own LAN decides only if nobody else has replied.
  const outside = state.isPublic ? answers : answers.filter(({ by }) => state.paths.get(by)?.type !== 'lan')
  reach.answers.clear()
  reach.replies = answers.length
  if (answers.length > 0) conclude(state, outside.length > 0 ? outside : answers, nowMs)
  const hasEnoughReplies = reach.replies >= Math.min(DIAL_BACKS, state.connected.size)
  if (reach.replies > 0 && reach.rounds > 0) reach.pauseMs = CONFIRM_DELAY_MS
  else reach.pauseMs = hasEnoughReplies ? STABLE_INTERVAL_MS : Math.min(STABLE_INTERVAL_MS, 2 * reach.pauseMs)
  reach.dueMs = nowMs + reach.pauseMs
}

function conclude(state: Membership, answers: readonly DialBack[], nowMs: number): void {
  const { reach } = state
  const isHidden = isUndialable(state, answers)
  reach.rounds = isHidden === reach.isHidden ? 0 : reach.rounds + 1
  if (reach.rounds === ROUNDS || !reach.hasResult) Object.assign(reach, { isHidden, rounds: 0 })
  reach.hasResult = true
  reach.host = reach.isHidden ? observedHost(answers, reach.host) : undefined
  if (haveFailed(answers, false) || reach.configured.addresses.length === 0)
    state.out.push({ type: 'seek-address' })
  reviewRelays(state, nowMs)
  describe(state, {}, nowMs)
}

function isUndialable({ isPublic, reach, paths }: Membership, answers: readonly DialBack[]): boolean {
  // Peers that observe another host, as in a VPN or by IPv6, cannot outvote those that meet the router.
  const observing = (host: string | undefined) => answers.filter((answer) => answer.host === host)
  if (!isPublic) return answers.some(({ host }) => haveFailed(observing(host), reach.isHidden))
  // Liars could otherwise take honest witnesses off their panels.
  if ([...paths.values()].some(({ type }) => type === 'inbound')) return false
  return reach.configured.addresses.length === 0 || haveFailed(answers, reach.isHidden)
}

/** Half failing is enough. Reverting needs twice as many successes as failures, so that nothing flaps. */
function haveFailed(answers: readonly DialBack[], isHidden: boolean): boolean {
  const failures = answers.filter(({ reached }) => !reached).length
  const successes = answers.length - failures
  return failures > 0 && (isHidden ? successes < 2 * failures : successes <= failures)
}

/** The host that most peers outside observe. In a tie the current one stays. */
function observedHost(answers: readonly DialBack[], current: string | undefined): string | undefined {
  const hosts = answers.flatMap(({ reached, host }) => (!reached && isIpHost(host) ? [host] : [])).sort()
  const votesOf = (host: string | undefined) => hosts.filter((one) => one === host).length
  return hosts.reduce<string | undefined>(
    (best, host) => (votesOf(host) > votesOf(best) ? host : best),
    current
  )
}

/** Records a new connection. If few members have replied so far, the next round starts sooner. */
export function recordConnected(state: Membership, peer: PeerId, nowMs: number): void {
  const { reach, reservations } = state
  reach.intermediaries.delete(peer)
  // The connections to the relays break when the router gets a new address.
  if (reservations.held.has(peer) || reservations.pending.has(peer) || reservations.failed.has(peer)) {
    reach.answers.clear() // the requests of this round may have been lost with them
    expediteReach(state, nowMs)
  }
  if (reach.replies >= DIAL_BACKS) return
  reach.pauseMs = FIRST_ROUND_MS
  if (reach.answers.size === 0) reach.dueMs = Math.min(reach.dueMs, nowMs + CONFIRM_DELAY_MS)
}

export function onReachMessage(
  state: Membership,
  from: PeerId,
  message: Extract<Gossip, { type: 'dial-me' | 'dialled' | 'observed' }>,
  nowMs: number
): void {
  const { reach } = state
  if (onlineMember(state, from) === undefined) return
  if (message.type === 'dial-me') {
    if (reach.dialling.size >= LIMITS.dials || reach.dialling.has(from)) return
    reach.dialling.add(from)
    state.out.push({ type: 'dial-anew', peer: from })
  } else if (reach.answers.has(from)) {
    reach.answers.set(from, message)
    if (![...reach.answers.values()].includes(undefined)) reach.dueMs = nowMs
  }
}

export function dialledAnew(membership: Membership, peer: PeerId, { reached, host }: DialBack): void {
  if (!membership.reach.dialling.delete(peer)) return
  send(membership, peer, isIpHost(host) ? { type: 'observed', reached, host } : { type: 'dialled', reached })
}
