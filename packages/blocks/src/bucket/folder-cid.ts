/**
 * Virtual folders of a bucket: the keys that share a prefix, for directory readers. A folder has no block.
 * Its CID resolves only in this process; elsewhere it is not found, and never mistaken for other content.
 */
import type { CID } from 'multiformats/cid'
import { cidOf } from '../dag/cid.ts'
import { utf8 } from '../dag/dag-pb.ts'
import type { StoredObject } from './object.ts'

export interface Folder {
  readonly bucket: CID
  /** The common prefix of its keys: empty, or ending in a slash. */
  readonly prefix: string
  /** Replaces the current objects by those of an earlier time. */
  readonly past?: { readonly timeMs: number; objects(prefix: string): AsyncIterable<StoredObject> }
}

const folders = new WeakMap<CID, Folder>()

/** The virtual folder that a CID identifies. Undefined for any other CID. */
export function folderOf(cid: CID): Folder | undefined {
  return folders.get(cid)
}

export function cidOfFolder(folder: Folder): CID {
  const { bucket, prefix, past } = folder
  const root = past === undefined ? bucket : `${bucket}@${past.timeMs}`
  const cid = cidOf(utf8.encode(`folder of a bucket ${root} ${prefix}`), { codec: 'dag-pb' })
  folders.set(cid, folder)
  return cid
}
