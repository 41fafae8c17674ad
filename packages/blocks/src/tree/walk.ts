/**
 * Whole-DAG walks: every entry of a tree with its path, or every block below a CID. A few blocks can describe
 * a huge tree (a DAG bomb), so entries are limited and blocks are deduplicated.
 */
import { CairnError, isUnreadable } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { objectsIn } from '../bucket/folder.ts'
import { cidOfFolder, type Folder, folderOf } from '../bucket/folder-cid.ts'
import { checkNotLost, isEncryptedByS3, type StoredObject, SYMLINK_TYPE } from '../bucket/object.ts'
import { ENCRYPTED_REASON, leftOut, type PathEntry, pathsOf } from '../bucket/paths.ts'
import type { OnUnreadable, UnreadablePart } from '../bucket/range.ts'
import type { Attributes } from '../dag/attributes.ts'
import { type Block, bytesAt, CODECS, canName, type GetBlock, keyOf } from '../dag/cid.ts'
import { badDag } from '../dag/dag-pb.ts'
import { idOfCid } from '../dag/default-cid.ts'
import { depthFirst } from '../dag/depth-first.ts'
import { linksOf } from '../dag/links.ts'
import { listing, type ShardPart } from '../dag/listing.ts'
import { type LeaveOut, NESTING_MAX } from '../dag/names.ts'
import { FILE_DEPTH_MAX } from '../dag/read-file.ts'
import { checkReadable, cidOfLink, type FileNode, readNode, type UnixfsNode } from '../dag/unixfs.ts'
import { prefetchNodes } from './node-prefetch.ts'

/** Default limit on the entries of a tree. An estimate, above any tree seen so far. */
export const TREE_ENTRIES_MAX = 10_000_000
/** Depth limit: nested directories with their shards, and a file at the end. */
const DAG_DEPTH_MAX = 4 * NESTING_MAX + FILE_DEPTH_MAX
/** Blocks remembered for deduplication, at about 90 bytes each. */
const REMEMBERED_MAX = 500_000
/** Beyond that, a node with at most this many links, all to leaves, is cheap enough to walk again. */
const FORGOTTEN_LINKS_MAX = 64
/** Objects of a bucket whose root nodes are read at once, so that each does not cost a round trip. */
const PREFETCH_OBJECTS = 32

export interface WalkOptions {
  readAhead?: number
  entriesMax?: number
  /**
   * Called for each invalid entry, and each object whose key is not a valid path. Without it, they are
   * reported by an error at the end.
   */
  onLeftOut?: LeaveOut
  /** Called for each entry or key range whose blocks cannot be read. Without it, the first ends the walk. */
  onUnreadable?: OnUnreadable
  /** Adds `leaf` to the files whose root is a node above a single leaf, which saves reading it again. */
  withLeaves?: boolean
  /** Also yields the objects that only S3 can decrypt, for a caller that reads no content. */
  withEncrypted?: boolean
}

export interface Walked {
  readonly path: readonly string[]
  readonly cid: CID
  /** The attributes that were kept with the entry. A file of one block has none. */
  readonly attributes?: Attributes
}

export type WalkEntry =
  /** `size` is declared by the file's root, or by its directory for a single-block file. */
  | (Walked & { readonly type: 'file'; readonly size: number; readonly leaf?: CID })
  | (Walked & { readonly type: 'directory' })
  | (Walked & { readonly type: 'symlink'; readonly target: Uint8Array })

/** A position in the walk: an entry, or a shard of a directory. */
export interface Step {
  readonly path: readonly string[]
  readonly part: ShardPart
  /** The size declared by the directory. */
  readonly dagSize: number | undefined
}

/**
 * Yields every file, directory and symlink below `cid` in pre-order, starting with `cid` at an empty path.
 * Only the root of a file is read, and not even that if it is a leaf.
 * @throws CairnError BAD_DAG; UNSAFE_PATH for skipped entries
 */
