/**
 * The block set of an encrypted tree: a plain directory that lists its ciphertext blocks by hash, so that
 * nodes replicate them like any DAG. It reveals only their number and sizes. It is sharded by hash digits, so
 * a small change alters few directories.
 */
import { CairnError, toHex } from '@cairn/core'
import { type Block, CODECS, cidOf, cidOfDigest } from '../dag/cid.ts'
import type { Link } from '../dag/dag-pb.ts'
import { encodeDirectory } from '../dag/unixfs.ts'
import type { Root } from '../tree/file.ts'
import { HASH_BYTES } from './block.ts'

/** Maximum entries per directory. Larger sets are sharded by the next hex digit. */
const ENTRIES_MAX = 1_024
/** Maximum blocks per tree, at 36 bytes of memory each. */
const BLOCKS_MAX = 10_000_000
const RECORD_BYTES = HASH_BYTES + 4
/** Hex digits of the hash in an entry name: enough to be unique within a tree. */
export const NAME_DIGITS = 20

export interface BlockSet {
  add(hash: Uint8Array, bytes: number): void
  /** Sorted and deduplicated. */
  entries(): readonly Uint8Array[]
}

export function newBlockSet(): BlockSet {
  let records = new Uint8Array(64 * RECORD_BYTES)
  let count = 0
  return {
    add(hash, bytes) {
      if (count === BLOCKS_MAX) {
        throw new CairnError('TOO_LARGE', `more than ${BLOCKS_MAX} blocks in one encrypted tree`, {
          hint: 'put its directories one by one'
        })
      }
      if ((count + 1) * RECORD_BYTES > records.length) {
        const grown = new Uint8Array(2 * records.length)
        grown.set(records)
        records = grown
      }
      records.set(hash, count * RECORD_BYTES)
      new DataView(records.buffer).setUint32(count * RECORD_BYTES + HASH_BYTES, bytes)
      count++
    },
    entries() {
      const all = Array.from({ length: count }, (_, i) =>
        records.subarray(i * RECORD_BYTES, (i + 1) * RECORD_BYTES)
      )
      all.sort(compareHashes)
      return all.filter((entry, i) => i === 0 || compareHashes(entry, all[i - 1] as Uint8Array) !== 0)
    }
  }
}

function compareHashes(a: Uint8Array, b: Uint8Array): number {
  for (let i = 0; i < HASH_BYTES; i++) {
    const difference = (a[i] as number) - (b[i] as number)
    if (difference !== 0) return difference
  }
  return 0
}

export const hashIn = (entry: Uint8Array): Uint8Array => entry.slice(0, HASH_BYTES)

export function bytesIn(entry: Uint8Array): number {
  return new DataView(entry.buffer, entry.byteOffset).getUint32(HASH_BYTES)
}

/** Yields the directory's blocks, its root last. @param depth the length of the names' common prefix */
export function* setBlocks(entries: readonly Uint8Array[], depth = 0): Generator<Block, Root> {
  const links: Link[] = []
  let size = 0
  if (entries.length <= ENTRIES_MAX) {
    for (const entry of entries) {
      const hash = hashIn(entry)
      const cid = cidOfDigest(hash, CODECS.raw)
      links.push({ name: toHex(hash).slice(0, NAME_DIGITS), cid: cid.bytes, size: bytesIn(entry) })
      size += bytesIn(entry)
    }
  } else {
    for (let from = 0; from < entries.length; ) {
      const digit = digitOf(entries[from] as Uint8Array, depth)
      let to = from
      while (to < entries.length && digitOf(entries[to] as Uint8Array, depth) === digit) to++
      const below = yield* setBlocks(entries.slice(from, to), depth + 1)
      links.push({ name: digit.toString(16), cid: below.cid.bytes, size: below.dagSize })
      size += below.size
      from = to
    }
  }
  const bytes = encodeDirectory(links)
  const block = { cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }
  yield block
  return { cid: block.cid, size, dagSize: links.reduce((sum, link) => sum + link.size, bytes.length) }
}

function digitOf(entry: Uint8Array, depth: number): number {
  const byte = entry[depth >> 1] as number
  return depth % 2 === 0 ? byte >> 4 : byte & 15
}
