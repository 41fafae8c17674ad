/** Membership state and actions. */

import type { PeerId } from '../base/block.ts'
import type { Config } from '../base/config.ts'
import type { Crypto } from '../base/crypto.ts'
import { GOSSIP_LIMITS } from '../base/limits.ts'
import { pick, type Random } from '../base/random.ts'
import type { Member, MemberState } from './member.ts'
import type { Gossip } from './messages.ts'
import type { Rumours } from './rumour.ts'
import type { Suspicion } from './suspicion.ts'
import type { Table } from './table.ts'

export interface KeptMember {
  id: PeerId
  addresses: string[]
  /** In a public network: how long it is known, ms, and where, if it was vouched for. */
  knownMs?: number | undefined
  range?: string | undefined
  /** The same of one that is offline: for how long it took part, and for how long it has been offline, ms. */
  tookPartMs?: number | undefined
  awayMs?: number | undefined
  /** In a private network: its placement weight and zone, which decide the first voters of names. */
  weight?: number | undefined
  zone?: string | undefined
}

export type MembershipAction =
  | { type: 'send'; to: PeerId; message: Gossip }
  /** Connect, unless there is a connection: to `peer` if it is given, else to any peer at these addresses. */
  | { type: 'dial'; peer: PeerId | undefined; addresses: readonly string[] }
  /** Try the addresses of a member, though there is a connection, and answer with `dialled-anew`. */
  | { type: 'dial-anew'; peer: PeerId }
  /** Most members that tried can't dial this one where it says it is. Find out whether they can elsewhere. */
  | { type: 'seek-address' }
  /** A member has changed. `was` is its state before, and undefined for a new member. */
  | { type: 'member'; member: Member; was: MemberState | undefined }
  | { type: 'forget'; id: PeerId }
  /** Write this to disk for the next start. */
  | { type: 'keep'; incarnation: number; isHidden: boolean; members: KeptMember[] }
  /** Ask for members on the local network and answer those that ask, or only answer, or do neither. */
  | { type: 'look'; how: Looking }
  /** This member has met nobody for `lookAfterMs`, though it remembers these. Said once. */
  | { type: 'alone'; missed: readonly PeerId[] }
  | { type: 'log'; text: string }

export interface Membership {
  readonly self: PeerId
  readonly config: Config
  readonly random: Random
  readonly crypto: Pick<Crypto, 'sign' | 'verify'>
  /** Whether the network is permissionless, so that reports about other members are untrusted. */
  readonly isPublic: boolean
  /** Whether a public network's witnesses say that a member exists. Then it need not introduce itself. */
  readonly isVouched: (id: PeerId) => boolean
  readonly table: Table
  readonly rumours: Rumours
  readonly suspicions: Map<PeerId, Suspicion>
  readonly connected: Set<PeerId>
  readonly probing: Probing
  readonly exchange: Exchange
  readonly joining: Joining
  readonly reach: Reach
  /** How many messages each peer has sent in the present second. */
  readonly meters: Map<PeerId, number>
  metersSecond: number
  /** Signatures that were verified in the present second, in all and for each peer that told them. */
  readonly checks: { second: number; all: number; of: Map<PeerId, number> }
  /** Probes begun in the present second since others accused a member, and our last answer to accusations. */
  readonly heed: { second: number; probes: number; answeredMs: number }
  /** Members with a pending unsigned report. We sync with each when it acks a probe. */
  readonly doubted: Set<PeerId>
  /** When the first suspicion may be due. */
  suspicionsDueMs: number
  newsDueMs: number
  keepDueMs: number
  keptMs: number
  /** How many others lived when members were last written to disk. */
  keptOf: number
  sweepDueMs: number
  /** 0 when this node is well. A higher number slows its probing down (Lifeguard §4.1, local health). */
  health: number
  left: boolean
  out: MembershipAction[]
}

export function ownMember(state: Membership): Member {
  return (state.table.known.get(state.self) as { member: Member }).member
}

/** How many members live, this one included. */
export function livingCount(state: Membership): number {
  return state.table.living.length
}

export function send(state: Membership, to: PeerId, message: Gossip): void {
  state.out.push({ type: 'send', to, message })
}

export interface Probe {
  readonly seq: number
  readonly target: PeerId
  /** Members that were asked to probe for us. Undefined while we wait for the direct answer. */
  helpers: PeerId[] | undefined
  nacks: number
  dueMs: number
  readonly endMs: number
}

/** A probe that we run for another member. */
export interface Relay {
  readonly target: PeerId
  readonly asker: PeerId
  readonly seq: number
  readonly dueMs: number
}

export interface Probing {
  seq: number
  /** The members in the order of this round, and how many were probed. */
  ring: PeerId[]
  next: number
  dueMs: number
  retryDueMs: number
  readonly probes: Map<number, Probe>
  readonly relays: Map<number, Relay>
  /** Members to be probed next: they were accused, or their connection was closed. */
  readonly urgent: Set<PeerId>
}

/** Adds a new member to this round at a random place (SWIM §4.3). */
export function addToProbeRing(state: Membership, id: PeerId): void {
  const { ring, next } = state.probing
  // too many members came and left: the next round will have it
  if (ring.length > 2 * livingCount(state)) return
  ring.splice(next + pick(state.random, ring.length - next + 1), 0, id)
}

/** Queues a member for an immediate probe. */
export function probeSoon(state: Membership, id: PeerId): void {
  if (state.probing.urgent.size < GOSSIP_LIMITS.urgent) state.probing.urgent.add(id)
}

/** Whether others can dial this member. */
export interface Reach {
  /** Those that were asked in this round, and what they answered. Empty between rounds. */
  readonly answers: Map<PeerId, boolean | undefined>
  /** How many answered in the last round. */
  heard: number
  /** Rounds in a row that contradict what this member says of itself. */
  rounds: number
  /** Between the last round and the next. It grows while too few answer. */
  pauseMs: number
  dueMs: number
  /** What zone this member said before it turned out that nobody can dial it. */
  ownZone: string | undefined
  /** Members that we are dialling because they asked for it. */
  readonly dialling: Set<PeerId>
  /** Members that are dialled because they may be connected to one that could not be. */
  readonly calling: Set<PeerId>
}

export interface Candidate {
  readonly peer: PeerId | undefined
  readonly addresses: readonly string[]
  /** The untrusted member that reported it, in a public network. */
  readonly by: PeerId | undefined
  tries: number
  dueMs: number
}

export interface Joining {
  /** Whom to dial, by peer id, or by address if the peer is not known. */
  readonly candidates: Map<string, Candidate>
  /** The first may be due then. Kept, because each event asks for it and candidates seldom change. */
  dueMs: number
  /** Peers are not dialled before this, but those at addresses that a person gave. */
  pausedUntilMs: number
  /** Members of the last run that nobody has spoken of in this one. Forgotten after as long as dead ones. */
  readonly remembered: Map<PeerId, KeptMember>
  rememberedUntilMs: number
  looking: Looking
  lookDueMs: number
  /** Whether `alone` was said. */
  alone: boolean
}

export type Looking = 'ask' | 'answer' | 'off'

export interface Exchange {
  /** No exchange begins before this. */
  dueMs: number
  /** About how many members others know: whoever is new need not connect to the first that it hears of. */
  size: number
}
