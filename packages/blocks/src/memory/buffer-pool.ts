/**
 * Reference-counted buffer pool. Fresh memory causes page faults, which cost as much as hashing on virtual
 * machines. Returning a buffer is optional: otherwise it is garbage-collected.
 */

/** A kept buffer that was not needed for so long is dropped. A guess. */
const UNUSED_MS = 5_000

export interface Buffers {
  /** A buffer of exactly this length, with any content. If it is never given back, the collector takes it. */
  take(length: number): Uint8Array
  /** One user of the buffer, or of a part of it, is done. Memory that is not from here is ignored. */
  give(bytes: Uint8Array): void
  /** Adds a user of the buffer, who must give it back too. */
  share(bytes: Uint8Array): void
  /** Whether the bytes lie in a buffer that was taken from here, and is still used. */
  has(bytes: Uint8Array): boolean
}

export interface BuffersOptions {
  /** The lengths of the buffers, ascending. Longer requests get memory of their own. */
  sizes: readonly number[]
  /** Shorter requests get memory of their own too. */
  bytesMin: number
  /** The most bytes that are kept for later use, over all sizes. The rest is left to the collector. */
  keptBytesMax: number
  /** Makes fresh memory, whose content does not matter. */
  make: (length: number) => Uint8Array
}

interface Shelf {
  readonly free: Uint8Array[]
  /** The fewest buffers that lay unused since the last look. Those were not needed. */
  least: number
}

export function createBuffers({ sizes, bytesMin, keptBytesMax, make }: BuffersOptions): Buffers {
  const shelves = new Map<number, Shelf>(sizes.map((size) => [size, { free: [], least: 0 }]))
  /** The number of users of each buffer. Without it, giving one back twice would lend it to two blocks. */
  const lent = new WeakMap<ArrayBufferLike, number>()
  let kept = 0
  let watched = false

  const letGo = (): void => {
    watched = false
    for (const [size, shelf] of shelves) {
      shelf.free.splice(0, shelf.least)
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
      const shelf = shelves.get(size) as Shelf
      const known = shelf.free.pop()
      if (known !== undefined) kept -= size
      shelf.least = Math.min(shelf.least, shelf.free.length)
      const whole = known ?? make(size)
      lent.set(whole.buffer, 1)
      return whole.subarray(0, length)
    },
    give({ buffer }) {
      const others = (lent.get(buffer) ?? 0) - 1
      if (others > 0) lent.set(buffer, others)
      if (others !== 0) return
      lent.delete(buffer)
      const size = buffer.byteLength
      if (kept + size > keptBytesMax) return
      shelves.get(size)?.free.push(new Uint8Array(buffer, 0, size))
      kept += size
      watch()
    },
    share({ buffer }) {
      const users = lent.get(buffer)
      if (users !== undefined) lent.set(buffer, users + 1)
    },
    has: ({ buffer }) => lent.has(buffer)
  }
}
