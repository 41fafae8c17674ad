/**
 * Entry point of membership and failure detection: SWIM (Das, Gupta, Motivala 2002) with Lifeguard (Dadgar et
 * al. 2017) and digest-based table sync. `step` applies an event and returns the actions to perform, in
 * order. `deadline` gives the time of the next `tick`.
 */

import type { PeerId } from '../base/block.ts'
import type { Config } from '../base/config.ts'
import type { Crypto } from '../base/crypto.ts'
import { GOSSIP_LIMITS as LIMITS } from '../base/limits.ts'
import { evictOldest } from '../base/lru.ts'
import type { Random } from '../base/random.ts'
import { admitOnly } from './exclusion.ts'
import { applyRumour, declareDead, lowerLocalHealth, piggyback, rumourFor } from './gossip.ts'
import { createIdleness, recordWork } from './idle.ts'
import { createIsolation, tickIsolation } from './isolation.ts'
import {
  createJoining,
  delayJoining,
  dialDiscovered,
  joinThrough,
  rememberMembers,
  tickDiscovery,
  tickJoining
} from './join.ts'
import { announceState, describe, leaveNow, locationOf } from './local-member.ts'
import { checkMetadata, isOnline, type Member, type MemberMetadata } from './member.ts'
import type { Gossip } from './messages.ts'
import { isNeighbour } from './neighbours.ts'
import { onPath, onPathFailed, onPathLost, searchDiscovered, tickSearches } from './path-search.ts'
import { persistMembers, pruneIntervalMs, pruneMembers } from './persistence.ts'
import {
  createProbing,
  discardProbes,
  introduce,
  onAck,
  onProbed,
  probingDueMs,
  relay,
  startUrgent,
  tickProbing
} from './probe.ts'
import {
  createReach,
  delayReach,
  dialledAnew,
  expediteReach,
  onReachMessage,
  recordConnected,
  tickReach
} from './reachability.ts'
import { createReservations, onReserved, reviewRelays } from './relays.ts'
import { onReversalMessage, requestReverseDial } from './reversal.ts'
import { createRumours, enqueueRumour, hasFresh, type Rumour } from './rumour.ts'
import { signMetadata } from './signed-metadata.ts'
import { createSite, reviewSite } from './site.ts'
import {
  type ConnectionPath,
  type DialBack,
  type KeptMember,
  type Membership,
  type MembershipAction,
  onlineCount,
  probeSoon,
  type RouteFailures,
  send
} from './state.ts'
import { createTable, digestOf, put, sampleIds } from './table.ts'
import { onDigests, onEntries, onSummary, syncIfDifferent, syncNow } from './table-sync.ts'

export type MembershipEvent =
  | { type: 'tick' }
  | { type: 'message'; from: PeerId; message: Gossip }
  | { type: 'connected'; peer: PeerId }
  /** Another connection has become the best one to a connected peer. */
  | { type: 'path'; peer: PeerId; path: ConnectionPath }
  /** All routes of a dial or of an `improve-path` have failed. */
  | { type: 'path-failed'; peer: PeerId; reasons: RouteFailures }
  /** The last connection to a member was closed. */
  | { type: 'disconnected'; peer: PeerId }
  /** Addresses of members that are not known yet. */
  | { type: 'join'; addresses: readonly string[] }
  /** Members persisted by the previous run. */
  | { type: 'remember'; members: readonly KeptMember[] }
  /** A message to this member could not be sent because the dial failed. */
  | { type: 'unreached'; peer: PeerId }
  /** The result of a `dial-anew`. */
  | ({ type: 'dialled-anew'; peer: PeerId } & DialBack)
  /** The result of a `reserve`. */
  | { type: 'reserved'; relay: PeerId; isGranted: boolean }
  /** In a public network: witnesses now vouch for previously unknown members. */
  | { type: 'attested' }
  /** Peers found on the local network. */
  | { type: 'found'; members: readonly KeptMember[] }
  /** The admission ledger of a private network has changed. */
  | { type: 'admit-only'; members: ReadonlySet<PeerId>; expelled: ReadonlySet<PeerId> }
  | { type: 'describe'; metadata: Partial<MemberMetadata> }
  /** This member is about to stop, so the member list must not wait for its next write. */
  | { type: 'stopping' }
  /** This member begins to leave, and hands over its blocks first. */
  | { type: 'leave' }
  /** This member cancels leaving. */
  | { type: 'stay' }
  /** This member leaves permanently now. The returned actions announce it. */
  | { type: 'left-now' }

