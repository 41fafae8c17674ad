/**
 * Peer transport: libp2p (TCP, Noise, Yamux) carrying the handshake, control frames and block transfers. Its
 * only decision is admission.
 */
import { CairnError, type DiscoveryMode, type PeerId } from '@cairn/core'
import type { Connection, Ed25519PrivateKey, Libp2p, Stream } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Flow } from '../api/flow.ts'
import { advertisable, withoutPeer } from '../channels/address.ts'
import type { ByteChannel } from '../channels/channel.ts'
import { createLan, isOnLan, type Lan } from '../channels/lan.ts'
import {
  listenError,
  makeLibp2p,
  type Parts,
  STREAMS_A_PROTOCOL_MAX,
  startLibp2p
} from '../channels/libp2p.ts'
import { type Gate, gateOf } from '../channels/public-addresses.ts'
import { CALL_PROTOCOL, TICKET_PROTOCOL } from '../channels/ticket.ts'
import { createSecure, hostsOf, type Secure } from '../channels/tls-peers.ts'
import { type Credentials, completeNetwork, isPublic, type Network } from '../home/network.ts'
import { type Bulk, createBulk } from './bulk.ts'
import { type BulkServer, serveBulk, serverBudgets } from './bulk-server.ts'
import { createControl } from './control.ts'
import type { Role } from './handshake.ts'
import { wrongSecret } from './handshake-errors.ts'
import { createLinks, HELLO_MS, type Links } from './links.ts'
import {
  type Binding,
  bindingsOf,
  checkAdvertise,
  createOwnAddresses,
  loopbackWarnings
} from './own-addresses.ts'
import type { LinkEvents } from './peers.ts'
import type { PrivateAdmission } from './private-handshake.ts'
import { createRpc, REQUESTS_PER_PEER_MAX, RPC_PROTOCOL, type Rpc, type RpcResponder } from './rpc.ts'
import {
  keptChannels,
  type Offer,
  offerTo,
  openChannel,
  PROTOCOLS,
  peerOf,
  serveStream,
  serveUntilEnd
} from './streams.ts'

/** Stall timeouts, ms. */
const BULK_STALL_MS = 10_000
const CONTROL_STALL_MS = 10_000

export interface TransportLimits {
  bulkStallMs: number
  helloMs: number
}

export interface TransportEvents extends LinkEvents {
  /** A control frame has arrived. @throws CairnError WRONG_VERSION to refuse a peer that runs 0.1.0 */
  message(peer: PeerId, bytes: Uint8Array): void
  /** A peer was discovered on the LAN. Recently refused peers are omitted. */
  found(peer: PeerId, addresses: string[]): void
}

export interface TransportOptions {
  privateKey: Ed25519PrivateKey
  listen: readonly string[]
  /** Addresses to advertise instead of those in `listen`. Port 0 stands for the listening port. */
  advertise?: readonly string[] | undefined
  /**
   * The network's credentials: complete, from an invite, or empty. If empty, the first node of an open
   * network supplies them.
   */
  admission: Credentials
  /** Present in a private network. */
  privateAdmission?: PrivateAdmission | undefined
  /**
   * The permissionless network is confined to this machine or LAN, so private addresses are dialled and
   * advertised, as they always are in other networks.
   */
  local?: boolean | undefined
  /** Whether LAN discovery runs continuously. */
  mdns?: boolean
  limits?: Partial<TransportLimits>
  /** Timeout multiplier for connection setup. Default 1. */
  timeoutFactor?: number | undefined
  on: TransportEvents
  bulk: BulkServer
  /** The RPC handler for a subject, if there is one. */
  answererOf?: ((subject: string) => RpcResponder | undefined) | undefined
  /** Replaces the channel that a peer is served on. */
  servedOn?: (channel: ByteChannel) => ByteChannel
  /**
   * The TLS bulk port. If 0 or absent, the system chooses one. False disables TLS bulk channels in both
   * directions.
   */
  bulkPort?: number | false | undefined
}

