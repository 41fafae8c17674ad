/** Versioning rules: puts, deletes and attribute changes of one key, as changes to a bucket's entries. */
import type { CID } from 'multiformats/cid'
import { textLength } from '../dag/dag-pb.ts'
import { HIDDEN_BYTES_MAX } from './keys.ts'
import { NO_ETAG, NULL_VERSION, type StoredObject } from './object.ts'
import { checkDeletable, type LockOptions } from './object-lock.ts'
import {
  findVersion,
  impliedRank,
  latestVersion,
  type ObjectVersion,
  rankKey,
  rankOf,
  versionIdOf,
  versionKey,
  versionsOf
} from './versions.ts'
import type { WriteSet } from './write-set.ts'
import { Refusal } from './write-set.ts'

type Entry = Omit<StoredObject, 'key'>

export interface VersionedBucket {
  readonly entries: WriteSet
  /** The file of entries without content. In an encrypted bucket it is encrypted. */
  readonly emptyFile: CID
  readonly nowMs: number
}

export interface DestroyOptions extends LockOptions {
  /** Refuses the change if it would destroy an object or a version. */
  readonly preserve?: boolean
}

export interface NewVersion {
  readonly key: string
  readonly id: string
  readonly object: Entry
  readonly bytes?: Uint8Array | undefined
}

export function deleteMarker({ emptyFile }: VersionedBucket, nowMs: number): Entry {
  return { cid: emptyFile, size: 0, etag: NO_ETAG, modifiedMs: nowMs, deleteMarker: true }
}

/** Adds the latest version of a key. A new null version replaces the old one, wherever that is. */
export async function addVersion(
  bucket: VersionedBucket,
  { key, id, object, bytes }: NewVersion,
  options: DestroyOptions
): Promise<Entry> {
  const { entries } = bucket
  if (textLength(rankKey(key, NO_ETAG)) > HIDDEN_BYTES_MAX)
    throw new Refusal(
      'BAD_REQUEST',
      'a versioned key of this length cannot contain so many U+0000 characters'
    )
  const replaced = id === NULL_VERSION ? await findVersion(entries, key, id) : undefined
  if (replaced !== undefined) await removeVersion(bucket, replaced, options)
  const latest = await latestVersion(entries, key)
  if (latest !== undefined && !latest.deleteMarker) {
    entries.write({ key })
    const { restoredMs: _, ...noncurrent } = entryOf(latest)
    archive(bucket, key, noncurrent)
  }
  const rank = Math.max(impliedRank(id), latest === undefined ? 0 : rankOf(latest) + 1)
  const stamped = { ...object, version: { id, rank } }
  if (object.deleteMarker) archive(bucket, key, stamped)
  else entries.write({ key, object: stamped, ...(bytes === undefined ? {} : { bytes }) })
  return stamped
}

/** Deletes a version for good. If it was the latest, the next one takes its place. */
export async function removeVersion(
  bucket: VersionedBucket,
  version: ObjectVersion,
  options: DestroyOptions
): Promise<void> {
  const { entries } = bucket
  const { key } = version
  checkDestroyable(version, options)
  if (isCurrent(version)) entries.write({ key })
  else unarchive(bucket, key, version)
  if (!version.isLatest) return
  const [next] = await entries.range({ prefix: versionsOf(key), limit: 1 })
  if (next === undefined || next.deleteMarker) return
  unarchive(bucket, key, next)
  entries.write({ key, object: { ...entryOf(next), restoredMs: bucket.nowMs } })
}

/** @throws Refusal PRECONDITION_FAILED, OBJECT_LOCKED, CLOCK_UNCONFIRMED */
export function checkDestroyable(object: StoredObject, options: DestroyOptions): void {
  if (options.preserve && !object.deleteMarker) {
    throw new Refusal('PRECONDITION_FAILED', `${JSON.stringify(object.key)} was not changed: it exists`, {
      hint: 'use another key, or enable versioning'
    })
  }
  checkDeletable(object, options)
}

/** Replaces the attributes of a version, which stays where it is. */
export function rewriteVersion({ entries }: Pick<VersionedBucket, 'entries'>, version: ObjectVersion): void {
  const key = isCurrent(version) ? version.key : versionKey(version.key, rankOf(version))
  entries.write({ key, object: entryOf(version) })
}

const isCurrent = ({ isLatest, deleteMarker }: ObjectVersion): boolean => isLatest && !deleteMarker

function entryOf(found: StoredObject & Partial<ObjectVersion>): Entry {
  const { key: _key, versionId: _id, isLatest: _isLatest, ...entry } = found
  return entry
}

function archive({ entries, emptyFile }: VersionedBucket, key: string, object: Entry): void {
  const [id, rank] = [versionIdOf(object), rankOf(object)]
  entries.write({ key: versionKey(key, rank), object })
  if (rank === impliedRank(id)) return
  const pointer = { cid: emptyFile, size: 0, etag: NO_ETAG, modifiedMs: 0, version: { id, rank } }
  entries.write({ key: rankKey(key, id), object: pointer })
}

function unarchive({ entries }: VersionedBucket, key: string, object: Entry): void {
  const [id, rank] = [versionIdOf(object), rankOf(object)]
  entries.write({ key: versionKey(key, rank) })
  if (rank !== impliedRank(id)) entries.write({ key: rankKey(key, id) })
}
