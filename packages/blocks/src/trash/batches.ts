/**
 * Batched edits of a bucket. Each batch is planned on the latest version and commits conditionally, so memory
 * is bounded and a concurrent write is never overwritten.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { ObjectChange } from '../bucket/change.ts'
import { getObject } from '../bucket/lookup.ts'
import { encodeObjectAttributes, type StoredObject } from '../bucket/object.ts'
import { pathClashOf } from '../bucket/path-clash.ts'
import type { Condition } from '../bucket/preconditions.ts'
import { pageOf } from '../bucket/read.ts'
import { stepChange } from '../bucket/step.ts'
import { fullPage, viewOfSnapshot } from '../bucket/version-listing.ts'
import type { GetBlock } from '../dag/cid.ts'

/** Objects per commit. One S3 request deletes as many. */
export const BATCH_OBJECTS = 1_000
/** Encoded size of a batch, bytes. It must fit into one RPC of 1 MiB. */
const BATCH_BYTES = 400_000
/** Upper bound of a change's CID, conditions and framing, bytes. */
const CHANGE_BYTES = 200
/** Attempts at one batch while other writers change its objects. */
const TRIES_MAX = 8

export type ConditionalChange = ObjectChange & Condition

export interface OpenTree {
  readonly root: CID
  /** Decrypts, if the tree is encrypted. */
  readonly getBlock: GetBlock
  readonly secret: Uint8Array | undefined
  /** The step of the bucket's last edit, if it had one. */
  readonly lastStep?: string | undefined
}

/** A bucket, as a node or a client with its key reaches it. */
export interface EditedBucket {
  /** The latest version. */
  open(): Promise<OpenTree>
  /** @throws PRECONDITION_FAILED */
  change(changes: readonly ConditionalChange[]): Promise<unknown>
  /** Called after each batch with the number of objects so far. May throw to stop. */
  onProgress(objects: number): void
}

export interface Batch {
  readonly changes: readonly ConditionalChange[]
}

/** Plans and commits one batch, and plans it again if another writer has changed one of its objects. */
export async function commitBatch<Planned extends Batch>(
  bucket: EditedBucket,
  step: string,
  plan: (tree: OpenTree, isRetry: boolean) => Promise<Planned>
): Promise<Planned> {
  for (let tries = 1; tries <= TRIES_MAX; tries++) {
    const batch = await plan(await bucket.open(), tries > 1)
    try {
      if (batch.changes.length > 0) await bucket.change([stepChange(step), ...batch.changes])
      return batch
    } catch (error) {
      if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
    }
  }
  throw new CairnError('BUSY', 'other writers keep changing these files', { hint: 'retry in a moment' })
}

/** Returns a test for whether a batch is full once it has this object. @param to its other key, if any */
export function batchLimit(): (object: StoredObject, to?: string) => boolean {
  let [objects, bytes] = [0, 0]
  return (object, to = '') => {
    bytes += CHANGE_BYTES + 3 * (object.key.length + to.length) + encodeObjectAttributes(object).length
    return ++objects >= BATCH_OBJECTS || bytes >= BATCH_BYTES
  }
}

/** At most one batch of objects, in key order. */
export async function objectsAfter(
  { root, getBlock }: Omit<OpenTree, 'secret'>,
  prefix: string,
  after: string | undefined
): Promise<StoredObject[]> {
  const range = { prefix, limit: BATCH_OBJECTS, ...(after === undefined ? {} : { after }) }
  return await fullPage((options) => pageOf(root, getBlock, options), range)
}

/** Why a new object under this key would hide a file or folder, or be hidden by one. */
export function clashAt(
  { root, getBlock }: Omit<OpenTree, 'secret'>,
  key: string
): Promise<string | undefined> {
  const view = viewOfSnapshot({
    get: (one) => getObject(root, one, getBlock),
    page: (options) => pageOf(root, getBlock, { ...options, ignoreLost: true })
  })
  return pathClashOf(view, key)
}

/**
 * A put that overwrites nothing. As with an S3 copy, a lock stays with the old version, and an object under
 * another key gets a new time.
 */
export function putAt(key: string, from: StoredObject): ConditionalChange {
  const { key: _key, version: _version, retention: _retention, legalHold: _legalHold, ...object } = from
  if (key !== from.key) object.modifiedMs = Date.now()
  return { key, object, ifNoneMatch: '*' }
}

export const deleteOf = ({ key, etag }: StoredObject): ConditionalChange => ({ key, ifMatch: etag })
