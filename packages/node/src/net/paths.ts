/**
 * Changes of the path to a peer behind NAT. A direct connection replaces a relayed one, and a new connection
 * replaces those that the peer has lost without notice, as when its router restarts.
 */
import type { ConnectionPath, PeerId } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import { relayIn } from '../channels/address.ts'
import { isPublicAddress } from '../channels/public-addresses.ts'
import { CONTROL_PROTOCOL } from './control.ts'
import { bestConnection, DIAL_MS, ensurePeer, isRelayed, type LinkState, type Peer } from './peers.ts'

/** Connections that open within this time of each other may stem from concurrent dials, ms. */
const CONCURRENT_MS = 10_000
/** Time for requests on a relayed connection to finish once there is a direct one, ms. */
const DRAIN_MS = 10_000
/** Interval between attempts to replace a relayed connection, ms. Routers seldom change. */
const DIRECT_RETRY_MS = 300_000

/**
 * Call before a control connection is added. A peer dials only if it has none, or only a relayed one. Streams
 * on a lost connection would swallow frames until TCP gives up, while indirect probes keep the peer alive.
 */
export function dropLostConnections({ timeoutFactor }: LinkState, peer: Peer, fresh: Connection): void {
  const nowMs = performance.now()
  const isRedial = peer.isHidden && nowMs > peer.admittedMs + CONCURRENT_MS
  peer.admittedMs = nowMs
  if (fresh.direction === 'outbound') return
  const control = peer.connections.control.filter((old) => isRelayed(fresh) || !isRelayed(old))
  const bulk = [...peer.connections.bulk]
  const drop = (lost: Connection[]): void => {
    for (const old of [...lost, ...bulk]) old.abort(new Error('the peer has connected again'))
  }
  if (isRedial) drop(control)
  else for (const old of control) whenSilent(old, timeoutFactor * DIAL_MS, () => drop([old]))
}

/** Opens an empty stream, which takes one round trip. A refusal is an answer too. */
function whenSilent(connection: Connection, timeoutMs: number, onSilence: () => void): void {
  const signal = AbortSignal.timeout(timeoutMs)
  connection
    .newStream(CONTROL_PROTOCOL, { signal })
    .then((stream) => stream.close())
    .catch(() => signal.aborted && onSilence())
}

/**
 * Call after a control connection has closed. A router with a new address breaks all connections, but an idle
 * one would not notice. It would stall the next transfer, and hide the reconnection from membership.
 */
export function dropStaleBulk({ isBehindNat }: LinkState, { connections }: Peer): void {
  if (connections.control.length > 0 || isBehindNat?.() !== true) return
  for (const bulk of [...connections.bulk]) bulk.abort(new Error('the control connection was lost'))
}

/** Call after a control connection was added or removed. */
export function reviewPath(state: LinkState, id: PeerId): void {
  const peer = ensurePeer(state, id)
  const best = bestConnection(peer, 'control')
  clearTimeout(peer.pathTimer)
  if (best === undefined) return
  state.on.path?.(id, pathOf(best))
  const relayed = peer.connections.control.filter(isRelayed)
  if (isRelayed(best)) {
    state.tryDirect(id)
    peer.pathTimer = setTimeout(() => state.closing.aborted || reviewPath(state, id), DIRECT_RETRY_MS).unref()
  } else if (relayed.length > 0) {
    peer.pathTimer = setTimeout(() => {
      for (const connection of relayed) connection.abort(new Error('replaced by a direct connection'))
    }, DRAIN_MS).unref()
  }
}

function pathOf({ remoteAddr, direction }: Connection): ConnectionPath {
  const relay = relayIn(remoteAddr)
  if (relay !== undefined) return { type: 'relayed', relay }
  return { type: direction === 'inbound' && isPublicAddress(remoteAddr) ? 'inbound' : 'direct' }
}
