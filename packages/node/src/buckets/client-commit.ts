/** A bucket that a client has changed itself, since it is encrypted: its name is pointed to the new root. */
import { type Block, cidOf, readNode } from '@cairn/blocks'
import { BUCKET_CREATED, CairnError, fromRefName } from '@cairn/core'
import type { ChangedBucket } from '../api/buckets.ts'
import type { Shell } from '../shell/shell.ts'
import { madeBefore, NOTES, notesWith } from './batch.ts'
import { blocksOf, type Committer } from './committer.ts'

export async function replaceBucket(
  shell: Shell,
  votes: Committer,
  { name, id, before, root, nodes, files }: ChangedBucket & { name: string }
): Promise<void> {
  shell.usable()
  const blocks = nodes.map(checkedNode)
  if (!blocks.some(({ cid }) => cid.equals(root))) throw notOfBucket(`${root} did not come with them`)
  const found = await votes.look(name)
  const there = found?.root === undefined ? undefined : found
  const batch = { id, callers: [] }
  if (madeBefore(there?.metadata[NOTES], batch) !== undefined) return
  if (`${there?.root}` !== `${before}`) {
    throw new CairnError('REF_STALE', `${fromRefName(name)} was changed meanwhile`, {
      hint: 'read it again, and change what it is now'
    })
  }
  const about = there?.metadata ?? { [BUCKET_CREATED]: `${Date.now()}`, by: shell.id }
  const to = { root, before: before ?? root, nodes: blocks, files: await blocksOf(shell, filesAt(files)) }
  await votes.point(name, to, {
    ifSequence: found?.sequence ?? 0,
    metadata: { ...about, [NOTES]: notesWith(about[NOTES], [{ batch, outcome: [] }]) },
    // As of any bucket: what is removed is to free its room.
    ...(there === undefined ? { keep: 0 } : {})
  })
}

const filesAt = (cids: ChangedBucket['files']) => cids.map((cid) => ({ cid }))

/** @throws CairnError BAD_REQUEST */
function checkedNode(bytes: Uint8Array): Block {
  const cid = cidOf(bytes, { codec: 'dag-pb' })
  if (readNode(cid, bytes).type !== 'bucket') throw notOfBucket(`${cid} is another block`)
  return { cid, bytes }
}

function notOfBucket(why: string): CairnError {
  return new CairnError('BAD_REQUEST', `these are not the nodes of a bucket: ${why}`)
}
