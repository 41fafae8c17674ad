/** Membership state and actions. */

import type { PeerId } from '../base/block.ts'
import type { Config } from '../base/config.ts'
import type { Crypto } from '../base/crypto.ts'
import { GOSSIP_LIMITS } from '../base/limits.ts'
import { pick, type Random } from '../base/random.ts'
import { isOnline, type Member, type MemberMetadata, type MemberState } from './member.ts'
import type { Gossip } from './messages.ts'
import { isBehindNat } from './nat-record.ts'
import type { RoundTrips } from './round-trips.ts'
import type { Rumours } from './rumour.ts'
import type { Suspicion } from './suspicion.ts'
import type { Known, Table } from './table.ts'

export interface KeptMember {
  id: PeerId
  addresses: string[]
  name?: string | undefined
  /** In a public network: how long it has been known, ms, and its address range if it was vouched for. */
  knownMs?: number | undefined
  range?: string | undefined
  /** For an offline member of a public network: its participation time and its time offline, ms. */
  tookPartMs?: number | undefined
  awayMs?: number | undefined
  /** In a private network: its placement weight and zone, which decide the first voters of names. */
  weight?: number | undefined
  zone?: string | undefined
  /** In a private network: it is not a storing node. */
  offersNoSpace?: boolean | undefined
  /** Among friends: how long it was seen offline, ms (`../refs/friends.ts`). */
  downtimeMs?: number | undefined
}

export type MembershipAction =
  | { type: 'send'; to: PeerId; message: Gossip }
  /** Connect, unless there is a connection: to `peer` if it is given, else to any peer at these addresses. */
  | { type: 'dial'; peer: PeerId | undefined; addresses: readonly string[] }
  /** Race these routes to a connected peer. Reply with `path` or `path-failed`. */
  | { type: 'improve-path'; peer: PeerId; routes: DialRoute[] }
  /** Close the connection to a peer if it is silent. Others have reached the peer. */
  | { type: 'check-path'; peer: PeerId }
  /** Dial a member's addresses even if it is connected. Reply with `dialled-anew`. */
  | { type: 'dial-anew'; peer: PeerId }
  /** Dial-backs to the advertised addresses failed. Look for another address that peers can reach. */
  | { type: 'seek-address' }
  /** Make or renew a reservation, on a direct connection. Reply with `reserved`. */
  | { type: 'reserve'; relay: PeerId }
  /** A member changed. `was` is its previous state, undefined for a new member. */
  | { type: 'member'; member: Member; was: MemberState | undefined }
  | { type: 'forget'; id: PeerId }
  /** Write this to disk for the next start. */
  | {
      type: 'persist-members'
      incarnation: number
      isHidden: boolean
      externalHost?: string
      siteHost?: string
      members: KeptMember[]
    }
  /** Set the local discovery mode: query and respond, respond only, or off. */
  | { type: 'discover'; how: DiscoveryMode }
  /** This member has been isolated for `lookAfterMs`, although it remembers these peers. Emitted once. */
  | { type: 'alone'; missed: readonly PeerId[] }
  | { type: 'log'; text: string }

export interface Membership {
  readonly self: PeerId
  readonly config: Config
  readonly random: Random
  readonly crypto: Pick<Crypto, 'sign' | 'verify'>
  /** Whether the network is permissionless, so that reports about other members are untrusted. */
  readonly isPublic: boolean
  /** Whether a public network's witnesses vouch for a member, which then need not introduce itself. */
  readonly isAttested: (id: PeerId) => boolean
  /** Whether a member has neither left nor been forgotten. Undefined unless the network is private. */
  readonly isOnRoster: ((id: PeerId) => boolean) | undefined
  /** The only possible members, once a private network has replaced its secret. */
  admitted: ReadonlySet<PeerId> | undefined
  readonly table: Table
  readonly rumours: Rumours
  readonly suspicions: Map<PeerId, Suspicion>
  readonly connected: Set<PeerId>
  /** The paths of connected peers. One without an entry is direct. */
  readonly paths: Map<PeerId, ConnectionPath>
  /** For the peers whose last path was indirect, or whose dial has failed. */
  readonly searches: Map<PeerId, PathSearch>
  /** Lower bound on the next search for a better path. */
  searchesDueMs: number
  readonly probing: Probing
  readonly idleness: Idleness
  readonly isolation: Isolation
  readonly exchange: Exchange
  readonly joining: Joining
  readonly reach: Reachability
  readonly site: Site
  readonly reservations: Reservations
  /** Messages received from each peer in the current second. */
  readonly meters: Map<PeerId, number>
  metersSecond: number
  /** Signatures verified in the current second, in total and per sender. */
  readonly checks: { second: number; total: number; bySender: Map<PeerId, number> }
  /** Probes triggered by accusations in the current second, and the time of our last refutation. */
  readonly heed: { second: number; probes: number; refutedMs: number }
  /** Lower bound on the next suspicion deadline. */
  suspicionsDueMs: number
  newsDueMs: number
  persistDueMs: number
  keptMs: number
  /** The number of live peers when the member list was last persisted. */
  keptOf: number
  /** Whether a peer has joined or left since then. */
  hasUnsavedMember: boolean
  pruneDueMs: number
  /** Lifeguard's local health multiplier (§4.1): 0 when healthy; higher values slow probing down. */
  health: number
  left: boolean
  out: MembershipAction[]
}

