/**
 * Request-response RPC between nodes on the control connection, dispatched by subject. Streams are reused,
 * because opening one costs a round trip.
 */
import { bytes, CairnError, decode, encode, type PeerId, struct, text } from '@cairn/core'
import type { Connection, Stream } from '@libp2p/interface'
import { lpStream } from '@libp2p/utils'

export const RPC_PROTOCOL = '/cairn/question/2'
/** Size limit of a request or response, bytes. */
export const MESSAGE_BYTES_MAX = 1024 * 1024
const SUBJECT_BYTES_MAX = 32
/** Size limit of a frame: the request, its subject and their lengths. */
const FRAME_BYTES_MAX = MESSAGE_BYTES_MAX + 64
/** Concurrent requests per peer, and concurrent handlers in total. Both bound memory. */
export const REQUESTS_PER_PEER_MAX = 16
const ANSWERING_MAX = 64
/** Timeout for sending a request or response, ms. The handler may take `ANSWER_MS`. */
const SEND_MS = 10_000
/** A vote among slow nodes takes seconds. An estimate. */
const ANSWER_MS = 60_000
/** Idle timeout after which the requester closes a stream, ms. */
const UNUSED_MS = 30_000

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

/** A stream with its message framing. */
interface RpcStream {
  readonly stream: Stream
  readonly frames: ReturnType<typeof lpStream>
  unused?: NodeJS.Timeout
}

export function createRpc(options: {
  /** An admitted control connection. */
  connection(peer: PeerId): Promise<Connection>
  /** The handler for a subject, if there is one. */
  answererOf(subject: string): RpcResponder | undefined
}): Rpc {
  /** Idle streams per connection. */
  const unused = new WeakMap<Connection, RpcStream[]>()
  let answering = 0

  const answerOne = async (
    peer: PeerId,
    { stream, frames }: RpcStream,
    message: Uint8Array
  ): Promise<void> => {
    const { subject, content } = decode(request, message)
    // An empty response means that the subject is unsupported.
    const answer = (await options.answererOf(subject)?.(peer, content)) ?? new Uint8Array()
    await abortAfter(SEND_MS, stream, frames.write(answer))
  }
  return {
    async ask(peer, subject, content) {
      const connection = await options.connection(peer)
      const lines = unused.get(connection) ?? []
      unused.set(connection, lines)
      const line = takeIdleStream(lines) ?? (await openRpcStream(connection, peer))
      const { stream, frames } = line
      try {
        await abortAfter(SEND_MS, stream, frames.write(encode(request, { subject, content })))
        const answer = (await abortAfter(ANSWER_MS, stream, frames.read())).subarray()
        returnToPool(lines, line)
        return answer.length === 0 ? undefined : answer
      } catch (cause) {
        stream.abort(cause as Error)
        throw new CairnError('UNREACHABLE', `${peer} did not answer the ${subject} request`, { cause })
      }
    },
    async answer(peer, stream) {
      const line = lineOn(stream)
      try {
        let request: Uint8Array | undefined = await nextRequest(line, AbortSignal.timeout(SEND_MS))
        while (request !== undefined) {
          if (answering >= ANSWERING_MAX) throw new Error('too many concurrent requests')
          answering++
          await answerOne(peer, line, request).finally(() => answering--)
          // No timeout: streams are few, and an idle one holds no memory.
          request = await nextRequest(line)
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
      const late = new CairnError('TIMEOUT', `an RPC stream was silent for ${ms / 1_000} s`)
      stream.abort(late)
      reject(late)
    }, ms).unref()
    work.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}

const lineOn = (stream: Stream): RpcStream => ({
  stream,
  frames: lpStream(stream, { maxDataLength: FRAME_BYTES_MAX })
})

async function openRpcStream(connection: Connection, peer: PeerId): Promise<RpcStream> {
  try {
    const how = { signal: AbortSignal.timeout(SEND_MS), maxOutboundStreams: REQUESTS_PER_PEER_MAX }
    return lineOn(await connection.newStream(RPC_PROTOCOL, how))
  } catch (cause) {
    throw new CairnError('UNREACHABLE', `lost the connection to ${peer}`, { cause })
  }
}

function takeIdleStream(lines: RpcStream[]): RpcStream | undefined {
  for (let line = lines.pop(); line !== undefined; line = lines.pop()) {
    clearTimeout(line.unused)
    if (line.stream.status === 'open') return line
  }
  return undefined
}

/** Keeps a stream for reuse. */
function returnToPool(lines: RpcStream[], line: RpcStream): void {
  lines.push(line)
  line.unused = setTimeout(() => {
    lines.splice(lines.indexOf(line), 1)
    line.stream.close().catch((cause) => line.stream.abort(cause))
  }, UNUSED_MS)
  line.unused.unref()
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
