/** Commit of an encrypted bucket's tree that a client built: compare-and-swap on the root. */
import { type Block, cidOf, readNode } from '@cairn/blocks'
import { BUCKET_CREATED, CairnError, fromRefName } from '@cairn/core'
import type { ChangedBucket } from '../api/buckets.ts'
import type { Shell } from '../shell/shell.ts'
import { blocksOf, type Committer } from './committer.ts'

/** Metadata key with the ids of the latest client commits, newest first, and its size limit. */
const COMMIT_IDS = 'changes'
const COMMIT_IDS_BYTES_MAX = 512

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
  const ids = there?.metadata[COMMIT_IDS] ?? ''
  if (ids.split(' ').includes(id)) return
  if (`${there?.root}` !== `${before}`) {
    throw new CairnError('REF_STALE', `${fromRefName(name)} was changed meanwhile`, {
      hint: 'read it again, and change what it is now'
    })
  }
  const about = there?.metadata ?? { [BUCKET_CREATED]: `${Date.now()}`, by: shell.id }
  const to = { root, before: before ?? root, nodes: blocks, files: await blocksOf(shell, filesAt(files)) }
  const all = `${id} ${ids} `
  const latest = all.slice(0, all.lastIndexOf(' ', COMMIT_IDS_BYTES_MAX)).trim()
  const asked = {
    ifSequence: found?.sequence ?? 0,
    metadata: { ...about, [COMMIT_IDS]: latest },
    // Buckets retain no earlier versions, so that deleting frees space.
    ...(there === undefined ? { keep: 0 } : {})
  }
  await votes.point(name, to, asked).catch((error: unknown) => {
    if (!CairnError.is(error, 'FULL') || there === undefined || files.length > 0) throw error
    return votes.point(name, { ...to, reserve: true }, asked) // a commit without files only deletes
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
