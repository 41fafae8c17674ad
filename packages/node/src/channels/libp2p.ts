/**
 * libp2p configuration: TCP, Noise, Yamux and Ed25519 only, with explicit limits. Identify and ping are
 * omitted: the handshake carries what nodes need, and each parser adds attack surface.
 */
import { CairnError, errorsOf, isError } from '@cairn/core'
import {
  type Connection,
  type Ed25519PrivateKey,
  type Libp2p,
  type Logger,
  setMaxListeners
} from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import type { Multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { errnoOf } from '../base/files.ts'
import { withLastKnown } from '../base/interfaces.ts'
import { readAddress } from './address.ts'
import { CIRCUITS_PER_PEER_MAX, type RelayComponents } from './circuit-relay.ts'
import { createHostLimit } from './host-limit.ts'
import { onePacketNoise } from './noise.ts'
import { createPortDialler, type PortDialler } from './port-dialler.ts'
import { withBatchedWindowUpdates } from './yamux-window.ts'

const CONNECTIONS_MAX = 1_024
/**
 * Inbound connections per host and second. Tests and clusters start a hundred nodes on one host; with
 * libp2p's default of 5, seven of twelve were refused.
 */
const INBOUND_RATE_PER_HOST_MAX = 256
/** Pending inbound connections, in total and per host. A stalled one times out after 10 s. */
const INBOUND_PENDING_MAX = 256
const INBOUND_PENDING_PER_HOST_MAX = 64
const UPGRADE_MS = 10_000
/**
 * Yamux keep-alive interval, ms. libp2p closes a connection after two idle minutes. With the default of 30 s,
 * pings are most of an idle node's traffic.
 */
const KEEP_ALIVE_MS = 90_000
/** 32 for Cairn's own protocols. */
const STREAMS_PER_CONNECTION_MAX = 32 + CIRCUITS_PER_PEER_MAX
/** Streams of one protocol on one connection. Two are in use. The others are for reopening. */
export const STREAMS_PER_PROTOCOL_MAX = 4
/** A stream's window must fit its read buffer, because more bytes during a pause would abort the stream. */
const STREAM_WINDOW_BYTES = 4 * 1024 * 1024
const READ_BUFFER_BYTES = STREAM_WINDOW_BYTES + 64 * 1024

export interface Extensions extends Record<string, unknown> {
  listeners: { addresses(): Multiaddr[] }
  /** Connects to one address, past libp2p's dial queue, which tries the addresses of a peer one by one. */
  dialling: { dial(address: Multiaddr, signal: AbortSignal): Promise<Connection> }
  punching: { dialFromPort: PortDialler }
  relaying: { components: RelayComponents }
}

/** Creates the libp2p node without starting it, so that handlers can be registered first. */
export async function makeLibp2p(options: {
  privateKey: Ed25519PrivateKey
  listen: readonly string[]
  timeoutFactor?: number | undefined
}): Promise<Libp2p<Extensions>> {
  const { timeoutFactor = 1 } = options
  const muxers = yamux({
    keepAliveInterval: KEEP_ALIVE_MS,
    maxInboundStreams: STREAMS_PER_CONNECTION_MAX,
    maxOutboundStreams: STREAMS_PER_CONNECTION_MAX,
    streamOptions: { maxStreamWindowSize: STREAM_WINDOW_BYTES, maxReadBufferLength: READ_BUFFER_BYTES }
  })
  const pending = createHostLimit(INBOUND_PENDING_PER_HOST_MAX)
  const releases = new WeakMap<object, () => void>()
  return await createLibp2p<Extensions>({
    start: false,
    ...(process.env.DEBUG === undefined && { logger: { forComponent: () => silent } }),
    privateKey: options.privateKey,
    addresses: { listen: [...options.listen] },
    transports: [tcp()],
    connectionEncrypters: [onePacketNoise],
    streamMuxers: [() => withBatchedWindowUpdates(muxers())],
    connectionManager: {
      maxConnections: CONNECTIONS_MAX,
      inboundConnectionThreshold: INBOUND_RATE_PER_HOST_MAX,
      maxIncomingPendingConnections: INBOUND_PENDING_MAX,
      inboundUpgradeTimeout: timeoutFactor * UPGRADE_MS,
      inboundStreamProtocolNegotiationTimeout: timeoutFactor * UPGRADE_MS,
      outboundStreamProtocolNegotiationTimeout: timeoutFactor * UPGRADE_MS,
      reconnectRetries: 0
    },
    // SWIM detects failures. Other nodes would reject libp2p's ping as an unknown protocol.
    connectionMonitor: { enabled: false },
    connectionGater: {
      denyInboundConnection(connection) {
        const release = pending.acquire(connection.remoteAddr)
        if (release === undefined) return true
        releases.set(connection, release)
        connection.addEventListener('close', release)
        return false
      },
      denyInboundUpgradedConnection(_peer, connection) {
        releases.get(connection)?.()
        return false
      },
      denyInboundEncryptedConnection: (peer) => peer.type !== 'Ed25519',
      denyOutboundEncryptedConnection: (peer) => peer.type !== 'Ed25519',
      denyDialMultiaddr: () => false
    },
    services: {
      // libp2p advertises only addresses that a third party has confirmed. Cairn advertises all.
      listeners({ transportManager }) {
        // Replaced, because libp2p calls it from a timer too.
        transportManager.getAddrs = withLastKnown(transportManager.getAddrs.bind(transportManager))
        return { addresses: transportManager.getAddrs }
      },
      dialling: ({ transportManager }) => ({
        dial(address, signal) {
          setMaxListeners(Number.POSITIVE_INFINITY, signal)
          return transportManager.dial(address, { signal })
        }
      }),
      punching: (components) => ({ dialFromPort: createPortDialler(components) }),
      relaying: (components) => ({ components })
    }
  })
}

/** No-op logger. libp2p creates a logger per connection and stream, which is costly even when disabled. */
const silent: Logger = Object.assign(() => {}, {
  enabled: false,
  error() {},
  trace() {},
  newScope: () => silent
})

/** Starts listening. @throws CairnError PORT_IN_USE, BAD_CONFIG */
export async function startLibp2p(libp2p: Libp2p<Extensions>, addresses: readonly string[]): Promise<void> {
  try {
    await libp2p.start()
  } catch (cause) {
    await libp2p.stop()
    throw listenError(cause, addresses)
  }
}

export function listenError(cause: unknown, addresses: readonly string[]): CairnError {
  const causes = new Set([cause, ...errorsOf(cause)])
  const where = addresses.join(', ')
  const text = [...causes].map((one) => `${errnoOf(one) ?? ''} ${isError(one) ? one.message : ''}`).join(' ')
  if (text.includes('EADDRINUSE')) {
    const hint =
      'stop the other program, or listen elsewhere: --listen /ip4/127.0.0.1/tcp/0 takes any free port'
    return new CairnError('PORT_IN_USE', `another program listens on ${where}`, { cause, hint })
  }
  const hint = 'an address of this machine, such as /ip4/0.0.0.0/tcp/4400; ports below 1024 need privileges'
  return new CairnError('BAD_CONFIG', `can't listen on ${where}: ${text.trim()}`, { cause, hint })
}

/** @throws CairnError BAD_CONFIG for an invalid address */
export function checkListen(addresses: readonly string[]): void {
  const wrong = addresses.find((text) => readAddress(text) === undefined)
  if (wrong === undefined) return
  throw new CairnError('BAD_CONFIG', `"${wrong}" is not a valid listen address`, {
    hint: 'write it as /ip4/0.0.0.0/tcp/4400'
  })
}