export function ownMember(state: Membership): Member {
  return (state.table.known.get(state.self) as { member: Member }).member
}

export function onlineMember({ table }: Membership, id: PeerId): Member | undefined {
  const member = table.known.get(id)?.member
  return member !== undefined && isOnline(member.state) ? member : undefined
}

/**
 * The first three are direct, and better than `punched`, which is better than `relayed`. With `inbound`, the
 * peer has dialled from a public address, which proves this member dialable.
 */
export type ConnectionPath =
  { type: 'lan' | 'direct' | 'inbound' | 'punched' } | { type: 'relayed'; relay: PeerId }

/** A way to connect to a peer. */
export type DialRoute =
  /** All its known addresses, unless others are given. */
  | { type: 'direct'; addresses?: readonly string[] }
  /** The peer is asked to dial this member, by the event `unreached`. */
  | { type: 'reversal' }
  | { type: 'relay'; relay: PeerId }
  /** Hole punching, which is coordinated over a relayed connection. */
  | { type: 'punch' }

/** Why each kind of route has failed, in words for the operator. */
export type RouteFailures = Partial<Record<DialRoute['type'], string>>

/** The search for a path to one peer, or for a better one. */
export interface PathSearch {
  /** Failed searches since the path last changed. */
  failures: number
  reasons: RouteFailures
  /** Members that have reached the peer when this one could not, the latest first. */
  commonPeers: PeerId[]
  dueMs: number
}

/** Whether a peer is connected without a relay. */
export function isDirect({ connected, paths }: Membership, id: PeerId): boolean {
  return connected.has(id) && paths.get(id)?.type !== 'relayed'
}

export function isExcluded({ admitted, self }: Membership, id: PeerId): boolean {
  return admitted !== undefined && id !== self && !admitted.has(id)
}

/** The number of live members, including this one. */
export function onlineCount(state: Membership): number {
  return state.table.online.length
}

/**
 * Whether an absent member is expected back, however long that takes. Strangers come and go, so without a
 * roster a member waits for them only while it is cut off from the network at large.
 */
export function isAwaited(state: Membership, id: PeerId): boolean {
  return state.isOnRoster?.(id) ?? isCutOff(state)
}

/** It is alone, or with other homes to which it has kept a path. Nobody else can find such a group again. */
function isCutOff(state: Membership): boolean {
  const { online, known } = state.table
  return onlineCount(state) === 1 || online.every((id) => isBehindNat((known.get(id) as Known).member))
}

export function send(state: Membership, to: PeerId, message: Gossip): void {
  state.out.push({ type: 'send', to, message })
}

export interface Probe {
  readonly seq: number
  readonly target: PeerId
  /** Members asked for an indirect probe. Undefined while waiting for the direct ack. */
  helpers: PeerId[] | undefined
  nacks: number
  dueMs: number
  readonly endMs: number
}

/** An indirect probe on behalf of another member. */
export interface Relay {
  readonly target: PeerId
  readonly requester: PeerId
  readonly seq: number
  readonly dueMs: number
}

