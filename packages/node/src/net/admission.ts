/**
 * Admission of connections: no protocol runs on one, in either direction, before its handshake. The dialler
 * starts it. In a private network, a listener that is still joining refuses that handshake and starts its own
 * on the same connection. So it can join members that it cannot dial.
 */
import { CairnError, isError, type PeerId } from '@cairn/core'
import type { Connection, Stream } from '@libp2p/interface'
import { isLoopback, isOfThisMachine, usableAddresses, withoutPeer } from '../channels/address.ts'
import { isIndirect, isRelayed, rankOf } from '../channels/path-rank.ts'
import { type Credentials, isByInvite, isPublic } from '../home/network.ts'
import type { Admitted, Handshake, HandshakeContext, Role } from './handshake.ts'
import { isUnready, wrongSecret } from './handshake-errors.ts'
import { openHandshake } from './open-handshake.ts'
import { dropLostConnections, dropStaleBulk, onControlClosed, updatePath } from './paths.ts'
import {
  bestConnection,
  connectionCount,
  connectionLost,
  ensurePeer,
  idOf,
  type LinkState,
  notPublicError,
  recordRefusal
} from './peers.ts'
import { friendsHandshake, privateHandshake } from './private-handshake.ts'
import { publicHandshake } from './public-handshake.ts'

/** Both sides may dial at once for both roles. More is an attack or a bug. */
const CONNECTIONS_PER_PEER_MAX = 8
/** Inbound connections awaiting admission. The per-host limit is in `links.ts`. */
const UNADMITTED_MAX = 256
/** Time for the peer to read a refusal before the connection is closed, ms. */
const REFUSAL_LINGER_MS = 500

/** Closes a connection whose peer does not pass a handshake within `handshakeMs`. */
export function limitUnadmitted(
  { unadmitted, hostLimit, handshakeMs, on }: LinkState,
  connection: Connection
): void {
  const release = unadmitted.size < UNADMITTED_MAX ? hostLimit.acquire(connection.remoteAddr) : undefined
  if (release === undefined) {
    connection.abort(new Error('too many connections without a hello'))
    return
  }
  unadmitted.set(connection, release)
  const timer = setTimeout(() => {
    if (!unadmitted.has(connection)) return
    on.rejected(
      idOf(connection),
      new CairnError('TIMEOUT', `${idOf(connection)} connected but sent no handshake`)
    )
    connection.abort(new Error('no hello'))
  }, handshakeMs)
  connection.addEventListener('close', () => {
    clearTimeout(timer)
    releasePermit(unadmitted, connection)
  })
}

function releasePermit(unadmitted: LinkState['unadmitted'], connection: Connection): void {
  unadmitted.get(connection)?.()
  unadmitted.delete(connection)
}

function contextOf(state: LinkState, connection: Connection): HandshakeContext {
  const { self, credentials } = state
  const signal = AbortSignal.timeout(state.handshakeMs)
  return { self, peer: idOf(connection), credentials, addresses: state.addresses(), signal }
}

