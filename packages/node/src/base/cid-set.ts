/**
 * Compact CID set: an open-addressing hash table of 16-byte digest prefixes, about 40 bytes per CID. Two
 * digests with the same prefix would collide; finding such a pair takes 2^64 attempts.
 */
import { CODECS } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'

const DIGEST_WORDS = 4
/** Words per entry: the digest prefix, then 1 if the entry is in use. */
const WORDS = DIGEST_WORDS + 1
const INITIAL_CAPACITY = 16

export interface CidSet {
  has(cid: CID): boolean
  /** Returns true if the CID is new. */
  add(cid: CID): boolean
  readonly size: number
}

export interface CidSetOptions {
  /**
   * Treats the same bytes as different entries when they are a leaf and a node. Needed for visited sets: a
   * file may be a copy of a block with links, and visiting it does not visit their targets.
   */
  byCodec?: boolean
}

export function cidSet({ byCodec = false }: CidSetOptions = {}): CidSet {
  let table = new Uint32Array(INITIAL_CAPACITY * WORDS)
  let size = 0
  const probe = new Uint32Array(DIGEST_WORDS)
  const probeBytes = new Uint8Array(probe.buffer)
  /** The digest prefix, in a buffer that the next call overwrites. */
  const wordsOf = ({ code, multihash: { digest } }: CID): Uint32Array => {
    for (let i = 0; i < probeBytes.length; i++) probeBytes[i] = digest[i] ?? 0
    if (byCodec && code !== CODECS.raw) probeBytes[0] = (probeBytes[0] as number) ^ 1
    return probe
  }
  const grow = (): void => {
    const old = table
    table = new Uint32Array(2 * old.length)
    for (let at = 0; at < old.length; at += WORDS) {
      const words = old.subarray(at, at + WORDS)
      if (words[DIGEST_WORDS] !== 0) table.set(words, offsetOf(table, words))
    }
  }
  return {
    has: (cid) => table[offsetOf(table, wordsOf(cid)) + DIGEST_WORDS] !== 0,
    add(cid) {
      const words = wordsOf(cid)
      const at = offsetOf(table, words)
      if (table[at + DIGEST_WORDS] !== 0) return false
      table.set(words, at)
      table[at + DIGEST_WORDS] = 1
      size++
      if (4 * WORDS * size > 3 * table.length) grow()
      return true
    },
    get size() {
      return size
    }
  }
}

/** The offset of a digest's entry, or of the free entry that linear probing finds for it. */
function offsetOf(table: Uint32Array, words: Uint32Array): number {
  const capacity = table.length / WORDS
  for (let index = (words[0] as number) % capacity; ; index = (index + 1) % capacity) {
    const at = index * WORDS
    if (table[at + DIGEST_WORDS] === 0 || isAt(table, at, words)) return at
  }
}

function isAt(table: Uint32Array, at: number, words: Uint32Array): boolean {
  for (let i = 0; i < DIGEST_WORDS; i++) if (table[at + i] !== words[i]) return false
  return true
}
