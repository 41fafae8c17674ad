/** One state of a bucket, which the client reads itself from the signed root. */
import { bucketOver, type GetBlock, readNode, type StoredObject } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import { removedIfExpired } from '../names/read-before-update.ts'
import type { InliningRefs } from '../names/refs.ts'
import type { Signalled } from '../nodes/types.ts'

export interface TreeDeps {
  refs: InliningRefs
  reader: Pick<DecryptingReader, 'fetchBlock'>
}

/** A file of a directory has no attributes. */
export type Found = Pick<StoredObject, 'key' | 'cid' | 'size'> & Partial<StoredObject>

export interface BucketTree {
  root: CID
  /** The name holds a directory. No node stores the root, which is an empty bucket above it. */
  isDirectory?: true
  get: GetBlock
  infoOf(object: Found): Found
}

/** Undefined if there is no such name. If a directory was put under it, its files are the values. */
export async function openTree(
  { refs, reader }: TreeDeps,
  name: string,
  { latest, signal }: { latest: boolean } & Signalled
): Promise<BucketTree | undefined> {
  const root = (await removedIfExpired(refs.get(name, { latest, signal })))?.root
  if (root === undefined) return undefined
  const get = (cid: CID) => reader.fetchBlock(cid, { signal })
  const first = await get(root)
  if (readNode(root, first).type === 'bucket') return { root, get, infoOf: (one) => one }
  const overlay = bucketOver({ cid: root, name, modifiedMs: 0 }, first)
  return {
    root: overlay.cid,
    isDirectory: true,
    get: async (cid) => (cid.equals(overlay.cid) ? overlay.bytes : await get(cid)),
    infoOf: ({ key, cid, size }) => ({ key, cid, size })
  }
}
