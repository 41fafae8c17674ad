/**
 * SWIM failure detector: randomised round-robin probes with indirect probes (§4.3), and Lifeguard's local
 * health multiplier, which slows a member that may itself be the slow one (§4.1).
 * Only an ack proves that a member can receive; its other messages do not count. So a member that can send
 * but not receive is declared dead.
 */

import type { PeerId } from '../base/block.ts'
import { GOSSIP_LIMITS } from '../base/limits.ts'
import { pick, type Random, shuffle } from '../base/random.ts'
import { accuse, lowerLocalHealth, piggyback } from './gossip.ts'
import { startPeriod } from './idle.ts'
import { watchesMajority } from './isolation.ts'
import { isOnline } from './member.ts'
import { isSmall, neighboursOf } from './neighbours.ts'
import { onIndirectAck } from './path-search.ts'
import {
  createRoundTrips,
  isDistant,
  ROUTER_QUEUE_MS,
  recordAck,
  recordProbe,
  roundTripMs
} from './round-trips.ts'
import { type Membership, onlineCount, type Probe, type Probing, probeSoon, send } from './state.ts'
import { digestOf, draw, sampleIds } from './table.ts'

export function createProbing(random: Random, nowMs: number, isLocal?: (peer: PeerId) => boolean): Probing {
  return {
    seq: pick(random, 2 ** 32), // so that acks for an earlier run are ignored
    ring: [],
    next: 0,
    dueMs: nowMs,
    retryDueMs: nowMs,
    retried: new Set(),
    probes: new Map(),
    relays: new Map(),
    roundTrips: createRoundTrips(isLocal),
    urgent: new Set()
  }
}

export function probingDueMs(probing: Probing): number {
  let due = Math.min(probing.dueMs, probing.retryDueMs)
  for (const probe of probing.probes.values()) due = Math.min(due, probe.dueMs)
  for (const relay of probing.relays.values()) due = Math.min(due, relay.dueMs)
  return due
}

export function tickProbing(state: Membership, nowMs: number): void {
  const { probing, config } = state
  for (const probe of [...probing.probes.values()]) {
    if (nowMs < probe.dueMs) continue
    if (probe.helpers === undefined && nowMs < probe.endMs) {
      probeIndirectly(state, probe)
      if (watchesMajority(state, nowMs)) probeOthers(state)
    } else fail(state, probe, nowMs)
  }
  for (const [seq, relay] of probing.relays) {
    if (nowMs < relay.dueMs) continue
    probing.relays.delete(seq)
    send(state, relay.requester, { type: 'probed', seq: relay.seq, reached: false })
  }
  if (nowMs >= probing.dueMs) {
    probing.dueMs = nowMs + config.probeIntervalMs * healthFactor(state)
    if (startPeriod(state, nowMs)) probeNext(state, nowMs)
  }
  if (nowMs >= probing.retryDueMs) {
    probing.retryDueMs = nowMs + config.retryDeadMs
    retryDead(state)
  }
  startUrgent(state, nowMs)
}

/** Handles an ack of our own probe or of an indirect one. */
export function onAck(state: Membership, from: PeerId, seq: number, nowMs: number): void {
  const { probes, relays, roundTrips } = state.probing
  recordAck(roundTrips, from, seq, nowMs)
  const relay = relays.get(seq)
  if (relay?.target === from) {
    relays.delete(seq)
    send(state, relay.requester, { type: 'probed', seq: relay.seq, reached: true })
  }
  const probe = probes.get(seq)
  if (probe?.target === from) succeed(state, probe)
}

export function onProbed(state: Membership, from: PeerId, answer: { seq: number; reached: boolean }): void {
  const probe = state.probing.probes.get(answer.seq)
  if (probe?.helpers === undefined || !probe.helpers.includes(from)) return
  if (answer.reached) {
    onIndirectAck(state, probe.target, from)
    succeed(state, probe)
  } else probe.nacks++
}

