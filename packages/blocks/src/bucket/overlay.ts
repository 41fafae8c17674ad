/**
 * Overlay of a bucket on its base, the directory put under the name before the first write by key. The base's
 * files are objects unless the bucket's own tree has their key, so the first write to a large directory costs
 * no more than any other.
 */
import { CairnError, createLru, toHex } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type Block, bytesAt, CODECS, type GetBlock, isInlined } from '../dag/cid.ts'
import { badDag } from '../dag/dag-pb.ts'
import { type Entry, lookUp } from '../dag/listing.ts'
import { type LeaveOut, NESTING_MAX } from '../dag/names.ts'
import { readFile } from '../dag/read-file.ts'
import { cidOfLink, readNode, type UnixfsNode } from '../dag/unixfs.ts'
import { recordCids } from '../digests/record.ts'
import { isDeltaBlock } from './delta-block.ts'
import { type DirectoryIndex, indexDirectory } from './directory-index.ts'
import { compareKeys, HIDDEN } from './keys.ts'
import {
  childPosition,
  decodeTreeNode,
  entryFor,
  type NodeEntry,
  type NodePosition,
  nodeAt,
  nodeBlock,
  type TreeNode
} from './node.ts'
import {
  decodeObjectAttributes,
  EMPTY_FILE,
  encodeObjectAttributes,
  NO_ETAG,
  type StoredObject,
  SYMLINK_TYPE
} from './object.ts'
import { isAllBefore, isBefore, isPast, type KeyRange, type Range, skipUnreadable } from './range.ts'

/**
 * Key of the entry that links to the base. It sorts first, so the root's first entry shows whether a base
 * exists.
 */
const BASE_KEY = HIDDEN
/** The latest valid date, ms. Some file systems store later ones, which a listing could not format. */
const DATE_MS_MAX = 8.64e15
/** Entries whose blocks are prefetched to learn their type. */
const PREFETCH_ENTRIES = 8

export interface Base {
  /** A directory, or a single file. */
  readonly cid: CID
  /** The object key if the base is a single file. */
  readonly name: string
  /** The modification time of files that were stored without one. */
  readonly modifiedMs: number
  /** The put's digest record, if any, which holds the files' MD5s. */
  readonly digests?: CID | undefined
}

/** A bucket with only the objects of this base. @param bytes the root block of the base */
export function bucketOver({ cid, name, modifiedMs, digests }: Base, bytes: Uint8Array): Block {
  const metadata = { name, ...(digests === undefined ? {} : { digests: `${digests}` }) }
  const attributes = encodeObjectAttributes({ etag: NO_ETAG, modifiedMs, metadata })
  const entry = entryFor(BASE_KEY, cid, bytesBelow(readNode(cid, bytes), bytes), attributes)
  return nodeBlock({ level: 0, entries: [entry] })
}

function bytesBelow(node: UnixfsNode, { length }: Uint8Array): number {
  if (node.type === 'file') return node.size
  return node.type === 'symlink' ? length : node.links.reduce((sum, { size }) => sum + size, length)
}

export function hasBase({ entries: [first] }: TreeNode): boolean {
  return first !== undefined && isBaseEntry(first)
}

/** True if the bucket with this root overlays a base. */
export function isOverBase(root: Block): boolean {
  return !isDeltaBlock(root) && hasBase(decodeTreeNode(root.cid, root.bytes))
}

export function isBaseEntry({ key }: NodeEntry): boolean {
  return key === BASE_KEY
}

/** True if the entry deletes its key from the base, or from the layers below a delta. */
export function isRemoved({ value }: NodeEntry): boolean {
  return value.length === 0
}

export function removedEntry(key: string): NodeEntry {
  return entryFor(key, EMPTY_FILE, 0)
}

/** @param position the position of the root */
export async function baseOf(position: NodePosition, getBlock: GetBlock): Promise<Base | undefined> {
  const bytes = await getBlock(position.cid)
  if (isDeltaBlock({ cid: position.cid, bytes })) return undefined
  const node = nodeAt(position, bytes)
  if (!hasBase(node)) return undefined
  if (node.level > 0) return baseOf(childPosition(position, node, 0), getBlock)
  const { link, value } = node.entries[0] as NodeEntry
  const { modifiedMs, metadata: { name = '', digests } = {} } = decodeObjectAttributes(value)
  return { cid: cidOfLink(link), name, modifiedMs, digests: recordCids(digests?.split(' '))[0] }
}

/** An object, or a bucket nested in the directory, whose keys are appended to `key`. */
export type InBase =
  { readonly key: string; object(): Promise<StoredObject> } | { readonly key: string; readonly bucket: CID }

