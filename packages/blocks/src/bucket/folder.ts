/**
 * Virtual folders of a bucket: the keys that share a prefix, for directory readers. A folder has no block.
 * Its CID resolves only in this process; elsewhere it is not found, and never mistaken for other content.
 */
import type { CID } from 'multiformats/cid'
import { cidOf, type GetBlock } from '../dag/cid.ts'
import { utf8 } from '../dag/dag-pb.ts'
import { getObject, listedEntries, pageOf } from './read.ts'

export interface Folder {
  /** The bucket's root. */
  readonly bucket: CID
  /** The common prefix of its keys: empty, or ending in a slash. */
  readonly prefix: string
}

const folders = new WeakMap<CID, Folder>()

/** The virtual folder that a CID identifies. Undefined for any other CID. */
export function folderOf(cid: CID): Folder | undefined {
  return folders.get(cid)
}

export function cidOfFolder({ bucket, prefix }: Folder): CID {
  const cid = cidOf(utf8.encode(`folder of a bucket ${bucket} ${prefix}`), { codec: 'dag-pb' })
  folders.set(cid, { bucket, prefix })
  return cid
}

/**
 * Resolves a path in a folder to an object's file or a subfolder. S3 clients mark a folder with an empty
 * object whose key ends in a slash.
 */
export async function findIn(
  { bucket, prefix }: Folder,
  path: string,
  getBlock: GetBlock
): Promise<CID | undefined> {
  const object = await getObject(bucket, prefix + path, getBlock)
  const isFolder = path.endsWith('/')
  if (object !== undefined && !(isFolder && object.size === 0)) return object.cid
  const below = { bucket, prefix: `${prefix}${path}${isFolder ? '' : '/'}` }
  const { entries } = await pageOf(bucket, getBlock, { prefix: below.prefix, limit: 1 })
  return entries.length === 0 ? undefined : cidOfFolder(below)
}

export interface FolderEntry {
  readonly name: string
  readonly cid: CID
  /** Size of a file, bytes. 0 for a folder. */
  readonly size: number
  readonly type: 'file' | undefined
}

/** A folder's entries by name. A file and a folder with the same name are both listed. */
export async function* entriesIn(
  { bucket, prefix }: Folder,
  getBlock: GetBlock
): AsyncGenerator<FolderEntry, void> {
  for await (const entry of listedEntries(bucket, getBlock, { prefix, delimiter: '/' })) {
    if ('prefix' in entry) {
      const cid = cidOfFolder({ bucket, prefix: entry.prefix })
      yield { name: entry.prefix.slice(prefix.length, -1), cid, size: 0, type: undefined }
    } else if (entry.key !== prefix) {
      const { key, cid, size } = entry
      yield { name: key.slice(prefix.length), cid, size, type: 'file' }
    }
  }
}
