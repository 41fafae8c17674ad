/**
 * Connection state per peer. Rejections are cached, so that two networks on one LAN do not keep dialling each
 * other.
 */
import { CairnError, createLru, type Lru, type PeerId } from '@cairn/core'
import type { Connection, Libp2p } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { readAddress, withoutPeer } from '../channels/address.ts'
import type { PerHost } from '../channels/host-limit.ts'
import type { Gate } from '../channels/public-addresses.ts'
import type { Admitted, Credentials, Role } from './admission.ts'

/** How long a peer of another network, or without the secret, is left alone, ms. */
const REFUSED_MS = 5 * 60_000
const REFUSED_MAX = 1_000

export interface LinkEvents {
  connected(peer: PeerId, addresses: string[]): void
  disconnected(peer: PeerId): void
  /** There is something to say to a peer that this node can't dial. The peer may still dial this node. */
  unreached(peer: PeerId): void
  rejected(who: string, error: CairnError): void
}

export interface Peer {
  connections: Record<Role, Connection[]>
  addresses: string[]
  rttMs: number | undefined
  dialling: Partial<Record<Role, Promise<Connection>>>
  notBeforeMs: number
  isHidden: boolean
  /** Told of the next control connection that the peer makes itself. */
  awaited: ((connection: Connection) => void) | undefined
}

export interface LinkOptions {
  libp2p: Libp2p
  self: PeerId
  /** Read at each hello. The first member that admits this node fills them in. */
  credentials: Credentials
  /** Which addresses may be dialled. */
  gate: Gate
  /** Called when this node has joined a network for strangers, before it says so to anybody. */
  joinedPublic?: (() => Promise<void>) | undefined
  addresses(): string[]
  on: LinkEvents
  helloMs: number
  /** How many times as long as usual a dial may take (1). */
  patience?: number | undefined
  /** Another protocol version, for tests. */
  version?: number | undefined
}

/** What is known of other members' connections, by the functions below. */
export interface State extends LinkOptions {
  patience: number
  peers: Map<PeerId, Peer>
  /** Dials of peers that the membership asked for, until they end. */
  dials: Map<PeerId, Promise<Connection>>
  /** What was said in the hello of each connection that was let in. */
  admitted: WeakMap<Connection, Admitted>
  /** Hellos that were begun, by either side: each connection has one. */
  greetings: WeakMap<Connection, Promise<Admitted>>
  refusals: Lru<PeerId, CairnError>
  /** Inbound connections that have said no hello yet. */
  strangers: Map<Connection, () => void>
  ofHost: PerHost
  closed: boolean
}

export function peerAt({ peers }: State, id: PeerId): Peer {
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
    awaited: undefined
  }
  peers.set(id, fresh)
  return fresh
}

export function setAddresses(state: State, id: PeerId, addresses: readonly string[]): void {
  if (addresses.length > 0) {
    const known = addresses.map(readAddress).filter((one) => one !== undefined)
    peerAt(state, id).addresses = known.map(withoutPeer)
    return
  }
  const peer = state.peers.get(id)
  if (peer !== undefined && countOf(peer) === 0) state.peers.delete(id)
}

export function refuse(state: State, who: PeerId, error: CairnError): void {
  state.on.rejected(who, error)
  if (!LASTING.includes(error.code)) return
  state.refusals.set(who, error)
}

export function refusedBy({ refusals }: State, id: PeerId): CairnError | undefined {
  return refusals.get(id)
}

export function createRefusals(): State['refusals'] {
  return createLru({ max: REFUSED_MAX, ttl: { ms: REFUSED_MS, nowMs: () => performance.now() } })
}

const LASTING: readonly string[] = ['WRONG_NETWORK', 'WRONG_SECRET', 'WRONG_VERSION', 'BAD_MESSAGE']

export const idOf = (connection: Connection) => connection.remotePeer.toString() as PeerId

export const isOpen = (connection: Connection) => connection.status === 'open'

export const countOf = ({ connections }: Peer) => connections.control.length + connections.bulk.length

export const lost = (id: PeerId) => new CairnError('UNREACHABLE', `lost the connection to ${id}`)

export function notOutside(addresses: readonly Multiaddr[]): CairnError {
  const where = addresses.map(String).join(', ')
  return new CairnError(
    'FORBIDDEN',
    `${where}: not dialled, because a public network uses public addresses only`,
    {
      hint: 'for a network on this machine or LAN, add --local'
    }
  )
}
