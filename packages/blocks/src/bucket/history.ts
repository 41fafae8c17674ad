/** A versioned bucket as it was at a time, as a virtual folder that directory readers can open. */
import type { CID } from 'multiformats/cid'
import type { GetBlock } from '../dag/cid.ts'
import { readNode } from '../dag/unixfs.ts'
import { cidOfFolder } from './folder-cid.ts'
import { getObject } from './lookup.ts'
import { pageOf } from './read.ts'
import { decodeSettings, SETTINGS_KEY } from './settings.ts'
import { type BucketSnapshot, objectsAt } from './version-listing.ts'

/**
 * Undefined unless `root` is a bucket in which versioning has been enabled.
 * @param timeMs ms since 1970
 */
export async function bucketAt(root: CID, timeMs: number, getBlock: GetBlock): Promise<CID | undefined> {
  if (readNode(root, await getBlock(root)).type !== 'bucket') return undefined
  const snapshot: BucketSnapshot = {
    get: (key) => getObject(root, key, getBlock),
    page: (options) => pageOf(root, getBlock, options)
  }
  if (decodeSettings(await snapshot.get(SETTINGS_KEY)).versioning === undefined) return undefined
  const past = { timeMs, objects: (prefix: string) => objectsAt(snapshot, timeMs, prefix) }
  return cidOfFolder({ bucket: root, prefix: '', past })
}
