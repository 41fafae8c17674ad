/** RPC transport for forwarded batches. Routing and failure detection are in `core/src/buckets`. */

import { promiseTask, runTask, systemRuntime } from '@cairn/blocks'
import { freeNow } from '@cairn/blocks/hashing'
import {
  type BatchTransport,
  type BucketLeader,
  CairnError,
  decode,
  encode,
  type PeerId,
  varint
} from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { MESSAGE_BYTES_MAX } from '../net/rpc.ts'
import type { Shell } from '../shell/shell.ts'
import type { Request } from './batch.ts'
import { decodeBatch, decodeReply, encodeBatch, encodeReply } from './codec.ts'
import type { ForwardedPayloads } from './forwarded-payloads.ts'

export type ForwardingDeps = Pick<
  Shell,
  'claimer' | 'core' | 'transport' | 'rpcHandlers' | 'usable' | 'nameOf' | 'log'
>

const SUBJECT = 'bucket batch/3'
const COMMIT_TIME = 'commit time'
const ECHO = 'echo'
const UNSUPPORTED = new Uint8Array()
const PING = Uint8Array.of(0)

export function createBatchTransport(
  shell: ForwardingDeps,
  payloads: ForwardedPayloads,
  leader: () => Pick<BucketLeader<Request>, 'serve' | 'declines' | 'commitMs'>
): BatchTransport<Request> {
  const onBatch = async (from: PeerId, content: Uint8Array) => {
    if (leader().declines()) return UNSUPPORTED
    if (content.length === PING.length) return PING
    const message = decodeBatch(content)
    payloads.onReceived(from, message.batch)
    try {
      shell.usable()
      return encodeReply(await runTask(leader().serve(message)))
    } catch (error) {
      return encodeReply({ type: 'failed', error: asCairnError(error) })
    }
  }
  // Without a shared key, the batch would change this node's own bucket of that name.
  if (shell.claimer.shared) {
    shell.rpcHandlers.set(SUBJECT, onBatch)
    shell.rpcHandlers.set(COMMIT_TIME, async () => encode(varint, await runTask(leader().commitMs())))
    shell.rpcHandlers.set(ECHO, async () => encode(varint, Math.ceil(systemRuntime.nowMs())))
  }
  const call = (peer: PeerId, content: Uint8Array) =>
    shell.transport.call(peer, SUBJECT, content).catch((error: unknown) => {
      if (!CairnError.is(error, 'UNREACHABLE')) shell.log('warn', `${shell.nameOf(peer)}: ${error}`)
      throw error
    })
  const timing = {
    *commitMs(peer: PeerId) {
      const answer = yield* promiseTask(shell.transport.call(peer, COMMIT_TIME, PING))
      return answer && decode(varint, answer)
    },
    *echo(peer: PeerId, paddingBytes: number) {
      const request = new Uint8Array(PING.length + paddingBytes)
      const answer = yield* promiseTask(shell.transport.call(peer, ECHO, request))
      if (answer === undefined) throw new CairnError('UNREACHABLE', `${shell.nameOf(peer)} is still starting`)
      return decode(varint, answer)
    }
  }
  return {
    *forward(peer, { name, batch, relay }) {
      const content = encodeBatch(name, batch, relay)
      if (content.length > MESSAGE_BYTES_MAX) return 'unsendable'
      const answer = yield* promiseTask(payloads.whileSending(batch, call(peer, content)))
      freeNow(content)
      return answer === undefined ? 'outdated' : decodeReply(answer)
    },
    ...(shell.claimer.shared && { timing }),
    *ping(peer) {
      return (yield* promiseTask(call(peer, PING))) === undefined ? 'outdated' : 'reachable'
    }
  }
}
