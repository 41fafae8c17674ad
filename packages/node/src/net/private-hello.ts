/** Messages and refusals of `/cairn/hello/3` (`private-handshake.ts`). */
import {
  CairnError,
  type Decoded,
  type Exclusion,
  evictOldest,
  fixed,
  hex,
  LEDGER_LIMITS,
  ledgerCodec,
  list,
  NETWORK_ID_BYTES,
  NETWORK_SECRET_BYTES,
  oneOf,
  optional,
  type PeerId,
  PROTOCOL_VERSION,
  SHA256_BYTES,
  struct,
  u8,
  u16,
  union
} from '@cairn/core'
import type { Stream } from '@libp2p/interface'
import { termsCodec } from '../home/invite-key.ts'
import {
  addresses,
  type HelloParameters,
  NONCE_BYTES,
  PROOF_BYTES,
  ROLES,
  wrongNetwork,
  wrongSecret
} from './admission.ts'
import { type HelloStream, helloStreamOf } from './hello-stream.ts'

/** A proof of each secret, and of the invite under each. */
const PROOFS_MAX = 2 * (LEDGER_LIMITS.rotations + 1)
/** Size limit of a message from a peer that is not yet trusted, bytes. */
const STRANGER_BYTES_MAX = PROOFS_MAX * PROOF_BYTES + 4_096
/** Refusals that a node remembers. One is enough for its messages. */
const REFUSALS_MAX = 64

const REASONS = [
  ...['version', 'network', 'secret', 'unready'],
  ...['expelled', 'revoked', 'expired', 'used', 'undecided', 'disputed']
] as const
export type Reason = (typeof REASONS)[number]

const network = hex(NETWORK_ID_BYTES)
const nonce = fixed(NONCE_BYTES)
const proofs = list(fixed(PROOF_BYTES), PROOFS_MAX)
const founding = fixed(NETWORK_SECRET_BYTES)

const message = union(
  {
    opening: struct({ role: oneOf(ROLES), network, nonce, terms: optional(termsCodec) }),
    challenge: struct({ nonce, proofs }),
    answer: struct({ proofs, addresses, digest: hex(SHA256_BYTES) }),
    welcome: struct({ replicas: u8, addresses, founding, ledger: optional(ledgerCodec) }),
    refusal: struct({ reason: oneOf(REASONS), network: optional(network) }),
    ledger: struct({ ledger: ledgerCodec })
  },
  { opening: 1, challenge: 2, answer: 3, welcome: 4, refusal: 5, ledger: 6 }
)
type Hello = Decoded<typeof message>
const framed = struct({ version: u16, hello: message })

export interface Line extends Pick<HelloStream<Hello>, 'send' | 'receive'> {
  /** Sends a refusal, and throws this side's error. */
  refuse(reason: Reason, theirNetwork?: string): Promise<never>
  /** Raises the size limit, once the peer is trusted and is waiting for a message. */
  allowLedgers(): void
}

/** The peers that have refused this node as a former member, until they admit it again. */
export type Refusals = Map<PeerId, Exclusion>

export function lineOf(stream: Stream, parameters: HelloParameters & { refusals: Refusals }): Line {
  const { send, receive, limitTo } = helloStreamOf<Hello>(stream, parameters, {
    codec: framed,
    version: parameters.version ?? PROTOCOL_VERSION,
    bytesMax: STRANGER_BYTES_MAX,
    versionRefusal: { type: 'refusal', reason: 'version', network: undefined },
    errorOf({ reason, network }) {
      if (reason === 'expelled' || reason === 'revoked') {
        parameters.refusals.set(parameters.peer, reason)
        evictOldest(parameters.refusals, REFUSALS_MAX)
      }
      return refusedBy(parameters, reason, network)
    }
  })
  return {
    send,
    receive,
    async refuse(reason, theirNetwork) {
      const network = reason === 'network' ? parameters.credentials.id : undefined
      await send({ type: 'refusal', reason, network })
      throw refusalOf(parameters, reason, theirNetwork)
    },
    allowLedgers: () => limitTo(LEDGER_LIMITS.bytes + STRANGER_BYTES_MAX)
  }
}

const NEW_INVITE = 'get a new invite from a node of the network: cairn invite'

/** The error of a former member. `by` is the name or id of the node that refuses it. */
export function exclusionError(by: string, reason: Exclusion): CairnError {
  if (reason === 'expelled') {
    return new CairnError('WRONG_SECRET', `${by} refuses this node: it was expelled from the network`, {
      hint: 'to use this machine again, join with a new invite and an empty data directory'
    })
  }
  const why = 'the network changed its secret without it, so it needs a new invite'
  return new CairnError('WRONG_SECRET', `${by} refuses this node: ${why}`, {
    hint: `run cairn invite on ${by}, and restart this node with cairn join INVITE; it keeps its data`
  })
}

/** The error of the side that was refused. */
function refusedBy(
  parameters: HelloParameters,
  reason: Reason,
  theirNetwork: string | undefined
): CairnError {
  const { peer, credentials } = parameters
  const denied = (text: string, hint = NEW_INVITE) => new CairnError('WRONG_SECRET', text, { hint })
  const busy = (text: string, hint: string) => new CairnError('BUSY', text, { hint })
  switch (reason) {
    case 'version':
      return new CairnError('WRONG_VERSION', `${peer} speaks another version of the protocol`)
    case 'network':
      return wrongNetwork(credentials.id, theirNetwork)
    case 'secret':
      return wrongSecret(peer)
    case 'unready':
      return busy(`${peer} has not joined a network itself yet`, 'try again shortly')
    case 'expelled':
      return exclusionError(peer, reason)
    case 'revoked':
      return credentials.replicas === undefined
        ? denied('the invite was revoked: the network has changed its secret')
        : exclusionError(peer, reason)
    case 'expired':
      return denied('the invite has expired')
    case 'used':
      return denied('the invite was for one node only, and another has used it')
    case 'undecided':
      return busy(
        `${peer} cannot tell whether the single-use invite was used`,
        'try again when most nodes of the network are online'
      )
    case 'disputed':
      return denied(
        `${peer} and this node disagree on which nodes were expelled`,
        'see "A machine is stolen" in the disaster recovery guide'
      )
  }
}

/** The error of the side that refuses, for its log. */
function refusalOf(
  parameters: HelloParameters,
  reason: Reason,
  theirNetwork: string | undefined
): CairnError {
  const refused = (why: string) => new CairnError('WRONG_SECRET', `refused ${parameters.peer}: ${why}`)
  switch (reason) {
    case 'expelled':
      return refused('it was expelled')
    case 'revoked':
      return refused('its secret or invite was revoked')
    case 'unready':
      return new CairnError('BUSY', 'this node has not joined a network yet')
    case 'undecided':
      return new CairnError(
        'BUSY',
        `refused ${parameters.peer} for now: its single-use invite cannot be checked`
      )
    case 'expired':
      return refused('its invite has expired')
    case 'used':
      return refused('its single-use invite was used before')
    default:
      return refusedBy(parameters, reason, theirNetwork)
  }
}