export const walk: (cid: CID, getBlock: GetBlock, options?: WalkOptions) => AsyncGenerator<WalkEntry, void> =
  resumableWalk

export interface ResumableWalkOptions extends WalkOptions {
  /** `step` is undefined inside a bucket. */
  onUnreadable?: (part: UnreadablePart, error: CairnError, step?: Step) => void
  /** The steps to walk in place of the root, which an earlier walk could not read. */
  from?: readonly Step[]
}

export async function* resumableWalk(
  cid: CID,
  getBlock: GetBlock,
  options: ResumableWalkOptions = {}
): AsyncGenerator<WalkEntry, void> {
  const entriesMax = options.entriesMax ?? TREE_ENTRIES_MAX
  const folder = folderOf(cid)
  const skipped = leftOut()
  const onLeftOut = options.onLeftOut ?? skipped.add
  const { onUnreadable, from } = options
  const shared = { getBlock, onLeftOut, onUnreadable, withEncrypted: options.withEncrypted === true }
  if (folder !== undefined) {
    yield* walkFolder({ ...shared, cid, folder, path: [] })
    return skipped.check()
  }
  const nodes = new Map<Step, UnixfsNode | 'no file'>()
  checkReadable(cid)
  const prefetch = prefetchNodes(getBlock)
  const root: Step = { path: [], part: { cid, depth: 0, bits: undefined, slotPath: [] }, dagSize: undefined }
  const steps = depthFirst<Step, Uint8Array | CairnError | undefined>(root, {
    fetch(step) {
      const { part, dagSize } = step
      if (step === root) return from ? undefined : bytesAt(cid, prefetch.getBlock)
      if (part.cid.code === CODECS.raw && part.depth === 0 && dagSize !== undefined) return undefined
      return bytesAt(part.cid, prefetch.getBlock).catch(onUnreadable && unreadableOnly)
    },
    expand(step, bytes) {
      if (from && step === root) return from
      if (bytes === undefined || CairnError.is(bytes)) return []
      const node = nodeAt(step, bytes)
      nodes.set(step, node)
      if (node === 'no file') return []
      return step.part.depth > 0 || node.type === 'directory' || node.type === 'shard'
        ? childSteps(step, node, onLeftOut)
        : []
    },
    readAhead: options.readAhead
  })
  let count = 0
  try {
    for await (const { item: step, value } of steps) {
      if (from && step === root) continue
      if (CairnError.is(value)) {
        onUnreadable?.(
          { path: step.path.join('/'), ...(step.part.depth > 0 && { partly: true }) },
          value,
          step
        )
        continue
      }
      const node = nodes.get(step)
      nodes.delete(step)
      if (step.part.depth > 0) continue // a shard, whose directory was already yielded
      if (++count > entriesMax) throw tooMany(cid, entriesMax)
      const { path, part } = step
      if (node === 'no file') onLeftOut(path.join('/'), 'it is not a file')
      else if (node?.type !== 'bucket') yield entryOf(step, node, options.withLeaves === true)
      else yield* walkFolder({ ...shared, cid: part.cid, folder: { bucket: part.cid, prefix: '' }, path })
    }
  } finally {
    prefetch.end()
  }
  skipped.check()
}

function unreadableOnly(error: unknown): CairnError {
  if (isUnreadable(error)) return error
  throw error
}

/** A malformed entry is skipped. A malformed root or shard is an error. */
function nodeAt({ path, part }: Step, bytes: Uint8Array): UnixfsNode | 'no file' {
  try {
    return readNode(part.cid, bytes)
  } catch (error) {
    if (path.length > 0 && part.depth === 0 && CairnError.is(error, 'BAD_DAG')) return 'no file'
    throw error
  }
}

interface FolderWalk {
  readonly cid: CID
  readonly folder: Folder
  readonly path: readonly string[]
  readonly getBlock: GetBlock
  readonly onLeftOut: LeaveOut
  readonly onUnreadable: OnUnreadable | undefined
  readonly withEncrypted: boolean
}

