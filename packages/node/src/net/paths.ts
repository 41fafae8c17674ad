/**
 * Changes of the path to a peer. A better connection takes all new streams, and the one that it replaces is
 * closed when its last stream has ended. Connections that were lost without notice, as when a router
 * restarts, are closed too: their streams would swallow frames until TCP gives up.
 */
import type { ConnectionPath, PeerId } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import { isInLan, relayIn } from '../channels/address.ts'
import { isPunched, rankOf } from '../channels/path-rank.ts'
import { isPublicAddress } from '../channels/public-addresses.ts'
import { CONTROL_PROTOCOL } from './control.ts'
import { bestConnection, DIAL_MS, ensurePeer, isOpen, type LinkState, type Peer } from './peers.ts'

/** Connections that open within this time of each other may stem from concurrent dials, ms. */
const CONCURRENT_MS = 10_000
/** Interval between checks whether a replaced connection is still in use, ms. */
const DRAIN_CHECK_MS = 10_000
/** Time for its transfers to finish, ms: a lane's credit of 16 MiB takes nine minutes at 256 kbit/s. */
const DRAIN_MS_MAX = 600_000

/** Call after a control connection was added or removed. */
export function updatePath(state: LinkState, id: PeerId): void {
  const peer = ensurePeer(state, id)
  const [previous, best] = [peer.path, bestConnection(peer, 'control')]
  peer.path = best
  for (const search of [...(state.searches.get(id) ?? [])]) if (search.rank !== rankOf(best)) search.end(best)
  drainReplaced(peer, performance.now() + DRAIN_MS_MAX)
  if (best === undefined || best === previous) return
  if (previous !== undefined && isOpen(previous) && rankOf(previous) < rankOf(best)) peer.pathGeneration++
  state.on.path?.(id, pathOf(best))
}

/**
 * Call after a control connection has closed. Unless a better one had replaced it, the peer may have lost
 * power. Its idle TLS channels would then fail the next transfer, so that one takes a new channel.
 */
export function onControlClosed(state: LinkState, id: PeerId, closed: Connection): void {
  const peer = ensurePeer(state, id)
  if (rankOf(closed) >= rankOf(bestConnection(peer, 'control'))) peer.pathGeneration++
  updatePath(state, id)
}

function pathOf(connection: Connection): ConnectionPath {
  const { remoteAddr, direction } = connection
  const relay = relayIn(remoteAddr)
  if (relay !== undefined) return { type: 'relayed', relay }
  if (isPunched(connection)) return { type: 'punched' }
  if (isInLan(remoteAddr)) return { type: 'lan' }
  return { type: direction === 'inbound' && isPublicAddress(remoteAddr) ? 'inbound' : 'direct' }
}

function drainReplaced(peer: Peer, deadlineMs: number): void {
  clearTimeout(peer.drainTimer)
  const replaced = peer.connections.control.filter((one) => isOpen(one) && rankOf(one) < rankOf(peer.path))
  if (replaced.length === 0) return
  peer.drainTimer = setTimeout(() => {
    for (const connection of replaced) {
      if (connection.streams.length === 0 || performance.now() > deadlineMs)
        connection.abort(new Error('replaced by a better connection'))
    }
    drainReplaced(peer, deadlineMs)
  }, DRAIN_CHECK_MS).unref()
}

/** Call before a control connection is added. A peer dials only if it has none that is as good. */
export function dropLostConnections(state: LinkState, peer: Peer, fresh: Connection): void {
  const nowMs = performance.now()
  const isRedial = peer.isHidden && nowMs > peer.admittedMs + CONCURRENT_MS
  peer.admittedMs = nowMs
  if (fresh.direction === 'outbound') return
  const control = peer.connections.control.filter((old) => rankOf(old) >= rankOf(fresh))
  const { bulk } = peer.connections
  if (isRedial) abortAll([...control, ...bulk], 'the peer has connected again')
  else for (const old of control) void abortIfSilent(state, old, [...bulk])
}

/** Resolves with whether the connections to a peer were closed. */
export async function dropIfSilent(state: LinkState, id: PeerId): Promise<boolean> {
  const peer = state.peers.get(id)
  return peer?.path !== undefined && abortIfSilent(state, peer.path, [...peer.connections.bulk])
}

/** Opens an empty stream, which takes one round trip. A refusal is an answer too. */
async function abortIfSilent(
  { checked, timeoutFactor }: LinkState,
  control: Connection,
  bulk: readonly Connection[]
): Promise<boolean> {
  if (checked.has(control)) return false
  checked.add(control)
  const signal = AbortSignal.timeout(timeoutFactor * DIAL_MS)
  const isSilent = await control
    .newStream(CONTROL_PROTOCOL, { signal })
    .then((stream) => stream.close())
    .then(
      () => false,
      () => signal.aborted
    )
  checked.delete(control)
  if (isSilent) abortAll([control, ...bulk], 'the connection is silent')
  return isSilent
}

/**
 * Call after a control connection has closed. A router with a new address breaks all connections, but an idle
 * one would not notice. It would stall the next transfer, and hide the reconnection from membership.
 */
export function dropStaleBulk({ isBehindNat }: LinkState, { connections }: Peer): void {
  if (connections.control.length > 0 || isBehindNat?.() !== true) return
  abortAll([...connections.bulk], 'the control connection was lost')
}

function abortAll(connections: readonly Connection[], reason: string): void {
  for (const connection of connections) connection.abort(new Error(reason))
}
