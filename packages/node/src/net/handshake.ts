/** Handshake enforcement: no protocol runs on a connection, in either direction, until it is admitted. */
import { CairnError, isError } from '@cairn/core'
import type { Connection, Stream } from '@libp2p/interface'
import { usableAddresses, withoutPeer } from '../channels/address.ts'
import {
  type Admitted,
  acceptHandshake,
  type Credentials,
  HELLO_PROTOCOL,
  initiateHandshake,
  type Role,
  wrongSecret
} from './admission.ts'
import { countOf, idOf, lost, notPublicError, peerAt, refuse, type State } from './peers.ts'
import {
  acceptPrivateHandshake,
  initiatePrivateHandshake,
  PRIVATE_HELLO_PROTOCOL
} from './private-handshake.ts'
import { acceptPublicHandshake, initiatePublicHandshake, PUBLIC_HELLO_PROTOCOL } from './public-handshake.ts'

/** Both sides may dial at once for both roles. More is an attack or a bug. */
const CONNECTIONS_A_PEER_MAX = 8
/** Inbound connections awaiting admission. The per-host limit is in `links.ts`. */
const STRANGERS_MAX = 256
/** Time for the peer to read a refusal before the connection is closed, ms. */
const REFUSAL_LINGER_MS = 500

/** Closes an inbound connection that is not admitted within `helloMs`. */
export function awaitHello({ strangers, ofHost, helloMs, on }: State, connection: Connection): void {
  if (connection.direction === 'outbound') return
  const leave = strangers.size < STRANGERS_MAX ? ofHost.enter(connection.remoteAddr) : undefined
  if (leave === undefined) {
    connection.abort(new Error('too many connections without a hello'))
    return
  }
  strangers.set(connection, leave)
  const timer = setTimeout(() => {
    if (!strangers.has(connection)) return
    on.rejected(
      idOf(connection),
      new CairnError('TIMEOUT', `${idOf(connection)} connected but sent no handshake`)
    )
    connection.abort(new Error('no hello'))
  }, helloMs)
  connection.addEventListener('close', () => {
    clearTimeout(timer)
    known(strangers, connection)
  })
}

/** Releases a connection's pre-admission permit, once it is admitted or closed. */
export function known(strangers: State['strangers'], connection: Connection): void {
  strangers.get(connection)?.()
  strangers.delete(connection)
}

/** This node's handshake parameters and timeout. */
function helloParameters(state: State, connection: Connection) {
  return {
    self: state.self,
    peer: idOf(connection),
    credentials: state.credentials,
    addresses: state.addresses(),
    isRotated: state.privateAdmission?.gatekeeper.isRotated() === true,
    signal: AbortSignal.timeout(state.helloMs),
    ...(state.version === undefined ? {} : { version: state.version })
  }
}

/** Registers a connection after a successful handshake. @throws CairnError UNREACHABLE if it closed, BUSY */
function admit(state: State, connection: Connection, hello: Admitted): void {
  const id = idOf(connection)
  if (state.closed || connection.status !== 'open') throw lost(id)
  // the secret was replaced during the handshake
  if (state.privateAdmission?.gatekeeper.admits(id) === false) throw wrongSecret(id)
  const peer = peerAt(state, id)
  const before = countOf(peer)
  if (before >= CONNECTIONS_A_PEER_MAX) throw new CairnError('BUSY', `${id} has too many connections`)
  const advertised = usableAddresses(hello.addresses, connection.remoteAddr)
  const dialled = connection.direction === 'outbound' ? [withoutPeer(connection.remoteAddr)] : []
  peer.addresses = [...new Set([...dialled, ...advertised])]
  peer.rttMs = hello.rttMs
  peer.notBeforeMs = 0
  state.admitted.set(connection, hello)
  state.refusals.delete(id)
  state.privateAdmission?.refusals.delete(id)
  known(state.strangers, connection)
  const list = peer.connections[hello.role]
  list.push(connection)
  connection.addEventListener('close', () => {
    list.splice(list.indexOf(connection), 1)
    if (countOf(peer) === 0 && !state.closed) state.on.disconnected(id)
  })
  if (before === 0) state.on.connected(id, [...peer.addresses])
  if (hello.role === 'control') peer.awaited?.(connection)
}

/** Runs the handshake once on an outbound connection. */
export function greet(state: State, connection: Connection, role: Role): Promise<Admitted> {
  const known = state.greetings.get(connection)
  if (known !== undefined) return known
  const { invite, secret } = state.credentials
  const exchange = () => exchangeHello(state, connection, role)
  // Two members that redeem a single-use invite at once would compete for the same ref.
  const greeting =
    invite?.terms.once !== undefined && secret === undefined ? state.serialize(exchange) : exchange()
  state.greetings.set(connection, greeting)
  greeting.catch((cause) => {
    if (CairnError.is(cause)) refuse(state, idOf(connection), cause)
    connection.abort(cause)
  })
  return greeting
}

