/**
 * The skeleton of all handshakes: framing, versions, refusals and the check of the network id. Each kind of
 * network supplies its messages and the steps after the dialler's opening. Every message starts with the
 * version, so that any version can report a mismatch.
 */
import {
  CairnError,
  type Codec,
  decode,
  encode,
  hex,
  list,
  NETWORK_ID_BYTES,
  oneOf,
  optional,
  type PeerId,
  struct,
  text,
  u16
} from '@cairn/core'
import type { Stream } from '@libp2p/interface'
import { lpStream } from '@libp2p/utils'
import { type Credentials, completeNetwork, type Network } from '../home/network.ts'
import { outdatedPeer, type Reason, refusalReceived, refusalSent, wrongVersion } from './handshake-errors.ts'

export const NONCE_BYTES = 32
export const PROOF_BYTES = 32
const ADDRESSES_MAX = 8
const ADDRESS_BYTES_MAX = 100
/** Higher than the version of every handshake, so that an older node asks its operator to update. */
const UPDATE_REQUIRED_VERSION = 1_002

/** The role of a connection. Separate connections keep control messages from queueing behind bulk data. */
export const ROLES = ['control', 'bulk'] as const
export type Role = (typeof ROLES)[number]

export const networkCodec = hex(NETWORK_ID_BYTES)
export const addressesCodec = list(text(ADDRESS_BYTES_MAX), ADDRESSES_MAX)
/** @param reasons their order is part of the wire format */
export const refusalCodec = <const R extends Reason>(reasons: readonly R[]) =>
  struct({ reason: oneOf(reasons), network: optional(networkCodec) })

type Opening = { type: 'opening'; role: Role; network: string | undefined }
type Refusal = { type: 'refusal'; reason: Reason; network: string | undefined }
type Typed = { type: string }

export interface HandshakeContext {
  self: PeerId
  peer: PeerId
  credentials: Credentials
  /** This node's addresses, without `/p2p`. */
  addresses: string[]
  /** Set if the peer's gossip has shown a Cairn version that is too old. */
  outdated?: CairnError | undefined
  signal: AbortSignal
}

/** One side of a handshake in progress. */
export interface Exchange<M extends Typed> extends HandshakeContext {
  send(message: M): Promise<void>
  /** @throws CairnError if the peer refuses, or sends another message */
  receive<T extends M['type']>(type: T): Promise<Extract<M, { type: T }>>
  /** Sends a refusal, and throws this side's error. */
  refuse(reason: Reason, theirNetwork?: string): Promise<never>
  /** Asks the peer to update, and throws the error: by default, that for an unknown release. */
  refuseOutdated(error?: CairnError): Promise<never>
  /** Changes the size limit of messages. The peer must be waiting for one. */
  limitTo(bytesMax: number): void
}

/** What a handshake has learned. `addresses` are those that the peer advertises. */
type Result = { network: Network; addresses: string[] }

/** `rttMs` is the fastest round trip, if this side waited for a reply. */
export type Admitted = Result & { role: Role; rttMs: number | undefined }

export interface HandshakeSteps<M extends Typed> {
  protocol: string
  version: number
  messages: Codec<M>
  /** Size limit of a message, bytes. */
  bytesMax: number
  dial(exchange: Exchange<M>, role: Role): Promise<Result>
  /** Must call `admit` before its last message, so that the peer's next stream is not refused. */
  listen(
    exchange: Exchange<M>,
    opening: Extract<M, { type: 'opening' }>,
    own: { network: Network; admit(addresses: string[]): void }
  ): Promise<void>
  onRefusal?(peer: PeerId, reason: Reason): void
}

/** Both sides throw WRONG_NETWORK, WRONG_SECRET, WRONG_VERSION, BUSY, BAD_MESSAGE, TIMEOUT or UNREACHABLE. */
export interface Handshake {
  readonly protocol: string
  initiate(stream: Stream, context: HandshakeContext, role: Role): Promise<Admitted>
  accept(stream: Stream, context: HandshakeContext, admit: (admitted: Admitted) => void): Promise<void>
}

