/**
 * Admission handshake, `/cairn/hello/1`, run on every connection before any other protocol. Both sides prove
 * knowledge of the network secret with an HMAC (RFC 2104) over both authenticated peer ids, both nonces and
 * their side, so a proof cannot be replayed on another connection or reflected. An open network checks only
 * its id. Every refusal carries a reason. Permissionless networks use `public-handshake.ts`, and answer this
 * handshake with a request to upgrade. Private networks use it only with nodes of version 0.1.0, and
 * otherwise `private-handshake.ts`.
 *
 *     dialler   opening   { version, role, network?, nonce }
 *     listener  challenge { version, network, open, nonce, proof? }         or a refusal
 *     dialler   answer    { proof?, addresses }                             or a refusal
 *     listener  welcome   { replicas, addresses }                           or a refusal
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import {
  bool,
  CairnError,
  type Codec,
  type Decoded,
  encode,
  fixed,
  hex,
  list,
  NETWORK_ID_BYTES,
  oneOf,
  optional,
  type PeerId,
  PROTOCOL_VERSION,
  struct,
  text,
  toUtf8,
  u8,
  u16,
  union
} from '@cairn/core'
import type { Stream } from '@libp2p/interface'
import type { InviteKey } from '../home/invite-key.ts'
import type { Network } from '../home/network.ts'
import { type HelloStream, helloStreamOf } from './hello-stream.ts'

export const HELLO_PROTOCOL = '/cairn/hello/1'
/** Size limit of a handshake message, bytes. */
const HELLO_BYTES_MAX = 1_024
export const NONCE_BYTES = 32
export const PROOF_BYTES = 32
const ADDRESSES_MAX = 8
const ADDRESS_BYTES_MAX = 100
/**
 * The handshake version of permissionless networks. It is higher than all others, so that a node without
 * support for them asks its operator to update.
 */
export const PUBLIC_VERSION = 1_001

/** The role of a connection. Separate connections keep control messages from queueing behind bulk data. */
export const ROLES = ['control', 'bulk'] as const
export type Role = (typeof ROLES)[number]

/** A node's knowledge of its network at the handshake: nothing, the content of an invite, or everything. */
export type Credentials = Partial<Network> & {
  /** The network is permissionless; a peer that claims another kind is rejected. */
  isPublic?: true
  /** The key of an invite that does not contain the secret. */
  invite?: InviteKey
}

export function isPublic({ genesis, isPublic }: Credentials): boolean {
  return genesis !== undefined || isPublic === true
}

const REASONS = ['version', 'network', 'secret', 'unready'] as const
type Reason = (typeof REASONS)[number]

const proof = optional(fixed(PROOF_BYTES))
/** The addresses that a node advertises. */
export const addresses = list(text(ADDRESS_BYTES_MAX), ADDRESSES_MAX)

const message = union(
  {
    opening: struct({
      role: oneOf(ROLES),
      network: optional(hex(NETWORK_ID_BYTES)),
      nonce: fixed(NONCE_BYTES)
    }),
    challenge: struct({ network: hex(NETWORK_ID_BYTES), open: bool, nonce: fixed(NONCE_BYTES), proof }),
    answer: struct({ proof, addresses }),
    welcome: struct({ replicas: u8, addresses }),
    refusal: struct({ reason: oneOf(REASONS), network: optional(hex(NETWORK_ID_BYTES)) })
  },
  { opening: 1, challenge: 2, answer: 3, welcome: 4, refusal: 5 }
)
export type Hello = Decoded<typeof message>
/** The wire format of a handshake message. */
export const helloCodec: Codec<{ version: number; hello: Hello }> = struct({ version: u16, hello: message })

/** The result of a successful handshake. */
export interface Admitted {
  role: Role
  network: Network
  /** The peer's advertised addresses, without `/p2p`. */
  addresses: string[]
  /** The duration of the last round trip, ms, if this side measured one. */
  rttMs: number | undefined
}

