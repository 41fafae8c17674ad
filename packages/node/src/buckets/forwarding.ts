/** RPC transport for forwarded batches. Routing and failure detection are in `core/src/buckets`. */
import { promiseTask } from '@cairn/blocks'
import { type BatchTransport, CairnError, type ForwardedBatch, type PeerId } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { MESSAGE_BYTES_MAX } from '../net/rpc.ts'
import type { Shell } from '../shell/shell.ts'
import type { Reply, Request } from './batch.ts'
import { decodeBatch, decodeReply, encodeBatch, encodeReply } from './codec.ts'
import type { ForwardedPayloads } from './forwarded-payloads.ts'

export type ForwardingDeps = Pick<
  Shell,
  'claimer' | 'core' | 'transport' | 'rpcHandlers' | 'usable' | 'nameOf' | 'log'
>

const SUBJECT = 'bucket batch/3'
const PING = Uint8Array.of(0)

export function createBatchTransport(
  shell: ForwardingDeps,
  payloads: ForwardedPayloads,
  serve: (message: ForwardedBatch<Request>) => Promise<Reply>
): BatchTransport<Request> {
  const onBatch = async (from: PeerId, content: Uint8Array) => {
    if (content.length === PING.length) return PING
    const message = decodeBatch(content)
    payloads.onReceived(from, message.batch)
    try {
      shell.usable()
      return encodeReply(await serve(message))
    } catch (error) {
      return encodeReply({ type: 'failed', error: asCairnError(error) })
    }
  }
  // Without a shared key, the batch would change this node's own bucket of that name.
  if (shell.claimer.shared) shell.rpcHandlers.set(SUBJECT, onBatch)
  const call = (peer: PeerId, content: Uint8Array) =>
    shell.transport.call(peer, SUBJECT, content).catch((error: unknown) => {
      if (!CairnError.is(error, 'UNREACHABLE')) shell.log('warn', `${shell.nameOf(peer)}: ${error}`)
      throw error
    })
  return {
    *forward(peer, { name, batch, relay }) {
      const content = encodeBatch(name, batch, relay)
      if (content.length > MESSAGE_BYTES_MAX) return 'unsendable'
      const answer = yield* promiseTask(payloads.whileSending(batch, call(peer, content)))
      return answer === undefined ? 'outdated' : decodeReply(answer)
    },
    *ping(peer) {
      return (yield* promiseTask(call(peer, PING))) === undefined ? 'outdated' : 'reachable'
    }
  }
}