/** As `walk`, for a folder in a bucket. */
async function* walkFolder(walk: FolderWalk): AsyncGenerator<WalkEntry, void> {
  const { cid, folder, path: at, getBlock, onLeftOut, onUnreadable } = walk
  yield { type: 'directory', path: at, cid }
  const pending: Promise<WalkEntry | undefined>[] = []
  async function* drainTo(length: number): AsyncGenerator<WalkEntry, void> {
    while (pending.length > length) {
      const entry = await pending.shift()
      if (entry !== undefined) yield entry
    }
  }
  const resolve = async (entry: PathEntry): Promise<WalkEntry | undefined> => {
    const path = [...at, ...entry.path]
    if (entry.type === 'directory') {
      const prefix = `${folder.prefix}${entry.path.join('/')}/`
      return { type: 'directory', path, cid: cidOfFolder({ ...folder, prefix }) }
    }
    const found = await entryOfObject(path, entry.object, getBlock).catch(onUnreadable && unreadableOnly)
    if (!CairnError.is(found)) return found
    onUnreadable?.({ path: path.join('/') }, found)
    return undefined
  }
  for await (const entry of pathsOf(objectsBelow(walk), onLeftOut)) {
    if (
      entry.type === 'object' &&
      isEncryptedByS3(entry.object) &&
      !entry.object.lost &&
      !walk.withEncrypted
    ) {
      onLeftOut(entry.path.join('/'), ENCRYPTED_REASON)
      continue
    }
    const resolved = resolve(entry)
    resolved.catch(() => {}) // reported when it is awaited, in order
    pending.push(resolved)
    // Only entries that read a block gain from waiting.
    yield* drainTo(entry.type === 'object' && hasRootNode(entry.object) ? PREFETCH_OBJECTS : 0)
  }
  yield* drainTo(0)
}

async function* objectsBelow({ folder, path, getBlock, onUnreadable }: FolderWalk) {
  const report: OnUnreadable | undefined =
    onUnreadable && ((part, error) => onUnreadable({ ...part, path: path.join('/') }, error))
  for await (const object of objectsIn(folder, getBlock, report)) {
    const key = object.key.slice(folder.prefix.length)
    if (key !== '') yield { ...object, key } // some clients mark the folder itself with an empty key
  }
}

async function entryOfObject(
  path: readonly string[],
  object: StoredObject,
  getBlock: GetBlock
): Promise<WalkEntry> {
  const { cid, size, type } = checkNotLost(object)
  const node = hasRootNode(object) ? readNode(cid, await bytesAt(cid, getBlock)) : undefined
  const walked = { path, cid, ...(node?.attributes === undefined ? {} : { attributes: node.attributes }) }
  return type === SYMLINK_TYPE && node?.type === 'symlink'
    ? { type: 'symlink', ...walked, target: node.target }
    : { type: 'file', ...walked, size }
}

/** A file's mode and time, and a symlink's target, are in its root node. A single leaf has none. */
function hasRootNode({ cid }: StoredObject): boolean {
  return cid.code !== CODECS.raw
}

function tooMany(cid: CID, entriesMax: number): CairnError {
  return new CairnError('BAD_DAG', `${cid} contains more than ${entriesMax} files and directories`, {
    hint: 'it may be crafted to exhaust the reader; raise entriesMax if you trust it'
  })
}

function childSteps({ path, part }: Step, node: UnixfsNode, onLeftOut: LeaveOut): Step[] {
  const { entries, shards } = listing(part, node, (name, why) => onLeftOut([...path, name].join('/'), why))
  if (entries.length > 0 && path.length === NESTING_MAX)
    badDag(`directories are nested more than ${NESTING_MAX} levels deep`)
  return [
    ...entries.map(({ name, cid, dagSize }) => ({
      path: [...path, name],
      part: { cid, depth: 0, bits: undefined, slotPath: [] },
      dagSize
    })),
    ...shards.map((shard) => ({ path, part: shard, dagSize: undefined }))
  ]
}

