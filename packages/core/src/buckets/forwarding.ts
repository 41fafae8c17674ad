/**
 * Forwarding of batches, with failure detection per link. Gossip reports a node as online while any peer
 * reaches it, so a late reply triggers a ping. A node that misses the ping is bypassed until it answers one.
 */
import type { PeerId } from '../base/block.ts'
import { createLru } from '../base/lru.ts'
import { type Runtime, startTask, suspend, type Task } from '../base/task.ts'
import type { BatchReply, WriteBatch } from './batch.ts'

/** Time without a reply before a ping, and the ping's timeout, ms. A write may wait for both twice. */
const PING_AFTER_MS = 500
const PING_TIMEOUT_MS = 1_000
/** Minimum time between background pings of a bypassed node, ms. */
const PROBE_INTERVAL_MS = 2_000
/** Time for which a node that answers pings but cannot commit is bypassed, ms: the longest vote. */
const DEMOTION_MS = 30_000
const BYPASSED_MAX = 1_024

export interface ForwardedBatch<Request> {
  readonly name: string
  readonly batch: WriteBatch<Request>
  /** The receiver passes the batch on to the leader. */
  readonly relay: boolean
}

/** `outdated`: the node takes no batches at present. All calls throw if the node does not answer. */
export interface BatchTransport<Request> {
  /** `unsendable`: the batch does not fit into a message, so nothing was sent. */
  forward(peer: PeerId, message: ForwardedBatch<Request>): Task<BatchReply | 'outdated' | 'unsendable'>
  ping(peer: PeerId): Task<'reachable' | 'outdated'>
  /** For `slow-leader.ts`. Absent where each node leads only its own buckets. */
  readonly timing?: {
    /** Undefined if the node does not report its commit time. */
    commitMs(peer: PeerId): Task<number | undefined>
    /**
     * Sends a request that the node answers at once, without the padding. Returns the time of its arrival on
     * that node's monotonic clock.
     */
    echo(peer: PeerId, paddingBytes: number): Task<number>
  }
}

/** `silent`: a message may or may not have arrived. */
type LinkState = 'reachable' | 'silent' | 'outdated' | 'demoted'
type Answer = BatchReply | 'silent' | 'outdated' | 'unsendable'

export interface Forwarder<Request> {
  send(peer: PeerId, message: ForwardedBatch<Request>): Task<Answer>
  /** Also probes a bypassed node in the background, if that is due. */
  stateOf(peer: PeerId): LinkState
  demote(peer: PeerId): void
}

export function createForwarder<Request>(
  runtime: Runtime,
  transport: BatchTransport<Request>,
  slackMs = () => 0
): Forwarder<Request> {
  const bypassed = createLru<PeerId, { state: LinkState; probeAtMs: number }>({ max: BYPASSED_MAX })
  const record = (peer: PeerId, state: LinkState): void => {
    const waitMs = state === 'demoted' ? DEMOTION_MS : PROBE_INTERVAL_MS
    if (state === 'reachable') bypassed.delete(peer)
    else bypassed.set(peer, { state, probeAtMs: runtime.nowMs() + waitMs })
  }
  /** Calls `done` once, within the ping's timeout. */
  const ping = (peer: PeerId, done: (state: 'reachable' | 'silent' | 'outdated') => void): void => {
    let isDone = false
    const end: typeof done = (state) => {
      if (isDone) return
      isDone = true
      cancel()
      done(state)
    }
    const cancel = runtime.after(PING_TIMEOUT_MS + slackMs(), () => end('silent'))
    startTask(transport.ping(peer), end, () => end('silent'))
  }
  return {
    send: (peer, message) =>
      suspend((resolve) => {
        let isDone = false
        let cancel: () => void
        const end = (answer: Answer): void => {
          if (isDone) return
          isDone = true
          cancel()
          if (answer !== 'unsendable') record(peer, typeof answer === 'string' ? answer : 'reachable')
          resolve(answer)
        }
        const watch = (state = 'reachable'): void => {
          if (state !== 'reachable') end('silent')
          else if (!isDone) cancel = runtime.after(PING_AFTER_MS, () => ping(peer, watch))
        }
        watch()
        startTask(transport.forward(peer, message), end, () => end('silent'))
      }),
    stateOf(peer) {
      const entry = bypassed.get(peer)
      if (entry !== undefined && runtime.nowMs() >= entry.probeAtMs) {
        entry.probeAtMs = Number.POSITIVE_INFINITY
        ping(peer, (state) => record(peer, state))
      }
      return entry?.state ?? 'reachable'
    },
    demote: (peer) => record(peer, 'demoted')
  }
}
