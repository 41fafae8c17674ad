/**
 * An index of records that lie outside the heap, by a hash of their keys. It stores no key, so an entry takes
 * about 40 bytes, and the caller tells the records of equal hashes apart. Collisions use linear probing.
 */

/** V8 stores smaller integers without a heap object. */
const HASH_MASK = 2 ** 30 - 1

export interface HashIndex {
  add(hash: number, position: number): void
  /** The first result of `read` for a position that may have this hash. */
  find<T>(hash: number, read: (position: number) => T | undefined): T | undefined
  positions(): Iterable<number>
  size(): number
}

export function createHashIndex(): HashIndex {
  const positions = new Map<number, number>()
  return {
    add(hash, position) {
      let slot = hash & HASH_MASK
      while (positions.has(slot)) slot++
      positions.set(slot, position)
    },
    find(hash, read) {
      for (let slot = hash & HASH_MASK; ; slot++) {
        const position = positions.get(slot)
        if (position === undefined) return undefined
        const found = read(position)
        if (found !== undefined) return found
      }
    },
    positions: () => positions.values(),
    size: () => positions.size
  }
}
