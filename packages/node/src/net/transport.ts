/**
 * Peer transport: libp2p (TCP, Noise, Yamux) carrying the handshake, control frames, RPC and block transfers.
 * This file only wires them together.
 */
import { CairnError, createUplink, isConstrained, type PeerId } from '@cairn/core'
import type { Libp2p } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import type { Multiaddr } from '@multiformats/multiaddr'
import { advertisable, withoutPeer } from '../channels/address.ts'
import type { ByteChannel } from '../channels/channel.ts'
import {
  CIRCUITS_PER_PEER_MAX,
  createRelayClient,
  HOP_PROTOCOL,
  STOP_PROTOCOL
} from '../channels/circuit-relay.ts'
import { createLan, isOnLan } from '../channels/lan.ts'
import {
  type Extensions,
  listenError,
  makeLibp2p,
  STREAMS_PER_PROTOCOL_MAX,
  startLibp2p
} from '../channels/libp2p.ts'
import { createDialPolicy } from '../channels/public-addresses.ts'
import { streamChannel } from '../channels/stream.ts'
import { DIAL_BACK_PROTOCOL, TICKET_PROTOCOL } from '../channels/ticket.ts'
import { createTlsChannels, hostsOf } from '../channels/tls-peers.ts'
import { completeNetwork, isPublic } from '../home/network.ts'
import { createBulk } from './bulk.ts'
import { serveBulk, serverBudgets } from './bulk-server.ts'
import { callServer, createCalls } from './calls.ts'
import { createControl } from './control.ts'
import { ROLES } from './handshake.ts'
import { wrongSecret } from './handshake-errors.ts'
import type { LaneOptions } from './lane.ts'
import { createLinks } from './links.ts'
import {
  type Binding,
  bindingsOf,
  checkAdvertise,
  createOwnAddresses,
  loopbackWarnings,
  portIn
} from './own-addresses.ts'
import { DIAL_MS } from './peers.ts'
import {
  checkRelayLimit,
  createRelayRefusal,
  limitResponder,
  RELAY_LIMIT,
  type RelayRefusal
} from './relay-limit.ts'
import { createRelayServer } from './relay-server.ts'
import { createRpc, REQUESTS_PER_PEER_MAX, RPC_PROTOCOL } from './rpc.ts'
import { createChannelScheduler } from './scheduled-channel.ts'
import { cacheChannels, openChannel, PROTOCOLS, SMALL_BULK_PROTOCOL, serveUntilEnd } from './streams.ts'
import type { Transport, TransportOptions } from './transport-types.ts'

const BULK_STALL_MS = 10_000
const CONTROL_STALL_MS = 10_000
/** A handshake's round trip from which the latency of calls matters more than their CPU time, ms. */
const DISTANT_MS = 20
const HANDSHAKE_MS = 5_000

/** @throws CairnError PORT_IN_USE, BAD_CONFIG */
export async function openTransport(input: TransportOptions): Promise<Transport> {
  checkAdvertise(input.advertise ?? [])
  const bindings = await bindingsOf(input.listen)
  const options = { ...input, listen: bindings.map(({ address }) => address) }
  const components = createComponents(options, await makeLibp2p(options), bindings)
  await listen(options, components)
  const transport = transportOf(options, components, loopbackWarnings(bindings, options.advertise ?? []))
  options.privateAdmission?.gatekeeper.onChange(() => {
    for (const peer of components.links.onLedgerChange()) transport.disconnect(peer)
  })
  return transport
}

type Components = ReturnType<typeof createComponents>

