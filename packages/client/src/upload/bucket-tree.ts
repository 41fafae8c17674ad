/** One state of a bucket, which the client reads itself from the signed root. */
import { bucketOver, type GetBlock, readNode, recordCids, type StoredObject } from '@cairn/blocks'
import { facetsOf } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import { removedIfExpired } from '../names/read-before-update.ts'
import type { UploadRefs } from '../names/refs.ts'
import type { Signalled } from '../nodes/types.ts'

export interface TreeDeps {
  refs: UploadRefs
  reader: Pick<DecryptingReader, 'fetchBlock'>
}

/** A file of a directory has an ETag, but no other attributes. */
export type Found = Pick<StoredObject, 'key' | 'cid' | 'size' | 'etag'> & Partial<StoredObject>

export interface BucketTree {
  root: CID
  /** The name holds a directory. No node stores the root, which is an empty bucket above it. */
  isDirectory?: true
  get: GetBlock
  infoOf(object: Found): Found
}

/**
 * A quorum read. Undefined if there is no such name. If a directory was put under it, its files are the
 * values, with the ETags by which a node judges a conditional write.
 */
export async function openTree(
  { refs, reader }: TreeDeps,
  name: string,
  { signal }: Signalled
): Promise<BucketTree | undefined> {
  const ref = await removedIfExpired(refs.get(name, { latest: true, signal }))
  if (ref?.root === undefined) return undefined
  return await treeOfRoot({ ...ref, name, root: ref.root }, (cid) => reader.fetchBlock(cid, { signal }))
}

/** The same for a known root. A single file has `name` as its key. */
export async function treeOfRoot(
  { root, name, metadata }: { root: CID; name: string; metadata: Readonly<Record<string, string>> },
  get: GetBlock
): Promise<BucketTree> {
  const first = await get(root)
  if (readNode(root, first).type === 'bucket') return { root, get, infoOf: (one) => one }
  const [digests] = recordCids(facetsOf(metadata).digests)
  const overlay = bucketOver({ cid: root, name, modifiedMs: 0, digests }, first)
  return {
    root: overlay.cid,
    isDirectory: true,
    get: async (cid) => (cid.equals(overlay.cid) ? overlay.bytes : await get(cid)),
    infoOf: ({ key, cid, size, etag }) => ({ key, cid, size, etag })
  }
}