export function defineHandshake<M extends Typed>(steps: HandshakeSteps<M>): Handshake {
  return {
    protocol: steps.protocol,
    async initiate(stream, context, role) {
      const exchange = createExchange(stream, context, steps)
      return { ...(await steps.dial(exchange, role)), role, rttMs: exchange.rttMs() }
    },
    async accept(stream, context, admit) {
      const exchange = createExchange(stream, context, steps)
      const opening = (await exchange.receive('opening')) as Extract<M, { type: 'opening' }> & Opening
      const network = completeNetwork(context.credentials)
      if (network === undefined) return exchange.refuse('unready')
      if ((opening.network ?? network.id) !== network.id) return exchange.refuse('network', opening.network)
      if (context.outdated !== undefined) return exchange.refuseOutdated(context.outdated)
      await steps.listen(exchange, opening, {
        network,
        admit: (addresses) => admit({ network, addresses, role: opening.role, rttMs: exchange.rttMs() })
      })
    }
  }
}

function createExchange<M extends Typed>(
  stream: Stream,
  context: HandshakeContext,
  { version, messages, bytesMax, onRefusal }: HandshakeSteps<M>
): Exchange<M> & { rttMs(): number | undefined } {
  const { peer, signal } = context
  const codec = struct({ version: u16, message: messages })
  const limits = (bytes: number) => ({ maxDataLength: bytes, maxBufferSize: 2 * bytes })
  let frames = lpStream(stream, limits(bytesMax))
  let sentMs: number | undefined
  let rttMs: number | undefined
  /** libp2p rejects with many kinds of error, which all mean that the peer is silent or gone. */
  const fail = (cause: unknown): never => {
    if (signal.aborted) throw new CairnError('TIMEOUT', `${peer} did not answer in time`, { cause })
    throw new CairnError('UNREACHABLE', `${peer} closed the connection at once`, { cause })
  }
  const send = (message: M | Refusal, announced = version): Promise<void> => {
    sentMs = performance.now()
    return frames.write(encode(codec, { version: announced, message: message as M }), { signal }).catch(fail)
  }
  const sendVersion = (announced: number) =>
    send({ type: 'refusal', reason: 'version', network: undefined }, announced)
  return {
    ...context,
    addresses: context.addresses.filter(({ length }) => length <= ADDRESS_BYTES_MAX).slice(0, ADDRESSES_MAX),
    send,
    async receive(type) {
      const bytes = (await frames.read({ signal }).catch(fail)).subarray()
      if (sentMs !== undefined)
        rttMs = Math.min(performance.now() - sentMs, rttMs ?? Number.POSITIVE_INFINITY)
      const theirs = decode(u16, bytes.subarray(0, 2))
      if (theirs !== version) {
        if (type === 'opening') await sendVersion(version)
        throw wrongVersion(peer, theirs, version)
      }
      const { message } = decode(codec, bytes)
      if (message.type === type) return message as Extract<M, { type: typeof type }>
      if (message.type !== 'refusal') {
        throw new CairnError('BAD_MESSAGE', `${peer} sent "${message.type}" where "${type}" was expected`)
      }
      const { reason, network } = message as Typed as Refusal
      onRefusal?.(peer, reason)
      throw refusalReceived(context, reason, network)
    },
    async refuse(reason, theirNetwork) {
      const network = reason === 'network' ? context.credentials.id : undefined
      await send({ type: 'refusal', reason, network })
      throw refusalSent(context, reason, theirNetwork)
    },
    async refuseOutdated(error = outdatedPeer(peer)) {
      await sendVersion(UPDATE_REQUIRED_VERSION)
      throw error
    },
    limitTo(bytes) {
      frames = lpStream(frames.unwrap(), limits(bytes))
    },
    rttMs: () => rttMs
  }
}
