/** Bloom filter of the keys in a run's leaf, so that a lookup skips nearly all runs that lack its key. */

/** With these, one absent key in 1,700 passes a filter. */
const BYTES_PER_KEY = 2
const PROBES = 8

/** The start and the stride of a key's probes (double hashing). */
export type KeyHash = readonly [number, number]

export function hashKey(key: string): KeyHash {
  let hash = 0x811c9dc5
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193)
  const start = mixed(hash)
  return [start, mixed(start)]
}

/** The finalizer of murmur3. */
function mixed(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}

function bitAt(filter: Uint8Array, [start, stride]: KeyHash, probe: number): number {
  return ((start + Math.imul(probe, stride)) >>> 0) % (8 * filter.length)
}

export function filterOf(keys: readonly string[]): Uint8Array {
  const filter = new Uint8Array(BYTES_PER_KEY * keys.length)
  for (const hash of keys.map(hashKey)) {
    for (let probe = 0; probe < PROBES; probe++) {
      const bit = bitAt(filter, hash, probe)
      filter[bit >> 3] = (filter[bit >> 3] as number) | (1 << (bit & 7))
    }
  }
  return filter
}

export function mayContain(filter: Uint8Array, hash: KeyHash): boolean {
  for (let probe = 0; probe < PROBES; probe++) {
    const bit = bitAt(filter, hash, probe)
    if (((filter[bit >> 3] as number) & (1 << (bit & 7))) === 0) return false
  }
  return true
}
