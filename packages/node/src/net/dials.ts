/** Outbound connections: to an address, to a known peer on demand, or to test reachability. */
import { setTimeout as sleep } from 'node:timers/promises'
import { CairnError, type DialRoute, errorsOf, type PeerId } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { asCairnError } from '../base/errors.ts'
import { dnsNameOf, peerOf, readAddress, usableAddresses, withoutPeer } from '../channels/address.ts'
import { admitOutbound } from './admission.ts'
import { connectTo } from './connect.ts'
import { acceptsConnections, firstReachable } from './dial-probe.ts'
import type { Role } from './handshake.ts'
import {
  bestConnection,
  DIAL_MS,
  directConnection,
  ensurePeer,
  idOf,
  isOpen,
  isRelayed,
  type LinkState
} from './peers.ts'
import { race } from './race.ts'

/** Time for a peer behind NAT to receive a dial-back request and connect, ms. It takes five round trips. */
const DIAL_BACK_MS = 3_000
/** Head start of a route over the next, ms. A relayed connection takes about eight round trips. */
const ROUTE_STAGGER_MS = 2_000
/** Delay after a failed dial, ms: one SWIM probe period. */
const REDIAL_MS = 1_000

/** Tries the addresses peer by peer until one admits this node. */
export async function dialAny(
  state: LinkState,
  texts: readonly string[],
  expected?: PeerId
): Promise<PeerId> {
  const refusal = expected && state.refusals.get(expected)
  if (refusal !== undefined) throw refusal
  if (expected !== undefined) {
    if (!state.peers.get(expected)?.connections.control.some(isOpen)) await dialOnce(state, expected, texts)
    return expected
  }
  let failure = new CairnError('UNREACHABLE', 'no address that can be dialled')
  for (const { peer, addresses } of groupByPeer(texts, undefined)) {
    if (peer !== undefined && state.peers.get(peer)?.connections.control.some(isOpen)) return peer
    try {
      return idOf(await connectTo(state, addresses, 'control'))
    } catch (cause) {
      const error = asCairnError(cause)
      if (failure.code === 'UNREACHABLE' || error.code !== 'UNREACHABLE') failure = error
    }
  }
  throw failure
}

/** Dials a peer, or joins the dial in progress: membership may retry before a busy peer has answered. */
function dialOnce(state: LinkState, id: PeerId, texts: readonly string[]): Promise<Connection> {
  const before = state.dials.get(id)
  if (before !== undefined) return before
  const dial = dialByRoutes(state, id, texts, state.routesTo?.(id, texts)).finally(() =>
    state.dials.delete(id)
  )
  state.dials.set(id, dial)
  return dial
}

function dialByRoutes(
  state: LinkState,
  id: PeerId,
  texts: readonly string[],
  routes: readonly DialRoute[] = [{ type: 'direct' }]
): Promise<Connection> {
  const staggerMs = state.timeoutFactor * ROUTE_STAGGER_MS
  const hasOtherRelay = routes.filter(({ type }) => type === 'relay').length > 1
  const attempt = async (route: DialRoute, signal: AbortSignal): Promise<Connection> => {
    const open = state.peers.get(id)?.connections.control.findLast(isOpen)
    if (open !== undefined) return open
    if (route.type === 'direct') return dialDirect(state, id, texts, 'control', signal)
    if (route.type === 'reversal') return requestReversal(state, id)
    const hop = await connectToRelay(state, route.relay).catch(throughRelay(id, route.relay))
    // A relay that passes no blocks lets the other one start and finish first.
    if (hasOtherRelay && (await state.relayRefusal(route.relay)) !== undefined)
      await sleep(2 * staggerMs, undefined, { signal, ref: false })
    const circuit = await state.relayClient.dial(hop, id).catch(throughRelay(id, route.relay))
    return admitOutbound(state, circuit, 'control')
  }
  // The first route is the most promising, so its failure explains the most.
  return race(routes, attempt, { staggerMs, signal: state.closing }).catch((cause) =>
    Promise.reject(errorsOf(cause)[0])
  )
}

async function dialDirect(
  state: LinkState,
  id: PeerId,
  texts: readonly string[],
  role: Role,
  signal?: AbortSignal
): Promise<Connection> {
  const addresses = groupByPeer(texts, id).flatMap((group) => group.addresses)
  if (addresses.length === 0) throw new CairnError('UNREACHABLE', `no address of ${id} is known`)
  return connectTo(state, addresses, role, signal)
}

function throughRelay(id: PeerId, relay: PeerId): (cause: unknown) => never {
  return (cause) => {
    throw new CairnError('UNREACHABLE', `${id} does not answer through its relay ${relay}`, { cause })
  }
}

async function connectToRelay(state: LinkState, relay: PeerId): Promise<Connection> {
  // Two peers that name each other as their relay would otherwise wait for each other.
  if (state.peers.get(relay)?.isHidden !== true) await connectionTo(state, relay, 'control')
  const connection = directConnection(state, relay)
  if (connection === undefined) throw new CairnError('UNREACHABLE', `no direct connection to ${relay}`)
  return connection
}

/** The peer's connection ends the dial through `onConnected`, so this only reports its absence. */
async function requestReversal(state: LinkState, id: PeerId): Promise<never> {
  state.on.unreached?.(id)
  await sleep(state.timeoutFactor * DIAL_BACK_MS, undefined, { ref: false })
  throw new CairnError('UNREACHABLE', `${id} is behind a router, and did not call back`)
}

/** Tries to replace a relayed connection. If that fails, the relay remains the path. */
export function tryDirect(state: LinkState, id: PeerId, found?: readonly string[]): void {
  const peer = state.peers.get(id)
  if (!peer?.connections.control.some(isOpen) || directConnection(state, id) !== undefined) return
  dialDirect(state, id, found ?? peer.addresses, 'control').catch(() => undefined)
}