function createComponents(
  options: TransportOptions,
  libp2p: Libp2p<Extensions>,
  bindings: readonly Binding[]
) {
  const { on, admission: credentials, privateAdmission, limits } = options
  const stallMs = { control: CONTROL_STALL_MS, bulk: limits?.bulkStallMs ?? BULK_STALL_MS }
  const id = peerIdFromPrivateKey(options.privateKey).toString() as PeerId
  const gate = createDialPolicy(() => options.local !== true && isPublic(credentials))
  const bound = () => libp2p.services.listeners.addresses()
  const withId = (all: Multiaddr[]) => all.map((address) => `${withoutPeer(address)}/p2p/${id}`)
  const own = createOwnAddresses({
    bindings,
    advertise: options.advertise ?? [],
    bound,
    isPublicNetwork: () => isPublic(credentials),
    isStrict: gate.isStrict
  })
  const { components } = libp2p.services.relaying
  const relayClient = createRelayClient(components, (options.timeoutFactor ?? 1) * DIAL_MS)
  const relayRefusal: RelayRefusal = createRelayRefusal((...request) => rpc.ask(...request))
  const links = createLinks({
    libp2p,
    self: id,
    credentials,
    privateAdmission,
    gate,
    relayClient,
    routesTo: options.routesTo,
    dial: libp2p.services.dialling.dial,
    dialFromPort: libp2p.services.punching.dialFromPort,
    observers: options.observers,
    bound,
    relayRefusal,
    isBehindNat: options.isBehindNat,
    onJoinedPublic: own.resolve,
    addresses: () => own.all().map(withoutPeer),
    on: {
      ...on,
      connected(peer, addresses) {
        tls.clearBackoff(peer)
        on.connected(peer, addresses)
      },
      disconnected(peer) {
        // A router has probably dropped the TLS channels too.
        if (links.isHidden(peer) || options.isBehindNat?.()) tls.disconnect(peer)
        on.disconnected(peer)
      }
    },
    handshakeMs: limits?.handshakeMs ?? HANDSHAKE_MS,
    timeoutFactor: options.timeoutFactor
  })
  const connection = (peer: PeerId) => links.connection(peer, 'control')
  const control = createControl({
    open: cacheChannels(
      (peer) => openChannel(links, peer, 'control', { stallMs: stallMs.control }),
      links.pathGeneration
    ),
    deliver(peer, bytes) {
      try {
        on.message(peer, bytes)
      } catch (error) {
        if (CairnError.is(error, 'WRONG_VERSION')) links.refuseOutdated(peer, error)
        throw error
      }
    },
    isPrivate: () => credentials.secret !== undefined && !credentials.personal
  })
  const uplink = createUplink(links.isLocal)
  const withScheduler = createChannelScheduler(uplink, stallMs.bulk)
  const { egress = () => undefined } = options
  const relayServer = createRelayServer({
    components,
    uplink,
    egress,
    onLimit: (reason) => on.relayLimited?.(reason),
    connectionTo: links.directConnection
  })
  const budgets = serverBudgets()
  const { responderOf = () => undefined } = options
  const serve = {
    control: control.receive,
    async bulk(peer: PeerId, channel: ByteChannel): Promise<void> {
      // A ticket may be older than the peer's expulsion.
      if (privateAdmission?.gatekeeper.admits(peer) === false) throw wrongSecret(peer)
      const reports = withScheduler(channel, peer)
      const wrapped = options.wrapChannel?.(reports) ?? reports
      const onCall = callServer(wrapped, peer, responderOf)
      await serveBulk(wrapped, peer, { server: options.bulk, budgets, reports, onCall })
    }
  }
  const tls = createTlsChannels({
    gate,
    connection,
    isHidden: links.isHidden,
    isBehindNat: options.isBehindNat,
    stallMs: stallMs.bulk,
    rttMs: (peer) => (links.isLocal(peer) ? 0 : links.rttMs(peer)),
    serve: (peer, channel) => serveUntilEnd(peer, channel, serve.bulk, on)
  })
  const lanes: LaneOptions = {
    async open(peer, mode) {
      const limits = { stallMs: stallMs.bulk }
      if (mode.carriesBlocks === true) await checkRelayLimit(await connection(peer), relayRefusal)
      if (mode.isSmall === true) {
        const stream = await openChannel(links, peer, 'control', { ...limits, protocol: SMALL_BULK_PROTOCOL })
        return withScheduler(stream, peer)
      }
      const direct = options.bulkPort === false ? undefined : await tls.open(peer, mode)
      return withScheduler(direct ?? (await openChannel(links, peer, 'bulk', limits)), peer)
    },
    pathGeneration: links.pathGeneration,
    isReporting: (peer) => uplink.reporting.has(peer),
    onFetchProgress: (peer, bytes) => on.fetchProgress?.(peer, bytes),
    rejected: on.rejected,
    stallMs: stallMs.bulk
  }
  const bulk = createBulk({ ...lanes, isConstrained: (peer) => isConstrained(uplink, peer) })
  const rpc = createRpc({
    connection,
    responderOf: (subject) =>
      subject === RELAY_LIMIT ? limitResponder(relayServer.refusal) : responderOf(subject)
  })
  const calls = createCalls({
    ...lanes,
    fallback: rpc.ask,
    isDistant: (peer) =>
      isConstrained(uplink, peer) && (options.shortestRttMs?.(peer) ?? links.rttMs(peer) ?? 0) >= DISTANT_MS
  })
  const lan = createLan({
    listen: options.listen,
    // LAN discovery may reveal private addresses, because its queries are local.
    addresses: () => withId(advertisable(bound())),
    found(peer, addresses) {
      if (peer === id || links.recentRefusal(peer) !== undefined) return
      for (const address of addresses) gate.found(address)
      on.found(peer, [...addresses])
    },
    failed: (error) => on.rejected('the local network', error)
  })
  const addresses = () => withId(own.all())
  return {
    id,
    libp2p,
    gate,
    own,
    addresses,
    links,
    control,
    tls,
    bulk,
    rpc,
    calls,
    lan,
    budgets,
    uplink,
    relayClient,
    relayRefusal,
    relayServer,
    serve,
    stallMs
  }
}

