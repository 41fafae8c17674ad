/**
 * UnixFS import of files by the `unixfs-v1-2025` profile (IPIP-0499), so CIDs match Kubo's and Helia's:
 * fixed-size raw leaves under a balanced tree. Memory is one chunk plus one node per level.
 */

import { BLOCK_BYTES_MAX, pieceBytes } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { type Block, type CodecName, cidOf, type HashName } from '../dag/cid.ts'
import type { Link } from '../dag/dag-pb.ts'
import { encodeFile, encodeFileOfCiphertext } from '../dag/unixfs.ts'
import type { Digests } from '../digests/digests.ts'
import { copyInto } from '../memory/copy.ts'

/** The length of a chunk in IPIP-0499, bytes. */
export const CHUNK_BYTES = 1024 * 1024
/** The number of links in a node in IPIP-0499. */
export const LINKS_PER_NODE = 1024

/** The boundaries of a file's leaves and nodes, in place of the profile's. */
export interface Chunker {
  /** A chunk is valid only until the next is requested. An empty source gives one empty chunk. */
  chunks(source: ByteSource): AsyncIterable<Uint8Array>
  /** Whether a node with this many links ends. @param last the CID and file bytes of its last child */
  endsNode(links: number, last: { cid: Uint8Array; size: number }): boolean
}

export interface WriteOptions {
  /** The hash that names every block. The profile has sha2-256. */
  hash?: HashName
  /** The number of the file's bytes in each leaf. The profile has 1 MiB. */
  chunkBytes?: number
  /** The number of links in each node of a file. The profile has 1,024. */
  linksPerNode?: number
  /** Overrides `chunkBytes` and `linksPerNode`. */
  chunker?: Chunker | undefined
  /** Overrides leaf creation, ignoring `hash` and `chunkBytes`, unless it returns undefined. */
  leaves?: ((source: ByteSource, chunker?: Chunker) => AsyncIterable<Block> | undefined) | undefined
}

export interface Root {
  readonly cid: CID
  /** The bytes of the file, or of all files below the directory. */
  readonly size: number
  /** UnixFS's cumulative size: the bytes of all blocks, each counted once per link. */
  readonly dagSize: number
}

export type ByteSource = AsyncIterable<Uint8Array> | Iterable<Uint8Array> | SmallSource

/** Content that can be read synchronously if it is small. */
export interface SmallSource extends AsyncIterable<Uint8Array> {
  /** The whole content if it fits a chunk, or undefined if it must be iterated. Valid until the next read. */
  readSmall(): Uint8Array | undefined
}

/** Small content that has been read and hashed already. */
export interface HashedSource extends SmallSource {
  readonly digests: Digests
}

export const isHashed = (source: ByteSource): source is HashedSource => 'digests' in source

/**
 * Yields the blocks of a file, children before parents and the root last. A piece of `source` must not change
 * until the next is requested. Whole chunks are not copied, so a block's bytes are valid only until the next
 * block is requested.
 */
export function fileBlocks(source: ByteSource, options: WriteOptions = {}): AsyncGenerator<Block, Root> {
  const { hash = 'sha2-256', chunkBytes = CHUNK_BYTES, chunker } = options
  if (!(chunkBytes >= 1 && chunkBytes <= BLOCK_BYTES_MAX)) throw new RangeError(`chunkBytes: ${chunkBytes}`)
  const split = chunker?.chunks ?? chunks(chunkBytes)
  return fileOver(options.leaves?.(source, chunker) ?? leaves(hash)(split(source)), options)
}

/** Like `fileBlocks`, for leaves that the caller has built from `chunks`. */
export function fileOver(
  leaves: AsyncIterable<Block>,
  options: Pick<WriteOptions, 'hash' | 'linksPerNode' | 'chunker'> = {}
): AsyncGenerator<Block, Root> {
  const { hash = 'sha2-256', linksPerNode = LINKS_PER_NODE, chunker } = options
  if (!(linksPerNode >= 2)) throw new RangeError(`linksPerNode: ${linksPerNode}`)
  return balanced(chunker?.endsNode ?? ((links) => links === linksPerNode), hash)(leaves)
}

/**
 * Like `fileOver`, for leaves that are each `overheadBytes` longer than their plaintext. Even a single leaf
 * gets a node, whose sizes make a reader without decryption fail instead of returning ciphertext.
 */
export function fileOverCiphertext(
  leaves: AsyncIterable<Block>,
  overheadBytes: number
): AsyncGenerator<Block, Root> {
  return balanced((links) => links === LINKS_PER_NODE, 'sha2-256', overheadBytes)(leaves)
}

/** Allocates uninitialized memory of exactly this length. */
type Memory = (length: number) => Uint8Array

/**
 * Splits a source into chunks of exactly `bytes`, except the last. An empty source gives one empty chunk.
 * With `memory`, full chunks are copied there; otherwise a contiguous chunk is not copied.
 */