export interface MembershipOptions {
  id: PeerId
  facts: MemberMetadata
  /** Higher than in the previous run if known, else 0; peers then report the last one. */
  incarnation: number
  config: Config
  random: Random
  crypto: Pick<Crypto, 'sign' | 'verify'>
  /** Whether the network is permissionless. */
  isPublic?: boolean
  /** Whether a public network's witnesses vouch for a member. False by default. */
  isVouched?: (id: PeerId) => boolean
  /** Whether a member of a private network has neither left nor been forgotten. */
  isOnRoster?: ((id: PeerId) => boolean) | undefined
  /** Whether a member runs on this machine. True by default. */
  isLocal?: (id: PeerId) => boolean
  /** Whether this member was undialable in its previous run. */
  isHidden?: boolean
  /** Its router's outside address in that run. */
  externalHost?: string | undefined
  /** The IPv4 address that it had taken from a neighbour in that run. */
  siteHost?: string | undefined
}

/** @throws CairnError BAD_CONFIG for invalid `facts` */
export function createMembership(options: MembershipOptions, nowMs: number): Membership {
  const { id, incarnation, config, random, crypto, isPublic = false, isHidden = false } = options
  const { isVouched = () => false } = options
  const metadata = checkMetadata(options.facts)
  const state: Membership = {
    self: id,
    config,
    random,
    crypto,
    isPublic,
    isAttested: isVouched,
    isOnRoster: options.isOnRoster,
    admitted: undefined,
    table: createTable(),
    rumours: createRumours(),
    suspicions: new Map(),
    connected: new Set(),
    paths: new Map(),
    searches: new Map(),
    searchesDueMs: Number.POSITIVE_INFINITY,
    probing: createProbing(random, nowMs, options.isLocal),
    idleness: createIdleness(nowMs),
    isolation: createIsolation(),
    exchange: { dueMs: nowMs, size: 0 },
    joining: createJoining(nowMs + config.lookAfterMs),
    reach: createReach(metadata, { isHidden, host: options.externalHost }, nowMs),
    site: createSite(options.externalHost, options.siteHost),
    reservations: createReservations(),
    meters: new Map(),
    metersSecond: 0,
    checks: { second: 0, total: 0, bySender: new Map() },
    heed: { second: 0, probes: 0, refutedMs: Number.NEGATIVE_INFINITY },
    suspicionsDueMs: Number.POSITIVE_INFINITY,
    newsDueMs: Number.POSITIVE_INFINITY,
    persistDueMs: Number.POSITIVE_INFINITY,
    keptMs: Number.NEGATIVE_INFINITY,
    keptOf: 0,
    hasUnsavedMember: false,
    pruneDueMs: nowMs + pruneIntervalMs(config),
    health: 0,
    left: false,
    out: []
  }
  const own = signMetadata({ ...metadata, ...locationOf(state), id, incarnation, state: 'alive' }, crypto)
  put(state.table, own, nowMs)
  enqueueRumour(state.rumours, { type: 'metadata', member: own }) // introductions may be lost
  reviewRelays(state, nowMs)
  // A random delay, so that members that started together do not probe together.
  state.probing.dueMs += random() * config.probeIntervalMs
  state.probing.retryDueMs += random() * config.retryDeadMs
  return state
}

/** All known members in the order in which they became known, this one first. */
export function members(state: Membership): Member[] {
  return [...state.table.known.values()].map(({ member }) => member)
}

/** How long a member has been in its current state, as observed or reported, ms. */
export function stateAgeMs({ table }: Membership, id: PeerId, nowMs: number): number | undefined {
  const known = table.known.get(id)
  return known && nowMs - known.sinceMs
}

/** When the next `tick` is due. A much later tick means that this node stalled. */
export function deadline(state: Membership): number {
  if (state.left) return Number.POSITIVE_INFINITY
  return Math.min(
    probingDueMs(state.probing),
    state.joining.dueMs,
    state.joining.discoveryDueMs,
    state.reach.dueMs,
    state.reservations.dueMs,
    state.searchesDueMs,
    state.suspicionsDueMs,
    state.isolation.dueMs,
    state.newsDueMs,
    state.persistDueMs,
    state.pruneDueMs
  )
}

/** Applies one event and returns what the caller must do, in order. */
export function step(state: Membership, event: MembershipEvent, nowMs: number): MembershipAction[] {
  if (state.left) return []
  const lateMs = nowMs - deadline(state)
  if (lateMs > state.config.gapMs) recoverFromStall(state, lateMs, nowMs)
  apply(state, event, nowMs)
  if (state.newsDueMs === Number.POSITIVE_INFINITY && hasFresh(state.rumours)) {
    state.newsDueMs = nowMs + state.random() * state.config.newsIntervalMs
  }
  const { out } = state
  state.out = []
  return out
}

