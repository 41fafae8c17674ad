/**
 * Control frames, `/cairn/control/1`: one long-lived stream per peer and direction, never on a bulk
 * connection. Delivery is best-effort: a full queue drops the oldest frames, a lost stream loses the newest,
 * and senders retry. A stream per request would cost seven times as much.
 */
import { CairnError, type PeerId } from '@cairn/core'
import type { ByteChannel } from '../channels/channel.ts'
import { createRateLimit, type RateLimit } from './rate-limit.ts'

export const CONTROL_PROTOCOL = '/cairn/control/1'
export const CONTROL_FRAME_BYTES_MAX = 64 * 1024
/**
 * Send queue limits per peer; beyond either, the oldest frames are dropped. An estimate of a few seconds of
 * peak gossip.
 */
const QUEUE_FRAMES_MAX = 256
const QUEUE_BYTES_MAX = 1024 * 1024
/** Factor on the byte limit of the queue in a private network, whose peers are trusted. */
const PRIVATE_QUEUE_FACTOR = 4
/** Factor on the rate limit there: each S3 request may cost a frame. */
const PRIVATE_RATE_FACTOR = 64
/** Frames per write. */
const BATCH_FRAMES_MAX = 32
const LENGTH_BYTES = 4

export interface Control {
  /** Queues a frame; opens the stream if there is none. */
  send(peer: PeerId, bytes: Uint8Array): void
  /** Reads frames from a peer's stream until its end. @throws CairnError BAD_MESSAGE */
  receive(peer: PeerId, channel: ByteChannel): Promise<void>
  /** Number of frames dropped because of a full queue or a missing connection. */
  dropped(): number
}

interface SendQueue {
  queue: Uint8Array[]
  bytes: number
  running: boolean
}

export function createControl(options: {
  open(peer: PeerId): Promise<ByteChannel>
  deliver(peer: PeerId, bytes: Uint8Array): void
  /** Whether all peers have proved the network's secret. */
  isPrivate?(): boolean
}): Control {
  const { isPrivate = () => false } = options
  const sendQueues = new Map<PeerId, SendQueue>()
  const limits = new Map<PeerId, { rateLimit: RateLimit; streams: number }>()
  let dropped = 0

  const dropOldest = (sendQueue: SendQueue): void => {
    sendQueue.bytes -= sendQueue.queue.shift()?.length ?? 0
    dropped++
  }
  const run = async (peer: PeerId, sendQueue: SendQueue): Promise<void> => {
    const channel = await options.open(peer)
    try {
      while (sendQueue.queue.length > 0) {
        const batch = sendQueue.queue.splice(0, BATCH_FRAMES_MAX)
        for (const frame of batch) sendQueue.bytes -= frame.length
        await channel.send(batch.flatMap((frame) => [lengthOf(frame), frame]))
      }
    } catch (cause) {
      // A stuck stream that stays open would swallow all later frames.
      channel.abort(cause as Error)
      throw cause
    }
  }
  const start = (peer: PeerId, sendQueue: SendQueue): void => {
    if (sendQueue.running) return
    sendQueue.running = true
    run(peer, sendQueue)
      .catch(() => {
        // No connection. As with datagrams, the queued frames are lost, and the next frame dials again.
        while (sendQueue.queue.length > 0) dropOldest(sendQueue)
      })
      .finally(() => {
        sendQueue.running = false
        if (sendQueue.queue.length > 0) start(peer, sendQueue)
        else sendQueues.delete(peer)
      })
  }

  return {
    send(peer, bytes) {
      if (bytes.length > CONTROL_FRAME_BYTES_MAX)
        throw new RangeError(`a control frame above ${CONTROL_FRAME_BYTES_MAX / 1024} KiB`)
      const queueBytesMax = QUEUE_BYTES_MAX * (isPrivate() ? PRIVATE_QUEUE_FACTOR : 1)
      const sendQueue = sendQueues.getOrInsert(peer, { queue: [], bytes: 0, running: false })
      sendQueue.queue.push(bytes)
      sendQueue.bytes += bytes.length
      while (sendQueue.queue.length > QUEUE_FRAMES_MAX || sendQueue.bytes > queueBytesMax)
        dropOldest(sendQueue)
      start(peer, sendQueue)
    },
    async receive(peer, channel) {
      const factor = isPrivate() ? PRIVATE_RATE_FACTOR : 1
      const known = limits.get(peer) ?? {
        rateLimit: createRateLimit(() => performance.now(), factor),
        streams: 0
      }
      const next = () => readFrame(channel)
      limits.set(peer, known)
      known.streams++
      try {
        for (let frame = await next(); frame !== undefined; frame = await next()) {
          options.deliver(peer, frame)
          await known.rateLimit.consume(frame.length)
        }
      } finally {
        known.streams--
        if (known.streams === 0) limits.delete(peer)
      }
    },
    dropped: () => dropped
  }
}

/** The next frame, or undefined at the end. @throws CairnError BAD_MESSAGE */
async function readFrame(channel: ByteChannel): Promise<Uint8Array | undefined> {
  const length = new Uint8Array(LENGTH_BYTES)
  if (!(await channel.fill(length, true))) return undefined
  const size = new DataView(length.buffer).getUint32(0)
  if (size > CONTROL_FRAME_BYTES_MAX) {
    throw new CairnError('BAD_MESSAGE', `malformed control frame: ${size} bytes`)
  }
  const frame = new Uint8Array(size)
  await channel.fill(frame)
  return frame
}

function lengthOf(frame: Uint8Array): Uint8Array {
  const length = new Uint8Array(LENGTH_BYTES)
  new DataView(length.buffer).setUint32(0, frame.length)
  return length
}
