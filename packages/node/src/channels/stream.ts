/**
 * Channel over a libp2p stream, the fallback that is always available. The stream buffers without limit
 * unless `writeBufferLength` is watched: its `drain` event does not guarantee space, and `onDrain` works only
 * once. Only `pause` applies backpressure to the sender.
 */
import type { Stream } from '@libp2p/interface'
import { Uint8ArrayList } from 'uint8arraylist'
import { type ByteChannel, type ChannelLimits, makeChannel, type Wire, type WireEvents } from './channel.ts'

export function streamChannel(stream: Stream, peer: string, limits: ChannelLimits): ByteChannel {
  return makeChannel(peer, limits, (events) => streamWire(stream, events))
}

function streamWire(stream: Stream, events: WireEvents): Wire {
  let writtenBytes = 0
  let isPaused = false
  stream.addEventListener('message', ({ data }) => {
    for (const piece of ArrayBuffer.isView(data) ? [data] : data) events.received(piece)
  })
  stream.addEventListener('end', () => events.onEnd())
  stream.addEventListener('close', (event) => events.closed(event.error))
  if (stream.readableEnded) queueMicrotask(() => events.onEnd())
  // If the connection is already closed, no event will report it.
  if (CLOSED_STATES.includes(stream.status)) queueMicrotask(() => events.closed())

  return {
    get sentBytes() {
      return writtenBytes - stream.writeBufferLength
    },
    async write(chunk, stallMs) {
      if (stream.writeStatus !== 'writable') throw new Error('the stream is not writable')
      for (const part of chunk) writtenBytes += part.length
      // copied, because the lower layers do not signal when they release the bytes
      stream.send(Uint8ArrayList.fromUint8Arrays(chunk.map((part) => new Uint8Array(part))))
      for (let left = stream.writeBufferLength; left > 0; left = stream.writeBufferLength) {
        const hasChanged = await anyEvent(stream, stallMs)
        if (stream.status !== 'open') throw new Error('the stream was closed')
        if (!hasChanged && stream.writeBufferLength >= left) return false
      }
      return true
    },
    pause() {
      isPaused = true
      if (stream.readStatus === 'readable') stream.pause()
    },
    resume() {
      isPaused = false
      if (stream.readStatus !== 'paused') return
      // delivers buffered data synchronously, and undoes a `pause` called during the delivery
      stream.resume()
      if (isPaused) stream.pause()
    },
    end: (limitMs) => stream.close({ signal: AbortSignal.timeout(limitMs) }),
    destroy: (reason) => stream.abort(reason)
  }
}

/** Resolves with true if the stream's write side changed, and with false after `limitMs`. */
function anyEvent(stream: Stream, limitMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const finish = (changed: boolean): void => {
      clearTimeout(timer)
      for (const type of WRITE_EVENTS) stream.removeEventListener(type, onEvent)
      resolve(changed)
    }
    const onEvent = (): void => finish(true)
    const timer = setTimeout(() => finish(false), limitMs)
    for (const type of WRITE_EVENTS) stream.addEventListener(type, onEvent)
  })
}

const CLOSED_STATES: readonly Stream['status'][] = ['closed', 'aborted', 'reset']
const WRITE_EVENTS = ['drain', 'idle', 'close'] as const