export function chunks(bytes: number, memory?: Memory): (source: ByteSource) => AsyncGenerator<Uint8Array> {
  return async function* (source) {
    let part: Uint8Array = new Uint8Array(0) // a copy, since the piece may be overwritten
    let filled = 0
    let none = true
    for await (const chunk of source) {
      let piece = pieceBytes(chunk)
      while (filled + piece.length >= bytes) {
        const slice = piece.subarray(0, bytes - filled)
        yield filled === 0 && memory === undefined
          ? slice
          : appendTo({ part, length: filled }, slice, { bytes, memory })
        none = false
        filled = 0
        piece = piece.subarray(slice.length)
      }
      if (piece.length === 0) continue
      // The first bytes may be the whole file, so do not allocate a full chunk yet.
      const isSmall = filled === 0 && (none || memory === undefined)
      part = isSmall ? new Uint8Array(piece) : appendTo({ part, length: filled }, piece, { bytes, memory })
      filled += piece.length
    }
    if (filled > 0 || none) yield part.subarray(0, filled)
  }
}

/** Appends `more` to the first `have` bytes of the part, growing it to a full chunk. */
function appendTo(
  { part, length: filled }: { part: Uint8Array; length: number },
  more: Uint8Array,
  { bytes, memory = (length) => new Uint8Array(length) }: { bytes: number; memory: Memory | undefined }
): Uint8Array {
  let chunk = part
  if (filled === 0 || part.length < bytes) {
    chunk = memory(bytes)
    chunk.set(part.subarray(0, filled))
  }
  copyInto(chunk, more, filled)
  return chunk
}

export function leaves(hash: HashName): (source: AsyncIterable<Uint8Array>) => AsyncGenerator<Block> {
  return async function* (source) {
    let start = 0
    for await (const bytes of source) {
      yield { ...makeBlock(bytes, 'raw', hash), start }
      start += bytes.length
    }
  }
}

export function makeBlock(bytes: Uint8Array, codec: CodecName, hash: HashName): Block {
  return { cid: cidOf(bytes, { hash, codec }), bytes }
}

/** A finished subtree of the file: a leaf or an interior node. */
interface Part {
  readonly link: Link
  readonly size: number
}

/**
 * Builds a balanced tree while passing the leaves through. At the end, the remainder of each level gets its
 * own node, even for a single link, until one root is left.
 */
function balanced(
  endsNode: Chunker['endsNode'],
  hash: HashName,
  overheadBytes = 0
): (source: AsyncIterable<Block>) => AsyncGenerator<Block, Root> {
  const isCiphertext = (level: number): boolean => level === 0 && overheadBytes > 0
  return async function* (source) {
    const levels: Part[][] = [[]]
    for await (const block of source) {
      yield block
      const { length } = block.bytes
      yield* add(levels, 0, {
        link: { name: '', cid: block.cid.bytes, size: length },
        size: length - overheadBytes
      })
    }
    for (let level = 0; ; level++) {
      const parts = levels[level] as Part[]
      const only = parts[0] as Part
      if (level === levels.length - 1 && parts.length === 1 && !isCiphertext(level)) return rootOf(only)
      if (parts.length > 0) yield* reduce(levels, level)
    }
  }

  function* add(levels: Part[][], level: number, part: Part): Generator<Block> {
    levels[level] ??= []
    const parts = levels[level] as Part[]
    parts.push(part)
    if (endsNode(parts.length, { cid: part.link.cid, size: part.size })) yield* reduce(levels, level)
  }

  function* reduce(levels: Part[][], level: number): Generator<Block> {
    const encode = isCiphertext(level) ? encodeFileOfCiphertext : encodeFile
    const { block, part } = parentOf(levels[level] as Part[], hash, encode)
    levels[level] = []
    yield block
    yield* add(levels, level + 1, part)
  }
}

/** Makes the node above these parts. */
function parentOf(parts: readonly Part[], hash: HashName, encode = encodeFile): { block: Block; part: Part } {
  const links = parts.map(({ link }) => link)
  const sizes = parts.map(({ size }) => size)
  const block = makeBlock(encode(links, sizes), 'dag-pb', hash)
  const dagSize = links.reduce((sum, link) => sum + link.size, block.bytes.length)
  const size = sizes.reduce((sum, part) => sum + part, 0)
  return { block, part: { link: { name: '', cid: block.cid.bytes, size: dagSize }, size } }
}

/** Joins whole files into one, in order. Only the nodes above them are new. */
export function joinFiles(
  files: readonly Pick<Root, 'cid' | 'size'>[],
  { hash = 'sha2-256', linksPerNode = LINKS_PER_NODE }: Pick<WriteOptions, 'hash' | 'linksPerNode'> = {}
): { blocks: Block[]; root: Root } {
  const blocks: Block[] = []
  let parts = files
    .filter(({ size }) => size > 0)
    .map(({ cid, size }): Part => ({ link: { name: '', cid: cid.bytes, size }, size }))
  if (parts.length === 0) {
    const empty = makeBlock(new Uint8Array(0), 'raw', hash)
    return { blocks: [empty], root: { cid: empty.cid, size: 0, dagSize: 0 } }
  }
  while (parts.length > 1) {
    const next: Part[] = []
    for (let at = 0; at < parts.length; at += linksPerNode) {
      const { block, part } = parentOf(parts.slice(at, at + linksPerNode), hash)
      blocks.push(block)
      next.push(part)
    }
    parts = next
  }
  return { blocks, root: rootOf(parts[0] as Part) }
}

function rootOf({ link, size }: Part): Root {
  return { cid: CID.decode(link.cid), size, dagSize: link.size }
}