/** Registers a connection after a successful handshake. @throws CairnError UNREACHABLE if it closed, BUSY */
function admit(state: LinkState, connection: Connection, result: Admitted): void {
  const id = idOf(connection)
  if (state.closing.aborted || connection.status !== 'open') throw connectionLost(id)
  // the secret was replaced during the handshake
  if (state.privateAdmission?.gatekeeper.admits(id) === false) throw wrongSecret(id)
  const peer = ensurePeer(state, id)
  if (result.role === 'control') dropLostConnections(state, peer, connection)
  const before = connectionCount(peer)
  if (before >= CONNECTIONS_PER_PEER_MAX) throw new CairnError('BUSY', `${id} has too many connections`)
  const advertised = usableAddresses(result.addresses, connection.remoteAddr)
  const isDialled = connection.direction === 'outbound' && !isIndirect(connection)
  const dialled = isDialled ? [withoutPeer(connection.remoteAddr)] : []
  peer.addresses = [...new Set([...dialled, ...advertised])]
  peer.rttMs = result.rttMs
  peer.isLocal = isLoopback(connection.remoteAddr)
  if (!isRelayed(connection)) peer.isRemote = !isOfThisMachine(connection.remoteAddr)
  peer.notBeforeMs = 0
  state.admitted.set(connection, result)
  state.refusals.delete(id)
  state.privateAdmission?.refusals.delete(id)
  releasePermit(state.unadmitted, connection)
  const list = peer.connections[result.role]
  list.push(connection)
  connection.addEventListener('close', () => {
    list.splice(list.indexOf(connection), 1)
    if (state.closing.aborted) return
    if (result.role === 'control') onControlClosed(state, id, connection)
    if (connectionCount(peer) === 0) state.on.disconnected(id)
    else if (result.role === 'control') dropStaleBulk(state, peer)
  })
  if (before === 0) state.on.connected(id, [...peer.addresses])
  if (result.role === 'control') updatePath(state, id)
}

/**
 * Admits an outbound connection, and returns the one to use. Concurrent dials may reach a peer more than
 * once. A further control connection that is no better is closed before its handshake, because a peer takes
 * it for a replacement of the first.
 */
export async function admitOutbound(
  state: LinkState,
  connection: Connection,
  role: Role
): Promise<Connection> {
  const id = idOf(connection)
  const admitted = () => startHandshake(state, connection, role).then(() => connection)
  if (role === 'bulk') return admitted()
  const best = bestConnection(state.peers.get(id), 'control')
  const isBetter = rankOf(connection) > rankOf(best)
  if (isBetter && isRelayed(connection)) return admitted()
  const first = isBetter ? state.admitting.get(id) : best
  if (first !== undefined) {
    connection.abort(new Error('already connected'))
    return first
  }
  const admitting = admitted().finally(() => state.admitting.delete(id))
  state.admitting.set(id, admitting)
  return admitting
}

function startHandshake(state: LinkState, connection: Connection, role: Role): Promise<Admitted> {
  const { invite, secret } = state.credentials
  const exchange = () => initiate(state, connection, role)
  // Two members that redeem a single-use invite at once would compete for the same ref.
  const pending =
    invite?.terms.once !== undefined && secret === undefined ? state.serialize(exchange) : exchange()
  state.handshakes.set(connection, pending)
  pending.catch((cause) => {
    if (isUnready(cause) && connection.direction === 'outbound' && state.privateAdmission !== undefined) {
      state.handshakes.delete(connection)
      return limitUnadmitted(state, connection)
    }
    if (CairnError.is(cause)) recordRefusal(state, idOf(connection), cause)
    connection.abort(cause)
  })
  return pending
}

async function initiate(state: LinkState, connection: Connection, role: Role): Promise<Admitted> {
  const { credentials } = state
  const context = contextOf(state, connection)
  const { stream, handshake } = await negotiate(state, connection, context.signal)
  const result = await handshake.initiate(stream, context, role)
  if (credentials.id !== undefined && credentials.id !== result.network.id) {
    // this node joined another network meanwhile
    throw new CairnError('WRONG_NETWORK', `${context.peer} belongs to another network`)
  }
  const isNew = credentials.genesis === undefined && result.network.genesis !== undefined
  const before = { ...credentials }
  Object.assign(credentials, result.network)
  if (isNew) {
    // The invite may come from a node with a private address, which a public network must not dial.
    if (!state.gate.mayDial(connection.remoteAddr)) {
      restoreCredentials(credentials, before)
      throw notPublicError([connection.remoteAddr])
    }
    await serveHandshake(state, publicHandshake)
    await state.onJoinedPublic?.()
  }
  admit(state, connection, result)
  stream.close().catch((cause) => stream.abort(cause))
  return result
}