export interface Transport extends Pick<Bulk, 'sendBlocks' | 'fetchBlocks'> {
  readonly id: PeerId
  /** Warnings about the listen and advertise addresses. */
  readonly notes: readonly string[]
  /** The advertised addresses, with `/p2p`. Those that others can use are first. */
  addresses(): string[]
  /** The network, once its credentials are complete. */
  network(): Network | undefined
  /**
   * Connects to the first node that answers, and resolves once it has admitted this node. With `peer`, a
   * recently refused peer is not retried.
   * @throws CairnError WRONG_NETWORK, WRONG_SECRET, WRONG_VERSION, UNREACHABLE, BUSY, TIMEOUT
   */
  dial(addresses: readonly string[], peer?: PeerId): Promise<PeerId>
  /** Whether this node needs a public address and listens on none. */
  lacksAddress(): boolean
  /** Sets the external addresses at which peers have reached this node, to be advertised. */
  learned(addresses: readonly string[]): void
  /** The ports on which this node listens for peers. */
  ports(): number[]
  hostOf: Links['hostOf']
  reaches: Links['reaches']
  /** Whether peers are untrusted, so that HTTP URLs are neither accepted from them nor advertised. */
  isAmongStrangers(): boolean
  /** Probes a peer's addresses, ignoring existing connections. Resolves with the one that works, if any. */
  reach(peer: PeerId, addresses: readonly string[]): Promise<string | undefined>
  /** Sets where a peer is dialled when there is something to send. An empty list forgets it. */
  setAddresses: Links['setAddresses']
  canDial: Links['canDial']
  /**
   * Closes all connections to a dead peer. TCP's retransmission backoff would notice its return late; the
   * next frame dials again instead.
   */
  disconnect(peer: PeerId): void
  /** Sends a control frame of at most 64 KiB, or 1 MiB in a private network. It may get lost. */
  send(peer: PeerId, bytes: Uint8Array): void
  /** Sends an RPC. Resolves with undefined for an unsupported subject. @throws CairnError UNREACHABLE */
  ask: Rpc['ask']
  /**
   * Whether this node may use LAN discovery. Unless `mdns` is set, it requires a non-loopback address and a
   * private network, because an open network admits anyone who discovers it.
   */
  usesDiscovery(): boolean
  /** Sets the discovery mode: query now, only respond, or `off`. With `mdns` the node always does both. */
  discover(how: DiscoveryMode): void
  connectedPeers(): PeerId[]
  /** The round-trip time of the last handshake, ms. */
  rttMs(peer: PeerId): number | undefined
  /** Control frames that were dropped here. */
  droppedFrames(): number
  /** Open bulk channels by TLS. The others are libp2p streams. */
  secureChannels(): { dialled: number; accepted: number }
  /** Block transfer statistics. */
  flow(): Omit<Flow, 'puttingBytes' | 'repaired' | 'asked'>
  close(): Promise<void>
}

/** @throws CairnError PORT_IN_USE, BAD_CONFIG */
export async function openTransport(input: TransportOptions): Promise<Transport> {
  checkAdvertise(input.advertise ?? [])
  const bindings = await bindingsOf(input.listen)
  const options = { ...input, listen: bindings.map(({ address }) => address) }
  const parts = partsOf(options, await makeLibp2p(options), bindings)
  const { id, libp2p, links, secure } = parts
  await offerProtocols(options, parts)
  await startLibp2p(libp2p, options.listen)
  await listenForBulk(secure, options).catch(async (cause) => {
    await libp2p.stop()
    throw cause
  })
  await parts.own.resolve()
  const named = (all: Multiaddr[]) => all.map((address) => `${withoutPeer(address)}/p2p/${id}`)
  const addresses = () => named(parts.own.all())
  // LAN discovery may reveal private addresses, since its queries are local
  const here = () => named(advertisable(libp2p.services.listeners.addresses()))
  const lan = lanOf(options, { self: id, addresses: here, links, gate: parts.gate })
  if (options.mdns === true) lan.discover('always')
  const notices = loopbackWarnings(bindings, options.advertise ?? [])
  const transport = transportOf(options, parts, { addresses, lan, notes: notices })
  options.privateAdmission?.gatekeeper.onChange(() => {
    for (const peer of links.reconsider()) transport.disconnect(peer)
  })
  return transport
}

