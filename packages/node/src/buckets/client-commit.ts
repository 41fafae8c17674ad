/** Validation of an encrypted bucket's tree that a client built. The node need not be able to read it. */
import { type Block, cidOf, promiseTask, readNode } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { ChangedBucket } from '../api/buckets.ts'
import type { RefRecordView } from '../api/refs.ts'
import { type BucketRefsDeps, blocksOf } from './bucket-refs.ts'

/** Describes the tree for `commitClientTree`. @throws CairnError BAD_REQUEST */
export function clientTree(shell: BucketRefsDeps, changed: ChangedBucket, timeMs: number) {
  const { id, base, resent = false, before, root, files, step } = changed
  const nodes = changed.nodes.map(checkedNode)
  if (!nodes.some(({ cid }) => cid.equals(root))) throw notOfBucket(`the root ${root} is missing`)
  return {
    id,
    base,
    resent,
    // A commit without files only deletes.
    freesSpace: before !== undefined && files.length === 0,
    isBuiltOn: (ref: RefRecordView | undefined) => `${ref?.root}` === `${before}`,
    *update() {
      const stored = files.map((cid) => ({ cid }))
      return { root, nodes, edit: { timeMs, step }, files: yield* promiseTask(blocksOf(shell, stored)) }
    }
  }
}

/** @throws CairnError BAD_REQUEST */
export function checkedNode(bytes: Uint8Array): Block {
  const cid = cidOf(bytes, { codec: 'dag-pb' })
  if (readNode(cid, bytes).type !== 'bucket') throw notOfBucket(`${cid} is another kind of block`)
  return { cid, bytes }
}

function notOfBucket(why: string): CairnError {
  return new CairnError('BAD_REQUEST', `these are not the nodes of a bucket: ${why}`)
}