/** Registers the protocols, and opens the ports. @throws CairnError PORT_IN_USE, BAD_CONFIG */
async function listen(options: TransportOptions, components: Components): Promise<void> {
  const { on, bulkPort = 0 } = options
  const { libp2p, own, links, tls, rpc, lan, relayClient, relayServer, serve, stallMs } = components
  await links.listen()
  for (const role of ROLES) {
    await links.serve(
      PROTOCOLS[role],
      role === 'bulk' ? 'any' : role,
      STREAMS_PER_PROTOCOL_MAX,
      (stream, peer) =>
        serveUntilEnd(peer, streamChannel(stream, peer, { stallMs: stallMs[role] }), serve[role], on)
    )
  }
  await links.serve(SMALL_BULK_PROTOCOL, 'control', STREAMS_PER_PROTOCOL_MAX, (stream, peer) =>
    serveUntilEnd(peer, streamChannel(stream, peer, { stallMs: stallMs.bulk }), serve.bulk, on)
  )
  await links.serve(RPC_PROTOCOL, 'control', REQUESTS_PER_PEER_MAX, (stream, peer) =>
    rpc.answer(peer, stream)
  )
  await links.serve(TICKET_PROTOCOL, 'control', STREAMS_PER_PROTOCOL_MAX, tls.answer)
  if (bulkPort !== false)
    await links.serve(
      DIAL_BACK_PROTOCOL,
      'control',
      STREAMS_PER_PROTOCOL_MAX,
      (stream, peer, { remoteAddr }) => tls.called(stream, peer, remoteAddr)
    )
  for (const [protocol, handle] of [
    [HOP_PROTOCOL, relayServer.serve],
    [STOP_PROTOCOL, relayClient.accept]
  ] as const)
    await links.serve(protocol, 'control', CIRCUITS_PER_PEER_MAX + 1, (stream, _peer, via) =>
      handle(stream, via)
    )
  await startLibp2p(libp2p, options.listen)
  if (bulkPort !== false) {
    const hosts = hostsOf(options.listen)
    const addresses = hosts.map((host) => `${host} port ${bulkPort}, for blocks`)
    await tls.listen(hosts, bulkPort).catch(async (cause) => {
      await libp2p.stop()
      throw listenError(cause, addresses)
    })
  }
  await own.resolve()
  if (options.mdns === true) lan.discover('always')
}

function transportOf(
  { admission: credentials, mdns, listen }: TransportOptions,
  {
    id,
    libp2p,
    gate,
    own,
    addresses,
    links,
    control,
    tls,
    bulk,
    rpc,
    calls,
    lan,
    budgets,
    relayRefusal,
    relayServer,
    uplink
  }: Components,
  notes: readonly string[]
): Transport {
  const {
    dial,
    setAddresses,
    connectedPeers,
    rttMs,
    hostOf,
    probeAddresses: reach,
    probePort: reaches,
    canDial
  } = links
  const usesDiscovery = () => mdns === true || (credentials.open === false && isOnLan(listen))
  return {
    id,
    uplink,
    notes,
    addresses,
    usesDiscovery,
    dial,
    setAddresses,
    connectedPeers,
    rttMs,
    hostOf,
    probeAddresses: reach,
    probePort: reaches,
    canDial,
    observeHost: links.observeHost,
    reserve: links.reserve,
    improvePath: links.improvePath,
    connect: (peer) => links.connection(peer, 'control'),
    async checkPath(peer) {
      if (await links.dropIfSilent(peer)) tls.disconnect(peer)
    },
    relayRefusal,
    network: () => completeNetwork(credentials),
    lacksAddress: own.lacksAddress,
    setExternal: own.setExternal,
    ports: () => [...new Set(libp2p.services.listeners.addresses().map(String).map(portIn))],
    hasUntrustedPeers: () => gate.isStrict() || (credentials.personal === true && !credentials.open),
    disconnect(peer) {
      links.disconnect(peer)
      tls.disconnect(peer)
    },
    send: control.send,
    ask: rpc.ask,
    call: calls.call,
    discover(mode) {
      if (mdns !== true && usesDiscovery()) lan.discover(mode)
    },
    droppedFrames: control.dropped,
    tlsChannels: tls.channels,
    flow: () => ({
      receivingBytes: budgets.receiving.used,
      readingBytes: budgets.readingBytes.used,
      servedBytes: budgets.servedBytes,
      receivedBytes: budgets.receivedBytes,
      ...bulk.stats()
    }),
    sendBlocks: bulk.sendBlocks,
    fetchBlocks: bulk.fetchBlocks,
    async close() {
      own.close()
      lan.close()
      links.close()
      bulk.close()
      calls.close()
      await tls.close()
      await libp2p.stop()
      await relayServer.close()
    }
  }
}
