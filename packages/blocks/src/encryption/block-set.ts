/**
 * The block set of an encrypted tree: a plain directory that lists its ciphertext blocks by hash, so that
 * nodes replicate them like any DAG. It reveals only their number and sizes. It is sharded by hash bits, so
 * a small change alters few directories.
 */
import { CairnError, concat, toHex } from '@cairn/core'
import { type Block, CODECS, cidOf, HASHES } from '../dag/cid.ts'
import type { Link } from '../dag/dag-pb.ts'
import { compareBytes } from '../dag/hamt.ts'
import { encodeDirectory } from '../dag/unixfs.ts'
import type { Root } from '../tree/file.ts'
import { HASH_BYTES, uint32 } from './access.ts'

/**
 * Bits of the hash that select a subdirectory. The top level takes what remains. A changed block rewrites its
 * directory and those above it, at one index row per link, so a wider fan-out writes more rows and a narrower
 * one reads more blocks.
 */
const LEVEL_BITS = 4
/** Mean entries per directory, at most. */
const ENTRIES_MAX = 2 ** LEVEL_BITS
/** A set of up to this many blocks is a single directory. */
const FLAT_MAX = 64
/** Maximum blocks per tree, at 36 bytes of memory each. */
const BLOCKS_MAX = 10_000_000
const RECORD_BYTES = HASH_BYTES + 4
/** Hex digits of the hash in an entry name: enough to be unique within a tree. */
export const NAME_DIGITS = 20
const RAW_CID_PREFIX = Uint8Array.of(1, CODECS.raw, HASHES['sha2-256'], HASH_BYTES)

export interface BlockSet {
  add(hash: Uint8Array, bytes: number): void
  /** Sorted and deduplicated. */
  entries(): readonly Uint8Array[]
}

export function newBlockSet(): BlockSet {
  let records = new Uint8Array(64 * RECORD_BYTES)
  let count = 0
  let sorted: Uint8Array[] | undefined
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
      records.set(uint32(bytes), count * RECORD_BYTES + HASH_BYTES)
      count++
      sorted = undefined
    },
    entries() {
      sorted ??= Array.from({ length: count }, (_, i) =>
        records.subarray(i * RECORD_BYTES, (i + 1) * RECORD_BYTES)
      )
        .sort(compareBytes)
        .filter((entry, i, all) => i === 0 || compareBytes(entry, all[i - 1] as Uint8Array) !== 0)
      return sorted
    }
  }
}

export const hashIn = (entry: Uint8Array): Uint8Array => entry.slice(0, HASH_BYTES)

export function bytesIn(entry: Uint8Array): number {
  return new DataView(entry.buffer, entry.byteOffset).getUint32(HASH_BYTES)
}

/**
 * Like `setBlocks`, with a directory of its own for the few blocks that nearly every update replaces. Each
 * would otherwise rewrite two random directories of the large set. @param index hashes in hexadecimal
 */
export function* splitSetBlocks(
  entries: readonly Uint8Array[],
  index: ReadonlySet<string>
): Generator<Block, Root> {
  if (entries.length <= FLAT_MAX || index.size === 0) return yield* setBlocks(entries)
  const parts = { data: [] as Uint8Array[], index: [] as Uint8Array[] }
  for (const entry of entries) parts[index.has(toHex(hashIn(entry))) ? 'index' : 'data'].push(entry)
  const links: Link[] = []
  let size = 0
  for (const name of ['data', 'index'] as const) {
    const child = yield* setBlocks(parts[name])
    links.push({ name, cid: child.cid.bytes, size: child.dagSize })
    size += child.size
  }
  return yield* directoryOf(links, size)
}

/** Yields the directory's blocks, its root last. @param entries sorted */
export function setBlocks(entries: readonly Uint8Array[]): Generator<Block, Root> {
  let bits = 0
  while (entries.length > FLAT_MAX && entries.length > ENTRIES_MAX * 2 ** bits) bits++
  return directoryBlocks(entries, 0, bits)
}

/** The entries have the same first `shared` bits. Those with the same first `bits` share a directory. */
function* directoryBlocks(
  entries: readonly Uint8Array[],
  shared: number,
  bits: number
): Generator<Block, Root> {
  const links: Link[] = []
  let size = 0
  if (shared === bits) {
    for (const entry of entries) {
      const cid = concat([RAW_CID_PREFIX, hashIn(entry)])
      links.push({ name: toHex(entry.subarray(0, NAME_DIGITS / 2)), cid, size: bytesIn(entry) })
      size += bytesIn(entry)
    }
  } else {
    const step = (bits - shared) % LEVEL_BITS || LEVEL_BITS
    const indexOf = (entry: Uint8Array): number => prefixOf(entry, shared + step) % 2 ** step
    for (let from = 0, to = 0; from < entries.length; from = to) {
      const index = indexOf(entries[from] as Uint8Array)
      while (to < entries.length && indexOf(entries[to] as Uint8Array) === index) to++
      const child = yield* directoryBlocks(entries.slice(from, to), shared + step, bits)
      links.push({ name: toHex(Uint8Array.of(index)), cid: child.cid.bytes, size: child.dagSize })
      size += child.size
    }
  }
  return yield* directoryOf(links, size)
}

function* directoryOf(links: readonly Link[], size: number): Generator<Block, Root> {
  const bytes = encodeDirectory(links)
  const block = { cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }
  yield block
  return { cid: block.cid, size, dagSize: links.reduce((sum, link) => sum + link.size, bytes.length) }
}

function prefixOf(entry: Uint8Array, bits: number): number {
  return new DataView(entry.buffer, entry.byteOffset).getUint32(0) >>> (32 - bits)
}
