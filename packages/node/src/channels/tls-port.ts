/**
 * TLS listener for bulk channels. The handshake requires a ticket's key. Unauthenticated connections are
 * limited in number and time, and channels are limited per peer.
 */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import type { PeerId } from '@cairn/core'
import { errnoOf } from '../base/files.ts'
import type { ByteChannel } from './channel.ts'
import type { Tickets } from './ticket.ts'
import { acceptedChannel, TLS_OPTIONS } from './tls.ts'

/** Limit on connections in the handshake, and the handshake timeout in ms. */
export const UNAUTHENTICATED_MAX = 64
const HANDSHAKE_MS = 5_000
/** Channels per peer; up to four are in use. The oldest are evicted, because the peer may have restarted. */
export const CHANNELS_PER_PEER_MAX = 6
/** Idle timeout of a channel, ms. The other end closes it after half that time. */
export const IDLE_MS = 120_000
/** All hosts share one port, and a port that is free on the first host may be taken on another. */
const PORT_TRIES_MAX = 8

export interface TlsListener {
  readonly port: number
  /** Channels open now. */
  channels(): number
  disconnect(peer: PeerId): void
  close(): Promise<void>
}

export interface TlsListenerOptions {
  hosts: readonly string[]
  /** 0 lets the system choose. */
  port: number
  tickets: Tickets
  stallMs: number
  /** Overrides the handshake timeout in tests, ms. */
  handshakeMs?: number
  /** Serves a channel until it ends. Never rejects. */
  serve(peer: PeerId, channel: ByteChannel): Promise<void>
}

/** @throws the system's error when a host or the port can't be listened on */
export async function listenTls(options: TlsListenerOptions): Promise<TlsListener> {
  const channels = new Map<PeerId, ByteChannel[]>()
  const sockets = new Set<Socket>()
  const accept = ({ peer, onChannel }: RedeemedTicket, socket: TLSSocket): void => {
    socket.setTimeout(IDLE_MS, () => socket.destroy())
    const channel = acceptedChannel(socket, peer, { stallMs: options.stallMs })
    addChannel(channels, peer, channel)
    if (onChannel === undefined) void options.serve(peer, channel)
    else onChannel(channel)
  }
  const make = (): Server => makeServer(options, sockets, accept)
  const { servers, port } = await listenAll(make, options.hosts, options.port)

  return {
    port,
    channels: () => [...channels.values()].reduce((sum, own) => sum + own.length, 0),
    disconnect(peer) {
      for (const channel of [...(channels.get(peer) ?? [])]) channel.abort(new Error('given up'))
    },
    async close() {
      const closed = Promise.all(servers.map(closeServer))
      for (const socket of sockets) socket.destroy()
      await closed
    }
  }
}

/** Adds a channel, and closes the oldest ones of the peer if there are too many. */
export function addChannel(channels: Map<PeerId, ByteChannel[]>, peer: PeerId, channel: ByteChannel): void {
  const own = channels.getOrInsert(peer, [])
  own.push(channel)
  channel.gone.addEventListener('abort', () => {
    own.splice(own.indexOf(channel), 1)
    if (own.length === 0 && channels.get(peer) === own) channels.delete(peer)
  })
  if (own.length > CHANNELS_PER_PEER_MAX) own[0]?.abort(new Error('replaced by a newer one'))
}

type RedeemedTicket = NonNullable<ReturnType<Tickets['redeem']>>

function makeServer(
  { tickets, handshakeMs = HANDSHAKE_MS }: TlsListenerOptions,
  sockets: Set<Socket>,
  accept: (ticket: RedeemedTicket, socket: TLSSocket) => void
): Server {
  const ticketOf = new WeakMap<TLSSocket, RedeemedTicket>()
  const handshakeTimers = new Map<string, NodeJS.Timeout>()
  const clearTimer = (endpoint: string): void => {
    clearTimeout(handshakeTimers.get(endpoint))
    handshakeTimers.delete(endpoint)
  }
  const server = createServer({
    ...TLS_OPTIONS,
    ca: [], // without this, Node reads the certificates of all public authorities
    noDelay: true,
    pskCallback(socket, identity) {
      const ticket = tickets.redeem(identity, performance.now())
      if (ticket === undefined) return null
      ticketOf.set(socket, ticket)
      return ticket.key
    }
  })
  server.on('connection', (socket: Socket) => {
    const endpoint = endpointOf(socket)
    if (handshakeTimers.size >= UNAUTHENTICATED_MAX) return socket.destroy()
    sockets.add(socket)
    handshakeTimers.set(
      endpoint,
      setTimeout(() => socket.destroy(), handshakeMs)
    )
    socket.on('close', () => {
      clearTimer(endpoint)
      sockets.delete(socket)
    })
  })
  server.on('secureConnection', (socket) => {
    clearTimer(endpointOf(socket))
    const ticket = ticketOf.get(socket)
    if (ticket === undefined) socket.destroy()
    else accept(ticket, socket)
  })
  // The system could not accept a connection. The server keeps listening, and the peer falls back.
  server.on('error', () => {})
  // a client without a ticket or without TLS
  server.on('tlsClientError', (_error, socket) => socket.destroy())
  return server
}

const endpointOf = ({ remoteAddress, remotePort }: Socket) => `${remoteAddress} ${remotePort}`

async function listenAll(
  make: () => Server,
  hosts: readonly string[],
  wanted: number
): Promise<{ servers: Server[]; port: number }> {
  for (let tries = 1; ; tries++) {
    const servers: Server[] = []
    let port = wanted
    try {
      for (const host of hosts) {
        const server = make()
        server.listen({ host, port, ipv6Only: true })
        await once(server, 'listening')
        servers.push(server)
        port = portOf(server)
      }
      return { servers, port }
    } catch (cause) {
      await Promise.all(servers.map(closeServer))
      const mayRetry = wanted === 0 && errnoOf(cause) === 'EADDRINUSE' && tries < PORT_TRIES_MAX
      if (!mayRetry) throw cause
    }
  }
}

function portOf(server: Server): number {
  const address = server.address()
  if (address === null || typeof address === 'string') throw new TypeError('a TLS server without a port')
  return address.port
}

function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()))
}
