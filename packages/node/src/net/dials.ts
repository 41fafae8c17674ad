/** Outbound connections: to an address, to a known peer on demand, or to test reachability. */
import { CairnError, type PeerId } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import {
  dialError,
  dnsNameOf,
  peerOf,
  readAddress,
  usableAddresses,
  withoutPeer
} from '../channels/address.ts'
import { initiateOnce } from './admission.ts'
import { acceptsConnections, firstReachable } from './dial-probe.ts'
import type { Role } from './handshake.ts'
import { ensurePeer, idOf, isOpen, type LinkState, notPublicError, type Peer } from './peers.ts'

/** Timeout for all addresses of one peer, ms. A handshake takes 30 ms, or seconds under load. */
const DIAL_MS = 10_000
/** Time for a peer behind NAT to receive a dial-back request and connect, ms. It takes five round trips. */
const DIAL_BACK_MS = 3_000
/** Delay after a failed dial, ms: one SWIM probe period. */
const REDIAL_MS = 1_000
/** libp2p may return a concurrent dial's connection, which has the other role. The dial is then retried. */
const DIAL_TRIES_MAX = 3

async function connect(state: LinkState, known: Multiaddr[], role: Role): Promise<Connection> {
  const addresses = known.filter((address) => state.gate.mayDial(address))
  if (addresses.length === 0) throw notPublicError(known)
  for (let tries = 0; tries < DIAL_TRIES_MAX; tries++) {
    const signal = AbortSignal.timeout(state.timeoutFactor * DIAL_MS)
    try {
      const connection = await state.libp2p.dial(addresses, { force: true, signal })
      const result = await initiateOnce(state, connection, role)
      if (result.role === role) return connection
    } catch (cause) {
      throw dialError(cause, addresses)
    }
  }
  throw new CairnError('BUSY', `${addresses.map(String).join(', ')}: too many dials at once`)
}

/** Tries the addresses peer by peer until one admits this node. */
export async function dialAny(
  state: LinkState,
  texts: readonly string[],
  expected?: PeerId
): Promise<PeerId> {
  const refusal = expected && state.refusals.get(expected)
  if (refusal !== undefined) throw refusal
  let failure = new CairnError('UNREACHABLE', 'no address that can be dialled')
  for (const { peer: id, addresses } of groupByPeer(texts, expected)) {
    if (id !== undefined && state.peers.get(id)?.connections.control.some(isOpen)) return id
    try {
      // The membership protocol may retry a candidate before a busy one has answered.
      return idOf(
        await (expected === undefined
          ? connect(state, addresses, 'control')
          : dialOnce(state, expected, addresses))
      )
    } catch (cause) {
      const error = dialError(cause, addresses)
      if (failure.code === 'UNREACHABLE' || error.code !== 'UNREACHABLE') failure = error
    }
  }
  throw failure
}

/** Dials a peer, or joins the dial in progress. */
function dialOnce(state: LinkState, id: PeerId, addresses: Multiaddr[]): Promise<Connection> {
  const before = state.dials.get(id)
  if (before !== undefined) return before
  const dial = connect(state, addresses, 'control').finally(() => state.dials.delete(id))
  state.dials.set(id, dial)
  return dial
}

export function connectionTo(state: LinkState, id: PeerId, role: Role): Promise<Connection> {
  const peer = ensurePeer(state, id)
  const open = peer.connections[role].findLast(isOpen)
  if (open !== undefined) return Promise.resolve(open)
  peer.dialling[role] ??= dialKnown(state, id, role).finally(() => {
    delete peer.dialling[role]
  })
  return peer.dialling[role]
}

async function dialKnown(state: LinkState, id: PeerId, role: Role): Promise<Connection> {
  const peer = ensurePeer(state, id)
  const refusal = state.refusals.get(id)
  if (refusal !== undefined) throw refusal
  // Otherwise libp2p would return the same connection.
  if (role === 'bulk') await peer.dialling.control?.catch(() => {})
  const open = peer.connections[role].findLast(isOpen)
  if (open !== undefined) return open
  const addresses = peer.addresses
    .map((text) => readAddress(`${text}/p2p/${id}`))
    .filter((one) => one !== undefined)
  if (peer.isHidden && role === 'control') return awaitDialBack(state, id, peer)
  if (addresses.length === 0) throw new CairnError('UNREACHABLE', `no address of ${id} is known`)
  if (performance.now() < peer.notBeforeMs) {
    throw new CairnError('UNREACHABLE', `${id} did not answer a moment ago`)
  }
  try {
    return await connect(state, addresses, role)
  } catch (cause) {
    peer.notBeforeMs = performance.now() + REDIAL_MS
    if (role === 'control') state.on.unreached?.(id)
    throw cause
  }
}

/** The first part of the peer's address, with its protocol: `/ip4/192.0.2.1`, or the dialled name. */
export function hostOf({ peers }: LinkState, id: PeerId): string | undefined {
  const address = peers.get(id)?.connections.control.findLast(isOpen)?.remoteAddr
  return address && /^\/(?:ip[46]|dns[46]?)\/[^/]{1,90}(?=\/)/.exec(address.toString())?.[0]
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

/** Requests a dial-back from a peer. @throws CairnError UNREACHABLE if it does not connect */
function awaitDialBack(state: LinkState, id: PeerId, peer: Peer): Promise<Connection> {
  return new Promise<Connection>((resolve, reject) => {
    const timeOut = () =>
      reject(new CairnError('UNREACHABLE', `${id} is behind a router, and did not call back`))
    const timer = setTimeout(timeOut, state.timeoutFactor * DIAL_BACK_MS)
    peer.onDialBack = (connection) => {
      clearTimeout(timer)
      resolve(connection)
    }
    state.on.unreached?.(id)
  }).finally(() => {
    peer.onDialBack = undefined
  })
}

export async function canDial(state: LinkState, id: PeerId): Promise<boolean> {
  const { connections, addresses: advertised } = ensurePeer(state, id)
  const open = connections.control.filter(isOpen)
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
