/**
 * Adapter for `@libp2p/circuit-relay-v2`, which is loaded when a node first needs it. The library speaks the
 * protocol. It is not registered with libp2p, where it would discover relays and serve any connection: it is
 * given the admitted connection for each step.
 */
import type {
  CircuitRelayServerComponents,
  CircuitRelayService,
  CircuitRelayTransportComponents
} from '@libp2p/circuit-relay-v2'
import {
  type Connection,
  type PeerId,
  type Stream,
  type StreamHandler,
  setMaxListeners,
  start,
  stop
} from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

export const HOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/hop'
export const STOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/stop'
/** Circuits that a peer may open through one relay, and as many that it may be the target of. */
export const CIRCUITS_PER_PEER_MAX = 128

export type RelayComponents = CircuitRelayServerComponents & CircuitRelayTransportComponents

const library = () => import('@libp2p/circuit-relay-v2')

/** The components for one instance of the library, and the protocol handler that it registers. */
function isolate(components: RelayComponents, overrides: Partial<Record<keyof RelayComponents, object>>) {
  const { peerId, privateKey, peerStore, logger, upgrader } = components
  const handler = Promise.withResolvers<StreamHandler>()
  const ignore = () => undefined
  const isolated = {
    peerId,
    privateKey,
    peerStore,
    logger,
    upgrader,
    events: new EventTarget(),
    connectionGater: {},
    // Relays are advertised by gossip.
    addressManager: { getAddresses: () => [], confirmObservedAddr: ignore, removeObservedAddr: ignore },
    transportManager: { listen: ignore },
    registrar: {
      handle: (_protocol: string, registered: StreamHandler) => handler.resolve(registered),
      unhandle: ignore,
      register: ignore
    },
    ...overrides
  }
  return { isolated: isolated as unknown as RelayComponents, handler: handler.promise }
}

/** A client of one relay. It holds no timer or listener once its step is over. */
async function clientOf(
  components: RelayComponents,
  relay: Connection,
  timeoutMs: number,
  maxOutboundStreams = CIRCUITS_PER_PEER_MAX
) {
  const newStream: Connection['newStream'] = (protocol, options) =>
    relay.newStream(protocol, { ...options, maxOutboundStreams })
  const connection = { id: relay.id, remotePeer: relay.remotePeer, remoteAddr: relay.remoteAddr, newStream }
  const connectionManager = { getConnections: () => [connection], openConnection: async () => connection }
  const { isolated, handler } = isolate(components, { connectionManager })
  const discoveryFilter = { has: () => true, add() {}, remove() {} }
  const { circuitRelayTransport } = await library()
  const create = circuitRelayTransport({ discoveryFilter, reservationCompletionTimeout: timeoutMs })
  return { transport: create(isolated), handler }
}

/** The address of a relay's circuits. The library needs a host in it, although it dials none. */
function circuitAddressOf({ remoteAddr, remotePeer }: Connection): Multiaddr {
  const withPeer = `${remoteAddr}`.includes('/p2p/')
    ? remoteAddr
    : remoteAddr.encapsulate(`/p2p/${remotePeer}`)
  return withPeer.encapsulate('/p2p-circuit')
}

export interface RelayClient {
  /** Makes or renews a reservation. @throws if the relay refuses or is silent */
  reserve(relay: Connection): Promise<void>
  /** Connects to a peer of the relay, with Noise from end to end. */
  dial(relay: Connection, peer: string): Promise<Connection>
  /** Accepts the circuit that a relay offers on this stream. */
  accept(stream: Stream, relay: Connection): Promise<void>
}

export function createRelayClient(components: RelayComponents, timeoutMs: number): RelayClient {
  const { upgrader } = components
  return {
    async reserve(relay) {
      // One more stream, so that a full connection can still renew its reservation.
      const { transport } = await clientOf(components, relay, timeoutMs, CIRCUITS_PER_PEER_MAX + 1)
      await start(transport)
      const listener = transport.createListener({ upgrader })
      // Closing only stops the library's own renewals.
      await listener.listen(circuitAddressOf(relay)).finally(() => listener.close())
    },
    async dial(relay, peer) {
      const { transport } = await clientOf(components, relay, timeoutMs)
      const address = circuitAddressOf(relay).encapsulate(`/p2p/${peer}`)
      return transport.dial(address, { upgrader, signal: AbortSignal.timeout(timeoutMs) })
    },
    async accept(stream, relay) {
      const { transport, handler } = await clientOf(components, relay, timeoutMs)
      await start(transport)
      await (await handler)(stream, relay)
    }
  }
}

