/**
 * Usage counters and quota. The counters are one internal entry, so they commit atomically with the objects.
 * A bucket without that entry is counted in steps, in key order, while writes continue. Invariant: the
 * counters equal the sum over all entries up to the cursor, or over all entries if there is no cursor.
 */
import { omitUndefined } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { compareKeys, HIDDEN } from './keys.ts'
import { NO_ETAG, type ObjectAttributes, type StoredObject } from './object.ts'
import type { MadeChange } from './preconditions.ts'
import type { BucketQuota } from './settings.ts'
import { type BucketView, VERSIONS_PREFIX } from './versions.ts'
import { Refusal } from './write-set.ts'

export const USAGE_KEY = `${HIDDEN}usage`
/** Prefix of the parts of unfinished multipart uploads. */
export const PARTS_PREFIX = `${HIDDEN}part\0`

/** Sizes are those of the files, before deduplication and replication. */
export interface BucketUsage {
  /** Current objects. */
  readonly objects: number
  readonly bytes: number
  /** Noncurrent versions, without delete markers. */
  readonly noncurrentObjects: number
  readonly noncurrentBytes: number
  /** Parts of unfinished multipart uploads. */
  readonly uploadBytes: number
}

export interface Counters {
  readonly usage: BucketUsage
  /** The last key that is counted. Absent once the count is complete. */
  readonly cursor?: string | undefined
  /** Keeps empty buckets from sharing their root, because a block takes a limited number of claims. */
  readonly salt?: string | undefined
}

export const NO_USAGE: BucketUsage = {
  objects: 0,
  bytes: 0,
  noncurrentObjects: 0,
  noncurrentBytes: 0,
  uploadBytes: 0
}
/** In the order of the stored text. */
const FIELDS = ['objects', 'bytes', 'noncurrentObjects', 'noncurrentBytes', 'uploadBytes'] as const

/** The counters in the entry at `USAGE_KEY`. */
export function decodeCounters(entry: ObjectAttributes | undefined): Counters | undefined {
  const { counts, cursor, salt } = entry?.metadata ?? {}
  if (counts === undefined) return undefined
  const [objects = 0, bytes = 0, noncurrentObjects = 0, noncurrentBytes = 0, uploadBytes = 0] = counts
    .split(' ')
    .map(Number)
  const usage = { objects, bytes, noncurrentObjects, noncurrentBytes, uploadBytes }
  return { usage, cursor, ...omitUndefined({ salt }) }
}

/** @param emptyFile every entry links to a file */
export function countersChange({ usage, cursor, salt }: Counters, emptyFile: CID): MadeChange {
  const counts = FIELDS.map((field) => usage[field]).join(' ')
  const metadata = { counts, ...omitUndefined({ cursor, salt }) }
  return { key: USAGE_KEY, object: { cid: emptyFile, size: 0, etag: NO_ETAG, modifiedMs: 0, metadata } }
}

function add(usage: BucketUsage, key: string, entry: Omit<StoredObject, 'key'> | undefined, sign: 1 | -1) {
  if (entry === undefined || entry.deleteMarker) return usage
  const size = sign * entry.size
  if (!key.startsWith(HIDDEN)) return { ...usage, objects: usage.objects + sign, bytes: usage.bytes + size }
  if (key.startsWith(PARTS_PREFIX)) return { ...usage, uploadBytes: usage.uploadBytes + size }
  if (!key.startsWith(VERSIONS_PREFIX)) return usage
  const { noncurrentObjects, noncurrentBytes } = usage
  return { ...usage, noncurrentObjects: noncurrentObjects + sign, noncurrentBytes: noncurrentBytes + size }
}

/** @param before the bucket without the changes */
export async function countChanges(
  { usage: start, cursor }: Counters,
  before: BucketView,
  changes: readonly MadeChange[]
): Promise<BucketUsage> {
  let usage = start
  for (const { key, object } of changes) {
    if (cursor !== undefined && compareKeys(key, cursor) > 0) continue
    usage = add(add(usage, key, await before.get(key), -1), key, object, 1)
  }
  return usage
}

/** Counts up to `limit` more entries. Internal keys come first, and are listed separately. */
export async function countMore(
  view: BucketView,
  from: Counters | undefined,
  limit: number
): Promise<Counters> {
  let { usage, cursor } = from ?? { usage: NO_USAGE, cursor: HIDDEN }
  if (cursor === undefined) return { usage }
  let remaining = limit
  for (const prefix of cursor.startsWith(HIDDEN) ? [HIDDEN, ''] : ['']) {
    for (const entry of await view.range({ prefix, after: cursor, limit: remaining })) {
      usage = add(usage, entry.key, entry, 1)
      cursor = entry.key
      remaining--
    }
    if (remaining === 0) return { usage, cursor }
  }
  return { usage }
}

export const isSameUsage = (a: BucketUsage, b: BucketUsage): boolean =>
  FIELDS.every((field) => a[field] === b[field])

/** What a quota limits: everything that takes space, including noncurrent versions and unfinished uploads. */
export function quotaUsage(usage: BucketUsage): Required<BucketQuota> {
  return {
    bytes: usage.bytes + usage.noncurrentBytes + usage.uploadBytes,
    objects: usage.objects + usage.noncurrentObjects
  }
}

/** A bucket that is over its quota may still shrink. @throws Refusal QUOTA_EXCEEDED */
export function checkQuota(quota: BucketQuota, before: BucketUsage, after: BucketUsage): void {
  const [previous, next] = [quotaUsage(before), quotaUsage(after)]
  for (const unit of ['bytes', 'objects'] as const) {
    const limit = quota[unit]
    if (limit === undefined || next[unit] <= limit || next[unit] <= previous[unit]) continue
    throw new Refusal(
      'QUOTA_EXCEEDED',
      `the bucket would hold ${next[unit]} ${unit}, and its quota is ${limit}`,
      {
        hint: 'delete objects or old versions, or raise the quota'
      }
    )
  }
}
