/**
 * Reference-counted buffer pool. Fresh memory causes page faults, which cost as much as hashing on virtual
 * machines. Returning a buffer is optional: otherwise it is garbage-collected.
 */

/** A pooled buffer that stays unused for this long is dropped. An estimate. */
const UNUSED_MS = 5_000

export interface Buffers {
  /** An uninitialized buffer of exactly this length. If it is never returned, it is garbage-collected. */
  take(length: number): Uint8Array
  /** Releases one reference to the buffer that contains these bytes. Ignores foreign memory. */
  give(bytes: Uint8Array): void
  /** Adds a reference, which must also be released. */
  share(bytes: Uint8Array): void
  /** Whether the bytes are in a buffer that is currently on loan from this pool. */
  has(bytes: Uint8Array): boolean
}

export interface BuffersOptions {
  /** The size classes, ascending. Larger requests are allocated outside the pool. */
  sizes: readonly number[]
  /** Smaller requests are also allocated outside the pool. */
  bytesMin: number
  /** Limit on idle pooled bytes across all sizes. The excess is garbage-collected. */
  keptBytesMax: number
  /** Allocates memory, which need not be zeroed. */
  make: (length: number) => Uint8Array
}

interface FreeList {
  readonly free: Uint8Array[]
  /**
   * Dropped buffers, which are reused until they are collected. V8 does not count shared memory and collects
   * it late, so allocating anew for each burst would pile it up. No longer than the peak of loans.
   */
  readonly dropped: WeakRef<ArrayBufferLike>[]
  /** Low-water mark of the free list since the last trim. */
  least: number
}

function uncollected({ dropped }: FreeList, size: number): Uint8Array | undefined {
  while (dropped.length > 0) {
    const buffer = dropped.pop()?.deref()
    if (buffer !== undefined) return new Uint8Array(buffer, 0, size)
  }
  return undefined
}

export function createBuffers({ sizes, bytesMin, keptBytesMax, make }: BuffersOptions): Buffers {
  const shelves = new Map<number, FreeList>(sizes.map((size) => [size, { free: [], dropped: [], least: 0 }]))
  /** Reference counts. They keep a double release from lending one buffer to two blocks. */
  const borrowed = new WeakMap<ArrayBufferLike, number>()
  let kept = 0
  let watched = false

  const letGo = (): void => {
    watched = false
    for (const [size, shelf] of shelves) {
      for (const { buffer } of shelf.free.splice(0, shelf.least)) shelf.dropped.push(new WeakRef(buffer))
      kept -= shelf.least * size
      shelf.least = shelf.free.length
    }
    if (kept > 0) watch()
  }
  const watch = (): void => {
    if (watched) return
    watched = true
    setTimeout(letGo, UNUSED_MS).unref()
  }
  return {
    take(length) {
      const size = length < bytesMin ? undefined : sizes.find((one) => length <= one)
      if (size === undefined) return make(length)
      const shelf = shelves.get(size) as FreeList
      const known = shelf.free.pop()
      if (known !== undefined) kept -= size
      shelf.least = Math.min(shelf.least, shelf.free.length)
      const buffer = known ?? uncollected(shelf, size) ?? make(size)
      borrowed.set(buffer.buffer, 1)
      return buffer.subarray(0, length)
    },
    give({ buffer }) {
      const others = (borrowed.get(buffer) ?? 0) - 1
      if (others > 0) borrowed.set(buffer, others)
      if (others !== 0) return
      borrowed.delete(buffer)
      const size = buffer.byteLength
      if (kept + size > keptBytesMax) return void shelves.get(size)?.dropped.push(new WeakRef(buffer))
      shelves.get(size)?.free.push(new Uint8Array(buffer, 0, size))
      kept += size
      watch()
    },
    share({ buffer }) {
      const users = borrowed.get(buffer)
      if (users !== undefined) borrowed.set(buffer, users + 1)
    },
    has: ({ buffer }) => borrowed.has(buffer)
  }
}