async function exchangeHello(state: State, connection: Connection, role: Role): Promise<Admitted> {
  const { credentials, privateAdmission } = state
  const parameters = helloParameters(state, connection)
  const stream = await openHello(connection, hellosOf(state), parameters.signal)
  const greetBy = stream.protocol === PUBLIC_HELLO_PROTOCOL ? initiatePublicHandshake : initiateHandshake
  const result = await (stream.protocol === PRIVATE_HELLO_PROTOCOL && privateAdmission !== undefined
    ? initiatePrivateHandshake(stream, role, { ...parameters, ...privateAdmission })
    : greetBy(stream, role, parameters))
  if (credentials.id !== undefined && credentials.id !== result.network.id) {
    // this node joined another network meanwhile
    throw new CairnError('WRONG_NETWORK', `${parameters.peer} belongs to another network`)
  }
  const isNew = credentials.genesis === undefined && result.network.genesis !== undefined
  const before = { ...credentials }
  Object.assign(credentials, result.network)
  if (isNew) {
    // The invite may come from a node with a private address, which a public network must not dial.
    if (!state.gate.mayDial(connection.remoteAddr)) {
      forgetNetwork(credentials, before)
      throw notPublicError([connection.remoteAddr])
    }
    await state.joinedPublic?.()
  }
  admit(state, connection, result)
  stream.close().catch((cause) => stream.abort(cause))
  return result
}

/** Restores the credentials. Otherwise this node would count as joined but be unable to dial any peer. */
function forgetNetwork(credentials: Credentials, before: Credentials): void {
  for (const key of Object.keys(credentials)) delete credentials[key as keyof Credentials]
  Object.assign(credentials, before)
}

/** Answers the handshake of an inbound connection, and closes the connection on refusal. */
export async function answerHello(state: State, stream: Stream, connection: Connection): Promise<void> {
  const { greetings, privateAdmission } = state
  try {
    if (connection.direction === 'outbound' || greetings.has(connection)) throw new Error('a second hello')
    greetings.set(connection, Promise.reject(new Error('the other side starts the handshake')))
    greetings.get(connection)?.catch(() => {}) // only marks that the handshake has started
    const accept = stream.protocol === PUBLIC_HELLO_PROTOCOL ? acceptPublicHandshake : acceptHandshake
    const parameters = helloParameters(state, connection)
    const admitted = (result: Admitted): void => admit(state, connection, result)
    if (stream.protocol === PRIVATE_HELLO_PROTOCOL && privateAdmission !== undefined) {
      await acceptPrivateHandshake(stream, { ...parameters, ...privateAdmission }, admitted)
    } else await accept(stream, parameters, admitted)
    await stream.close()
  } catch (cause) {
    if (CairnError.is(cause)) refuse(state, idOf(connection), cause)
    setTimeout(() => connection.abort(cause as Error), REFUSAL_LINGER_MS)
  }
}

export async function roleOf(
  { admitted, greetings }: State,
  connection: Connection
): Promise<Role | undefined> {
  const known = admitted.get(connection)
  if (known !== undefined) return known.role
  return greetings.get(connection)?.then(
    ({ role }) => role,
    () => undefined
  )
}

/** The handshake protocols to offer. If the kind of network is unknown, the peer chooses. */
function hellosOf({ credentials, privateAdmission }: State): string[] {
  const { genesis, isPublic, open, secret } = credentials
  if (privateAdmission !== undefined) {
    const canProveFounding = secret !== undefined && !privateAdmission.gatekeeper.isRotated()
    return canProveFounding ? [PRIVATE_HELLO_PROTOCOL, HELLO_PROTOCOL] : [PRIVATE_HELLO_PROTOCOL]
  }
  if (genesis !== undefined || isPublic === true) return [PUBLIC_HELLO_PROTOCOL]
  return open === undefined && secret === undefined
    ? [PUBLIC_HELLO_PROTOCOL, HELLO_PROTOCOL]
    : [HELLO_PROTOCOL]
}

async function openHello(connection: Connection, hellos: string[], signal: AbortSignal): Promise<Stream> {
  try {
    return await connection.newStream(hellos, { signal })
  } catch (cause) {
    const id = idOf(connection)
    if (isError(cause, 'UnsupportedProtocolError')) {
      if (hellos.every((hello) => hello === PUBLIC_HELLO_PROTOCOL)) {
        throw new CairnError('WRONG_NETWORK', `${id} is not in a public network`, { cause })
      }
      if (!hellos.includes(HELLO_PROTOCOL)) {
        throw new CairnError('WRONG_VERSION', `${id} runs an older release, or is in another network`, {
          cause,
          hint: 'update cairn on the other machine'
        })
      }
      throw new CairnError(
        'WRONG_VERSION',
        `${id} runs a version of Cairn that this node does not understand`,
        { cause }
      )
    }
    throw new CairnError('UNREACHABLE', `${id} closed the connection at once`, { cause })
  }
}
