/**
 * Forwarding RPC for batches, with failure detection per link. Gossip reports a node as online while any peer
 * reaches it, so a late reply triggers a ping. A node that misses the ping is bypassed until it answers one.
 */

import { CairnError, createLru, type PeerId } from '@cairn/core'
import { within } from '../base/within.ts'
import { QUESTION_BYTES_MAX } from '../net/rpc.ts'
import type { Shell } from '../shell/shell.ts'

type ForwardingDeps = Pick<Shell, 'transport' | 'rpcHandlers' | 'nameOf' | 'log'>

/**
 * RPC subject. Nodes of 0.1.0 use another one, whose batches have no stamp and can be replayed. Neither
 * version answers the other's subject, so each commits its own batches.
 */
const SUBJECT = 'bucket batch/2'
const PING = Uint8Array.of(0)
/** Time without a reply before a ping, and the ping's timeout, ms. A write may wait for both twice. */
const PING_AFTER_MS = 500
const PING_TIMEOUT_MS = 1_000
/** Minimum time between background pings of a bypassed node, ms. */
const PROBE_INTERVAL_MS = 2_000
const BYPASSED_MAX = 1_024
export const FORWARD_BYTES_MAX = QUESTION_BYTES_MAX

/** `silent`: the message may or may not have arrived. `outdated`: the node does not know the RPC. */
type Failure = 'silent' | 'outdated'

export interface Forwarder {
  send(peer: PeerId, message: Uint8Array): Promise<Uint8Array | Failure>
  /** Also probes a bypassed node in the background, if that is due. */
  stateOf(peer: PeerId): Failure | 'reachable'
}

export function createForwarder(
  shell: ForwardingDeps,
  serve: (message: Uint8Array) => Promise<Uint8Array>
): Forwarder {
  const bypassed = createLru<PeerId, { why: Failure; probeAtMs: number }>({ max: BYPASSED_MAX })
  shell.rpcHandlers.set(SUBJECT, async (_, message) =>
    message.length === PING.length ? PING : serve(message)
  )

  const note = (peer: PeerId, answer: Uint8Array | Failure): Uint8Array | Failure => {
    if (typeof answer !== 'string') bypassed.delete(peer)
    else bypassed.set(peer, { why: answer, probeAtMs: performance.now() + PROBE_INTERVAL_MS })
    return answer
  }
  const ask = async (peer: PeerId, message: Uint8Array): Promise<Uint8Array | Failure> => {
    try {
      return note(peer, (await shell.transport.ask(peer, SUBJECT, message)) ?? 'outdated')
    } catch (error) {
      if (!CairnError.is(error, 'UNREACHABLE')) shell.log('warn', `${shell.nameOf(peer)}: ${error}`)
      return note(peer, 'silent')
    }
  }
  return {
    async send(peer, message) {
      const reply = ask(peer, message)
      for (;;) {
        const answer = await within(PING_AFTER_MS, reply)
        if (answer !== undefined) return answer
        const sign = await within(PING_TIMEOUT_MS, Promise.race([reply, ask(peer, PING)]))
        if (sign === undefined || sign === 'silent') return note(peer, 'silent')
      }
    },
    stateOf(peer) {
      const entry = bypassed.get(peer)
      if (entry !== undefined && performance.now() >= entry.probeAtMs) {
        entry.probeAtMs = Number.POSITIVE_INFINITY
        void ask(peer, PING)
      }
      return entry?.why ?? 'reachable'
    }
  }
}
