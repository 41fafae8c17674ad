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
  lowWater: number
}

function uncollected({ dropped }: FreeList, size: number): Uint8Array | undefined {
  while (dropped.length > 0) {
    const buffer = dropped.pop()?.deref()
    if (buffer !== undefined) return new Uint8Array(buffer, 0, size)
  }
  return undefined
}

export function createBuffers({ sizes, bytesMin, keptBytesMax, make }: BuffersOptions): Buffers {
  const freeLists = new Map<number, FreeList>(
    sizes.map((size) => [size, { free: [], dropped: [], lowWater: 0 }])
  )
  /** Reference counts. They keep a double release from lending one buffer to two blocks. */
  const refCounts = new WeakMap<ArrayBufferLike, number>()
  let pooledBytes = 0
  let isTrimScheduled = false

  const trim = (): void => {
    isTrimScheduled = false
    for (const [size, freeList] of freeLists) {
      for (const { buffer } of freeList.free.splice(0, freeList.lowWater))
        freeList.dropped.push(new WeakRef(buffer))
      pooledBytes -= freeList.lowWater * size
      freeList.lowWater = freeList.free.length
    }
    if (pooledBytes > 0) scheduleTrim()
  }
  const scheduleTrim = (): void => {
    if (isTrimScheduled) return
    isTrimScheduled = true
    setTimeout(trim, UNUSED_MS).unref()
  }
  return {
    take(length) {
      const size = length < bytesMin ? undefined : sizes.find((one) => length <= one)
      if (size === undefined) return make(length)
      const freeList = freeLists.get(size) as FreeList
      const known = freeList.free.pop()
      if (known !== undefined) pooledBytes -= size
      freeList.lowWater = Math.min(freeList.lowWater, freeList.free.length)
      const buffer = known ?? uncollected(freeList, size) ?? make(size)
      refCounts.set(buffer.buffer, 1)
      return buffer.subarray(0, length)
    },
    give({ buffer }) {
      const others = (refCounts.get(buffer) ?? 0) - 1
      if (others > 0) refCounts.set(buffer, others)
      if (others !== 0) return
      refCounts.delete(buffer)
      const size = buffer.byteLength
      if (pooledBytes + size > keptBytesMax)
        return void freeLists.get(size)?.dropped.push(new WeakRef(buffer))
      freeLists.get(size)?.free.push(new Uint8Array(buffer, 0, size))
      pooledBytes += size
      scheduleTrim()
    },
    share({ buffer }) {
      const users = refCounts.get(buffer)
      if (users !== undefined) refCounts.set(buffer, users + 1)
    },
    has: ({ buffer }) => refCounts.has(buffer)
  }
}