/** The type of an entry, read from its block. */
type EntryType =
  | { readonly type: 'file'; readonly size: number; readonly attributes?: Partial<StoredObject> }
  | { readonly type: 'directory' | 'bucket' | 'other' }

export async function findInBase(base: Base, key: string, getBlock: GetBlock): Promise<InBase | undefined> {
  const top = rootOf(base)
  const info = await entryType(top, getBlock)
  if (info.type === 'file')
    return key === base.name ? objectIn(base, key, { cid: base.cid, info, getBlock }) : undefined
  const path = key.split('/')
  let { cid } = base
  for (const [depth, name] of path.entries()) {
    if (name === '' && depth > 0 && depth === path.length - 1)
      return await markerOf(base, key, { cid, getBlock })
    const link = await lookUp(cid, name, getBlock)
    if (link === undefined) return undefined
    if (link === 'bucket')
      return {
        key: path
          .slice(0, depth)
          .map((one) => `${one}/`)
          .join(''),
        bucket: cid
      }
    cid = cidOfLink(link)
    if (depth < path.length - 1) continue
    const type = cid.code === CODECS.raw ? ('file' as const) : undefined
    const found = await entryType({ name, cid, dagSize: link.size, type }, getBlock)
    return found.type === 'file' ? objectIn(base, key, { cid, info: found, getBlock }) : undefined
  }
  return undefined
}

interface Found {
  readonly cid: CID
  readonly info: Extract<EntryType, { type: 'file' }>
  readonly getBlock: GetBlock
}

/** An empty directory is an empty object whose key ends in a slash. */
async function markerOf(
  base: Base,
  key: string,
  { cid, getBlock }: Omit<Found, 'info'>
): Promise<InBase | undefined> {
  if ((await entryType({ name: '', cid, dagSize: 0, type: undefined }, getBlock)).type !== 'directory')
    return undefined
  const entries = await indexDirectory(cid, getBlock, () => {})
  return entries.length === 0 ? objectIn(base, key, { cid: EMPTY_FILE, info: NO_BYTES, getBlock }) : undefined
}

const NO_BYTES = { type: 'file', size: 0 } as const

function objectIn({ modifiedMs, digests }: Base, key: string, { cid, info, getBlock }: Found): InBase {
  return {
    key,
    async object() {
      const md5 = digests && (await md5sIn(digests, getBlock)).get(`${cid}`)
      return { key, cid, size: info.size, etag: md5 ?? etagOf(cid), modifiedMs, ...info.attributes }
    }
  }
}

/**
 * The ETag of a file with an unknown MD5. It depends on the content, and its suffix shows that it is not an
 * MD5.
 */
function etagOf(cid: CID): string {
  return `${toHex(cid.multihash.digest.subarray(0, 16)).padEnd(32, '0')}-1`
}

/**
 * The base's entries in the range, in key order. Reads only the directories that overlap the range, and
 * reports entries that are not objects to `leaveOut`.
 */
export async function* entriesInBase(
  base: Base,
  getBlock: GetBlock,
  { range, leaveOut = () => {} }: { range: Range; leaveOut?: LeaveOut | undefined }
): AsyncGenerator<InBase, void> {
  const top = rootOf(base)
  const info = await entryType(top, getBlock)
  if (info.type !== 'file') yield* entriesBelow(top.cid, '', 0)
  else if (!isBefore(base.name, range) && !isPast(base.name, range))
    yield objectIn(base, base.name, { cid: base.cid, info, getBlock })

  async function* entriesBelow(cid: CID, path: string, depth: number): AsyncGenerator<InBase, void> {
    if (depth > NESTING_MAX) badDag(`directories nested more than ${NESTING_MAX} deep`)
    const positions = await indexDirectory(cid, getBlock, (name, why) => leaveOut(path + name, why)).catch(
      (error: unknown) => skipUnreadable(range, keysBelow(path), error)
    )
    if (positions === undefined) return
    if (positions.length === 0 && path !== '' && !isBefore(path, range))
      yield objectIn(base, path, { cid: EMPTY_FILE, info: NO_BYTES, getBlock })
    const start = startOf(positions, path, range)
    for (let i = start, prefetched = start; i < positions.length; i++) {
      const { key: name, entry } = positions.at(i)
      const key = path + name
      if (isPast(key, range)) return
      const isFolder = name.endsWith('/')
      if (isFolder ? isAllBefore(key, range) : isBefore(key, range)) continue
      if (entry.type !== 'file') {
        const end = Math.min(i + PREFETCH_ENTRIES, positions.length)
        for (prefetched = Math.max(prefetched, i); prefetched < end; prefetched++)
          // The later await reports the error.
          entryType(positions.at(prefetched).entry, getBlock).catch(() => {})
      }
      const info = await entryType(entry, getBlock).catch((error) =>
        skipUnreadable(range, keysBelow(key), error)
      )
      if (info === undefined) continue
      if (info.type === 'other' && !isFolder) leaveOut(key, 'it is not a file')
      if (info.type === 'file' && !isFolder) yield objectIn(base, key, { cid: entry.cid, info, getBlock })
      else if (info.type === 'bucket' && isFolder) yield { key, bucket: entry.cid }
      else if (info.type === 'directory' && isFolder) yield* entriesBelow(entry.cid, key, depth + 1)
    }
  }
}

