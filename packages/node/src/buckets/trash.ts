/** Trash API of a node: runs the edits and restores of `blocks/src/trash` on this node's buckets. */

import { ciphertextIn, HIDDEN_PREFIX, openLabel, type TrashEntry, type TrashUpdate } from '@cairn/blocks'
import { type EditedBucket, editPaths, isFullyRestored, restoreEntry } from '@cairn/blocks/trash'
import { CairnError, fromRefName, lastEdit, TRASH_LIFETIME_MS, toRefName } from '@cairn/core'
import type { Buckets } from '../api/buckets.ts'
import type { Trash, TrashStep, TrashWork } from '../api/trash.ts'
import type { PeerClocks } from '../health/peer-clocks.ts'
import type { BucketRefs } from './bucket-refs.ts'
import { checkedNode } from './client-commit.ts'
import { asTrashEntry, entryChanged, type TrashRefs } from './trash-refs.ts'
import type { BucketTrees } from './trees.ts'

export interface TrashParts {
  readonly buckets: Pick<Buckets, 'change' | 'create'>
  readonly bucketRefs: Pick<BucketRefs, 'latest'>
  readonly trees: Pick<BucketTrees, 'open' | 'secretOf'>
  readonly entries: TrashRefs
  readonly clocks: Pick<PeerClocks, 'agreedTime'>
}

export function createTrash(parts: TrashParts): Trash {
  const { buckets, bucketRefs, trees, entries } = parts
  const editedBucket = (name: string, { onProgress, signal }: TrashWork): EditedBucket => ({
    async open() {
      const ref = await bucketRefs.latest(toRefName(name))
      return { ...(await trees.open(ref)), lastStep: lastEdit(ref).step }
    },
    change: (changes) => buckets.change(name, changes),
    onProgress(files) {
      onProgress?.({ files })
      signal?.throwIfAborted()
    }
  })
  /** An entry of another name does not exist for the caller, whose token may be for this name alone. */
  const existing = async (id: string, name?: string): Promise<TrashEntry> => {
    const entry = await entries.find(id, true)
    if (entry !== undefined && (name === undefined || isOf(entry, name))) return entry
    throw new CairnError(
      'NOT_FOUND',
      `the trash has no entry ${id}: it was restored, purged or has expired`,
      {
        hint: 'list the trash: cairn trash ls'
      }
    )
  }
  return {
    list: async () => (await entries.list()).map(asTrashEntry),
    async edit(name, { edits, permanent = false, retainOnly, ...step }, work = {}) {
      const bucket = editedBucket(name, work)
      const open = async () => {
        const tree = await bucket.open()
        if (tree.secret === undefined) return tree
        throw new CairnError(
          'FORBIDDEN',
          `${name} is encrypted, so its paths must not be sent in plain text`,
          {
            hint: 'use the CLI or the library with its key, or an S3 client'
          }
        )
      }
      const entry = permanent ? undefined : await entries.find(step.id, false)
      if (entry !== undefined && !isOf(entry, name)) throw entryChanged(step.id)
      const retainPlain = (update: TrashUpdate) => retain(parts, name, { ...update, ...step }, false)
      const options = { step: step.id, entry, retainOnly, retain: permanent ? undefined : retainPlain }
      return await editPaths({ ...bucket, open }, edits, options)
    },
    async retain(name, update) {
      // A plain tree could hold objects with attributes that the caller may not set, such as a public ACL.
      const nodes = update.nodes.map(checkedNode)
      const hasRoot = update.root.equals(update.before) || nodes.some(({ cid }) => cid.equals(update.root))
      if (!hasRoot || nodes.some(({ cid, bytes }) => ciphertextIn(cid, bytes) === undefined))
        throw new CairnError('BAD_REQUEST', 'these are not the nodes of an encrypted bucket')
      return await retain(parts, name, update, true)
    },
    async retainRemoval({ replicas, lifetimeMs, ...summary }) {
      const times = await timesOf(parts.clocks, lifetimeMs)
      const encrypted = summary.name.startsWith(HIDDEN_PREFIX)
      return await entries.write(
        { ...summary, ...times, action: 'remove', label: summary.name, encrypted },
        undefined,
        replicas
      )
    },
    async restore(name, id, { into = '', ...work } = {}) {
      const entry = await existing(id, name)
      if (entry.action === 'remove')
        throw new CairnError(
          'BAD_REQUEST',
          `the entry ${id} holds whole names and pins, which a client restores`,
          { hint: 'restore it with the CLI or the library' }
        )
      await buckets.create(name, { encrypt: entry.encrypted })
      const secret = await trees.secretOf(await bucketRefs.latest(toRefName(name)))
      const folder = secret === undefined ? into : await openLabel(secret, entry.root, into)
      const restored = await restoreEntry(editedBucket(name, work), entry, folder)
      if (isFullyRestored(restored)) await entries.replace(entry, undefined)
      return entry.encrypted ? { ...restored, skippedKeys: [] } : restored
    },
    async purge(id) {
      if (!(await entries.replace(await existing(id), undefined))) throw entryChanged(id)
    }
  }
}

const isOf = (entry: TrashEntry, name: string): boolean => toRefName(entry.name) === toRefName(name)

/**
 * A lifetime that begins now, by the clocks of several nodes. If none answers, the expiry starts it again.
 */
async function timesOf(clocks: TrashParts['clocks'], lifetimeMs = TRASH_LIFETIME_MS) {
  const agreed = await clocks.agreedTime().catch((error: unknown) => {
    if (!CairnError.is(error, 'CLOCK_UNCONFIRMED')) throw error
  })
  const createdMs = agreed?.latestMs ?? Date.now()
  const times = { createdMs, lifetimeMs, expiresMs: createdMs + lifetimeMs }
  return agreed === undefined ? { ...times, unconfirmed: true as const } : times
}

/** The lifetime counts from the last batch. */
async function retain(
  { bucketRefs, entries, clocks }: TrashParts,
  name: string,
  { before, nodes, files, lifetimeMs, ...summary }: TrashUpdate & TrashStep,
  encrypted: boolean
): Promise<TrashEntry> {
  const bucket = await bucketRefs.latest(toRefName(name))
  const times = await timesOf(clocks, lifetimeMs)
  const entry = { ...summary, ...times, name: fromRefName(bucket.name), encrypted }
  return await entries.write(entry, { before, nodes, files }, bucket.replicas).catch((cause: unknown) => {
    if (!CairnError.is(cause, 'FULL') && !CairnError.is(cause, 'NO_PROVIDER')) throw cause
    const why = cause.code === 'FULL' ? 'the cluster is full' : 'some of their blocks are offline or lost'
    const hint = 'to delete them for good: cairn rm --permanent NAME/PATH'
    throw new CairnError(cause.code, `files cannot be put in the trash: ${why}`, { hint, cause })
  })
}