function entryOf(
  { path, part: { cid }, dagSize }: Step,
  node: UnixfsNode | undefined,
  withLeaf: boolean
): WalkEntry {
  if (node === undefined) return { type: 'file', path, cid, size: dagSize ?? 0 }
  const walked = { path, cid, ...(node.attributes === undefined ? {} : { attributes: node.attributes }) }
  switch (node.type) {
    case 'file':
      return { type: 'file', ...walked, size: node.size, ...(withLeaf && onlyLeafOf(node)) }
    case 'directory':
    case 'shard':
    case 'bucket':
      return { type: 'directory', ...walked }
    case 'symlink':
      return { type: 'symlink', ...walked, target: node.target }
  }
}

function onlyLeafOf({ data, links: [link, other] }: FileNode): { leaf: CID } | undefined {
  const leaf = link !== undefined && other === undefined && data.length === 0 ? cidOfLink(link) : undefined
  return leaf?.code === CODECS.raw ? { leaf } : undefined
}

interface DagItem {
  readonly cid: CID
  readonly depth: number
}

const NO_BYTES = new Uint8Array()

export interface DagOptions {
  readAhead?: number
  skip?: (cid: CID) => boolean
  /** Leaves are not read. */
  unread?: boolean
  /** The number of blocks after which small subtrees are no longer deduplicated. */
  rememberedMax?: number
}

/**
 * Every block of the DAG below `cid`, depth first in link order, the root first. Blocks are deduplicated,
 * but after half a million, leaves and small files or directories may repeat. Omits the subtrees that `skip`
 * selects, and links with unsupported hashes. With `unread`, leaves are yielded without their bytes.
 * @throws CairnError BAD_DAG for a block that does not match its codec
 */
export async function* dagBlocks(
  cid: CID,
  getBlock: GetBlock,
  { readAhead, skip, unread, rememberedMax = REMEMBERED_MAX }: DagOptions = {}
): AsyncGenerator<Block, void> {
  keyOf(cid)
  const seen = new Set<string>()
  const steps = depthFirst<DagItem, Uint8Array | undefined>(
    { cid, depth: 0 },
    {
      fetch: (item) => getBlock(item.cid),
      isBare: ({ cid: { code } }) => unread === true && code === CODECS.raw,
      expand(item, bytes = NO_BYTES) {
        const children = childLinks(item, bytes)
        const isSmall =
          children.length <= FORGOTTEN_LINKS_MAX && children.every((child) => child.cid.code === CODECS.raw)
        if (!isSmall || seen.size < rememberedMax) seen.add(seenKey(item.cid))
        return children
      },
      skip: (item) => seen.has(seenKey(item.cid)) || skip?.(item.cid) === true,
      readAhead
    }
  )
  for await (const { item, value = NO_BYTES } of steps) yield { cid: item.cid, bytes: value }
}

/** The codec is part of the key: the same bytes have nothing below them as a leaf, but may as a node. */
function seenKey({ code, multihash }: CID): string {
  return `${code === CODECS.raw ? 'r' : code} ${idOfCid(multihash.bytes)}`
}

/** @throws CairnError BAD_DAG if a block at the depth limit has links */
export function checkDepth(depth: number): void {
  if (depth === DAG_DEPTH_MAX) badDag(`the DAG is more than ${DAG_DEPTH_MAX} levels deep`)
}

function childLinks({ cid, depth }: DagItem, bytes: Uint8Array): DagItem[] {
  const links = linksOf(cid, bytes)
  if (links.length === 0) return []
  checkDepth(depth)
  const children = new Map<string, DagItem>()
  for (const { cid: child } of links) {
    const key = seenKey(child)
    if (!children.has(key) && canName(child)) children.set(key, { cid: child, depth: depth + 1 })
  }
  return [...children.values()]
}
