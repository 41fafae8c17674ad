/**
 * UnixFS import of directories and symlinks. A directory whose encoded block would exceed 256 KiB is sharded
 * as a HAMT (IPIP-0499). Memory is about 300 bytes per entry of the directories on the current path.
 */
import { CairnError, fromHex, pieceBytes } from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { Attributes, DirectoryAttributes } from '../dag/attributes.ts'
import { type Block, CODECS, cidOf, cidOfDigest, type HashName } from '../dag/cid.ts'
import { type Link, linkLength, utf8 } from '../dag/dag-pb.ts'
import { shardBlocks } from '../dag/hamt.ts'
import { checkName, compareNames, NESTING_MAX } from '../dag/names.ts'
import {
  DIRECTORY_BYTES,
  encodeDirectory,
  encodeFile,
  encodeSymlink,
  SYMLINK_BYTES_MAX
} from '../dag/unixfs.ts'
import {
  type ByteSource,
  CHUNK_BYTES,
  type Chunker,
  fileBlocks,
  isHashed,
  makeBlock,
  type Root,
  type WriteOptions
} from './file.ts'

/** IPIP-0499: a directory block may have this many bytes; one more and it is sharded. */
export const DIRECTORY_BYTES_MAX = 256 * 1024

export interface DirectoryEntry {
  readonly name: string
  readonly cid: CID
  readonly dagSize: number
  /** The size of the file, or of all files in the directory. */
  readonly size?: number
}

export interface DirectoryOptions {
  hash?: HashName
}

/**
 * The blocks of one directory, without those of its entries; the root last.
 * @throws CairnError BAD_NAME for an invalid or duplicate name
 */
export function* directoryBlocks(
  entries: Iterable<DirectoryEntry>,
  options: DirectoryOptions = {}
): Generator<Block, Root> {
  const open = openDirectory('')
  for (const { name, cid, dagSize, size = 0 } of entries) {
    reserve(open, name)
    addEntry(open, name, { cid, dagSize, size })
  }
  return yield* close(open, options.hash ?? 'sha2-256')
}

/** @param target the symlink's target, stored verbatim and never followed */
export function symlinkBlock(
  target: string | Uint8Array,
  options: DirectoryOptions = {},
  attributes?: Attributes
): Block {
  const bytes = typeof target === 'string' ? utf8.encode(target) : pieceBytes(target)
  if (bytes.length === 0 || bytes.length > SYMLINK_BYTES_MAX) {
    throw new CairnError('BAD_NAME', `a symlink whose target has ${bytes.length} bytes`)
  }
  return makeBlock(encodeSymlink(bytes, attributes), 'dag-pb', options.hash ?? 'sha2-256')
}

export interface InTree {
  readonly path: readonly string[]
  /** Attributes that are kept with the entry, and so change its CID. */
  readonly attributes?: Attributes
}

export type TreeEntry =
  | (InTree & {
      readonly type: 'directory'
      /** Bytes to store in its block. A walk may end with the root again, to describe the whole tree. */
      readonly description?: Uint8Array
    })
  | (InTree & {
      readonly type: 'file'
      readonly content: ByteSource
      /** The expected size. It is only a hint. */
      readonly size?: number
      /** The content's root, if it is already stored. The content is then not needed. */
      readonly known?: Root
      /** Called when reading the content fails. Return true to skip the file, which frees its name. */
      readonly skip?: (cause: unknown) => boolean
    })
  | (InTree & { readonly type: 'symlink'; readonly target: string | Uint8Array })

/** Yields the blocks of a directory, its root last, and returns the link to that. */
export type ShardWriter = typeof shardBlocks

/** Follows an import, and chooses how its directories are sharded. */
export interface DirectoryLayout {
  openDirectory(): void
  /**
   * Called for each file of the innermost open directory, after its last block.
   * @param unread the content of a known file, which had no blocks
   * @returns whether the file is packed into a page
   */
  addFile(name: string, file: Root, unread: ByteSource | undefined): boolean
  /** Called before the directory's blocks. Returns their writer, unless it is the usual one. */
  closeDirectory(): ShardWriter | undefined
  /** Called next, also before its blocks, unless it is the root. */
  onDirectory?(directory: CID, links: readonly Link[]): void
}

export interface TreeOptions extends WriteOptions {
  /** Only for encrypted trees, whose directories no other software reads. */
  layout?: DirectoryLayout | undefined
  /** Chooses each file's `chunker`. It must not split a file of at most `CHUNK_BYTES`. */
  chunkerFor?: ((file: { path: readonly string[]; size?: number }) => Promise<Chunker>) | undefined
  /** Called for each file after its last block. `isPacked` is the answer of `layout`. */
  onFile?: (path: readonly string[], file: Root, isPacked: boolean) => void
  /** Called when a file is skipped after some of its blocks were yielded. Nothing links to those. */
  onLoose?: () => void
}

