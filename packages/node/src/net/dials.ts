/** Outbound connections: to an address, to a known peer on demand, or to test reachability. */
import { CairnError, type PeerId } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { asCairnError } from '../base/errors.ts'
import { dnsNameOf, groupByPeer, readAddress, usableAddresses, withoutPeer } from '../channels/address.ts'
import { isIndirect } from '../channels/path-rank.ts'
import { connectTo } from './connect.ts'
import { acceptsConnections, firstReachable } from './dial-probe.ts'
import type { Role } from './handshake.ts'
import { connectToRelay, controlConnection, dialDirect, findPath } from './path-search.ts'
import {
  bestConnection,
  DIAL_MS,
  directConnection,
  ensurePeer,
  idOf,
  isOpen,
  type LinkState
} from './peers.ts'

/** Tries the addresses peer by peer until one admits this node. */
export async function dialAny(
  state: LinkState,
  texts: readonly string[],
  expected?: PeerId
): Promise<PeerId> {
  const refusal = expected && state.refusals.get(expected)
  if (refusal !== undefined) throw refusal
  const isConnected = (id: PeerId) => bestConnection(state.peers.get(id), 'control') !== undefined
  if (expected !== undefined) {
    if (!isConnected(expected)) await findPath(state, expected, texts)
    return expected
  }
  let failure = new CairnError('UNREACHABLE', 'no address that can be dialled')
  for (const { peer, addresses } of groupByPeer(texts, undefined)) {
    if (peer !== undefined && isConnected(peer)) return peer
    try {
      return idOf(await connectTo(state, addresses, 'control'))
    } catch (cause) {
      const error = asCairnError(cause)
      if (failure.code === 'UNREACHABLE' || error.code !== 'UNREACHABLE') failure = error
    }
  }
  throw failure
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

export function connectionTo(state: LinkState, id: PeerId, role: Role): Promise<Connection> {
  return role === 'control' ? controlConnection(state, id) : bulkConnection(state, id)
}

/** Bulk streams share the control connection if this node cannot dial another one. */
async function bulkConnection(state: LinkState, id: PeerId): Promise<Connection> {
  const peer = ensurePeer(state, id)
  const open = bestConnection(peer, 'bulk')
  if (open !== undefined) return open
  const control = await controlConnection(state, id)
  const isInbound = control.direction === 'inbound'
  if (isIndirect(control) || (isInbound && peer.isHidden) || state.shared.has(control)) return control
  peer.bulkDial ??= dialDirect(state, id, peer.addresses, 'bulk').finally(() => {
    peer.bulkDial = undefined
  })
  return peer.bulkDial.catch((cause) => {
    if (!isInbound || !isOpen(control)) throw cause
    state.shared.add(control)
    return control
  })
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
  const open = connections.control.filter((one) => isOpen(one) && !isIndirect(one))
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
