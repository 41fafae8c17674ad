/** Wrappers that count a node's messages and signatures. */
import { type Crypto, isGossip, type Message } from '@cairn/core'
import { createStoreCounters } from '@cairn/store'
import type { Counters } from '../api/counters.ts'
import type { PunchOutcome } from '../net/peers.ts'
import type { RpcResponder } from '../net/rpc.ts'
import type { Transport } from '../net/transport-types.ts'

/** Besides gossip, the messages that a timer sends however little has changed. */
const PERIODIC: ReadonlySet<Message['type']> = new Set([
  'compare',
  'compare-sums',
  'agree',
  'ref-compare',
  'ref-mark',
  'ref-marked'
])
/** The control messages that a read or an update of a name waits for an answer to. */
const REQUESTS: ReadonlySet<Message['type']> = new Set(['ref-query', 'ref-check', 'ref-propose', 'ref-push'])

export function createCounters(): Counters {
  const messages = { messagesSent: 0, requestsSent: 0, messageBytesSent: 0, periodicMessagesSent: 0 }
  const punches = { punchesSucceeded: 0, punchesFailed: 0, punchesImpossible: 0 }
  const others = { marks: 0, blocksRescued: 0, signaturesMade: 0, signaturesVerified: 0 }
  return { ...createStoreCounters(), ...messages, ...punches, ...others }
}

/** A copy of the counters, with the bytes of block transfers, which the transport counts. */
export function readCounters(counters: Counters, transport: Pick<Transport, 'flow'>): Counters {
  const { pushedBytes, servedBytes } = transport.flow()
  return { ...counters, messageBytesSent: counters.messageBytesSent + pushedBytes + servedBytes }
}

export function countControlMessage(counters: Counters, message: Message, bytes: number): void {
  if (isGossip(message) || PERIODIC.has(message.type)) counters.periodicMessagesSent++
  else if (REQUESTS.has(message.type)) countRequest(counters, bytes)
  else countMessage(counters, bytes)
}

export function countPunch(counters: Counters, outcome: PunchOutcome): void {
  if (outcome === 'succeeded') counters.punchesSucceeded++
  else if (outcome === 'failed') counters.punchesFailed++
  else counters.punchesImpossible++
}

function countRequest(counters: Counters, bytes = 0): void {
  counters.requestsSent++
  countMessage(counters, bytes)
}

function countMessage(counters: Counters, bytes: number): void {
  counters.messagesSent++
  counters.messageBytesSent += bytes
}

/** Counts RPC requests and block transfers. */
export function countingTransport(transport: Transport, counters: Counters): Transport {
  return {
    ...transport,
    ask(peer, subject, content) {
      countRequest(counters, content.length)
      return transport.ask(peer, subject, content)
    },
    call(peer, subject, content) {
      countRequest(counters, content.length)
      return transport.call(peer, subject, content)
    },
    sendBlocks(...request) {
      countRequest(counters)
      return transport.sendBlocks(...request)
    },
    fetchBlocks(...request) {
      countRequest(counters)
      return transport.fetchBlocks(...request)
    }
  }
}

export function countingResponder(respond: RpcResponder | undefined, counters: Counters) {
  if (respond === undefined) return undefined
  return async (...request: Parameters<RpcResponder>) => {
    const response = await respond(...request)
    countMessage(counters, response.length)
    return response
  }
}

export function countingCrypto(crypto: Crypto, counters: Counters): Crypto {
  return {
    sha256: crypto.sha256,
    sign(bytes) {
      counters.signaturesMade++
      return crypto.sign(bytes)
    },
    verify(peer, bytes, signature) {
      counters.signaturesVerified++
      return crypto.verify(peer, bytes, signature)
    }
  }
}