/** Restores the credentials. Otherwise this node would count as joined but be unable to dial any peer. */
function restoreCredentials(credentials: Credentials, before: Credentials): void {
  for (const key of Object.keys(credentials)) delete credentials[key as keyof Credentials]
  Object.assign(credentials, before)
}

/** Answers a handshake on inbound connections from now on, and closes each one that it refuses. */
export function serveHandshake(state: LinkState, handshake: Handshake): Promise<void> {
  const answer = async (stream: Stream, connection: Connection): Promise<void> => {
    const { handshakes, outdated } = state
    const id = idOf(connection)
    try {
      // The refusal that allows the listener's handshake may not have been read yet.
      if (connection.direction === 'outbound') await handshakes.get(connection)?.catch(() => {})
      if (handshakes.has(connection) || !state.unadmitted.has(connection)) throw new Error('a second hello')
      handshakes.set(connection, Promise.reject(new Error('the other side starts the handshake')))
      handshakes.get(connection)?.catch(() => {}) // only marks that the handshake has started
      const context = { ...contextOf(state, connection), outdated: outdated.get(id) }
      outdated.delete(id) // its next connection may come from an upgraded node
      await handshake.accept(stream, context, (result) => admit(state, connection, result))
      await stream.close()
    } catch (cause) {
      if (isUnready(cause) && connection.direction === 'inbound' && state.privateAdmission !== undefined)
        return void startHandshake(state, connection, 'control')
      if (CairnError.is(cause)) recordRefusal(state, id, cause)
      setTimeout(() => connection.abort(cause as Error), REFUSAL_LINGER_MS)
    }
  }
  return state.libp2p.handle(handshake.protocol, answer, { maxInboundStreams: 1, force: true })
}

export type StreamServer = (stream: Stream, peer: PeerId, connection: Connection) => Promise<void>

/** Passes a stream on only if its connection is admitted for the role. Waits for an outbound handshake. */
export function onlyAdmitted({ admitted, handshakes }: LinkState, role: Role | 'any', serve: StreamServer) {
  return async (stream: Stream, connection: Connection): Promise<void> => {
    const result = admitted.get(connection) ?? (await handshakes.get(connection)?.catch(() => undefined))
    if (result !== undefined && (role === 'any' || result.role === role))
      await serve(stream, idOf(connection), connection)
    else stream.abort(new Error('not admitted'))
  }
}

/** The handshakes of this node's kind of network, then the open one, which explains any mismatch. */
export function handshakesOf({ credentials, privateAdmission }: LinkState): Handshake[] {
  if (privateAdmission !== undefined)
    return [(credentials.personal ? friendsHandshake : privateHandshake)(privateAdmission), openHandshake]
  return isPublic(credentials) ? [publicHandshake, openHandshake] : [openHandshake]
}

/** Offers handshakes in order of preference. If the kind of network is unknown, the peer decides. */
async function negotiate(state: LinkState, connection: Connection, signal: AbortSignal) {
  const { credentials } = state
  const id = idOf(connection)
  let offers = handshakesOf(state)
  if (isPublic(credentials)) offers = [publicHandshake]
  else if (credentials.open === undefined && !isByInvite(credentials))
    offers = [publicHandshake, openHandshake]
  try {
    const protocols = offers.map(({ protocol }) => protocol)
    const stream = await connection.newStream(protocols, { signal })
    return { stream, handshake: offers[protocols.indexOf(stream.protocol)] as Handshake }
  } catch (cause) {
    if (!isError(cause, 'UnsupportedProtocolError')) {
      throw new CairnError('UNREACHABLE', `${id} closed the connection at once`, { cause })
    }
    if (isPublic(credentials))
      throw new CairnError('WRONG_NETWORK', `${id} is not in a public network`, { cause })
    const text = `${id} runs a version of Cairn that this node does not understand`
    throw new CairnError('WRONG_VERSION', text, { cause })
  }
}