function apply(state: Membership, event: MembershipEvent, nowMs: number): void {
  switch (event.type) {
    case 'tick':
      tick(state, nowMs)
      return
    case 'message':
      if (event.from !== state.self && withinRateLimit(state, event.from, nowMs)) {
        receive(state, event.from, event.message, nowMs)
        startUrgent(state, nowMs)
      }
      return
    case 'connected':
      if (state.connected.size < LIMITS.connections) state.connected.add(event.peer)
      recordConnected(state, event.peer, nowMs)
      // A restarted member introduces itself, because it knows nobody.
      if (!isAlive(state, event.peer)) introduce(state, event.peer)
      return
    case 'path':
      onPath(state, event.peer, event.path, nowMs)
      return
    case 'path-failed':
      onPathFailed(state, event.peer, event.reasons, nowMs)
      startUrgent(state, nowMs)
      return
    case 'disconnected':
      state.connected.delete(event.peer)
      onPathLost(state, event.peer)
      // non-neighbours learn of a death by gossip
      if (isNeighbour(state, event.peer)) {
        probeSoon(state, event.peer)
        recordWork(state, nowMs)
      }
      startUrgent(state, nowMs)
      return
    case 'join':
      joinThrough(state, event.addresses, nowMs)
      return
    case 'remember':
      rememberMembers(state, event.members, nowMs)
      return
    case 'unreached':
      requestReverseDial(state, event.peer)
      return
    case 'dialled-anew':
      dialledAnew(state, event.peer, event)
      return
    case 'reserved':
      onReserved(state, event.relay, event.isGranted, nowMs)
      return
    case 'attested':
      state.persistDueMs = nowMs // the seats are saved with the members
      askForAttested(state)
      return
    case 'found':
      dialDiscovered(state, event.members, nowMs)
      searchDiscovered(state, event.members)
      return
    case 'admit-only':
      admitOnly(state, event.members, nowMs)
      return
    case 'describe':
      describe(state, event.metadata, nowMs)
      if (state.reach.isHidden && 'addresses' in event.metadata) expediteReach(state, nowMs)
      return
    case 'stopping':
      if (state.hasUnsavedMember) persistMembers(state, nowMs)
      return
    case 'leave':
      announceState(state, 'leaving', nowMs)
      return
    case 'stay':
      announceState(state, 'alive', nowMs)
      return
    case 'left-now':
      leaveNow(state, nowMs)
      return
  }
}

/** Gossip about these members was ignored until they were vouched for, so sync now. */
function askForAttested(state: Membership): void {
  const [peer] = sampleIds([...state.connected], 1, state.random, (id) => isAlive(state, id))
  if (peer !== undefined) syncNow(state, peer)
}

function isAlive(state: Membership, peer: PeerId): boolean {
  return state.table.known.get(peer)?.member.state === 'alive'
}

function receive(state: Membership, from: PeerId, message: Gossip, nowMs: number): void {
  state.isolation.silentSinceMs.delete(from)
  const wasOffline = !isOnline(state.table.known.get(from)?.member.state ?? 'alive')
  if ('rumours' in message) for (const rumour of message.rumours) applyRumour(state, rumour, from, nowMs)
  switch (message.type) {
    case 'ping': {
      const rumours = piggyback(
        state,
        from,
        !state.table.known.has(from) || (state.isPublic && isIntroduction(message, from))
      )
      send(state, from, { type: 'ack', seq: message.seq, digest: digestOf(state.table), rumours })
      syncIfDifferent(state, from, message.digest, nowMs)
      return
    }
    case 'ack':
      onAck(state, from, message.seq, nowMs)
      syncIfDifferent(state, from, message.digest, nowMs)
      return
    case 'probe':
      relay(state, from, message, nowMs)
      return
    case 'probed':
      onProbed(state, from, message)
      return
    case 'news':
      if (wasOffline) notifyPresumedDead(state, from)
      return
    case 'digests':
      onDigests(state, from, message)
      return
    case 'summary':
      onSummary(state, from, message, nowMs)
      return
    case 'entries':
      onEntries(state, from, message, nowMs)
      return
    case 'call':
    case 'called':
      onReversalMessage(state, from, message)
      return
    default:
      onReachMessage(state, from, message, nowMs)
  }
}

