/**
 * Connection state per peer. Rejections are cached, so that two networks on one LAN do not keep dialling each
 * other.
 */

import type { RouteFailures } from '@cairn/core'
import {
  CairnError,
  type ConnectionPath,
  createLru,
  type DialRoute,
  type Lru,
  type PeerId
} from '@cairn/core'
import type { Connection, Libp2p } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Semaphore } from '../base/semaphore.ts'
import { readAddress, withoutPeer } from '../channels/address.ts'
import type { RelayClient } from '../channels/circuit-relay.ts'
import type { HostLimit } from '../channels/host-limit.ts'
import { isRelayed, rankOf } from '../channels/path-rank.ts'
import type { PortDialler } from '../channels/port-dialler.ts'
import type { DialPolicy } from '../channels/public-addresses.ts'
import type { Credentials } from '../home/network.ts'
import type { Admitted, Role } from './handshake.ts'
import type { PrivateAdmission } from './private-handshake.ts'
import type { RelayRefusal } from './relay-limit.ts'

/** Timeout of a circuit, a reservation or the wait for a dial's permit, ms. Each takes seconds under load. */
export const DIAL_MS = 10_000

/** How long a permanent refusal (wrong network, secret or version) is cached, ms. */
const REFUSED_MS = 5 * 60_000
const REFUSED_MAX = 1_000
/** How long an outdated peer is expected to dial again, ms. It usually takes a second. */
export const OUTDATED_MS = 30_000

/** `impossible`: nothing was dialled, because an end is busy or has not learnt its outside address. */
export type PunchOutcome = 'succeeded' | 'failed' | 'impossible'

export interface LinkEvents {
  /** The first connection to a peer was admitted. Addresses have no `/p2p`; a working one is first. */
  connected(peer: PeerId, addresses: string[]): void
  /** Another connection has become the best one to a connected peer. */
  path?(peer: PeerId, path: ConnectionPath): void
  /** All routes of a search for a path have failed. */
  pathFailed?(peer: PeerId, reasons: RouteFailures): void
  /** A punch that this node started is over. */
  punched?(outcome: PunchOutcome): void
  /** The last connection to a peer was closed. */
  disconnected(peer: PeerId): void
  /** A peer is needed but cannot be dialled. It may still dial this node. */
  unreached?(peer: PeerId): void
  /** A handshake failed, or a peer violated a protocol. */
  rejected(peer: string, error: CairnError): void
}

export interface Peer {
  connections: Record<Role, Connection[]>
  addresses: string[]
  rttMs: number | undefined
  isLocal?: boolean
  /** Whether its last direct connection came from, or led to, another machine. */
  isRemote?: boolean
  bulkDial?: Promise<Connection> | undefined
  notBeforeMs: number
  isHidden: boolean
  /** When its last control connection was admitted. */
  admittedMs: number
  /** The control connection that was last reported as the best. */
  path?: Connection | undefined
  /** Counts the times that a better connection has replaced an open one, or the best was lost. */
  pathGeneration: number
  /** The next check whether the replaced connections are still in use. */
  drainTimer?: NodeJS.Timeout
}

/** A race of routes in progress. */
export interface Search {
  /** Equal requests share a search. */
  key: string
  /** The rank of the path that it is to improve on. */
  rank: number
  result: Promise<Connection>
  /** Ends the race, because the path has changed. */
  end(best: Connection | undefined): void
}

export interface LinkOptions {
  libp2p: Libp2p
  /** Opens an encrypted connection to one IP address. */
  dial(address: Multiaddr, signal: AbortSignal): Promise<Connection>
  dialFromPort: PortDialler
  /** The IP addresses and ports on which this node listens. */
  bound(): Multiaddr[]
  self: PeerId
  /** Read at each handshake. Completed from the first node that admits this one. */
  credentials: Credentials
  /** Present in a private network. */
  privateAdmission?: PrivateAdmission | undefined
  gate: DialPolicy
  relayClient: RelayClient
  relayRefusal: RelayRefusal
  /** Whether this node has found that it cannot be dialled. */
  isBehindNat?: (() => boolean) | undefined
  /** The core's `dialRoutes`. Without it, peers are dialled directly. */
  routesTo?: ((peer: PeerId, addresses?: readonly string[]) => DialRoute[] | undefined) | undefined
  /** The core's `observersOf`. */
  observers?: (() => PeerId[]) | undefined
  /** Called after joining a permissionless network, before the connection is admitted. */
  onJoinedPublic?: (() => Promise<void>) | undefined
  addresses(): string[]
  on: LinkEvents
  handshakeMs: number
  /** Timeout multiplier for dials. Default 1. */
  timeoutFactor?: number | undefined
}

