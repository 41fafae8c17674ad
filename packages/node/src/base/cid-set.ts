/**
 * Compact CID set: an open-addressing hash table of 16-byte digest prefixes, about 40 bytes per CID. Two
 * digests with the same prefix would collide; finding such a pair takes 2^64 attempts.
 */
import { CODECS } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'

const DIGEST_WORDS = 4
/** Words per entry: the digest prefix, then the CID's number. Numbers start at 1; 0 marks an empty entry. */
const WORDS = DIGEST_WORDS + 1
const FIRST_PLACES = 1_024

export interface CidSet {
  has(cid: CID): boolean
  /** Returns true if the CID is new. */
  add(cid: CID): boolean
  /** The zero-based insertion index of a CID, or -1 if it is absent. */
  indexOf(cid: CID): number
  readonly size: number
}

export interface CidSetOptions {
  /**
   * Treats the same bytes as different entries when they are a leaf and a node. Needed for visited sets: a
   * file may be a copy of a block with links, and visiting it does not visit their targets.
   */
  apart?: boolean
}

export function cidSet({ apart = false }: CidSetOptions = {}): CidSet {
  let table = new Uint32Array(FIRST_PLACES * WORDS)
  let size = 0
  const asked = new Uint32Array(DIGEST_WORDS)
  const askedBytes = new Uint8Array(asked.buffer)
  /** The digest prefix, in a buffer that the next call overwrites. */
  const wordsOf = ({ code, multihash: { digest } }: CID): Uint32Array => {
    for (let i = 0; i < askedBytes.length; i++) askedBytes[i] = digest[i] ?? 0
    if (apart && code !== CODECS.raw) askedBytes[0] = (askedBytes[0] as number) ^ 1
    return asked
  }
  const grow = (): void => {
    const old = table
    table = new Uint32Array(2 * old.length)
    for (let at = 0; at < old.length; at += WORDS) {
      const words = old.subarray(at, at + WORDS)
      if (words[DIGEST_WORDS] !== 0) table.set(words, placeOf(table, words))
    }
  }
  const numberOf = (cid: CID): number => table[placeOf(table, wordsOf(cid)) + DIGEST_WORDS] as number
  return {
    has: (cid) => numberOf(cid) > 0,
    indexOf: (cid) => numberOf(cid) - 1,
    add(cid) {
      const words = wordsOf(cid)
      const at = placeOf(table, words)
      if (table[at + DIGEST_WORDS] !== 0) return false
      table.set(words, at)
      table[at + DIGEST_WORDS] = ++size
      if (4 * WORDS * size > 3 * table.length) grow()
      return true
    },
    get size() {
      return size
    }
  }
}

/** The offset of a digest's entry, or of the free entry that linear probing finds for it. */
function placeOf(table: Uint32Array, words: Uint32Array): number {
  const places = table.length / WORDS
  for (let place = (words[0] as number) % places; ; place = (place + 1) % places) {
    const at = place * WORDS
    if (table[at + DIGEST_WORDS] === 0 || isAt(table, at, words)) return at
  }
}

function isAt(table: Uint32Array, at: number, words: Uint32Array): boolean {
  for (let i = 0; i < DIGEST_WORDS; i++) if (table[at + i] !== words[i]) return false
  return true
}
