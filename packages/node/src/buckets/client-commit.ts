/**
 * Commit of an encrypted bucket's tree that a client built. It applies only to the ref version that the
 * client read, so at most once. REF_STALE means that it can never apply, so the client may rebuild it.
 */
import { randomInt } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { type Block, cidOf, readNode } from '@cairn/blocks'
import {
  BUCKET_CREATED,
  batchStatus,
  CairnError,
  DEDUP_KEY,
  fromRefName,
  readDedup,
  recordBatch,
  writeDedup
} from '@cairn/core'
import type { ChangedBucket } from '../api/buckets.ts'
import type { RefRecordView } from '../api/refs.ts'
import type { Shell } from '../shell/shell.ts'
import { outcomeUnknown } from './batch.ts'
import { type BucketRefs, blocksOf } from './bucket-refs.ts'
import { isConflict } from './committer.ts'

type ClientCommitDeps = Pick<Shell, 'id' | 'claimer' | 'reads' | 'refs' | 'usable'>

/** Metadata key with the ids of the latest client commits, newest first, as in 0.1.0, and its size limit. */
const COMMIT_IDS = 'changes'
const COMMIT_IDS_BYTES_MAX = 512
/** Proposals of one commit while the vote stays split, and the upper bound of the backoff per try, ms. */
const PROPOSALS_MAX = 8
const BACKOFF_MS = 20

type Commit = ChangedBucket & { name: string }

export async function replaceBucket(
  shell: ClientCommitDeps,
  committer: BucketRefs,
  commit: Commit
): Promise<void> {
  shell.usable()
  const { name, before, root, files } = commit
  const nodes = commit.nodes.map(checkedNode)
  if (!nodes.some(({ cid }) => cid.equals(root))) throw notOfBucket(`the root ${root} is missing`)
  for (let proposals = 0; ; proposals++) {
    const found = await committer.look(name)
    // Another node may have completed a proposal that failed here.
    if (isCommitted(found, { ...commit, resent: commit.resent === true || proposals > 0 })) return
    if (proposals === PROPOSALS_MAX) throw outcomeUnknown(name, 'the vote stayed split')
    const stored = files.map((cid) => ({ cid }))
    const to = { root, before: before ?? root, nodes, files: await blocksOf(shell, stored) }
    const update = refUpdate(shell, found, commit)
    try {
      await committer.point(name, to, update).catch((error: unknown) => {
        if (!CairnError.is(error, 'FULL') || before === undefined || files.length > 0) throw error
        return committer.point(name, { ...to, reserve: true }, update) // a commit without files only deletes
      })
      return
    } catch (error) {
      if (!isConflict(error)) throw error
      await wait(randomInt(BACKOFF_MS * proposals + 1))
    }
  }
}

const metadataOf = (found: RefRecordView | undefined) => (found?.root && found.metadata) || undefined
const tableOf = (found: RefRecordView | undefined) =>
  readDedup(metadataOf(found)?.[DEDUP_KEY], found ?? { epoch: 0, sequence: 0 })

/**
 * False if the commit can be proposed now.
 * @throws CairnError REF_STALE if it was not applied, TOO_FEW_REPLICAS if that is unknown
 */
function isCommitted(found: RefRecordView | undefined, { name, id, before, base, resent }: Commit): boolean {
  if (metadataOf(found)?.[COMMIT_IDS]?.split(' ').includes(id)) return true
  if (base !== undefined) {
    const { type } = batchStatus(tableOf(found), { session: id, serial: 0, base })
    if (type === 'committed') return true
    if (type === 'expired' && resent) throw outcomeUnknown(name, 'its confirmation was lost')
  }
  // The root alone is not enough: later writes can restore it.
  const isAtBase = base === undefined || (base.epoch === found?.epoch && base.sequence === found.sequence)
  if (isAtBase && `${found?.root}` === `${before}`) return false
  throw new CairnError('REF_STALE', `${fromRefName(name)} was changed by another writer`, {
    hint: 'read it again and retry'
  })
}

function refUpdate(shell: ClientCommitDeps, found: RefRecordView | undefined, { id }: Commit) {
  const metadata = metadataOf(found)
  const table = tableOf(found)
  const ids = `${id} ${metadata?.[COMMIT_IDS] ?? ''} `
  return {
    ifSequence: found?.sequence ?? 0,
    metadata: {
      ...(metadata ?? { [BUCKET_CREATED]: `${Date.now()}`, by: shell.id }),
      [COMMIT_IDS]: ids.slice(0, ids.lastIndexOf(' ', COMMIT_IDS_BYTES_MAX)).trim(),
      [DEDUP_KEY]: writeDedup(recordBatch(table, { session: id, serial: 0, base: table.at }, 0n))
    },
    // Buckets retain no earlier versions, so that deleting frees space.
    ...(metadata === undefined ? { keep: 0 } : {})
  }
}

/** @throws CairnError BAD_REQUEST */
function checkedNode(bytes: Uint8Array): Block {
  const cid = cidOf(bytes, { codec: 'dag-pb' })
  if (readNode(cid, bytes).type !== 'bucket') throw notOfBucket(`${cid} is another kind of block`)
  return { cid, bytes }
}

function notOfBucket(why: string): CairnError {
  return new CairnError('BAD_REQUEST', `these are not the nodes of a bucket: ${why}`)
}
