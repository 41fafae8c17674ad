/**
 * Handshake of permissionless networks, `/cairn/hello/2`. There is no secret to prove. The listener sends the
 * genesis; the dialler checks that it hashes to the network id, and adopts its rules.
 *
 *     dialler   opening { version, role, network?, addresses }
 *     listener  welcome { version, genesis, addresses } or a refusal
 */
import {
  bytes,
  CairnError,
  type Decoded,
  hex,
  NETWORK_ID_BYTES,
  oneOf,
  optional,
  type PeerId,
  struct,
  u16,
  union
} from '@cairn/core'
import type { Stream } from '@libp2p/interface'
import { decodeGenesis, encodeGenesis, GENESIS_BYTES_MAX, genesisId } from '../home/genesis.ts'
import { networkOf } from '../home/network.ts'
import {
  type Admitted,
  addresses,
  advertisedIn,
  type HelloParameters,
  PUBLIC_VERSION,
  type Role,
  wrongNetwork
} from './admission.ts'
import { type HelloStream, helloStreamOf } from './hello-stream.ts'

export const PUBLIC_HELLO_PROTOCOL = '/cairn/hello/2'
/** The longest message: a genesis, and eight addresses. */
const HELLO_BYTES_MAX = GENESIS_BYTES_MAX + 1_024

const message = union(
  {
    opening: struct({
      role: oneOf(['control', 'bulk']),
      network: optional(hex(NETWORK_ID_BYTES)),
      addresses
    }),
    welcome: struct({ genesis: bytes(GENESIS_BYTES_MAX), addresses }),
    refusal: struct({ reason: oneOf(['network', 'unready']), network: optional(hex(NETWORK_ID_BYTES)) })
  },
  { opening: 1, welcome: 2, refusal: 3 }
)
type PublicHello = Decoded<typeof message>
const codec = struct({ version: u16, hello: message })

/**
 * Runs the dialler's side of the handshake.
 * @throws CairnError WRONG_NETWORK, WRONG_VERSION, BUSY, BAD_MESSAGE, TIMEOUT, UNREACHABLE
 */
export async function initiatePublicHandshake(
  stream: Stream,
  role: Role,
  parameters: HelloParameters
): Promise<Admitted> {
  const line = lineOf(stream, parameters)
  const { id } = parameters.credentials
  const sentMs = performance.now()
  await line.send({ type: 'opening', role, network: id, addresses: advertisedIn(parameters.addresses) })
  const welcome = await line.receive('welcome')
  const rttMs = performance.now() - sentMs
  const genesis = decodeGenesis(welcome.genesis, id ?? genesisId(welcome.genesis))
  return { role, network: networkOf(genesis), addresses: welcome.addresses, rttMs }
}

/** Runs the listener's side. `admit` is called before the welcome is sent. @throws CairnError as above */
export async function acceptPublicHandshake(
  stream: Stream,
  parameters: HelloParameters,
  admit: (admitted: Admitted) => void
): Promise<void> {
  const line = lineOf(stream, parameters)
  const opening = await line.receive('opening')
  const { genesis, id } = parameters.credentials
  if (genesis === undefined || id === undefined) {
    await line.send({ type: 'refusal', reason: 'unready', network: undefined })
    throw notJoinedError(parameters.self)
  }
  if (opening.network !== undefined && opening.network !== id) {
    await line.send({ type: 'refusal', reason: 'network', network: id })
    throw wrongNetwork(id, opening.network)
  }
  const { role, addresses } = opening
  admit({ role, network: networkOf(genesis), addresses, rttMs: undefined })
  await line.send({
    type: 'welcome',
    genesis: encodeGenesis(genesis),
    addresses: advertisedIn(parameters.addresses)
  })
}

function lineOf(stream: Stream, parameters: HelloParameters): HelloStream<PublicHello> {
  return helloStreamOf<PublicHello>(stream, parameters, {
    codec,
    version: PUBLIC_VERSION,
    bytesMax: HELLO_BYTES_MAX,
    errorOf: ({ reason, network }) =>
      reason === 'network'
        ? wrongNetwork(parameters.credentials.id, network)
        : notJoinedError(parameters.peer)
  })
}

function notJoinedError(peer: PeerId): CairnError {
  return new CairnError('BUSY', `${peer} has not joined a network itself yet`, { hint: 'try again shortly' })
}