/** Makes or renews a reservation. Returns whether it was granted. */
export async function reserve(state: LinkState, relay: PeerId): Promise<boolean> {
  const connection = await connectToRelay(state, relay).catch(() => undefined)
  if (connection === undefined) return false
  const deadline = AbortSignal.timeout(state.timeoutFactor * DIAL_MS)
  try {
    await state.relayClient.reserve(connection)
    return true
  } catch {
    // A restarted router drops the packets of earlier connections without notice.
    if (deadline.aborted) connection.abort(deadline.reason)
    return false
  }
}

/** Behind NAT, bulk streams share the control connection unless this node has dialled that directly. */
export async function connectionTo(state: LinkState, id: PeerId, role: Role): Promise<Connection> {
  const peer = ensurePeer(state, id)
  const open = bestConnection(peer, role)
  if (open !== undefined) return open
  if (role === 'bulk' && (peer.isHidden || peer.connections.control.some(isRelayed))) {
    const control = await connectionTo(state, id, 'control')
    if (isRelayed(control) || (peer.isHidden && control.direction === 'inbound')) return control
  }
  peer.dialling[role] ??= dialKnown(state, id, role).finally(() => {
    delete peer.dialling[role]
  })
  return peer.dialling[role]
}

async function dialKnown(state: LinkState, id: PeerId, role: Role): Promise<Connection> {
  const peer = ensurePeer(state, id)
  const refusal = state.refusals.get(id)
  if (refusal !== undefined) throw refusal
  // That dial finds the address that works.
  if (role === 'bulk') await peer.dialling.control?.catch(() => {})
  const open = bestConnection(peer, role)
  if (open !== undefined) return open
  if (peer.addresses.length === 0 && !peer.isHidden)
    throw new CairnError('UNREACHABLE', `no address of ${id} is known`)
  if (performance.now() < peer.notBeforeMs) {
    throw new CairnError('UNREACHABLE', `${id} did not answer a moment ago`)
  }
  try {
    if (role === 'bulk') return await dialDirect(state, id, peer.addresses, role)
    const connected = Promise.withResolvers<Connection>()
    peer.onConnected = connected.resolve
    return await Promise.race([
      connected.promise,
      dialByRoutes(state, id, peer.addresses, state.routesTo?.(id))
    ])
  } catch (cause) {
    peer.notBeforeMs = performance.now() + REDIAL_MS
    if (role === 'control' && !peer.isHidden) state.on.unreached?.(id)
    throw cause
  } finally {
    if (role === 'control') peer.onConnected = undefined
  }
}

/** The first part of a direct connection's address: `/ip4/192.0.2.1`. */
export function hostOf(state: LinkState, id: PeerId): string | undefined {
  const address = directConnection(state, id)?.remoteAddr
  return address && /^\/ip[46]\/[^/]+/.exec(address.toString())?.[0]
}

export async function probePort(state: LinkState, id: PeerId, port: number): Promise<boolean> {
  return (await probeAddresses(state, id, [`${hostOf(state, id)}/tcp/${port}`])) !== undefined
}

/** The address at which a new connection is possible, if there is one. */
export async function probeAddresses(
  state: LinkState,
  id: PeerId,
  texts: readonly string[]
): Promise<string | undefined> {
  const known = groupByPeer(texts, id).flatMap(({ addresses }) => addresses)
  const addresses = known.filter((one) => state.gate.mayDial(one))
  if (addresses.length === 0) return undefined
  try {
    return withoutPeer(await firstReachable(addresses, state.timeoutFactor))
  } catch {
    return undefined
  }
}

/** Like `hostOf`, but a peer behind NAT is first asked to connect. */
export async function observeHost(state: LinkState, id: PeerId): Promise<string | undefined> {
  if (state.peers.get(id)?.isHidden) await connectionTo(state, id, 'control').catch(() => undefined)
  return hostOf(state, id)
}

export async function canDial(state: LinkState, id: PeerId): Promise<boolean> {
  const { connections, addresses: advertised } = ensurePeer(state, id)
  const open = connections.control.filter((one) => isOpen(one) && !isRelayed(one))
  if (open.some(({ direction }) => direction === 'outbound')) return true
  const texts = open[0] === undefined ? advertised : usableAddresses(advertised, open[0].remoteAddr)
  // A name may be cached with its previous address for a while. That does not put the peer behind NAT.
  const host = hostOf(state, id)
  const named = host === undefined ? [] : texts.filter((text) => dnsNameOf(text) !== undefined)
  const observed = named.map((text) => `${host}${text.slice(text.lastIndexOf('/tcp/'))}`)
  const addresses = [...texts, ...observed]
    .map((text) => readAddress(`${text}/p2p/${id}`))
    .filter((one) => one !== undefined && state.gate.mayDial(one)) as Multiaddr[]
  return addresses.length > 0 && acceptsConnections(addresses, state.timeoutFactor)
}

/** Groups addresses by peer. Those of one peer are tried together, and peers one after another. */
function groupByPeer(texts: readonly string[], expected: PeerId | undefined) {
  const groups = new Map<PeerId | undefined, Multiaddr[]>()
  for (const text of texts) {
    const address = readAddress(text)
    if (address === undefined) continue
    const id = peerOf(address) ?? expected
    if (expected !== undefined && id !== expected) continue
    const full =
      id !== undefined && peerOf(address) === undefined ? address.encapsulate(`/p2p/${id}`) : address
    groups.set(id, [...(groups.get(id) ?? []), full])
  }
  return [...groups].map(([peer, addresses]) => ({ peer, addresses }))
}