/** The key of a file, or the keys in a folder. `0` is the character after the slash. */
function keysBelow(path: string): KeyRange {
  return {
    from: path,
    to: path === '' ? undefined : path.endsWith('/') ? `${path.slice(0, -1)}0` : `${path}\0`
  }
}

function rootOf({ cid, name }: Base): Entry {
  return { name, cid, dagSize: 0, type: undefined }
}

/** Cache of entry types by CID, at about 300 bytes each. */
const entryTypes = createLru<string, Promise<EntryType>>({ max: 10_000 })

function entryType(entry: Entry, getBlock: GetBlock): Promise<EntryType> {
  if (isPlainFile(entry)) return readEntryType(entry, getBlock)
  const id = `${entry.cid}`
  const cached = entryTypes.get(id)
  // A read that one caller cancelled must not fail the next.
  if (cached !== undefined) return cached.catch(() => readEntryType(entry, getBlock))
  const info = readEntryType(entry, getBlock)
  entryTypes.set(id, info)
  info.catch(() => entryTypes.delete(id))
  return info
}

/** True if the entry can be classified without reading its block. */
function isPlainFile({ cid, type }: Entry): boolean {
  return type === 'file' && !isInlined(cid)
}

async function readEntryType(entry: Entry, getBlock: GetBlock): Promise<EntryType> {
  const { cid, dagSize } = entry
  if (isPlainFile(entry)) return { type: 'file', size: dagSize }
  try {
    const node = readNode(cid, await bytesAt(cid, getBlock))
    const { mtime } = node.attributes ?? {}
    const atMs = mtime && 1_000 * mtime.seconds + mtime.nanoseconds / 1e6
    const modifiedMs = atMs && Math.min(DATE_MS_MAX, Math.max(0, atMs))
    const attributes = modifiedMs === undefined ? {} : { modifiedMs }
    if (node.type === 'file') return { type: 'file', size: node.size, attributes }
    if (node.type !== 'symlink') return { type: node.type === 'bucket' ? 'bucket' : 'directory' }
    return { type: 'file', size: node.target.length, attributes: { ...attributes, type: SYMLINK_TYPE } }
  } catch (error) {
    if (!CairnError.is(error, 'BAD_DAG')) throw error
    return { type: 'other' }
  }
}

/** The first index that can be in the range. */
function startOf(positions: DirectoryIndex, path: string, { prefix, after = '' }: Range): number {
  const first = compareKeys(prefix, after) < 0 ? after : prefix
  let low = 0
  let high = positions.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (compareKeys(path + positions.at(middle).key, first) <= 0) low = middle + 1
    else high = middle
  }
  return Math.max(0, low - 1) // the folder that contains the range's start sorts before it
}

/** The MD5s of the last record read, by CID. About 20 MB for 100,000 files. */
let lastMd5s: { id: string; md5s: Promise<ReadonlyMap<string, string>> } | undefined

function md5sIn(digests: CID, getBlock: GetBlock): Promise<ReadonlyMap<string, string>> {
  const id = `${digests}`
  if (lastMd5s?.id === id) return lastMd5s.md5s.catch(() => readMd5s(digests, getBlock))
  const md5s = readMd5s(digests, getBlock)
  lastMd5s = { id, md5s }
  return md5s
}

/** The MD5s in a digest record, if it is stored and readable. */
async function readMd5s(digests: CID, getBlock: GetBlock): Promise<ReadonlyMap<string, string>> {
  const { readRecord } = await import('../digests/read-record.ts') // few web pages need it
  const md5s = new Map<string, string>()
  try {
    for await (const { cid, digests: hashes } of readRecord(readFile(digests, getBlock))) {
      if (hashes.md5 !== undefined) md5s.set(`${cid}`, hashes.md5)
    }
  } catch (error) {
    lastMd5s = undefined // retry on the next call
    if (!CairnError.is(error)) throw error
  }
  return md5s
}
