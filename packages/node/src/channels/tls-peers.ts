/**
 * Direct TLS bulk channels beside libp2p: this node's port and tickets, and dialling other nodes. If TLS
 * fails (NAT, a closed port, no support), the caller falls back to a libp2p stream and the peer is backed
 * off. Tickets are issued only on admitted connections.
 */
import { CairnError, createLru, decode, encode, isError, type Lru, type PeerId } from '@cairn/core'
import type { Connection, Stream } from '@libp2p/interface'
import { lpStream } from '@libp2p/utils'
import { CODE_IP4, CODE_IP6, CODE_IP6ZONE, type Multiaddr } from '@multiformats/multiaddr'
import { readAddress, relayIn } from './address.ts'
import type { ByteChannel } from './channel.ts'
import { STREAMS_PER_PROTOCOL_MAX } from './libp2p.ts'
import { isIndirect } from './path-rank.ts'
import type { DialPolicy } from './public-addresses.ts'
import {
  createTickets,
  DIAL_BACK_PROTOCOL,
  TICKET_BYTES_MAX,
  TICKET_PROTOCOL,
  type Tickets,
  ticketCodec
} from './ticket.ts'
import { connectChannel } from './tls.ts'
import { addChannel, IDLE_MS, listenTls, type TlsListener } from './tls-port.ts'

/** Timeouts for the ticket and for the connection, ms. Each takes one round trip when idle. */
const TICKET_WAIT_MS = 3_000
const CONNECT_MS = 3_000
/** Timeout for a reverse dial, ms. It is shorter because a put is waiting and this node can still dial. */
const DIAL_BACK_MS = 1_500
/** Round trips that each of these may take in addition, and the limit on that time, ms. */
const SETUP = { roundTrips: 6, msMax: 6_000 }
const DIALLED = Uint8Array.of(1)
/**
 * Initial backoff after a failure, ms; the peer may just have been busy. It doubles with each failure,
 * because a closed port seldom opens. Estimates.
 */
const BACKOFF_MS = 10_000
const BACKOFF_MS_MAX = 5 * 60_000
const BACKOFF_PEERS_MAX = 1_000

export interface TlsChannels {
  /**
   * Returns undefined if TLS is unavailable. `isPush`: the channel carries blocks to the peer.
   * @throws if the peer is unreachable
   */
  open(peer: PeerId, options: { signal: AbortSignal; isPush: boolean }): Promise<ByteChannel | undefined>
  /** Answers a request for a ticket, on an admitted connection. */
  answer(stream: Stream, peer: PeerId): Promise<void>
  /** Handles a reverse dial request on an admitted connection, and serves the new channel. */
  called(stream: Stream, peer: PeerId, from: Multiaddr): Promise<void>
  /** @throws the system's error */
  listen(hosts: readonly string[], port: number): Promise<void>
  /** Clears the backoff of a peer that has reconnected. */
  clearBackoff(peer: PeerId): void
  disconnect(peer: PeerId): void
  /** Numbers of open outbound and inbound channels. */
  channels(): { dialled: number; accepted: number }
  close(): Promise<void>
}

interface Backoff {
  untilMs: number
  forMs: number
}

export interface TlsChannelsOptions {
  /** Decides whether the peer's host may be dialled on a ticket's port. */
  gate: Pick<DialPolicy, 'mayDial'>
  /** An admitted control connection. */
  connection(peer: PeerId): Promise<Connection>
  /** Whether the peer cannot be dialled, so that it must dial every channel itself. */
  isHidden(peer: PeerId): boolean
  /** Whether this node cannot be dialled, so that a request to dial it would only time out. */
  isBehindNat?: (() => boolean) | undefined
  serve(peer: PeerId, channel: ByteChannel): Promise<void>
  /** The round trip of the peer's last handshake, by which the timeouts grow. */
  rttMs?(peer: PeerId): number | undefined
  stallMs: number
}

interface State extends TlsChannelsOptions {
  tickets: Tickets
  listener: TlsListener | undefined
  dialBackoff: Lru<PeerId, Backoff>
  dialBackBackoff: Lru<PeerId, Backoff>
  dialled: Map<ByteChannel, PeerId>
  /** The dialled channels that the peer requested. */
  called: Map<PeerId, ByteChannel[]>
  closing: AbortController
}

