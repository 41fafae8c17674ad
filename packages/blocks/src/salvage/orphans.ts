/** Orphans: leaves of a bucket's tree that are still stored, although an ancestor is lost. */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { compareKeys } from '../bucket/keys.ts'
import { RANGES_PREFIX } from '../bucket/lost-ranges.ts'
import { decodeTreeNode, ENCRYPTED_FIELD } from '../bucket/node.ts'
import type { StoredObject } from '../bucket/object.ts'
import { isBaseEntry, isRemoved } from '../bucket/overlay.ts'
import { objectOf } from '../bucket/read.ts'
import { firstFieldOf } from '../bucket/scan.ts'
import { type GetBlock, isInlined, keyOf } from '../dag/cid.ts'

/** The first field of a plain node. */
const LEVEL_FIELD = 1

/** Whether a block begins like a node of a bucket's tree, plain or encrypted. */
export function isBucketNode(bytes: Uint8Array): boolean {
  try {
    return [LEVEL_FIELD, ENCRYPTED_FIELD].includes(firstFieldOf(bytes) ?? 0)
  } catch (error) {
    if (CairnError.is(error, 'BAD_DAG')) return false
    throw error
  }
}

/** The latest object of each key in these nodes. Some may be of an earlier, uncollected state. */
export async function objectsOfOrphans(nodes: readonly CID[], getBlock: GetBlock): Promise<StoredObject[]> {
  const leaves = new Map<string, StoredObject[]>()
  for (const cid of nodes) leaves.set(keyOf(cid), await objectsIn(cid, getBlock))
  // A user's file may have the form of a leaf.
  for (const { cid } of [...leaves.values()].flat()) if (!isInlined(cid)) leaves.delete(keyOf(cid))
  const latest = new Map<string, StoredObject>()
  for (const object of [...leaves.values()].flat())
    if (object.modifiedMs >= (latest.get(object.key)?.modifiedMs ?? 0)) latest.set(object.key, object)
  return [...latest.values()].sort((a, b) => compareKeys(a.key, b.key))
}

/** Empty for an inner node, and for a part of an encrypted file. */
async function objectsIn(cid: CID, getBlock: GetBlock): Promise<StoredObject[]> {
  try {
    const { level, entries } = decodeTreeNode(cid, await getBlock(cid))
    const own = entries.filter(
      (one) => !isRemoved(one) && !isBaseEntry(one) && !one.key.startsWith(RANGES_PREFIX)
    )
    return level === 0 ? own.map(objectOf) : []
  } catch (error) {
    if (CairnError.is(error, 'BAD_DAG')) return []
    throw error
  }
}
