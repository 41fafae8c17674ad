/**
 * Retention of the writes in a log that a recovery has bypassed. They were acknowledged, but no record
 * contains them, so they are no fork. They are pinned like one, as a bucket of these objects alone.
 */
import { randomBytes } from 'node:crypto'
import { applyChanges, emptyBucket, getObject, type ObjectChange } from '@cairn/blocks'
import {
  bypassedEntries,
  CairnError,
  counted,
  forkPinTerms,
  isUnreadable,
  knownEntry,
  type RefRecord,
  refId,
  type StoredReplica
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { type ForkPinDeps, pinDiscardedFork } from '../names/fork-pins.ts'
import type { Changes } from './log-codec.ts'

/** Call before a replica is discarded, and after the quorum read that has shown its log to be closed. */
export async function retainBypassedWrites(
  shell: ForkPinDeps,
  replica: StoredReplica<Changes>
): Promise<void> {
  const { name } = replica
  const entry = knownEntry(shell.core.refs, refId({ owner: shell.claimer.id, name }, shell.crypto.sha256))
  if (entry?.best === undefined) return
  const best = entry.best.record
  const entries = bypassedEntries(replica, { best, forks: entry.forks.map(({ record }) => record) })
  const missing: ObjectChange[] = []
  for (const [key, { object }] of new Map(
    entries.flatMap(({ changes }) => changes).map((one) => [one.key, one])
  ))
    if (object !== undefined && !object.cid.equals(await contentOf(shell, best, key)))
      missing.push({ key, object })
  if (missing.length === 0) return
  const empty = emptyBucket()
  const { root, blocks } = await applyChanges(empty.cid, missing, async () => empty.bytes)
  const { replicas } = best
  const state = { name, root: root.bytes, sequence: 'log', replicas, lifetimeMs: 0 } as const
  const upload = randomBytes(16).toString('hex')
  try {
    await shell.uploads.put(upload, blocks, { replicas, ack: 'quorum' })
    await pinDiscardedFork(shell, state)
  } finally {
    await shell.uploads.finish(upload)
  }
  const writes = counted(missing.length, 'write')
  shell.log('warn', `a recovery has left out ${writes} to a bucket; see the pin ${forkPinTerms(state).name}`)
}

/** Undefined also if the record's root is damaged, or no longer a plain bucket. */
async function contentOf(shell: ForkPinDeps, { root }: RefRecord, key: string): Promise<CID | undefined> {
  try {
    return root && (await getObject(CID.decode(root), key, (cid) => shell.reads.get(cid)))?.cid
  } catch (error) {
    if (isUnreadable(error) || CairnError.is(error, 'BAD_DAG')) return undefined
    throw error
  }
}