/**
 * Yields the blocks of a tree, children before parents and the root last. `tree` must be depth first: an
 * empty path is the root, a directory precedes its contents (or is implied by them), and the walk never
 * returns to a directory.
 * @throws CairnError BAD_NAME as `directoryBlocks` does; errors of the content
 */
export async function* treeBlocks(
  tree: AsyncIterable<TreeEntry> | Iterable<TreeEntry>,
  options: TreeOptions = {}
): AsyncGenerator<Block, Root> {
  const { hash = 'sha2-256', layout } = options
  const open: OpenDirectory[] = []
  for await (const entry of tree) {
    const { path } = entry
    if (path.length === 0 && entry.type !== 'directory') {
      if (open.length > 0) throw new RangeError('a tree whose root is a file cannot have other entries')
      const root = yield* leafBlocks(entry, await withChunker(entry, options))
      if (entry.type === 'file') options.onFile?.(path, root, false)
      return root
    }
    const parents = entry.type === 'directory' ? path : path.slice(0, -1)
    const common = commonDepth(open, parents)
    while (open.length > common) yield* closeLast(open, hash, layout)
    for (let depth = open.length; depth <= parents.length; depth++) openNext(open, parents, depth, layout)
    if (entry.type === 'directory') setAttributes(open.at(-1) as OpenDirectory, entry)
    else {
      const parent = open.at(-1) as OpenDirectory
      const name = path.at(-1) as string
      reserve(parent, name)
      const small = smallFile(entry, options)
      for (const block of small?.blocks ?? []) yield block
      const root = small === undefined ? yield* unlessSkipped(entry, options) : small.root
      if (root === undefined) {
        parent.names.delete(name) // the next entry may replace the skipped file
        continue
      }
      if (entry.type === 'file') {
        const isPacked = layout?.addFile(name, root, entry.known && entry.content) === true
        options.onFile?.(path, root, isPacked)
      }
      addEntry(parent, name, root)
    }
  }
  if (open.length === 0) openNext(open, [], 0, layout)
  while (open.length > 1) yield* closeLast(open, hash, layout)
  return yield* close(open[0] as OpenDirectory, hash, layout)
}

type Leaf = Exclude<TreeEntry, { type: 'directory' }>

/**
 * Fast path for a small or known file, without generators, which took half the time for 10,000 files. No
 * root means that the file is skipped.
 */
function smallFile(
  entry: Leaf,
  { hash = 'sha2-256', chunkBytes = CHUNK_BYTES }: TreeOptions
): { blocks: readonly Block[]; root: Root | undefined } | undefined {
  if (entry.type === 'file' && entry.known !== undefined) return { blocks: [], root: entry.known }
  const isSingleBlock = entry.type === 'file' && chunkBytes >= CHUNK_BYTES
  if (!isSingleBlock || !('readSmall' in entry.content)) return undefined
  let bytes: Uint8Array | undefined
  try {
    bytes = entry.content.readSmall()
  } catch (cause) {
    if (entry.skip?.(cause) === true) return { blocks: [], root: undefined }
    throw cause
  }
  if (bytes === undefined) return undefined
  const sha256 = hash === 'sha2-256' && isHashed(entry.content) ? entry.content.digests.sha256 : undefined
  const cid = sha256 === undefined ? cidOf(bytes, { hash }) : cidOfDigest(fromHex(sha256), CODECS.raw)
  const leaf = { cid, bytes, start: 0 }
  const root = { cid, size: bytes.length, dagSize: bytes.length }
  if (entry.attributes === undefined) return { blocks: [leaf], root }
  const node = attributed(root, entry.attributes, hash)
  return { blocks: [leaf, node.block], root: node.root }
}

async function withChunker(entry: Leaf, options: TreeOptions): Promise<TreeOptions> {
  if (entry.type !== 'file' || entry.known !== undefined || options.chunkerFor === undefined) return options
  return { ...options, chunker: await options.chunkerFor(entry) }
}

async function* unlessSkipped(entry: Leaf, options: TreeOptions): AsyncGenerator<Block, Root | undefined> {
  // A failure to choose the chunker is not the file's, so it must not skip the file.
  const blocks = leafBlocks(entry, await withChunker(entry, options))
  if (entry.type !== 'file' || entry.skip === undefined) return yield* blocks
  let consumed = false
  try {
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      consumed = true
      yield next.value
    }
    return next.value
  } catch (cause) {
    if (!entry.skip(cause)) throw cause
    if (consumed) options.onLoose?.()
    return undefined
  } finally {
    await blocks.return(undefined as never) // closes the file when the consumer leaves early
  }
}

async function* leafBlocks(entry: Leaf, options: TreeOptions): AsyncGenerator<Block, Root> {
  if (entry.type === 'file')
    return entry.known ?? (yield* withAttributes(fileBlocks(entry.content, options), entry, options))
  const block = symlinkBlock(entry.target, options, entry.attributes)
  yield block
  return { cid: block.cid, size: 0, dagSize: block.bytes.length }
}