export interface HelloParameters {
  self: PeerId
  peer: PeerId
  credentials: Credentials
  addresses: readonly string[]
  /** Whether the founding secret, the only one that this handshake can prove, has been replaced. */
  isRotated?: boolean
  /** Aborts the handshake. */
  signal: AbortSignal
  /** The protocol version to announce. Only tests override it. */
  version?: number
}

/**
 * Runs the dialler's side of the handshake.
 * @throws CairnError WRONG_NETWORK, WRONG_SECRET, WRONG_VERSION, BUSY, BAD_MESSAGE, TIMEOUT, UNREACHABLE
 */
export async function initiateHandshake(
  stream: Stream,
  role: Role,
  parameters: HelloParameters
): Promise<Admitted> {
  const line = lineOf(stream, parameters)
  const { credentials: own } = parameters
  const nonce = randomBytes(NONCE_BYTES)
  await line.send({ type: 'opening', role, network: own.id, nonce })
  const challenge = await line.receive('challenge')
  if (own.id !== undefined && own.id !== challenge.network) throw wrongNetwork(own.id, challenge.network)
  if (own.secret === undefined && !challenge.open) {
    await line.send({ type: 'refusal', reason: 'secret', network: undefined })
    throw noSecret(parameters.peer)
  }
  const bound = {
    role,
    network: challenge.network,
    dialler: parameters.self,
    listener: parameters.peer,
    nonces: [nonce, challenge.nonce] as const
  }
  if (own.secret !== undefined && !proves(challenge.proof, own.secret, 'listener', bound)) {
    await line.send({ type: 'refusal', reason: 'secret', network: undefined })
    throw wrongSecret(parameters.peer)
  }
  const mine = own.secret === undefined ? undefined : prove(own.secret, 'dialler', bound)
  const sentMs = performance.now()
  await line.send({ type: 'answer', proof: mine, addresses: advertisedIn(parameters.addresses) })
  const welcome = await line.receive('welcome')
  const rttMs = performance.now() - sentMs
  const { network: id, open } = challenge
  const secret = own.secret === undefined ? {} : { secret: own.secret }
  return {
    role,
    network: { id, open, replicas: welcome.replicas, ...secret },
    addresses: welcome.addresses,
    rttMs
  }
}

/**
 * Runs the listener's side of the handshake. `admit` is called before the welcome is sent, so that the peer's
 * next stream is not refused.
 * @throws CairnError as `initiateHandshake`, after sending the reason to the peer
 */
export async function acceptHandshake(
  stream: Stream,
  parameters: HelloParameters,
  admit: (admitted: Admitted) => void
): Promise<void> {
  const line = lineOf(stream, parameters)
  const { id, open, replicas, secret } = parameters.credentials
  const opening = await line.receive('opening')
  const refuse = async (reason: Reason, error: CairnError): Promise<never> => {
    await line.send({ type: 'refusal', reason, network: id })
    throw error
  }
  if (id === undefined || open === undefined || replicas === undefined) {
    return refuse('unready', new CairnError('BUSY', 'this node has not joined a network yet'))
  }
  if (opening.network === undefined && !open) return refuse('secret', noSecret(parameters.peer))
  if (opening.network !== undefined && opening.network !== id) {
    return refuse('network', wrongNetwork(id, opening.network))
  }
  if (parameters.credentials.genesis !== undefined) {
    await line.send({ type: 'refusal', reason: 'version', network: undefined }, PUBLIC_VERSION)
    throw new CairnError('WRONG_VERSION', `${parameters.peer} does not support public networks`)
  }
  if (parameters.isRotated === true) return refuse('secret', wrongSecret(parameters.peer))
  const { role, nonce: theirs } = opening
  const nonce = randomBytes(NONCE_BYTES)
  const bound = {
    role,
    network: id,
    dialler: parameters.peer,
    listener: parameters.self,
    nonces: [theirs, nonce] as const
  }
  const mine = secret === undefined ? undefined : prove(secret, 'listener', bound)
  const sentMs = performance.now()
  await line.send({ type: 'challenge', network: id, open, nonce, proof: mine })
  const answer = await line.receive('answer')
  const rttMs = performance.now() - sentMs
  if (secret !== undefined && !proves(answer.proof, secret, 'dialler', bound)) {
    return refuse('secret', wrongSecret(parameters.peer))
  }
  const network = { id, open, replicas, ...(secret === undefined ? {} : { secret }) }
  admit({ role, network, addresses: answer.addresses, rttMs })
  await line.send({ type: 'welcome', replicas, addresses: advertisedIn(parameters.addresses) })
}

