/**
 * The process-wide pool of block buffers. They are page-aligned shared memory, so a block is received, hashed
 * in a worker, written with O_DIRECT and sent without a copy.
 */
import { recordGarbage } from '#young'
import { createBuffers } from '../memory/buffer-pool.ts'

/** Smaller blocks get ordinary, unshared memory. */
export const SHARED_BYTES_MIN = 64 * 1024
const PAGE_BYTES = 4_096

export const blockBuffers = createBuffers({
  // the third is Cairn's chunk size with encryption overhead, and the last is the largest block
  sizes: [256 * 1024, 512 * 1024, 1024 * 1024 + PAGE_BYTES, 2 * 1024 * 1024],
  bytesMin: SHARED_BYTES_MIN,
  keptBytesMax: 32 * 1024 * 1024,
  // not from Buffer's pool, where a long-lived block would retain its neighbours
  make: (length) => (length < SHARED_BYTES_MIN ? Buffer.allocUnsafeSlow(length) : paged(length))
})

/** Allocates page-aligned shared memory. Only growable buffers are guaranteed to be aligned. */
export function paged(length: number): Buffer {
  recordGarbage(length) // V8 does not count shared memory as GC pressure, so it would pile up
  return Buffer.from(new SharedArrayBuffer(length, { maxByteLength: length }), 0, length)
}

/** Whether the bytes are whole, aligned pages, as O_DIRECT requires. */
export function isPaged({ buffer, byteOffset, length }: Uint8Array): boolean {
  return isShared(buffer) && byteOffset % PAGE_BYTES === 0 && length % PAGE_BYTES === 0
}

/** Whether hashing threads can see the memory. */
export function isShared(buffer: ArrayBufferLike): buffer is SharedArrayBuffer {
  return (buffer as SharedArrayBuffer).growable === true
}

/**
 * Frees a socket buffer now instead of at the next GC, which keeps allocations cache-hot and avoids full
 * collections. The bytes become unusable. Buffers that may be shared are left alone.
 */
export function freeNow({ buffer, length }: Uint8Array): void {
  if (buffer.byteLength !== length || !('transfer' in buffer)) return
  try {
    ;(buffer as Movable).transfer(0)
  } catch {
    // Node may forbid detaching a buffer that it allocated. The garbage collector then frees it.
  }
}

/** Node's `ArrayBuffer.transfer`, which shared buffers lack. */
interface Movable extends ArrayBuffer {
  transfer(length: number): ArrayBuffer
}
