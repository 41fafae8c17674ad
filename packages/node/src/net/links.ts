/**
 * Peer connections, one for control and one for bulk. They are dialled on demand (`path-search.ts`) and
 * carry nothing until the handshake admits them (`admission.ts`). A peer is connected while it has at least
 * one admitted connection.
 */
import { CairnError, type DialRoute, type PeerId } from '@cairn/core'
import { type Connection, setMaxListeners } from '@libp2p/interface'
import { serialQueue } from '../base/serial-queue.ts'
import { createHostLimit } from '../channels/host-limit.ts'
import {
  handshakesOf,
  limitUnadmitted,
  onlyAdmitted,
  type StreamServer,
  serveHandshake
} from './admission.ts'
import { createDialPermits } from './connect.ts'
import {
  canDial,
  connectionTo,
  dialAny,
  hostOf,
  observeHost,
  probeAddresses,
  probePort,
  reserve
} from './dials.ts'
import type { Role } from './handshake.ts'
import { serveObservations } from './observe.ts'
import { improvePath } from './path-search.ts'
import { dropIfSilent } from './paths.ts'
import {
  connectionCount,
  createPeerCache,
  directConnection,
  type LinkOptions,
  type LinkState,
  OUTDATED_MS,
  recordRefusal,
  setAddresses
} from './peers.ts'
import { createPunchLimits, servePunches } from './punch.ts'

/** Inbound connections per host that are awaiting admission. */
const UNADMITTED_PER_HOST_MAX = 128

export interface Links {
  /**
   * Connects, runs the handshake, and resolves with the peer's id. With `peer`, a recently refused peer is
   * not retried. Without it, the request comes from a user, and every address is tried.
   * @throws CairnError WRONG_NETWORK, WRONG_SECRET, WRONG_VERSION, UNREACHABLE, BUSY, TIMEOUT
   */
  dial(addresses: readonly string[], peer?: PeerId): Promise<PeerId>
  /** Probes a peer's addresses, ignoring existing connections. Resolves with the one that works, if any. */
  probeAddresses(peer: PeerId, addresses: readonly string[]): Promise<string | undefined>
  /** An admitted connection for a role. Dials if there is none. @throws CairnError UNREACHABLE and more */
  connection(peer: PeerId, role: Role): Promise<Connection>
  /** An empty list forgets the peer. `isHidden`: it is behind NAT. */
  setAddresses(peer: PeerId, addresses: readonly string[], isHidden?: boolean): void
  isHidden(peer: PeerId): boolean
  /** The role for which a connection was admitted. */
  roleOf(connection: Connection): Role | undefined
  /** The control connection to a peer, unless it is relayed. */
  directConnection(peer: PeerId): Connection | undefined
  /** Races routes to a connected peer, in the background. A better connection replaces the present one. */
  improvePath(peer: PeerId, routes: readonly DialRoute[]): void
  /** Changes when the connection is lost, or replaced by a better one. Earlier channels should then end. */
  pathGeneration(peer: PeerId): number
  /** Closes the connections to a peer if it does not answer on them. Resolves with whether it did so. */
  dropIfSilent(peer: PeerId): Promise<boolean>
  /** Makes or renews a reservation on a relay. Resolves with whether it was granted. */
  reserve(relay: PeerId): Promise<boolean>
  /** Whether a peer can be dialled at its addresses. */
  canDial(peer: PeerId): Promise<boolean>
  /** TCP's backoff would notice a dead peer's return late. After this call the next frame dials again. */
  disconnect(peer: PeerId): void
  connectedPeers(): PeerId[]
  /** The round-trip time of the last handshake, ms. */
  rttMs(peer: PeerId): number | undefined
  /** Serves a protocol on the connections that are admitted for a role. */
  serve(protocol: string, role: Role | 'any', streamsMax: number, server: StreamServer): Promise<void>
  /** Starts to answer handshakes, and requests to observe and to punch. */
  listen(): Promise<void>
  /** Disconnects and refuses an outdated peer that has passed the handshake. */
  refuseOutdated(peer: PeerId, error: CairnError): void
  /** The observed host of a directly connected peer. */
  hostOf(peer: PeerId): string | undefined
  /** The same, but a peer behind NAT is first asked to connect. */
  observeHost(peer: PeerId): Promise<string | undefined>
  /** Whether the last connection to a peer was over loopback. */
  isLocal(peer: PeerId): boolean
  /** Whether a connected peer accepts a new connection on this port of its observed host. */
  probePort(peer: PeerId, port: number): Promise<boolean>
  /** The reason if this peer was refused a short while ago. */
  recentRefusal(peer: PeerId): CairnError | undefined
  /** Call when the admission ledger has changed. Returns the known peers that it does not admit. */
  onLedgerChange(): PeerId[]
  close(): void
}

