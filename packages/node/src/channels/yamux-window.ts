/** Batching of Yamux window updates. One update per message would double the packets of small messages. */
import { bytesIn } from '@cairn/core'
import type { StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'

/**
 * Minimum size of a window update. The smallest window is four times as large, so withheld credit never
 * blocks a sender.
 */
export const GRANT_BYTES_LEAST = 64 * 1024
/** Size of a window update frame: version (1), type (1), flags (2), stream id (4) and delta (4). */
const GRANT_FRAME_BYTES = 12
const TYPE_AT = 1
const TYPE_WINDOW_UPDATE = 1
const FLAGS_AT = 2
const STREAM_AT = 4
const BYTES_AT = 8
/** Number of streams with withheld credit above which closed streams are pruned. An estimate. */
const HELD_BACK_MAX = 64

export function withBatchedWindowUpdates(factory: StreamMuxerFactory): StreamMuxerFactory {
  return {
    protocol: factory.protocol,
    createStreamMuxer: (connection) => batchWindowUpdates(factory.createStreamMuxer(connection))
  }
}

/** The internal method of a `@libp2p/yamux` muxer that is patched here. Without it, nothing is batched. */
interface Yamux extends StreamMuxer {
  send(frame: unknown): boolean
}

function batchWindowUpdates(muxer: StreamMuxer): StreamMuxer {
  if (!('send' in muxer) || typeof muxer.send !== 'function') return muxer
  const yamux = muxer as Yamux
  const send = yamux.send.bind(yamux)
  /** Withheld credit in bytes, by stream id. */
  const withheld = new Map<number, number>()
  yamux.send = (frame) => {
    const grant = grantOf(frame)
    if (grant === undefined) return send(frame)
    const stream = grant.getUint32(STREAM_AT)
    const bytes = grant.getUint32(BYTES_AT) + (withheld.get(stream) ?? 0)
    if (bytes < GRANT_BYTES_LEAST) {
      withheld.set(stream, bytes)
      if (withheld.size > HELD_BACK_MAX) forgetClosedStreams(withheld, yamux)
      return true
    }
    withheld.delete(stream)
    grant.setUint32(BYTES_AT, bytes)
    return send(frame)
  }
  return muxer
}

/** Returns the frame if it is a plain window update, without flags. */
function grantOf(frame: unknown): DataView | undefined {
  // Fast path: most frames are buffer lists, which `bytesIn` is slow to reject.
  if ((frame as { byteLength?: unknown }).byteLength !== GRANT_FRAME_BYTES) return undefined
  const bytes = bytesIn(frame)
  if (bytes === undefined) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const isGrant = view.getUint8(TYPE_AT) === TYPE_WINDOW_UPDATE && view.getUint16(FLAGS_AT) === 0
  return isGrant ? view : undefined
}

function forgetClosedStreams(withheld: Map<number, number>, { streams }: StreamMuxer): void {
  const open = new Set(streams.map(({ id }) => id))
  for (const stream of withheld.keys()) if (!open.has(`${stream}`)) withheld.delete(stream)
}