export function advertisedIn(own: readonly string[]): string[] {
  return own.filter((address) => address.length <= ADDRESS_BYTES_MAX).slice(0, ADDRESSES_MAX)
}

export interface Bound {
  role: Role
  network: string
  dialler: PeerId
  listener: PeerId
  nonces: readonly [Uint8Array, Uint8Array]
}

const bindings = struct({
  domain: fixed(14),
  side: oneOf(['dialler', 'listener']),
  role: oneOf(ROLES),
  network: hex(NETWORK_ID_BYTES),
  dialler: text(64),
  listener: text(64),
  first: fixed(NONCE_BYTES),
  second: fixed(NONCE_BYTES)
})
const DOMAIN = toUtf8('cairn-hello/1\0')

export function prove(secret: string, side: 'dialler' | 'listener', bound: Bound): Uint8Array {
  const [first, second] = bound.nonces
  const bytes = encode(bindings, { domain: DOMAIN, side, ...bound, first, second })
  return createHmac('sha256', Buffer.from(secret, 'base64url')).update(bytes).digest()
}

function proves(
  presented: Uint8Array | undefined,
  secret: string,
  side: 'dialler' | 'listener',
  bound: Bound
): boolean {
  return presented !== undefined && timingSafeEqual(presented, prove(secret, side, bound))
}

function lineOf(stream: Stream, parameters: HelloParameters): HelloStream<Hello> {
  return helloStreamOf<Hello>(stream, parameters, {
    codec: helloCodec,
    version: parameters.version ?? PROTOCOL_VERSION,
    bytesMax: HELLO_BYTES_MAX,
    versionRefusal: { type: 'refusal', reason: 'version', network: undefined },
    errorOf: (refusal) => refusalOf(refusal, parameters)
  })
}

function refusalOf(
  refusal: Extract<Hello, { type: 'refusal' }>,
  { peer, credentials: own }: HelloParameters
): CairnError {
  switch (refusal.reason) {
    case 'version':
      return new CairnError('WRONG_VERSION', `${peer} speaks another version of the protocol`)
    case 'network':
      return wrongNetwork(own.id, refusal.network)
    case 'secret':
      return own.secret === undefined ? noSecret(peer) : wrongSecret(peer)
    case 'unready':
      return new CairnError('BUSY', `${peer} has not joined a network itself yet`, {
        hint: 'try again shortly'
      })
  }
}

export function wrongNetwork(ours: string | undefined, theirs: string | undefined): CairnError {
  const from = ours === undefined ? '' : `; this node belongs to ${ours}`
  return new CairnError('WRONG_NETWORK', `that node belongs to network ${theirs ?? 'unknown'}${from}`, {
    hint: 'join with an invite to the right network; a data directory belongs to one network'
  })
}

export function wrongSecret(peer: PeerId): CairnError {
  return new CairnError('WRONG_SECRET', `${peer} and this node have different network secrets`, {
    hint: 'get a new invite from a node of the network: cairn invite'
  })
}

function noSecret(peer: PeerId): CairnError {
  return new CairnError('WRONG_SECRET', `${peer} belongs to a private network, which requires an invite`, {
    hint: 'join with the whole line that `cairn invite` prints on a node of the network'
  })
}