/** Whether a peer introduces itself. In a public network, it can learn of us only directly. */
function isIntroduction({ rumours }: { rumours: readonly Rumour[] }, from: PeerId): boolean {
  return rumours.some((rumour) => rumour.type === 'metadata' && rumour.member.id === from)
}

/** Notifies a member that we consider it dead, so that it can refute. */
function notifyPresumedDead(state: Membership, peer: PeerId): void {
  const refutation = rumourFor(state, peer)
  if (refutation !== undefined) send(state, peer, { type: 'news', rumours: [refutation] })
}

function tick(state: Membership, nowMs: number): void {
  tickSuspicions(state, nowMs)
  tickProbing(state, nowMs)
  tickIsolation(state, nowMs)
  tickJoining(state, nowMs)
  tickDiscovery(state, nowMs)
  tickReach(state, nowMs)
  tickSearches(state, nowMs)
  if (nowMs >= state.reservations.dueMs) {
    reviewSite(state, nowMs)
    reviewRelays(state, nowMs)
  }
  if (nowMs >= state.newsDueMs) pushRumours(state, nowMs)
  if (nowMs >= state.persistDueMs) persistMembers(state, nowMs)
  if (nowMs >= state.pruneDueMs) pruneMembers(state, nowMs)
}

function tickSuspicions(state: Membership, nowMs: number): void {
  if (nowMs < state.suspicionsDueMs) return
  state.suspicionsDueMs = Number.POSITIVE_INFINITY
  for (const [id, { incarnation, dueMs }] of [...state.suspicions]) {
    if (dueMs <= nowMs) declareDead(state, { id, incarnation }, nowMs)
    else state.suspicionsDueMs = Math.min(state.suspicionsDueMs, dueMs)
  }
}

/** Pushes fresh rumours to a few random neighbours without waiting for the next probe. */
function pushRumours(state: Membership, nowMs: number): void {
  const { config, random, self, table, probing } = state
  const alone = onlineCount(state) === 1
  state.newsDueMs = nowMs + (alone ? config.probeIntervalMs : config.newsIntervalMs)
  const isTarget = (id: PeerId) => id !== self && isOnline(table.known.get(id)?.member.state ?? 'dead')
  // prefer the probe ring, whose members are connected
  const neighbours = probing.ring.length > 0 ? probing.ring : table.online
  for (const to of sampleIds(neighbours, config.newsPeers, random, isTarget)) {
    const rumours = piggyback(state, to)
    if (rumours.length > 0) send(state, to, { type: 'news', rumours })
  }
  if (!hasFresh(state.rumours)) state.newsDueMs = Number.POSITIVE_INFINITY
}

/** Recovers from a stall or suspend. Silence during that time is no evidence against other members. */
function recoverFromStall(state: Membership, lateMs: number, nowMs: number): void {
  state.out.push({ type: 'log', text: `stalled for ${Math.round(lateMs)} ms: pending probes were discarded` })
  lowerLocalHealth(state)
  discardProbes(state, nowMs)
  recordWork(state, nowMs) // no connection may have survived a suspension
  state.suspicionsDueMs = Number.POSITIVE_INFINITY
  for (const suspicion of state.suspicions.values()) {
    suspicion.startMs += lateMs
    suspicion.dueMs += lateMs
    state.suspicionsDueMs = Math.min(state.suspicionsDueMs, suspicion.dueMs)
  }
  // Move all other overdue deadlines to now. Otherwise each queued event would look like another stall.
  state.newsDueMs = Math.max(state.newsDueMs, nowMs)
  state.persistDueMs = Math.max(state.persistDueMs, nowMs)
  state.pruneDueMs = Math.max(state.pruneDueMs, nowMs)
  state.reservations.dueMs = Math.max(state.reservations.dueMs, nowMs)
  state.searchesDueMs = Math.max(state.searchesDueMs, nowMs)
  state.isolation.dueMs = Math.max(state.isolation.dueMs, nowMs)
  delayReach(state.reach, nowMs)
  delayJoining(state.joining, nowMs)
}

/** Counts a peer's message. Returns false if it exceeds the per-second limit. */
function withinRateLimit(state: Membership, peer: PeerId, nowMs: number): boolean {
  const { meters } = state
  const second = Math.floor(nowMs / 1_000)
  if (second !== state.metersSecond) meters.clear() // keeps the map bounded
  state.metersSecond = second
  const count = (meters.get(peer) ?? 0) + 1
  meters.set(peer, count)
  evictOldest(meters, LIMITS.meters)
  return count <= LIMITS.messagesPerSecond
}
