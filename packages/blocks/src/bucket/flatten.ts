/**
 * Flattening of an overlay: every object of the base directory gets an entry in the bucket's own tree, so
 * that deleted files free their space. The base is converted first, which is slow; the overlay's changes are
 * applied last, which is fast, so concurrent writes rarely conflict.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Block, GetBlock } from '../dag/cid.ts'
import { applyChanges, emptyBucket, type ObjectChange } from './change.ts'
import { type Base, baseOf } from './overlay.ts'
import { objectsOfBase, ownChanges } from './read.ts'

/** Objects added per step, which blocks the event loop for about 20 ms. */
const BATCH_SIZE = 256
/** Limit on flattened objects. Their nodes take about 40 MB of memory until the commit. */
const OBJECTS_MAX = 500_000

export interface BaseTree {
  readonly base: Base
  readonly root: CID
  /** The tree's nodes by CID. */
  readonly nodes: ReadonlyMap<string, Block>
}

/**
 * Builds a separate tree from the objects of the base. Undefined if the bucket has no base.
 * @param pause awaited regularly, to yield to other work
 * @throws CairnError UNSAFE_PATH if a directory entry cannot be an object, TOO_LARGE, BAD_NAME
 */
export async function treeOfBase(
  root: CID,
  getBlock: GetBlock,
  pause: () => Promise<void>
): Promise<BaseTree | undefined> {
  const base = await baseOf({ cid: root }, getBlock)
  if (base === undefined) return undefined
  let count = 0
  const objects = async function* (): AsyncGenerator<ObjectChange, void> {
    for await (const { key, ...object } of objectsOfBase(base, getBlock, rejectEntry)) {
      if (++count > OBJECTS_MAX)
        throw new CairnError('TOO_LARGE', `the directory has over ${OBJECTS_MAX} files`)
      yield { key, object }
    }
  }
  const empty = emptyBucket()
  const start = { root: empty.cid, nodes: new Map([[`${empty.cid}`, empty]]) }
  return { base, ...(await applyInBatches(start, objects(), { getBlock, pause })) }
}

/** Fails on an entry that flattening would lose. */
function rejectEntry(name: string, why: string): void {
  throw new CairnError('UNSAFE_PATH', `${JSON.stringify(name)} cannot be an object: ${why}`)
}

/**
 * The equivalent bucket without a base, and its new blocks.
 * @param root must overlay the base that `tree` was built from, or the result is undefined
 */
export async function withoutBase(
  root: CID,
  tree: BaseTree,
  getBlock: GetBlock
): Promise<{ root: CID; blocks: readonly Block[] } | undefined> {
  const base = await baseOf({ cid: root }, getBlock)
  if (base === undefined || !base.cid.equals(tree.base.cid)) return undefined
  const { root: after, nodes } = await applyInBatches(tree, ownChanges(root, getBlock), {
    getBlock,
    pause: async () => {}
  })
  return { root: after, blocks: [...nodes.values()] }
}

async function applyInBatches(
  { root: from, nodes: known }: Pick<BaseTree, 'root' | 'nodes'>,
  changes: AsyncIterable<ObjectChange>,
  { getBlock, pause }: { getBlock: GetBlock; pause(): Promise<void> }
): Promise<Pick<BaseTree, 'root' | 'nodes'>> {
  const nodes = new Map(known)
  const get: GetBlock = async (cid) => nodes.get(`${cid}`)?.bytes ?? (await getBlock(cid))
  let root = from
  let batch: ObjectChange[] = []
  const flush = async (): Promise<void> => {
    const { gone, blocks, root: after } = await applyChanges(root, batch, get)
    for (const cid of gone) nodes.delete(`${cid}`)
    for (const block of blocks) nodes.set(`${block.cid}`, block)
    root = after
    batch = []
    await pause()
  }
  for await (const change of changes) {
    batch.push(change)
    if (batch.length === BATCH_SIZE) await flush()
  }
  await flush()
  return { root, nodes }
}
