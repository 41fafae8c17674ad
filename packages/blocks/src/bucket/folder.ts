/** Listing and lookup in the virtual folders of a bucket. */
import type { CID } from 'multiformats/cid'
import type { GetBlock } from '../dag/cid.ts'
import { cidOfFolder, type Folder } from './folder-cid.ts'
import { findObject, getObject } from './lookup.ts'
import { checkReadableObject, type StoredObject } from './object.ts'
import type { OnUnreadable } from './range.ts'
import { listedEntries, pageOf, walkObjects } from './read.ts'

/** All objects below the folder, in key order. */
export function objectsIn(
  { bucket, prefix, past }: Folder,
  getBlock: GetBlock,
  onUnreadable?: OnUnreadable
): AsyncIterable<StoredObject> {
  return past?.objects(prefix) ?? walkObjects(bucket, getBlock, { prefix, onUnreadable })
}

async function firstOf(objects: AsyncIterable<StoredObject>): Promise<StoredObject | undefined> {
  for await (const object of objects) return object
  return undefined
}

/**
 * Resolves a path in a folder to an object's file or a subfolder. S3 clients mark a folder with an empty
 * object whose key ends in a slash.
 */
export async function findIn(folder: Folder, path: string, getBlock: GetBlock): Promise<CID | undefined> {
  const { bucket, past } = folder
  const key = folder.prefix + path
  const object = await (past ? firstOf(past.objects(key)) : findObject(bucket, key, getBlock))
  const isFolder = path.endsWith('/')
  if (object?.key === key && !(isFolder && object.size === 0)) return checkReadableObject(object).cid
  const prefix = isFolder ? key : `${key}/`
  const exists = past ? await firstOf(past.objects(prefix)) : await hasFolder(bucket, prefix, getBlock)
  return exists ? cidOfFolder({ ...folder, prefix }) : undefined
}

/**
 * Whether a key begins with this prefix, which ends in a slash.
 * @throws CairnError DATA_LOST instead of false if an object with the folder's name may have been lost
 */
export async function hasFolder(bucket: CID, prefix: string, getBlock: GetBlock): Promise<boolean> {
  if ((await pageOf(bucket, getBlock, { prefix, limit: 1, ignoreLost: true })).entries.length > 0) return true
  await getObject(bucket, prefix.slice(0, -1), getBlock)
  return false
}

export interface FolderEntry {
  readonly name: string
  readonly cid: CID
  /** Size of a file, bytes. 0 for a folder. */
  readonly size: number
  readonly type: 'file' | undefined
}

/**
 * A folder's entries by name. A file and a folder with the same name are both listed.
 * @throws CairnError DATA_LOST or NO_PROVIDER for unreadable keys, after all other entries
 */
export async function* entriesIn(folder: Folder, getBlock: GetBlock): AsyncGenerator<FolderEntry, void> {
  const { bucket, prefix, past } = folder
  let failure: Error | undefined
  const onUnreadable: OnUnreadable = (_, error) => {
    failure ??= error
  }
  const entries = past
    ? grouped(past.objects(prefix), prefix)
    : listedEntries(bucket, getBlock, { prefix, delimiter: '/', onUnreadable })
  for await (const entry of entries) {
    if ('prefix' in entry) {
      const cid = cidOfFolder({ ...folder, prefix: entry.prefix })
      yield { name: entry.prefix.slice(prefix.length, -1), cid, size: 0, type: undefined }
    } else if (entry.key !== prefix) {
      const { key, cid, size } = entry
      yield { name: key.slice(prefix.length), cid, size, type: 'file' }
    }
  }
  if (failure !== undefined) throw failure
}

/** Replaces the objects of each subfolder by its prefix. */
async function* grouped(objects: AsyncIterable<StoredObject>, prefix: string) {
  let last: string | undefined
  for await (const object of objects) {
    const group = object.key.slice(0, object.key.indexOf('/', prefix.length) + 1)
    if (group === '') yield object
    else if (group !== last) yield { prefix: group }
    last = group
  }
}