export interface HopOptions {
  reservationsMax: number
  reservationMs: number
  requestMs: number
  /** The connection on which a peer is offered circuits. */
  connectionTo(peer: string): Connection | undefined
  /** Called with each stream of a circuit, and the peer that it leads to. */
  onStream(stream: Stream, to: string): void
  /** @param others the addresses of all other reservations */
  mayReserve(peer: string, others: readonly Multiaddr[]): boolean
}

export interface HopServer {
  /** Answers a request for a reservation or a circuit. */
  serve(stream: Stream, connection: Connection): Promise<void>
  close(): Promise<void>
}

export async function startHopServer(components: RelayComponents, options: HopOptions): Promise<HopServer> {
  const getConnections = (remotePeer: PeerId) => {
    const connection = options.connectionTo(`${remotePeer}`)
    if (connection === undefined) return []
    const newStream: Connection['newStream'] = async (...args) => {
      const stream = await connection.newStream(...args)
      options.onStream(stream, `${remotePeer}`)
      return stream
    }
    return [{ remotePeer, newStream }]
  }
  const denyInboundRelayReservation = (peer: PeerId): boolean => {
    if (server.reservations.has(peer)) return false
    return !options.mayReserve(
      `${peer}`,
      Array.from(server.reservations.values(), ({ addr }) => addr)
    )
  }
  const { isolated, handler } = isolate(components, {
    connectionManager: { getConnections },
    connectionGater: { denyInboundRelayReservation }
  })
  const server = (await library()).circuitRelayServer({
    hopTimeout: options.requestMs,
    maxOutboundStopStreams: CIRCUITS_PER_PEER_MAX,
    // The default limits, two minutes and 128 KiB per circuit, suit only signalling.
    reservations: {
      applyDefaultLimit: false,
      maxReservations: options.reservationsMax,
      reservationTtl: options.reservationMs
    }
  })(isolated)
  replaceExpiry(server.reservations, options.reservationMs)
  allowUnreserved(server)
  await start(server)
  return {
    async serve(stream, connection) {
      await (await handler)(stream, connection)
      if (stream.writeStatus === 'writable') options.onStream(stream, `${connection.remotePeer}`)
    },
    async close() {
      for (const { signal } of server.reservations.values()) signal.clear() // the library leaves its timers
      await stop(server)
    }
  }
}

/**
 * Gives each new reservation a signal that renewals postpone. The library's own signal cannot cancel the
 * timer of a renewal, which would end the reservation and its circuits despite all later renewals.
 */
function replaceExpiry(reservations: CircuitRelayService['reservations'], ms: number): void {
  const set = reservations.set.bind(reservations)
  reservations.set = (peer, reservation) => {
    if (reservations.get(peer) === reservation) return
    reservation.signal.clear()
    reservation.signal = renewableSignal(ms)
    reservation.signal.addEventListener('abort', () => {
      if (reservations.get(peer) === reservation) reservations.delete(peer)
    })
    set(peer, reservation)
  }
}

/**
 * Lets a circuit lead to any connected peer. A dialable one has no reservation, yet some peers may have no
 * other path to it. Such a circuit ends only with its connections.
 */
function allowUnreserved(server: CircuitRelayService): void {
  const store = Reflect.get(server, 'reservationStore') as { get(peer: PeerId): object }
  store.get = (peer) => server.reservations.get(peer) ?? { signal: new AbortController().signal }
}

function renewableSignal(ms: number): AbortSignal & { reset(): void; clear(): void } {
  const controller = new AbortController()
  setMaxListeners(Number.POSITIVE_INFINITY, controller.signal) // one for each circuit
  const expire = (): void => controller.abort()
  let deadline: AbortSignal | undefined
  const clear = (): void => deadline?.removeEventListener('abort', expire)
  const reset = (): void => {
    clear()
    deadline = AbortSignal.timeout(ms)
    deadline.addEventListener('abort', expire)
  }
  reset()
  return Object.assign(controller.signal, { reset, clear })
}