/** Probes `target` for `requester`. Without an ack, sends a nack before the asker times out (Lifeguard). */
export function relay(
  state: Membership,
  requester: PeerId,
  request: { seq: number; target: PeerId },
  nowMs: number
) {
  const { probing, config } = state
  if (probing.relays.size >= GOSSIP_LIMITS.relays || request.target === state.self) return
  const seq = nextSeq(probing)
  const dueMs = nowMs + 0.8 * (config.probeTimeoutMs + distanceMs(state, request.target))
  probing.relays.set(seq, { target: request.target, requester, seq: request.seq, dueMs })
  ping(state, request.target, seq)
}

/** Introduces this member to a new connection or a dead member. A missing ack has no consequence. */
export function introduce(state: Membership, peer: PeerId): void {
  ping(state, peer, nextSeq(state.probing), true)
}

/** Repeats the introduction when there are connections but no members: the first one was lost. */
function repeatIntroduction(state: Membership): void {
  const peer = [...state.connected][pick(state.random, state.connected.size)]
  if (peer !== undefined) introduce(state, peer)
}

export function startUrgent(state: Membership, nowMs: number): void {
  const { urgent, probes } = state.probing
  for (const id of urgent) {
    if (probes.size >= GOSSIP_LIMITS.probes) return
    urgent.delete(id)
    if (isProbed(state, id)) startProbe(state, id, nowMs)
  }
}

/** Discards pending probes after a stall, because their acks may still be unread. */
export function discardProbes(state: Membership, nowMs: number): void {
  const { probing, config } = state
  for (const { target } of probing.probes.values()) probeSoon(state, target)
  state.isolation.silentSinceMs.clear()
  probing.probes.clear()
  probing.relays.clear()
  probing.dueMs = nowMs + config.probeTimeoutMs
  probing.retryDueMs = Math.max(probing.retryDueMs, nowMs)
}

/** What a distant member needs beyond the probe timeout: that lasts at least three of its round trips. */
function distanceMs({ probing, config }: Membership, target: PeerId): number {
  return Math.max(0, 3 * roundTripMs(probing.roundTrips, target) - config.probeTimeoutMs)
}

function healthFactor(state: Membership): number {
  return 1 + state.health
}

function nextSeq(probing: Probing): number {
  probing.seq = (probing.seq + 1) >>> 0
  return probing.seq
}

function ping(state: Membership, to: PeerId, seq: number, introduce = false): void {
  const known = state.table.known.has(to)
  const rumours = piggyback(state, to, introduce || !known)
  send(state, to, { type: 'ping', seq, digest: digestOf(state.table), rumours })
}

function isProbed(state: Membership, id: PeerId): boolean {
  const known = state.table.known.get(id)
  return id !== state.self && known !== undefined && isOnline(known.member.state)
}

function probeNext(state: Membership, nowMs: number): void {
  const target = nextTarget(state)
  if (target !== undefined) startProbe(state, target, nowMs)
  else repeatIntroduction(state)
}

/** Members that are probed out of turn after each late ack. */
const FURTHER_PROBES = 2

/** These probes multiply while most members are silent, and die out otherwise. */
function probeOthers(state: Membership): void {
  const { ring, next } = state.probing
  const round = [...ring.slice(next), ...ring.slice(0, next)]
  const isUntested = (id: PeerId) =>
    isProbed(state, id) && !state.isolation.silentSinceMs.has(id) && !state.probing.urgent.has(id)
  for (const id of round.filter(isUntested).slice(0, FURTHER_PROBES)) probeSoon(state, id)
}

function nextTarget(state: Membership): PeerId | undefined {
  const { probing, random } = state
  for (let round = 0; round < 2; round++) {
    while (probing.next < probing.ring.length) {
      const id = probing.ring[probing.next++] as PeerId
      if (isProbed(state, id)) return id
    }
    probing.ring = shuffle(random, neighboursOf(state))
    probing.next = 0
  }
  return undefined
}