/** Adds a node with the attributes above the content, so that the content's blocks stay unchanged. */
async function* withAttributes(
  blocks: AsyncGenerator<Block, Root>,
  { attributes }: Leaf,
  { hash = 'sha2-256' }: TreeOptions
): AsyncGenerator<Block, Root> {
  const { cid, size, dagSize } = yield* blocks
  if (attributes === undefined) return { cid, size, dagSize }
  const { block, root } = attributed({ cid, size, dagSize }, attributes, hash)
  yield block
  return root
}

function attributed(
  { cid, size, dagSize }: Root,
  attributes: Attributes,
  hash: HashName
): { block: Block; root: Root } {
  const link = { name: '', cid: cid.bytes, size: dagSize }
  const block = makeBlock(encodeFile([link], [size], attributes), 'dag-pb', hash)
  return { block, root: { cid: block.cid, size, dagSize: dagSize + block.bytes.length } }
}

interface OpenDirectory {
  readonly name: string
  readonly links: Link[]
  /** The names used so far, including that of the open subdirectory. */
  readonly names: Set<string>
  blockBytes: number
  size: number
  attributes: DirectoryAttributes | undefined
}

function openDirectory(name: string): OpenDirectory {
  return { name, links: [], names: new Set(), blockBytes: DIRECTORY_BYTES, size: 0, attributes: undefined }
}

function setAttributes(
  directory: OpenDirectory,
  { attributes, description }: Extract<TreeEntry, { type: 'directory' }>
): void {
  // The description does not count towards the block's size, because no shard would take a part of it.
  if (description !== undefined) directory.attributes = { ...directory.attributes, description }
  if (attributes === undefined) return
  directory.attributes = { ...directory.attributes, ...attributes }
  directory.blockBytes += encodeDirectory([], attributes).length - DIRECTORY_BYTES
}

function openNext(
  open: OpenDirectory[],
  path: readonly string[],
  depth: number,
  layout?: DirectoryLayout
): void {
  if (depth > NESTING_MAX) {
    throw new CairnError('BAD_NAME', `directories are nested more than ${NESTING_MAX} levels deep`, {
      hint: `flatten ${path.slice(0, 8).join('/')}/…`
    })
  }
  layout?.openDirectory()
  if (depth === 0) return void open.push(openDirectory(''))
  const name = path[depth - 1] as string
  reserve(open.at(-1) as OpenDirectory, name)
  open.push(openDirectory(name))
}

/** The number of open directories that are `path` or its ancestors. */
function commonDepth(open: readonly OpenDirectory[], path: readonly string[]): number {
  let depth = 0
  while (depth < open.length && (depth === 0 || open[depth]?.name === path[depth - 1])) depth++
  return depth
}

function* closeLast(open: OpenDirectory[], hash: HashName, layout?: DirectoryLayout): Generator<Block> {
  const last = open.pop() as OpenDirectory
  const blocks: Block[] = []
  const closing = close(last, hash, layout)
  let next = closing.next()
  for (; next.done !== true; next = closing.next()) blocks.push(next.value)
  layout?.onDirectory?.(next.value.cid, last.links)
  yield* blocks
  addEntry(open.at(-1) as OpenDirectory, last.name, next.value)
}

function reserve(directory: OpenDirectory, name: string): void {
  checkName(name, 'BAD_NAME')
  if (directory.names.has(name)) {
    throw new CairnError('BAD_NAME', `two entries of one directory are named ${JSON.stringify(name)}`, {
      hint: 'rename one of them; the entries of a directory must be consecutive'
    })
  }
  directory.names.add(name)
}

function addEntry(directory: OpenDirectory, name: string, root: Root): void {
  const link = { name, cid: root.cid.bytes, size: root.dagSize }
  directory.links.push(link)
  directory.blockBytes += linkLength(link)
  directory.size += root.size
}

function* close(directory: OpenDirectory, hash: HashName, layout?: DirectoryLayout): Generator<Block, Root> {
  const { links, size, blockBytes, attributes } = directory
  const shards = layout?.closeDirectory() ?? (blockBytes > DIRECTORY_BYTES_MAX ? shardBlocks : undefined)
  if (shards !== undefined) {
    const root = yield* shards(links, (bytes) => makeBlock(bytes, 'dag-pb', hash), attributes)
    return { cid: CID.decode(root.cid), size, dagSize: root.size }
  }
  const block = makeBlock(encodeDirectory(sortedByName(links), attributes), 'dag-pb', hash)
  yield block
  return { cid: block.cid, size, dagSize: links.reduce((sum, link) => sum + link.size, block.bytes.length) }
}

/** Sorts by the names' UTF-8 bytes, as dag-pb requires. */
function sortedByName(links: readonly Link[]): Link[] {
  return [...links].sort((a, b) => compareNames(a.name, b.name))
}
