/**
 * Connection state per peer. Rejections are cached, so that two networks on one LAN do not keep dialling each
 * other.
 */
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
import { readAddress, relayIn, withoutPeer } from '../channels/address.ts'
import type { RelayClient } from '../channels/circuit-relay.ts'
import type { HostLimit } from '../channels/host-limit.ts'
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

export interface LinkEvents {
  /** The first connection to a peer was admitted. Addresses have no `/p2p`; a working one is first. */
  connected(peer: PeerId, addresses: string[]): void
  /** The path to a connected peer may have changed. */
  path?(peer: PeerId, path: ConnectionPath): void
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
  dialling: Partial<Record<Role, Promise<Connection>>>
  notBeforeMs: number
  isHidden: boolean
  /** When its last control connection was admitted. */
  admittedMs: number
  /** The next step in replacing a relayed connection. */
  pathTimer?: NodeJS.Timeout
  /** Callback for the peer's next control connection, while one is being dialled. */
  onConnected: ((connection: Connection) => void) | undefined
}

export interface LinkOptions {
  libp2p: Libp2p
  /** Opens an encrypted connection to one IP address. */
  dial(address: Multiaddr, signal: AbortSignal): Promise<Connection>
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
  /** Called after joining a permissionless network, before the connection is admitted. */
  onJoinedPublic?: (() => Promise<void>) | undefined
  addresses(): string[]
  on: LinkEvents
  handshakeMs: number
  /** Timeout multiplier for dials. Default 1. */
  timeoutFactor?: number | undefined
}

/** The state shared by `dials.ts`, `connect.ts`, `admission.ts` and `links.ts`. */
export interface LinkState extends LinkOptions {
  timeoutFactor: number
  peers: Map<PeerId, Peer>
  /** Dials in progress that the membership protocol requested. */
  dials: Map<PeerId, Promise<Connection>>
  dialPermits: Semaphore
  /** Direct control connections of this node's dials, during their handshake. */
  admitting: Map<PeerId, Promise<Connection>>
  admitted: WeakMap<Connection, Admitted>
  /** Handshakes started by either side, at most one per connection. */
  handshakes: WeakMap<Connection, Promise<Admitted>>
  refusals: Lru<PeerId, CairnError>
  /** Peers whose gossip has shown an old release. Their next handshake is refused, which tells them why. */
  outdated: Lru<PeerId, CairnError>
  unadmitted: Map<Connection, () => void>
  hostLimit: HostLimit
  /** Runs outbound handshakes one at a time. */
  serialize<T>(work: () => Promise<T>): Promise<T>
  /** Tries to replace a relayed connection, in the background. */
  tryDirect(peer: PeerId): void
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
    dialling: {},
    notBeforeMs: 0,
    isHidden: false,
    admittedMs: 0,
    onConnected: undefined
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

export const isRelayed = ({ remoteAddr }: Connection) => relayIn(remoteAddr) !== undefined

/** The newest open connection of a role, a direct one if there is one. */
export function bestConnection({ connections }: Peer, role: Role): Connection | undefined {
  const open = connections[role].filter(isOpen)
  return open.length === 1 ? open[0] : (open.findLast((one) => !isRelayed(one)) ?? open.at(-1))
}

export function directConnection({ peers }: LinkState, id: PeerId): Connection | undefined {
  return peers.get(id)?.connections.control.findLast((one) => isOpen(one) && !isRelayed(one))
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
