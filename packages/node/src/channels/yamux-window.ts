/** Batching of Yamux window updates. One update per message would double the packets of small messages. */
import { bytesIn } from '@cairn/core'
import type { StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'

/**
 * Granted only once it is so much. The smallest window is four times as large, so a sender never waits for
 * what is held back.
 */
export const GRANT_BYTES_LEAST = 64 * 1024
/**
 * Of a frame that only grants: one byte each of version and type, two of flags, four each of stream and
 * bytes.
 */
const GRANT_FRAME_BYTES = 12
const TYPE_AT = 1
const TYPE_WINDOW_UPDATE = 1
const FLAGS_AT = 2
const STREAM_AT = 4
const BYTES_AT = 8
/** Streams with something held back, before those that are over are forgotten. A guess. */
const HELD_BACK_MAX = 64

export function withBatchedWindowUpdates(factory: StreamMuxerFactory): StreamMuxerFactory {
  return {
    protocol: factory.protocol,
    createStreamMuxer: (connection) => grantRarely(factory.createStreamMuxer(connection))
  }
}

/** What a muxer of `@libp2p/yamux` is, beside what all are. */
interface Yamux extends StreamMuxer {
  send(frame: unknown): boolean
}

function grantRarely(muxer: StreamMuxer): StreamMuxer {
  const yamux = muxer as Yamux
  const send = yamux.send.bind(yamux)
  /** Bytes by stream. */
  const heldBack = new Map<number, number>()
  yamux.send = (frame) => {
    const grant = grantOf(frame)
    if (grant === undefined) return send(frame)
    const stream = grant.getUint32(STREAM_AT)
    const bytes = grant.getUint32(BYTES_AT) + (heldBack.get(stream) ?? 0)
    if (bytes < GRANT_BYTES_LEAST) {
      heldBack.set(stream, bytes)
      if (heldBack.size > HELD_BACK_MAX) forgetOver(heldBack, yamux)
      return true
    }
    heldBack.delete(stream)
    grant.setUint32(BYTES_AT, bytes)
    return send(frame)
  }
  return muxer
}

/** A frame that does nothing but grant; others have flags. */
function grantOf(frame: unknown): DataView | undefined {
  // Most frames are lists of bytes, of which `bytesIn` takes long to say that they are no buffer.
  if ((frame as { byteLength?: unknown }).byteLength !== GRANT_FRAME_BYTES) return undefined
  const bytes = bytesIn(frame)
  if (bytes === undefined) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const isGrant = view.getUint8(TYPE_AT) === TYPE_WINDOW_UPDATE && view.getUint16(FLAGS_AT) === 0
  return isGrant ? view : undefined
}

function forgetOver(heldBack: Map<number, number>, { streams }: StreamMuxer): void {
  const open = new Set(streams.map(({ id }) => id))
  for (const stream of heldBack.keys()) if (!open.has(`${stream}`)) heldBack.delete(stream)
}