type Limits = Required<TransportLimits>
type Made = ReturnType<typeof partsOf>

/** Creates and wires the components on top of libp2p. */
function partsOf(options: TransportOptions, libp2p: Libp2p<Parts>, bindings: readonly Binding[]) {
  const { on, admission: credentials } = options
  const limits: Limits = { bulkStallMs: BULK_STALL_MS, helloMs: HELLO_MS, ...options.limits }
  const id = peerIdFromPrivateKey(options.privateKey).toString() as PeerId
  const isStrict = () => options.local !== true && isPublic(credentials)
  const gate = gateOf(isStrict)
  const own = createOwnAddresses({
    bindings,
    advertise: options.advertise ?? [],
    bound: () => libp2p.services.listeners.addresses(),
    isPermissionless: () => isPublic(credentials),
    isStrict
  })
  const links = createLinks({
    libp2p,
    self: id,
    credentials,
    privateAdmission: options.privateAdmission,
    gate,
    joinedPublic: own.resolve,
    addresses: () => own.all().map(withoutPeer),
    on: {
      ...on,
      connected(peer, addresses) {
        secure.forgive(peer)
        on.connected(peer, addresses)
      }
    },
    helloMs: limits.helloMs,
    timeoutFactor: options.timeoutFactor
  })
  const open = (peer: PeerId, role: Role) =>
    openChannel(links, peer, { role, stallMs: stallMsOf(role, limits) })
  const control = createControl({
    open: keptChannels((peer) => open(peer, 'control')),
    deliver(peer, bytes) {
      try {
        on.message(peer, bytes)
      } catch (error) {
        if (CairnError.is(error, 'WRONG_VERSION')) links.refuseOutdated(peer, error)
        throw error
      }
    },
    isPrivate: () => credentials.secret !== undefined
  })
  const budgets = serverBudgets()
  const serveOne = (peer: PeerId, channel: ByteChannel): Promise<void> => {
    const { bulk: server, servedOn = (same) => same } = options
    // A ticket may be older than the peer's expulsion.
    if (options.privateAdmission?.gatekeeper.admits(peer) === false) return Promise.reject(wrongSecret(peer))
    return serveBulk(servedOn(channel), peer, { server, budgets })
  }
  const secure = createSecure({
    gate,
    connection: (peer) => links.connection(peer, 'control'),
    isHidden: links.isHidden,
    serve: (peer, channel) => serveUntilEnd(peer, channel, serveOne, on),
    stallMs: limits.bulkStallMs
  })
  const bulk = createBulk({
    open: async (peer, how) =>
      (options.bulkPort === false ? undefined : await secure.open(peer, how)) ?? (await open(peer, 'bulk')),
    rejected: on.rejected,
    stallMs: limits.bulkStallMs
  })
  const rpc = createRpc({
    connection: (peer) => links.connection(peer, 'control'),
    answererOf: options.answererOf ?? (() => undefined)
  })
  const serving = { control: control.receive, bulk: serveOne }
  const made = { id, libp2p, own, limits, links, control, secure, bulk, rpc, budgets, serving }
  return { ...made, gate }
}

function stallMsOf(role: Role, { bulkStallMs }: Limits): number {
  return role === 'bulk' ? bulkStallMs : CONTROL_STALL_MS
}

async function offerProtocols(options: TransportOptions, parts: Made): Promise<void> {
  const { on, bulkPort } = options
  const { libp2p, links, limits, secure, serving, rpc } = parts
  await links.listen()
  for (const role of ['control', 'bulk'] as const) {
    const how = { role, links, on, stallMs: stallMsOf(role, limits), serve: serving[role] }
    const serve = (stream: Stream, connection: Connection) => serveStream(stream, connection, how)
    await libp2p.handle(PROTOCOLS[role], serve, { maxInboundStreams: STREAMS_A_PROTOCOL_MAX })
  }
  const offer = offerTo(libp2p, links)
  await offer(RPC_PROTOCOL, REQUESTS_PER_PEER_MAX, (stream, connection) =>
    rpc.answer(peerOf(connection), stream)
  )
  await offerSecure(offer, secure, bulkPort !== false)
}

