/**
 * Request-response RPC between nodes on the control connection, dispatched by subject. Streams are reused,
 * because opening one costs a round trip.
 */
import { bytes, CairnError, decode, encode, type PeerId, struct, text } from '@cairn/core'
import type { Connection, Stream } from '@libp2p/interface'
import { lpStream } from '@libp2p/utils'
import { SUBJECT_BYTES_MAX } from '../channels/frame.ts'

export const RPC_PROTOCOL = '/cairn/question/2'
/** Size limit of a request or response, bytes. */
export const MESSAGE_BYTES_MAX = 1024 * 1024
/** Size limit of a frame: the request, its subject and their lengths. */
const FRAME_BYTES_MAX = MESSAGE_BYTES_MAX + 64
/** Concurrent requests per peer, and concurrent handlers in total. Both bound memory. */
export const REQUESTS_PER_PEER_MAX = 16
const SERVING_MAX = 64
/** Timeout for sending a request or response, ms. The handler may take `ANSWER_MS`. */
const SEND_MS = 10_000
/** A vote among slow nodes takes seconds. An estimate. */
const ANSWER_MS = 60_000
/** Idle timeout after which the requester closes a stream, ms. */
const IDLE_MS = 30_000

const request = struct({ subject: text(SUBJECT_BYTES_MAX), content: bytes(MESSAGE_BYTES_MAX) })

export type RpcResponder = (from: PeerId, content: Uint8Array) => Promise<Uint8Array>

export interface Rpc {
  /**
   * Sends a request. Resolves with undefined if the peer does not support the subject.
   * @throws CairnError UNREACHABLE if the peer cannot be reached or does not respond
   */
  ask(peer: PeerId, subject: string, content: Uint8Array): Promise<Uint8Array | undefined>
  /** Serves requests on a stream opened by an admitted peer. */
  answer(peer: PeerId, stream: Stream): Promise<void>
}

interface RpcStream {
  readonly stream: Stream
  readonly frames: ReturnType<typeof lpStream>
  idleTimer?: NodeJS.Timeout
}

export function createRpc(options: {
  /** An admitted control connection. */
  connection(peer: PeerId): Promise<Connection>
  responderOf(subject: string): RpcResponder | undefined
}): Rpc {
  /** Idle streams per connection. */
  const idle = new WeakMap<Connection, RpcStream[]>()
  let serving = 0

  const answerOne = async (
    peer: PeerId,
    { stream, frames }: RpcStream,
    message: Uint8Array
  ): Promise<void> => {
    const { subject, content } = decode(request, message)
    // An empty response means that the subject is unsupported.
    const answer = (await options.responderOf(subject)?.(peer, content)) ?? new Uint8Array()
    await abortAfter(SEND_MS, stream, frames.write(answer))
  }
  return {
    async ask(peer, subject, content) {
      const connection = await options.connection(peer)
      const pool = idle.getOrInsert(connection, [])
      const rpcStream = takeIdleStream(pool) ?? (await openRpcStream(connection, peer))
      const { stream, frames } = rpcStream
      try {
        await abortAfter(SEND_MS, stream, frames.write(encode(request, { subject, content })))
        const answer = (await abortAfter(ANSWER_MS, stream, frames.read())).subarray()
        returnToPool(pool, rpcStream)
        return answer.length === 0 ? undefined : answer
      } catch (cause) {
        stream.abort(cause as Error)
        throw new CairnError('UNREACHABLE', `${peer} did not answer the ${subject} request`, { cause })
      }
    },
    async answer(peer, stream) {
      const rpcStream = withFraming(stream)
      try {
        let request: Uint8Array | undefined = await nextRequest(rpcStream, AbortSignal.timeout(SEND_MS))
        while (request !== undefined) {
          if (serving >= SERVING_MAX) throw new Error('too many concurrent requests')
          serving++
          await answerOne(peer, rpcStream, request).finally(() => serving--)
          // No timeout: streams are few, and an idle one holds no memory.
          request = await nextRequest(rpcStream)
        }
        await stream.close()
      } catch (cause) {
        stream.abort(cause as Error) // the requester falls back
      }
    }
  }
}

/** Unlike `AbortSignal.timeout`, this leaves no timer behind. Every forwarded write takes three. */
function abortAfter<T>(ms: number, stream: Stream, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      const timeout = new CairnError('TIMEOUT', `an RPC stream was silent for ${ms / 1_000} s`)
      stream.abort(timeout)
      reject(timeout)
    }, ms).unref()
    work.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}

const withFraming = (stream: Stream): RpcStream => ({
  stream,
  frames: lpStream(stream, { maxDataLength: FRAME_BYTES_MAX })
})

async function openRpcStream(connection: Connection, peer: PeerId): Promise<RpcStream> {
  try {
    const options = { signal: AbortSignal.timeout(SEND_MS), maxOutboundStreams: REQUESTS_PER_PEER_MAX }
    return withFraming(await connection.newStream(RPC_PROTOCOL, options))
  } catch (cause) {
    throw new CairnError('UNREACHABLE', `lost the connection to ${peer}`, { cause })
  }
}

function takeIdleStream(pool: RpcStream[]): RpcStream | undefined {
  for (let rpcStream = pool.pop(); rpcStream !== undefined; rpcStream = pool.pop()) {
    clearTimeout(rpcStream.idleTimer)
    if (rpcStream.stream.status === 'open') return rpcStream
  }
  return undefined
}

function returnToPool(pool: RpcStream[], rpcStream: RpcStream): void {
  pool.push(rpcStream)
  rpcStream.idleTimer = setTimeout(() => {
    pool.splice(pool.indexOf(rpcStream), 1)
    rpcStream.stream.close().catch((cause) => rpcStream.stream.abort(cause))
  }, IDLE_MS)
  rpcStream.idleTimer.unref()
}

/** Undefined once the other side has closed the stream. */
async function nextRequest(
  { stream, frames }: RpcStream,
  signal?: AbortSignal
): Promise<Uint8Array | undefined> {
  try {
    return (await frames.read(signal && { signal })).subarray()
  } catch (cause) {
    if (stream.remoteWriteStatus === 'closed') return undefined
    throw cause
  }
}
