/** Read operations on trees and bucket folders: stat, directory listing and path resolution. */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type Folder, folderOf } from '../bucket/folder-cid.ts'
import { leftOut } from '../bucket/paths.ts'
import { bytesAt, type GetBlock } from '../dag/cid.ts'
import { directoryEntries, type Entry, lookUp } from '../dag/listing.ts'
import type { LeaveOut } from '../dag/names.ts'
import { checkReadable, cidOfLink, readNode, TYPE_NAMES, type UnixfsNode } from '../dag/unixfs.ts'

let bucketFolders: typeof import('../bucket/folder.ts') | undefined

/** The format of buckets is a tenth of a web page's first download, and reads by key do not need it. */
async function loadBucketFolders() {
  bucketFolders ??= await import('../bucket/folder.ts')
  return bucketFolders
}

export interface Stat {
  readonly cid: CID
  readonly type: 'file' | 'directory' | 'symlink'
  /** The bytes of a file or a symlink's target, or the entries of a directory. Unknown for a sharded one. */
  readonly size: number | undefined
  /** The declared cumulative size. 0 for a bucket folder, for which it is not computed. */
  readonly dagSize: number
}

/** The type and size of `cid`, from its root block alone. */
export async function stat(cid: CID, getBlock: GetBlock): Promise<Stat> {
  if (folderOf(cid) !== undefined) return { cid, type: 'directory', size: undefined, dagSize: 0 }
  const bytes = await bytesAt(checkReadable(cid), getBlock)
  const node = readNode(cid, bytes)
  const links = node.type === 'symlink' ? [] : node.links
  const dagSize = links.reduce((sum, { size }) => sum + size, bytes.length)
  return { cid, type: TYPE_NAMES[node.type], size: sizeOf(node), dagSize }
}

/** Like `stat`, for any block. One that is not valid UnixFS has the type `other`, and its own size. */
export async function describeRoot(
  cid: CID,
  getBlock: GetBlock
): Promise<{ type: Stat['type'] | 'other'; size: number | undefined }> {
  if (folderOf(cid) !== undefined) return await stat(cid, getBlock)
  const bytes = await bytesAt(cid, getBlock)
  try {
    return await stat(cid, async () => bytes)
  } catch (error) {
    if (!CairnError.is(error, 'BAD_DAG')) throw error
    return { type: 'other', size: bytes.length }
  }
}

function sizeOf(node: UnixfsNode): number | undefined {
  switch (node.type) {
    case 'file':
      return node.size
    case 'directory':
      return node.links.length
    case 'shard':
    case 'bucket':
      return undefined
    case 'symlink':
      return node.target.length
  }
}

/**
 * The entries of a directory; those of a HAMT in hash order. Invalid entries are reported to
 * `onLeftOut`, or else by an error after all others.
 * @throws CairnError BAD_DAG, UNSAFE_PATH
 */
export async function* readDirectory(
  cid: CID,
  getBlock: GetBlock,
  { readAhead, onLeftOut }: { readAhead?: number; onLeftOut?: LeaveOut } = {}
): AsyncGenerator<Entry, void> {
  const folder = folderOf(cid)
  if (folder !== undefined) return yield* entriesInFolder(folder, getBlock)
  const skipped = leftOut()
  const kind = yield* directoryEntries(cid, getBlock, { readAhead, leaveOut: onLeftOut ?? skipped.add })
  if (kind === 'bucket') yield* entriesInFolder({ bucket: cid, prefix: '' }, getBlock)
  skipped.check()
}

async function* entriesInFolder(folder: Folder, getBlock: GetBlock): AsyncGenerator<Entry, void> {
  const { entriesIn } = await loadBucketFolders()
  for await (const { size, ...entry } of entriesIn(folder, getBlock)) yield { ...entry, dagSize: size }
}

/**
 * Resolves a slash-separated path below `cid`; an empty path gives `cid`. Symlinks are not followed.
 * @throws CairnError NOT_FOUND, naming the first missing part of the path
 */
export async function resolvePath(
  cid: CID,
  path: string | readonly string[],
  getBlock: GetBlock
): Promise<CID> {
  const names =
    typeof path === 'string' ? path.split('/').filter((name) => name !== '' && name !== '.') : path
  let at = cid
  for (const [depth, name] of names.entries()) {
    const link = folderOf(at) ?? (await lookUp(at, name, getBlock))
    if (link === undefined) throw notFound(cid, names.slice(0, depth + 1))
    if (link === 'bucket' || 'bucket' in link) {
      const folder = link === 'bucket' ? { bucket: at, prefix: '' } : link
      const { findIn } = await loadBucketFolders()
      // A bucket key need not be a normalized path (`a//b`), so the literal text is tried first.
      const literal = typeof path === 'string' && depth === 0 ? [path] : []
      for (const key of new Set([...literal, names.slice(depth).join('/')])) {
        const found = await findIn(folder, key, getBlock)
        if (found !== undefined) return found
      }
      throw notFound(cid, names)
    }
    at = cidOfLink(link)
  }
  return at
}

function notFound(cid: CID, names: readonly string[]): CairnError {
  return new CairnError('NOT_FOUND', `${cid} does not contain ${names.join('/')}`, {
    hint: `list its entries: cairn ls ${cid}`
  })
}