function transportOf(
  options: TransportOptions,
  { id, libp2p, links, control, secure, bulk, rpc, budgets, gate, own }: Made,
  { addresses, lan, notes }: Pick<Transport, 'addresses' | 'notes'> & { lan: Lan }
): Transport {
  const { admission: credentials, mdns, listen } = options
  const usesDiscovery = () => mdns === true || (credentials.open === false && isOnLan(listen))
  return {
    id,
    notes,
    addresses,
    network: () => completeNetwork(credentials),
    dial: links.dial,
    lacksAddress: own.lacksAddress,
    learned: own.learned,
    ports: () => portsOf(libp2p.services.listeners.addresses()),
    hostOf: links.hostOf,
    reaches: links.reaches,
    isAmongStrangers: gate.isStrict,
    reach: links.reach,
    setAddresses: links.setAddresses,
    canDial: links.canDial,
    disconnect(peer) {
      links.disconnect(peer)
      secure.disconnect(peer)
    },
    send: control.send,
    ask: rpc.ask,
    usesDiscovery,
    discover(how) {
      if (mdns !== true && usesDiscovery()) lan.discover(how)
    },
    connectedPeers: links.connectedPeers,
    rttMs: links.rttMs,
    droppedFrames: control.dropped,
    secureChannels: secure.channels,
    flow: () => ({
      receivingBytes: budgets.receiving.used,
      readingBytes: budgets.reading.used,
      servedBytes: budgets.servedBytes,
      receivedBytes: budgets.receivedBytes,
      ...bulk.moved()
    }),
    sendBlocks: bulk.sendBlocks,
    fetchBlocks: bulk.fetchBlocks,
    async close() {
      own.close()
      lan.close()
      links.close()
      bulk.close()
      await secure.close()
      await libp2p.stop()
    }
  }
}

function portsOf(addresses: readonly Multiaddr[]): number[] {
  const ports = addresses.map((address) => Number(/\/tcp\/(\d+)/.exec(address.toString())?.[1]))
  return [...new Set(ports.filter(Number.isInteger))]
}

/** A ticket alone grants access to bulk transfers, so it is issued only after admission. */
async function offerSecure(offer: Offer, secure: Secure, dials: boolean): Promise<void> {
  await offer(TICKET_PROTOCOL, STREAMS_A_PROTOCOL_MAX, (stream, connection) =>
    secure.answer(stream, peerOf(connection))
  )
  if (!dials) return
  await offer(CALL_PROTOCOL, STREAMS_A_PROTOCOL_MAX, (stream, connection) =>
    secure.called(stream, { peer: peerOf(connection), at: connection.remoteAddr })
  )
}

/** @throws CairnError PORT_IN_USE, BAD_CONFIG */
async function listenForBulk(secure: Secure, { listen, bulkPort = 0 }: TransportOptions): Promise<void> {
  if (bulkPort === false) return
  const hosts = hostsOf(listen)
  try {
    await secure.listen(hosts, bulkPort)
  } catch (cause) {
    throw listenError(
      cause,
      hosts.map((host) => `${host} port ${bulkPort}, for blocks`)
    )
  }
}

function lanOf(
  { listen, on }: TransportOptions,
  {
    self,
    addresses,
    links,
    gate
  }: { self: PeerId; addresses: Transport['addresses']; links: Links; gate: Gate }
): Lan {
  return createLan({
    listen,
    addresses,
    found(peer, addresses) {
      if (peer === self || links.refused(peer) !== undefined) return
      for (const address of addresses) gate.found(address)
      on.found(peer, [...addresses])
    },
    failed: (error) => on.rejected('the local network', error)
  })
}
