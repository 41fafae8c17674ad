/**
 * Receive-buffer pool for large responses. Blocks are views into a buffer, which is reused once all are
 * returned, and garbage-collected otherwise.
 */
import { type Buffers, createBuffers } from '@cairn/blocks'

const MIB = 1024 * 1024
/** Headroom for the CIDs in a response, and for the extra page of each encrypted block. */
const SLACK_BYTES = 192 * 1024

/** Smaller responses are not worth a buffer, and larger ones would take too much memory. */
export const RECEIVE_BUFFER_BYTES_MIN = 256 * 1024
export const RECEIVE_BUFFER_BYTES_MAX = 32 * MIB + SLACK_BYTES

const poolOptions = {
  sizes: [1, 2, 4, 8, 16, 32].map((mebibytes) => mebibytes * MIB + SLACK_BYTES),
  bytesMin: RECEIVE_BUFFER_BYTES_MIN,
  keptBytesMax: 64 * MIB
}
const unshared = createBuffers({ ...poolOptions, make: (length) => Buffer.allocUnsafeSlow(length) })

/** Allocated shared memory, including garbage that has not been collected yet. */
let sharedBytes = 0
const collected = new FinalizationRegistry<number>((length) => {
  sharedBytes -= length
})
/** Shared memory, so that workers hash blocks in place. */
const shared = createBuffers({
  ...poolOptions,
  make(length) {
    // V8 does not count shared memory as GC pressure, so it would pile up
    if (sharedBytes + length > poolOptions.keptBytesMax) return Buffer.allocUnsafeSlow(length)
    const memory = new SharedArrayBuffer(length, { maxByteLength: length })
    sharedBytes += length
    collected.register(memory, length)
    return Buffer.from(memory, 0, length)
  }
})

export const receiveBuffers: Buffers & { takeShared: Buffers['take'] } = {
  take: unshared.take,
  /** Takes a buffer in shared memory, or an ordinary one above the limit. */
  takeShared: shared.take,
  give(bytes) {
    unshared.give(bytes)
    shared.give(bytes)
  },
  share(bytes) {
    unshared.share(bytes)
    shared.share(bytes)
  },
  has: (bytes) => unshared.has(bytes) || shared.has(bytes)
}
