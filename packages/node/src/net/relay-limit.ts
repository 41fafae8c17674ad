/**
 * The request by which a node learns whether a relay passes blocks. A relay at its owner's limit closes a
 * circuit that carries more than gossip and votes, so a node asks before it opens a lane for blocks there.
 */
import { CairnError, decode, encode, optional, type PeerId, text } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import { within } from '../base/within.ts'
import { relayIn } from '../channels/address.ts'
import type { Rpc, RpcResponder } from './rpc.ts'

export const RELAY_LIMIT = 'relay-limit'
const REASON_BYTES_MAX = 200
/** Time for the answer, ms: two round trips on a full line. */
const ANSWER_MS = 3_000

const refusalCodec = optional(text(REASON_BYTES_MAX))

/** Resolves with the reason why a relay passes no blocks now, if it gives one. Never rejects. */
export type RelayRefusal = (relay: PeerId) => Promise<string | undefined>

export function limitResponder(refusal: () => string | undefined): RpcResponder {
  return async () => encode(refusalCodec, refusal())
}

/** Concurrent callers share a request, because many lanes open at once. */
export function createRelayRefusal(ask: Rpc['ask']): RelayRefusal {
  const pending = new Map<PeerId, Promise<string | undefined>>()
  const request = (relay: PeerId) =>
    ask(relay, RELAY_LIMIT, new Uint8Array())
      .then((answer) => answer && decode(refusalCodec, answer)?.replace(/\p{Cc}/gu, ' '))
      .catch(() => undefined) // the relay enforces its limit whether or not it answers
      .finally(() => pending.delete(relay))
  return (relay) => {
    const answer = pending.get(relay) ?? request(relay)
    pending.set(relay, answer)
    return within(ANSWER_MS, answer)
  }
}

/** @throws CairnError UNREACHABLE if the connection is relayed, and its relay passes no blocks now */
export async function checkRelayLimit({ remoteAddr }: Connection, refusalOf: RelayRefusal): Promise<void> {
  const relay = relayIn(remoteAddr)
  const refusal = relay && (await refusalOf(relay))
  if (refusal === undefined) return
  throw new CairnError('UNREACHABLE', `the relay ${relay} passes no blocks: ${refusal}`, {
    hint: 'wait until the limit allows more, or restart the relay with a higher --lend'
  })
}