export function createTlsChannels(options: TlsChannelsOptions): TlsChannels {
  const state: State = {
    ...options,
    tickets: createTickets(),
    listener: undefined,
    dialBackoff: createLru({ max: BACKOFF_PEERS_MAX }),
    dialBackBackoff: createLru({ max: BACKOFF_PEERS_MAX }),
    dialled: new Map(),
    called: new Map(),
    closing: new AbortController()
  }
  const { dialBackoff, dialBackBackoff, dialled } = state
  return {
    open: (peer, options) => openTo(state, peer, options),
    called: (stream, peer, from) => dialBack(state, stream, peer, from),
    answer: (stream, peer) => issueTicket(state, stream, peer),
    async listen(hosts, port) {
      if (hosts.length > 0) state.listener = await listenTls({ ...state, hosts, port })
    },
    clearBackoff(peer) {
      dialBackoff.delete(peer)
      dialBackBackoff.delete(peer)
    },
    disconnect(peer) {
      state.listener?.disconnect(peer)
      for (const [channel, to] of [...dialled]) if (to === peer) channel.abort(droppedError(peer))
    },
    channels: () => ({ dialled: dialled.size, accepted: state.listener?.channels() ?? 0 }),
    async close() {
      state.closing.abort(new CairnError('UNREACHABLE', 'this node is closing'))
      for (const [channel, peer] of [...dialled]) channel.abort(droppedError(peer))
      await state.listener?.close()
    }
  }
}

function timeoutFor({ rttMs }: State, peer: PeerId, baseMs: number): AbortSignal {
  return AbortSignal.timeout(
    baseMs + Math.min(SETUP.msMax, Math.round(SETUP.roundTrips * (rttMs?.(peer) ?? 0)))
  )
}

function backOff(map: Lru<PeerId, Backoff>, peer: PeerId): void {
  const forMs = Math.min(BACKOFF_MS_MAX, 2 * (map.get(peer)?.forMs ?? BACKOFF_MS / 2))
  map.set(peer, { untilMs: performance.now() + forMs, forMs })
}

function isBackedOff(map: Lru<PeerId, Backoff>, peer: PeerId): boolean {
  return (map.get(peer)?.untilMs ?? 0) > performance.now()
}

function register({ dialled }: State, channel: ByteChannel, peer: PeerId): void {
  dialled.set(channel, peer)
  channel.gone.addEventListener('abort', () => dialled.delete(channel))
}

async function openTo(
  state: State,
  peer: PeerId,
  { signal, isPush }: { signal: AbortSignal; isPush: boolean }
): Promise<ByteChannel | undefined> {
  const { dialBackoff, dialBackBackoff } = state
  const isHidden = state.isHidden(peer)
  const prefersDialBack = (isPush && state.isBehindNat?.() !== true) || isHidden
  if (
    (isHidden || isBackedOff(dialBackoff, peer)) &&
    (!prefersDialBack || isBackedOff(dialBackBackoff, peer))
  )
    return undefined
  const connection = await state.connection(peer)
  if (isIndirect(connection)) return undefined
  const accepted = prefersDialBack ? await requestDialBack(state, peer, { connection, signal }) : undefined
  signal.throwIfAborted()
  if (accepted !== undefined || isHidden || isBackedOff(dialBackoff, peer)) return accepted
  const channel = await dial(state, peer, { connection, signal })
  signal.throwIfAborted()
  if (channel !== undefined) register(state, channel, peer)
  return channel
}

interface ControlPath {
  connection: Connection
  signal: AbortSignal
}

/** Asks the peer to dial this node, because only the dialling side can read without copying. */
async function requestDialBack(
  state: State,
  peer: PeerId,
  { connection, signal }: ControlPath
): Promise<ByteChannel | undefined> {
  const { listener, dialBackBackoff, tickets } = state
  if (listener === undefined || isBackedOff(dialBackBackoff, peer)) return undefined
  const deadline = AbortSignal.any([signal, timeoutFor(state, peer, DIAL_BACK_MS)])
  const { promise, resolve } = Promise.withResolvers<ByteChannel | undefined>()
  let waiting = true
  const onChannel = (channel: ByteChannel): void =>
    waiting ? resolve(channel) : channel.abort(new Error('the channel arrived after the timeout'))
  const ticket = tickets.issue(peer, performance.now(), onChannel)
  if (ticket === undefined) return undefined
  const giveUp = (): void => resolve(undefined)
  deadline.addEventListener('abort', giveUp, { once: true })
  const content = encode(ticketCodec, { port: listener.port, ...ticket })
  request(DIAL_BACK_PROTOCOL, { connection, signal: deadline }, content).then(
    ([reply]) => reply === DIALLED[0] || giveUp(),
    giveUp
  )
  const channel = await promise
  waiting = false
  tickets.redeem(ticket.identity, performance.now()) // invalidates an unused ticket
  if (channel === undefined && !signal.aborted) backOff(dialBackBackoff, peer)
  return channel
}