export interface Probing {
  seq: number
  /** The probe order of this round, and the position in it. */
  ring: PeerId[]
  next: number
  dueMs: number
  retryDueMs: number
  /** The dead members that were retried in this round. */
  readonly retried: Set<PeerId>
  readonly probes: Map<number, Probe>
  readonly relays: Map<number, Relay>
  readonly roundTrips: RoundTrips
  /** Members to probe out of turn, because they were accused or disconnected. */
  readonly urgent: Set<PeerId>
}

export interface Idleness {
  isIdle: boolean
  /** When `isIdle` is decided anew, unless there is work before. */
  dueMs: number
  /** Protocol periods spent idle. */
  periods: number
}

export interface Isolation {
  /** For each member that has sent nothing since, the start of its first unanswered probe. */
  readonly silentSinceMs: Map<PeerId, number>
  /** Until this time, a request may be waiting. */
  requestsUntilMs: number
  dueMs: number
}

/** Inserts a new member at a random position in this round (SWIM §4.3). */
export function addToProbeRing(state: Membership, id: PeerId): void {
  const { ring, next } = state.probing
  // the ring has grown through churn; the next round will include the member
  if (ring.length > 2 * onlineCount(state)) return
  ring.splice(next + pick(state.random, ring.length - next + 1), 0, id)
}

/** Queues a member for an immediate probe. */
export function probeSoon(state: Membership, id: PeerId): void {
  if (state.probing.urgent.size < GOSSIP_LIMITS.urgent) state.probing.urgent.add(id)
}

/** The result of a dial-back, and the host that the requester's connection comes from. */
export interface DialBack {
  reached: boolean
  host?: string | undefined
}

/** State of NAT detection. */
export interface Reachability {
  /** Whether this member cannot be dialled, and then its router's outside address, if that is known. */
  isHidden: boolean
  host: string | undefined
  /** False until a round has had replies. The first result needs no confirmation. */
  hasResult: boolean
  /** The members asked in this round, with their replies. Empty between rounds. */
  readonly answers: Map<PeerId, DialBack | undefined>
  /** Replies in the last round. */
  replies: number
  /** Consecutive rounds that contradict `isHidden`. */
  rounds: number
  /** Interval until the next round. It grows while too few members reply. */
  pauseMs: number
  dueMs: number
  /** What this member advertises while it can be dialled. */
  configured: Pick<MemberMetadata, 'addresses' | 'zone'>
  /** Members with a dial-back in progress. */
  readonly dialling: Set<PeerId>
  /** Members being dialled to pass a reverse-dial request on. */
  readonly intermediaries: Set<PeerId>
}

/** The IPv4 address that stands for this member's IPv6 prefix (`site.ts`). */
export interface Site {
  ipv6Name: string | undefined
  ipv4Host: string | undefined
}

/** This member's reservations on relays. */
export interface Reservations {
  /** The granted ones, with the time of their next renewal. */
  readonly held: Map<PeerId, number>
  readonly pending: Set<PeerId>
  /** Consecutive failures by member, and the end of its backoff. */
  readonly failed: Map<PeerId, { count: number; untilMs: number }>
  dueMs: number
}

export interface Candidate {
  readonly peer: PeerId | undefined
  readonly addresses: readonly string[]
  /** The untrusted member that reported it, in a public network. */
  readonly reportedBy: PeerId | undefined
  tries: number
  dueMs: number
}

export interface Joining {
  /** Dial candidates by peer id, or by address if the id is unknown. */
  readonly candidates: Map<string, Candidate>
  /** Lower bound on the next dial. Cached, because every event reads it and candidates seldom change. */
  dueMs: number
  /** Until this time, only configured addresses are dialled. */
  pausedUntilMs: number
  /** Absent members that are not in the table: those of the previous run, and those that have expired. */
  readonly remembered: Map<PeerId, KeptMember>
  /** From this time on, only awaited members are remembered. */
  rememberedUntilMs: number
  discovery: DiscoveryMode
  discoveryDueMs: number
  /** Whether `alone` was emitted. */
  alone: boolean
}

export type DiscoveryMode = 'ask' | 'answer' | 'off'

export interface Exchange {
  /** Earliest time of the next table sync. */
  dueMs: number
  /** The network size estimated from peers' tables, so that a new member does not connect to everyone. */
  size: number
}