/** The state shared by the parts of `links.ts`. */
export interface LinkState extends LinkOptions {
  timeoutFactor: number
  peers: Map<PeerId, Peer>
  searches: Map<PeerId, Set<Search>>
  dialPermits: Semaphore
  /** Punches in progress that this node has started, and rounds of those that it answers. */
  punchPermits: Record<'started' | 'answered', Semaphore>
  /** The rounds that each peer has requested lately. */
  punchRounds: Lru<PeerId, { count: number }>
  /** Connections whose silence is being tested. */
  checked: WeakSet<Connection>
  /** Inbound control connections that carry bulk too, because their peer could not be dialled. */
  shared: WeakSet<Connection>
  /** Direct control connections of this node's dials, during their handshake. */
  admitting: Map<PeerId, Promise<Connection>>
  admitted: WeakMap<Connection, Admitted>
  /** Handshakes started by either side, at most one per connection. */
  handshakes: WeakMap<Connection, Promise<Admitted>>
  refusals: Lru<PeerId, CairnError>
  /**
   * Peers whose gossip has shown an old Cairn version. Their next handshake is refused, which tells them why.
   */
  outdated: Lru<PeerId, CairnError>
  unadmitted: Map<Connection, () => void>
  hostLimit: HostLimit
  /** Runs outbound handshakes one at a time. */
  serialize<T>(work: () => Promise<T>): Promise<T>
  /** Aborts when the links are closed. */
  closing: AbortSignal
}

export function ensurePeer({ peers }: LinkState, id: PeerId): Peer {
  const known = peers.get(id)
  if (known !== undefined) return known
  const connections = { control: [], bulk: [] }
  const fresh: Peer = {
    connections,
    addresses: [],
    rttMs: undefined,
    notBeforeMs: 0,
    isHidden: false,
    admittedMs: 0,
    pathGeneration: 0
  }
  peers.set(id, fresh)
  return fresh
}

export function setAddresses(state: LinkState, id: PeerId, addresses: readonly string[]): void {
  if (addresses.length > 0) {
    const known = addresses.map(readAddress).filter((one) => one !== undefined)
    ensurePeer(state, id).addresses = known.map(withoutPeer)
    return
  }
  const peer = state.peers.get(id)
  if (peer !== undefined && connectionCount(peer) === 0) state.peers.delete(id)
}

export function recordRefusal(state: LinkState, peer: PeerId, error: CairnError): void {
  state.on.rejected(peer, error)
  if (!PERMANENT_CODES.includes(error.code)) return
  state.refusals.set(peer, error)
}

export function createPeerCache<T>(ms = REFUSED_MS): Lru<PeerId, T> {
  return createLru({ max: REFUSED_MAX, ttl: { ms, nowMs: () => performance.now() } })
}

const PERMANENT_CODES: readonly string[] = ['WRONG_NETWORK', 'WRONG_SECRET', 'WRONG_VERSION', 'BAD_MESSAGE']

export const idOf = (connection: Connection) => connection.remotePeer.toString() as PeerId

export const isOpen = (connection: Connection) => connection.status === 'open'

/** The open connection of a role with the best path. Among equals, the newest. */
export function bestConnection(peer: Peer | undefined, role: Role): Connection | undefined {
  const open = peer?.connections[role].filter(isOpen) ?? []
  return open.length < 2 ? open[0] : open.reduce((best, one) => (rankOf(one) >= rankOf(best) ? one : best))
}

/** The control connection, unless it is relayed. */
export function directConnection({ peers }: LinkState, id: PeerId): Connection | undefined {
  const best = bestConnection(peers.get(id), 'control')
  return best && !isRelayed(best) ? best : undefined
}

export const connectionCount = ({ connections }: Peer) => connections.control.length + connections.bulk.length

export const connectionLost = (id: PeerId, cause?: unknown) =>
  new CairnError('UNREACHABLE', `lost the connection to ${id}`, { cause })

export function notPublicError(addresses: readonly Multiaddr[]): CairnError {
  const where = addresses.map(String).join(', ')
  return new CairnError(
    'FORBIDDEN',
    `${where}: not dialled, because a public network uses public addresses only`,
    {
      hint: 'for a network on this machine or LAN, add --local'
    }
  )
}