function startProbe(state: Membership, target: PeerId, nowMs: number): void {
  const { probing, config } = state
  if (probing.probes.size >= GOSSIP_LIMITS.probes) return
  for (const probe of probing.probes.values()) if (probe.target === target) return
  const seq = nextSeq(probing)
  const factor = healthFactor(state)
  const extraMs = distanceMs(state, target)
  const dueMs = nowMs + config.probeTimeoutMs * factor + extraMs
  const queueMs = isDistant(probing.roundTrips, target) ? ROUTER_QUEUE_MS : 0
  const endMs = nowMs + config.probeIntervalMs * factor + 2 * extraMs + queueMs
  const { silentSinceMs } = state.isolation
  if (!silentSinceMs.has(target)) silentSinceMs.set(target, nowMs)
  recordProbe(probing.roundTrips, target, seq, nowMs)
  probing.probes.set(seq, { seq, target, helpers: undefined, nacks: 0, dueMs, endMs })
  ping(state, target, seq)
}

/** Network size up to which SWIM's k is enough. An estimate. */
const BASE_NETWORK_SIZE = 100
/** One more indirect probe each time the network grows by this factor. At 10 % loss, one in three fails. */
const HELPER_FACTOR = 3

/**
 * The number of indirect probes. Every false accusation is gossiped to all, so it grows with the network to
 * keep the network-wide rate of false accusations constant.
 */
function helpersFor({ indirectProbes }: Membership['config'], members: number): number {
  const more = Math.log(members / BASE_NETWORK_SIZE) / Math.log(HELPER_FACTOR)
  return indirectProbes + Math.max(0, Math.ceil(more))
}

function probeIndirectly(state: Membership, probe: Probe): void {
  const { config, random, table } = state
  const { target, seq } = probe
  const isEligible = (id: PeerId) =>
    id !== state.self && id !== target && table.known.get(id)?.member.state !== 'suspect'
  // Prefer the target's neighbours that are also connected to us: then nobody has to dial, which would add
  // load when many members are slow.
  const neighbours = neighboursOf({ table, self: target })
  const count = helpersFor(config, onlineCount(state))
  const connectedHelpers = sampleIds(
    neighbours.filter((id) => state.connected.has(id)),
    count,
    random,
    isEligible
  )
  const others = sampleIds(
    neighbours,
    count - connectedHelpers.length,
    random,
    (id) => !connectedHelpers.includes(id) && isEligible(id)
  )
  probe.helpers = [...connectedHelpers, ...others]
  probe.dueMs = probe.endMs
  // Also repeat the direct probe. At 10 % loss this makes false accusations five times rarer.
  ping(state, target, seq)
  for (const helper of probe.helpers) {
    send(state, helper, { type: 'probe', seq, target, rumours: piggyback(state, helper) })
  }
}

function succeed(state: Membership, probe: Probe): void {
  state.probing.probes.delete(probe.seq)
  state.isolation.silentSinceMs.delete(probe.target)
  state.health = Math.max(0, state.health - 1)
}

function fail(state: Membership, probe: Probe, nowMs: number): void {
  state.probing.probes.delete(probe.seq)
  // If most helpers are silent too, the fault is probably local (Lifeguard §4.1). One is not enough: at 10 %
  // loss, one of three is missed in every other round.
  const helpers = probe.helpers?.length ?? 0
  if (probe.nacks * 2 < helpers || (helpers === 0 && onlineCount(state) > 2)) lowerLocalHealth(state)
  const member = state.table.known.get(probe.target)?.member
  if (member === undefined || !isOnline(member.state)) return
  accuse(state, { id: member.id, incarnation: member.incarnation, accuser: state.self }, nowMs)
  // Keep probing until it refutes or is declared dead, because an ack carries the refutation. A large network
  // leaves this to the normal rotation: after a mass failure, each member would have too many to probe.
  if (isSmall(state)) probeSoon(state, member.id)
}

/** Pings the dead members in turn, in random order, so that the sides of a healed partition reconnect. */
function retryDead(state: Membership): void {
  const { retried } = state.probing
  if (state.table.dead.every((id) => retried.has(id))) retried.clear()
  const untried = state.table.dead.filter((id) => !retried.has(id))
  const id = draw(untried, state.random)
  const member = id === undefined ? undefined : state.table.known.get(id)?.member
  if (member === undefined) return
  retried.add(member.id)
  state.out.push({ type: 'dial', peer: member.id, addresses: member.addresses })
  introduce(state, member.id)
}
