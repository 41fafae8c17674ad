/**
 * `/cairn/observe/1`: a node dials a member from a fresh port, and learns the address that its router has
 * given to that port. This connection skips the handshake, which would make it the control connection, so a
 * member answers only peers that it has admitted on another one.
 */
import { randomInt } from 'node:crypto'
import { decode, encode, type PeerId, text } from '@cairn/core'
import type { Connection, Stream } from '@libp2p/interface'
import { lpStream } from '@libp2p/utils'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { withoutPeer } from '../channels/address.ts'
import { isPublicAddress } from '../channels/public-addresses.ts'
import { directConnection, idOf, type LinkState } from './peers.ts'
import { race } from './race.ts'

export const OBSERVE_PROTOCOL = '/cairn/observe/1'
export const FAMILIES = ['/ip6/', '/ip4/'] as const
/** Enough for an IPv6 address and a port. */
export const ADDRESS_BYTES_MAX = 64
export const addressCodec = text(ADDRESS_BYTES_MAX)

/** Timeout of an observation, which takes five round trips, and the head start of an observer, ms. */
const OBSERVE_MS = 5_000
const OBSERVER_STAGGER_MS = 2_000
/** The dynamic ports of RFC 6335. A listening port cannot be dialled from. */
const PORTS = { min: 49_152, max: 65_535 }

/** A local port, and the address under which the outside sees it. */
export interface Mapping {
  localPort: number
  observed: string
}

/** One mapping for each address family in which an observer has answered. */
export async function observeMappings(state: LinkState, signal: AbortSignal): Promise<Mapping[]> {
  const observers = (state.observers?.() ?? []).map((id) => addressesOf(state, id))
  const options = {
    staggerMs: state.timeoutFactor * OBSERVER_STAGGER_MS,
    limitMs: state.timeoutFactor * OBSERVE_MS,
    signal
  }
  const results = await Promise.allSettled(
    FAMILIES.map((family) => {
      const addresses = observers.flatMap((all) => all.find((one) => `${one}`.startsWith(family)) ?? [])
      return race(addresses, (address, until) => observe(state, address, until), options)
    })
  )
  return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
}

/** The address that this node has dialled comes first. The public ones may add the other family. */
function addressesOf(state: LinkState, id: PeerId): Multiaddr[] {
  const connection = directConnection(state, id)
  const dialled = connection?.direction === 'outbound' ? [withoutPeer(connection.remoteAddr)] : []
  const advertised = state.peers.get(id)?.addresses.filter(isPublicAddress) ?? []
  return [...dialled, ...advertised].map((one) => multiaddr(`${one}/p2p/${id}`))
}

async function observe(state: LinkState, observer: Multiaddr, signal: AbortSignal): Promise<Mapping> {
  const localPort = randomInt(PORTS.min, PORTS.max + 1)
  const connection = await state.dialFromPort(observer, { localPort, signal })
  try {
    const stream = await connection.newStream(OBSERVE_PROTOCOL, { signal })
    return { localPort, observed: decode(addressCodec, (await framesOf(stream).read({ signal })).subarray()) }
  } finally {
    // Windows frees the port only now. A reset would make routers forget the mapping sooner.
    await connection.close({ signal }).catch((cause) => connection.abort(cause))
  }
}

export function serveObservations(state: LinkState): Promise<void> {
  const answer = async (stream: Stream, connection: Connection): Promise<void> => {
    const signal = AbortSignal.timeout(state.timeoutFactor * OBSERVE_MS)
    try {
      if (directConnection(state, idOf(connection)) === undefined) throw new Error('not admitted')
      await framesOf(stream).write(encode(addressCodec, withoutPeer(connection.remoteAddr)), { signal })
      await stream.close({ signal })
    } catch (cause) {
      stream.abort(cause as Error)
    }
  }
  return state.libp2p.handle(OBSERVE_PROTOCOL, answer, { maxInboundStreams: 1 })
}

const framesOf = (stream: Stream) => lpStream(stream, { maxDataLength: ADDRESS_BYTES_MAX + 1 })