export function createLinks(options: LinkOptions): Links {
  const { timeoutFactor = 1, handshakeMs } = options
  const closing = new AbortController()
  setMaxListeners(Number.POSITIVE_INFINITY, closing.signal) // one for each dial
  const state: LinkState = {
    ...options,
    timeoutFactor,
    handshakeMs: timeoutFactor * handshakeMs,
    peers: new Map(),
    ...createPunchLimits(),
    searches: new Map(),
    dialPermits: createDialPermits(),
    checked: new WeakSet(),
    shared: new WeakSet(),
    admitting: new Map(),
    admitted: new WeakMap(),
    handshakes: new WeakMap(),
    refusals: createPeerCache(),
    outdated: createPeerCache(OUTDATED_MS),
    unadmitted: new Map(),
    hostLimit: createHostLimit(UNADMITTED_PER_HOST_MAX),
    serialize: serialQueue(),
    closing: closing.signal
  }
  const { peers } = state
  const disconnect = (id: PeerId): void => {
    const { control = [], bulk = [] } = peers.get(id)?.connections ?? {}
    for (const connection of [...control, ...bulk]) connection.abort(new Error('given up'))
  }
  options.libp2p.addEventListener('connection:open', ({ detail }) => {
    if (detail.direction === 'inbound') limitUnadmitted(state, detail)
  })
  return {
    dial: (addresses, expected) => dialAny(state, addresses, expected),
    probeAddresses: (id, addresses) => probeAddresses(state, id, addresses),
    connection: (id, role) => connectionTo(state, id, role),
    setAddresses(id, addresses, isHidden = false) {
      setAddresses(state, id, addresses)
      const peer = peers.get(id)
      if (peer !== undefined) peer.isHidden = isHidden
    },
    isHidden: (id) => peers.get(id)?.isHidden === true,
    roleOf: (connection) => state.admitted.get(connection)?.role,
    directConnection: (id) => directConnection(state, id),
    improvePath: (id, routes) => improvePath(state, id, routes),
    pathGeneration: (id) => peers.get(id)?.pathGeneration ?? 0,
    dropIfSilent: (id) => dropIfSilent(state, id),
    reserve: (relay) => reserve(state, relay),
    observeHost: (id) => observeHost(state, id),
    canDial: (id) => canDial(state, id),
    disconnect,
    connectedPeers: () => [...peers].filter(([, peer]) => connectionCount(peer) > 0).map(([id]) => id),
    rttMs: (id) => peers.get(id)?.rttMs,
    serve: (protocol, role, maxInboundStreams, server) =>
      state.libp2p.handle(protocol, onlyAdmitted(state, role, server), { maxInboundStreams }),
    async listen() {
      for (const handshake of handshakesOf(state)) await serveHandshake(state, handshake)
      await serveObservations(state)
      await servePunches(state)
    },
    refuseOutdated(id, error) {
      state.outdated.set(id, error)
      recordRefusal(state, id, error)
      disconnect(id)
    },
    isLocal: (id) => peers.get(id)?.isLocal === true,
    hostOf: (id) => hostOf(state, id),
    probePort: (id, port) => probePort(state, id, port),
    recentRefusal: (id) => state.refusals.get(id),
    onLedgerChange() {
      state.refusals = createPeerCache()
      return [...peers.keys()].filter((id) => state.privateAdmission?.gatekeeper.admits(id) === false)
    },
    close: () => closing.abort(new CairnError('UNREACHABLE', 'this node is stopping'))
  }
}