async function dial(
  state: State,
  peer: PeerId,
  { connection, signal }: ControlPath
): Promise<ByteChannel | undefined> {
  const { dialBackoff, gate, stallMs } = state
  const host = gate.mayDial(connection.remoteAddr) ? hostOf(connection.remoteAddr) : undefined
  const ticket = host === undefined ? 'unsupported' : await requestTicket(connection, signal)
  if (host === undefined || ticket === 'unsupported') {
    backOff(dialBackoff, peer)
    return undefined
  }
  if (ticket === undefined) return undefined
  try {
    const deadline = AbortSignal.any([signal, timeoutFor(state, peer, CONNECT_MS)])
    return await connectChannel({ host, ...ticket }, { peer, limits: { stallMs }, signal: deadline })
  } catch {
    backOff(dialBackoff, peer) // the caller falls back, and gets a clear error if the peer itself is gone
    return undefined
  }
}

async function dialBack(state: State, stream: Stream, peer: PeerId, from: Multiaddr): Promise<void> {
  const { called, closing, gate, serve, stallMs } = state
  const signal = AbortSignal.any([closing.signal, timeoutFor(state, peer, DIAL_BACK_MS)])
  await respond(stream, signal, async (frames) => {
    const ticket = decode(ticketCodec, (await frames.read({ signal })).subarray())
    const host = gate.mayDial(from) ? hostOf(from) : undefined
    if (ticket === undefined || host === undefined) throw new Error('a dial-back without a ticket or host')
    const options = { peer, limits: { stallMs }, signal, idleMs: IDLE_MS }
    const channel = await connectChannel({ host, ...ticket }, options)
    register(state, channel, peer)
    addChannel(called, peer, channel)
    void serve(peer, channel)
    return DIALLED
  })
}

function issueTicket({ listener, tickets }: State, stream: Stream, peer: PeerId): Promise<void> {
  return respond(stream, AbortSignal.timeout(TICKET_WAIT_MS), async () => {
    const ticket = listener && tickets.issue(peer, performance.now())
    return encode(ticketCodec, ticket && listener && { port: listener.port, ...ticket })
  })
}

const framesOf = (stream: Stream) => lpStream(stream, { maxDataLength: TICKET_BYTES_MAX })

/** Sends one response. After a failure the peer falls back to a libp2p stream. */
async function respond(
  stream: Stream,
  signal: AbortSignal,
  responseOf: (frames: ReturnType<typeof framesOf>) => Promise<Uint8Array>
): Promise<void> {
  const frames = framesOf(stream)
  try {
    await frames.write(await responseOf(frames), { signal })
    await stream.close({ signal })
  } catch (cause) {
    stream.abort(cause as Error)
  }
}

/** Opens a stream, sends the content if there is any, and returns the one response. */
async function request(
  protocol: string,
  { connection, signal }: ControlPath,
  content?: Uint8Array
): Promise<Uint8Array> {
  const stream = await connection.newStream(protocol, {
    signal,
    maxOutboundStreams: STREAMS_PER_PROTOCOL_MAX
  })
  const frames = framesOf(stream)
  try {
    if (content !== undefined) await frames.write(content, { signal })
    const response = (await frames.read({ signal })).subarray()
    stream.close({ signal }).catch((cause) => stream.abort(cause))
    return response
  } catch (cause) {
    stream.abort(cause as Error)
    throw cause
  }
}

const droppedError = (peer: PeerId) => new CairnError('UNREACHABLE', `the connection to ${peer} was dropped`)

/** Returns undefined if the peer has no ticket now or does not answer. The fallback may still work. */
async function requestTicket(connection: Connection, signal: AbortSignal) {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(TICKET_WAIT_MS)])
  try {
    return decode(ticketCodec, await request(TICKET_PROTOCOL, { connection, signal: deadline }))
  } catch (cause) {
    const isUnsupported = isError(cause, 'UnsupportedProtocolError') || CairnError.is(cause, 'BAD_MESSAGE')
    return isUnsupported ? 'unsupported' : undefined
  }
}

/**
 * The IP address in a multiaddr. Undefined for one with an IPv6 zone, which is local to this machine, and for
 * a relayed one.
 */
function hostOf(address: Multiaddr): string | undefined {
  const parts = address.getComponents()
  if (parts.some(({ code }) => code === CODE_IP6ZONE) || relayIn(address) !== undefined) return undefined
  return parts.find(({ code }) => code === CODE_IP4 || code === CODE_IP6)?.value
}

/** The distinct hosts that libp2p listens on. TLS listens on the same ones. */
export function hostsOf(listen: readonly string[]): string[] {
  const hosts = listen
    .map(readAddress)
    .flatMap((address) => (address === undefined ? [] : [hostOf(address)]))
    .filter((host) => host !== undefined)
  return [...new Set(hosts)]
}
