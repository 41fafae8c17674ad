/** Restore of a trash entry. It never overwrites or hides an object, so it can always be repeated. */
import { CairnError } from '@cairn/core'
import { HIDDEN } from '../bucket/keys.ts'
import { getObject } from '../bucket/lookup.ts'
import type { StoredObject } from '../bucket/object.ts'
import { newStep } from '../bucket/step.ts'
import {
  batchLimit,
  type ConditionalChange,
  clashAt,
  commitBatch,
  deleteOf,
  type EditedBucket,
  type OpenTree,
  objectsAfter,
  putAt
} from './batches.ts'
import type { TrashEntry } from './entry.ts'

/** Skipped keys that a result lists. */
const SKIPPED_KEYS_MAX = 10

export interface Restored {
  restored: number
  /** Objects that were in their place already. */
  present: number
  /** Objects whose path another file or a folder now takes or, after a move, that have left their new key. */
  skipped: number
  /** The first of their keys. */
  skippedKeys: string[]
}

/**
 * Whether the entry is no longer needed. An object that was present proves nothing: the edit that retained it
 * may be about to delete it.
 */
export const isFullyRestored = ({ present, skipped }: Restored): boolean => present + skipped === 0

/** @param into a folder that receives the objects, instead of the top of the bucket */
export async function restoreEntry(bucket: EditedBucket, entry: TrashEntry, into = ''): Promise<Restored> {
  if (into.startsWith(HIDDEN)) throw new CairnError('BAD_REQUEST', 'a path must not begin with U+0000')
  const folder = into.replace(/^\/+/, '').replace(/([^/])$/, '$1/')
  const step = newStep()
  const total: Restored = { restored: 0, present: 0, skipped: 0, skippedKeys: [] }
  // Without an edit in between, no key has had other content, and the bucket gets back its earlier root.
  let isUndo = true
  for (let after: string | undefined; ;) {
    const batch = await commitBatch(bucket, step, (tree) => {
      isUndo &&= tree.lastStep === entry.id || tree.lastStep === step
      return plan(tree, entry, { folder, after, isUndo })
    })
    if (batch.last === undefined) return total
    after = batch.last
    total.restored += batch.restored
    total.present += batch.present
    total.skipped += batch.skipped.length
    total.skippedKeys = [...total.skippedKeys, ...batch.skipped].slice(0, SKIPPED_KEYS_MAX)
    bucket.onProgress(total.restored + total.present + total.skipped)
  }
}

interface Planned {
  changes: ConditionalChange[]
  restored: number
  present: number
  skipped: string[]
  /** The last key of the entry that the batch covers. Undefined at the end. */
  last?: string
}

async function plan(
  { root, getBlock, secret }: OpenTree,
  entry: TrashEntry,
  { folder, after, isUndo }: { folder: string; after: string | undefined; isUndo: boolean }
): Promise<Planned> {
  if (entry.encrypted !== (secret !== undefined)) throw otherEncryption(entry)
  const get = (key: string): Promise<StoredObject | undefined> => getObject(root, key, getBlock)
  // An undo brings back even a file and a folder of one name, which S3 allows.
  const clashes = async (key: string): Promise<boolean> =>
    !(isUndo && folder === '') && (await clashAt({ root, getBlock }, key)) !== undefined
  const batch: Planned = { changes: [], restored: 0, present: 0, skipped: [] }
  const isFull = batchLimit()
  for (const retained of await objectsAfter({ root: entry.root, getBlock }, '', after)) {
    const key = folder + retained.key
    const movedTo = entry.action === 'move' ? retained.metadata?.to : undefined
    const [current, source] = [await get(key), movedTo === undefined ? retained : await get(movedTo)]
    if (current?.etag === retained.etag) batch.present++
    else if (current !== undefined || source === undefined || (await clashes(key))) batch.skipped.push(key)
    else {
      const object = withOriginalTime(source, retained, isUndo)
      batch.changes.push(putAt(key, object), ...(movedTo === undefined ? [] : [deleteOf(source)]))
      batch.restored++
    }
    batch.last = retained.key
    if (isFull(source ?? retained, key)) break
  }
  return batch
}

/** The object as it was under its old key, unless it has been overwritten since its move. */
function withOriginalTime(
  source: StoredObject,
  { key, etag, modifiedMs }: StoredObject,
  isUndo: boolean
): StoredObject {
  if (source.etag !== etag) return source
  return { ...source, key, modifiedMs, ...(isUndo ? {} : { restoredMs: Date.now() }) }
}

function otherEncryption({ name, encrypted }: TrashEntry): CairnError {
  const options = encrypted ? 'without' : 'with'
  return new CairnError('BAD_REQUEST', `nothing was restored: ${name} was re-created ${options} encryption`, {
    hint: 'copy its current files elsewhere, remove the name, and restore again'
  })
}
