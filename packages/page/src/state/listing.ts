/**
 * Entries and paged listings of folders, for the browser and the node that serves a link. A bucket is read
 * by key range. A directory has no order, so it is scanned for the first names, in memory of twice the page.
 */
import {
  checkNotLost,
  type Entry as DirectoryEntry,
  findObject,
  folderOf,
  type GetBlock,
  pageOf,
  readDirectory,
  readNode,
  resolvePath,
  type StoredObject
} from '@cairn/blocks'

export type Cid = DirectoryEntry['cid']

export interface Entry {
  name: string
  type: 'file' | 'directory' | 'symlink'
  /** Bytes of a file. */
  size?: number | undefined
  /** Known for objects, and for files that were stored with their times. */
  modifiedMs?: number | undefined
  /** Of a symlink. */
  target?: string
  /** Absent in the listing of a link, and for the folders in the listing of a bucket. */
  cid?: Cid | undefined
}

export interface ListOptions {
  /** The start of the names. */
  prefix: string
  limit: number
}

/** A file, or a folder with a page of its entries. */
export interface Listing extends Entry {
  entries: readonly Entry[]
  /** Whether more entries match than were returned. */
  more: boolean
}

/** The codec of a file that is a single block, which need not be read to know its type. */
export const RAW_CODEC = 0x55

export const PAGE_ENTRIES = 500
/** Limit on the entries of one listing. The rest is found by searching. */
export const LISTED_MAX = 5_000
/** Blocks per request when the types of entries are loaded. */
const STATS_AT_ONCE = 32

export const naturalOrder = new Intl.Collator(undefined, { numeric: true }).compare

/** @throws CairnError NOT_FOUND, NO_PROVIDER, DATA_LOST */
export async function listPath(
  root: Cid,
  path: readonly string[],
  getBlock: GetBlock,
  options: ListOptions
): Promise<Listing> {
  const name = path.at(-1) ?? ''
  const isBucket = readNode(root, await getBlock(root)).type === 'bucket'
  const object = isBucket && path.length > 0 ? await findObject(root, path.join('/'), getBlock) : undefined
  if (object !== undefined) {
    // S3 allows a file beside a folder of the same name. The folder opens, as in a download.
    const prefix = `${object.key}/`
    if ((await pageOf(root, getBlock, { prefix, limit: 1, ignoreLost: true })).entries.length > 0)
      return { name, type: 'directory', ...(await listKeys({ bucket: root, prefix }, getBlock, options)) }
    return { ...entryOfObject(name, checkNotLost(object)), entries: [], more: false }
  }
  const cid = await resolvePath(root, path, getBlock)
  const folder = isBucket && path.length === 0 ? { bucket: root, prefix: '' } : folderOf(cid)
  if (folder !== undefined) return { name, type: 'directory', ...(await listKeys(folder, getBlock, options)) }
  const entry = await entryOfBlock(name, cid, getBlock)
  if (entry.type !== 'directory') return { ...entry, entries: [], more: false }
  return { ...entry, ...(await listDirectory(cid, getBlock, options)) }
}

export function entryOfObject(name: string, { size, modifiedMs, cid }: StoredObject): Entry {
  return { name, type: 'file', size, modifiedMs: modifiedMs || undefined, cid }
}

async function entryOfBlock(name: string, cid: Cid, getBlock: GetBlock): Promise<Entry> {
  const node = readNode(cid, await getBlock(cid))
  const seconds = node.attributes?.mtime?.seconds
  const entry = { name, cid, modifiedMs: seconds && seconds * 1_000 }
  if (node.type === 'file') return { ...entry, type: 'file', size: node.size }
  if (node.type !== 'symlink') return { ...entry, type: 'directory' }
  return { ...entry, type: 'symlink', target: new TextDecoder().decode(node.target) }
}

async function listKeys(
  folder: { bucket: Cid; prefix: string },
  getBlock: GetBlock,
  { prefix, limit }: ListOptions
) {
  const page = await pageOf(folder.bucket, getBlock, {
    prefix: folder.prefix + prefix,
    delimiter: '/',
    limit
  })
  const entries = page.entries.flatMap((one): Entry[] => {
    const name = ('prefix' in one ? one.prefix.slice(0, -1) : one.key).slice(folder.prefix.length)
    if ('prefix' in one) return [{ name, type: 'directory' }]
    return name === '' ? [] : [entryOfObject(name, one)]
  })
  return { entries, more: page.more }
}

async function listDirectory(cid: Cid, getBlock: GetBlock, { prefix, limit }: ListOptions) {
  const first: DirectoryEntry[] = []
  let matches = 0
  const trim = () => first.sort((a, b) => naturalOrder(a.name, b.name)).splice(limit)
  for await (const entry of readDirectory(cid, getBlock)) {
    if (!entry.name.startsWith(prefix)) continue
    matches++
    if (first.push(entry) > 2 * limit) trim()
  }
  trim()
  const entries: Entry[] = []
  for (let at = 0; at < first.length; at += STATS_AT_ONCE) {
    const group = first
      .slice(at, at + STATS_AT_ONCE)
      .map(({ name, cid, type, dagSize }) =>
        type === undefined ? entryOfBlock(name, cid, getBlock) : { name, type, size: dagSize, cid }
      )
    entries.push(...(await Promise.all(group)))
  }
  return { entries, more: matches > limit }
}
