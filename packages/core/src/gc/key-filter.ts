/**
 * A Bloom filter of block keys, for the blocks that a sweep has reached. A false positive only delays the end
 * of a leaked claim, because each sweep has another seed.
 */
import type { BlockKey } from '../base/block.ts'

/** 16 MiB, of which only the pages in use take memory. Ten million keys give 0.5 % of false positives. */
const BITS = 2 ** 27
const PROBES = 4
const [FIRST_PRIME, SECOND_PRIME] = [0x01000193, 0x5bd1e995]

export interface KeyFilter {
  add(key: BlockKey): void
  /** Never false for a key that was added. */
  mayHave(key: BlockKey): boolean
}

/** @param seed a 32-bit integer */
export function createKeyFilter(seed: number): KeyFilter {
  const bytes = new Uint8Array(BITS / 8)
  return {
    add(key) {
      for (const bit of bitsOf(key, seed)) bytes[bit >>> 3] = (bytes[bit >>> 3] as number) | (1 << (bit & 7))
    },
    mayHave: (key) =>
      bitsOf(key, seed).every((bit) => ((bytes[bit >>> 3] as number) & (1 << (bit & 7))) !== 0)
  }
}

/** Double hashing (Kirsch and Mitzenmacher). The high bits of a product are the well-mixed ones. */
function bitsOf(key: BlockKey, seed: number): number[] {
  let [first, step] = [seed, ~seed]
  for (let i = 0; i < key.length; i++) {
    first = Math.imul(first ^ key.charCodeAt(i), FIRST_PRIME)
    step = Math.imul(step ^ key.charCodeAt(i), SECOND_PRIME)
  }
  const bits: number[] = []
  for (let i = 0; i < PROBES; i++) bits.push(Math.floor((((first + i * step) >>> 0) / 2 ** 32) * BITS))
  return bits
}
