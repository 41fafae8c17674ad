/**
 * Rules of a bucket write: from the bucket's state and one caller's request to a refusal or plain key
 * changes. The rules run again after every conflict, so they depend on their arguments alone.
 */
import { CairnError, isCredentialTombstone } from '@cairn/core'
import { hasBindingSettings } from './binding-settings.ts'
import { HIDDEN } from './keys.ts'
import { dateFloorOf, LIFECYCLE_KEY, withDateFloor } from './lifecycle.ts'
import {
  EMPTY_FILE,
  encodeObjectAttributes,
  NULL_VERSION,
  type ObjectAttributes,
  type Retention
} from './object.ts'
import { checkLockEnabled, checkNewRetention, defaultRetention } from './object-lock.ts'
import { pathClashOf } from './path-clash.ts'
import { type Condition, failedCondition, type MadeChange } from './preconditions.ts'
import { checkLeadingSlash, checkNoLeadingSlashes, checkSettingsChange } from './protection.ts'
import { type BucketSettings, decodeSettings, SETTINGS_KEY } from './settings.ts'
import {
  type Counters,
  checkQuota,
  countChanges,
  countersChange,
  countMore,
  decodeCounters,
  isSameUsage,
  USAGE_KEY
} from './usage.ts'
import {
  addVersion,
  checkDestroyable,
  type DestroyOptions,
  deleteMarker,
  removeVersion,
  rewriteVersion,
  type VersionedBucket
} from './versioning.ts'
import {
  asVersion,
  type BucketView,
  createVersionId,
  findVersion,
  fingerprintOf,
  impliedRank,
  latestVersion,
  type ObjectVersion,
  RANKS_PREFIX,
  VERSION_ID_RANDOM_BYTES,
  VERSIONS_PREFIX,
  versionsOf
} from './versions.ts'
import { createWriteSet, Refusal } from './write-set.ts'

export type { BucketView }

/** Entries that one request counts. Other writers wait meanwhile, for some 50 ms. */
const COUNT_BATCH_ENTRIES = 10_000

/** New attributes of an existing version. */
export interface Amendment {
  readonly tags?: Readonly<Record<string, string>>
  /** Merged with the stored headers. An empty value removes one. */
  readonly headers?: Readonly<Record<string, string>>
  readonly retention?: Retention | 'none'
  readonly legalHold?: boolean
}

export interface VersionOptions extends DestroyOptions {
  /** The id of the version or delete marker that the change adds while versioning is enabled. */
  readonly newVersionId?: string
  /** The version to amend, or else to delete for good. Conditions then apply to this version. */
  readonly versionId?: string
  readonly amend?: Amendment
  /** The required `fingerprintOf` the object or version. */
  readonly ifUnchanged?: string
  /** Requires that the key has only one version. */
  readonly ifSole?: boolean
  /**
   * The version comes from another server, so it gets neither a later date nor the default retention. A
   * delete marker has the time of `newVersionId`.
   */
  readonly imported?: boolean
  /** The server has not read the bucket's settings, so the change is refused if any of them bind it. */
  readonly optimistic?: boolean
}

/** A put, a delete or an amendment. Any change of `USAGE_KEY` asks for the next step of counting. */
export type RequestedChange = MadeChange & Condition & VersionOptions

/** The result of an accepted request. */
export interface Applied {
  /** The bucket's versioning state at the commit. */
  readonly versioning?: 'enabled' | 'suspended'
}

export type Decision =
  ({ type: 'accepted'; changes: readonly MadeChange[] } & Applied) | { type: 'refused'; error: CairnError }

interface Bucket extends VersionedBucket {
  readonly settings: BucketSettings
  readonly counters: Counters | undefined
}

/** @param view includes the changes of earlier callers in the same commit */
export async function decide(
  view: BucketView,
  requested: readonly RequestedChange[],
  nowMs: number
): Promise<Decision> {
  const settings = decodeSettings(await view.get(SETTINGS_KEY))
  const usage = await view.get(USAGE_KEY)
  const entries = createWriteSet(view)
  const counters = decodeCounters(usage)
  const bucket = { entries, settings, counters, nowMs, emptyFile: usage?.cid ?? EMPTY_FILE }
  try {
    const counting = requested.find(({ key }) => key === USAGE_KEY)
    if (counting !== undefined && requested.length === 1) await count(bucket, counting)
    else {
      for (const change of requested) await apply(bucket, change)
      await account(bucket, view)
    }
  } catch (error) {
    if (error instanceof Refusal) return { type: 'refused', error }
    throw error
  }
  const { versioning } = settings
  return { type: 'accepted', changes: entries.changes(), ...(versioning && { versioning }) }
}

/** @param object the encrypted empty file, if the bucket is encrypted */
async function count({ entries, counters, emptyFile }: Bucket, { object, bytes }: RequestedChange) {
  if (counters !== undefined && counters.cursor === undefined) return
  const change = countersChange(
    await countMore(entries, counters, COUNT_BATCH_ENTRIES),
    object?.cid ?? emptyFile
  )
  entries.write(bytes === undefined ? change : { ...change, bytes })
}

async function account({ entries, counters, settings, emptyFile }: Bucket, before: BucketView) {
  if (counters === undefined) return
  const usage = await countChanges(counters, before, entries.changes())
  if (isSameUsage(usage, counters.usage)) return
  if (settings.quota !== undefined) checkQuota(settings.quota, counters.usage, usage)
  entries.write(countersChange({ ...counters, usage }, emptyFile))
}

async function apply(bucket: Bucket, change: RequestedChange): Promise<void> {
  const { key, object, versionId, amend } = change
  if (change.optimistic && hasBindingSettings(bucket.settings))
    throw new Refusal('BAD_REQUEST', `${JSON.stringify(key)} was not changed: the bucket has new settings`)
  checkLeadingSlash(bucket.settings, key)
  const needsTarget = isConditional([change]) || versionId !== undefined
  const target = needsTarget ? await targetOf(bucket, change) : undefined
  if (needsTarget) await checkConditions(bucket, change, target)
  if (key === SETTINGS_KEY && !bucket.settings.dropsLeadingSlashes)
    await checkNoLeadingSlashes(bucket.entries, decodeSettings(object))
  if (key.startsWith(HIDDEN)) return writeInternal(bucket, change)
  if (amend !== undefined) return amendVersion(bucket, change, target)
  if (versionId === undefined) return await writeLatest(bucket, change, target)
  if (object !== undefined) throw new Refusal('BAD_REQUEST', 'the content of a version cannot be replaced')
  if (target !== undefined) await removeVersion(bucket, target, change)
}

async function targetOf({ entries }: Bucket, { key, versionId }: RequestedChange) {
  if (versionId !== undefined) return await findVersion(entries, key, versionId)
  const object = await entries.get(key)
  return object && asVersion(object, key, true)
}

async function checkConditions(bucket: Bucket, change: RequestedChange, target: ObjectVersion | undefined) {
  const { key, ifUnchanged, ifSole } = change
  const why =
    failedCondition(change, target?.deleteMarker && change.ifMatch !== '*' ? undefined : target?.etag) ??
    (ifUnchanged !== undefined && ifUnchanged !== (target && fingerprintOf(target))
      ? 'it is no longer the same'
      : undefined) ??
    (ifSole && !(await isSole(bucket, target)) ? 'it has other versions' : undefined)
  if (why !== undefined) throw preconditionFailed(key, why)
}

async function isSole({ entries }: Bucket, version: ObjectVersion | undefined): Promise<boolean> {
  if (version?.isLatest !== true) return false
  const { length } = await entries.range({ prefix: versionsOf(version.key), limit: 2 })
  return length === (version.deleteMarker ? 1 : 0)
}

function preconditionFailed(key: string, why: string): Refusal {
  return new Refusal('PRECONDITION_FAILED', `${JSON.stringify(key)} was not changed: ${why}`, {
    hint: 'read the object again and retry'
  })
}

/** Internal entries have no versions. */
function writeInternal({ entries, settings, counters }: Bucket, { key, object, bytes }: RequestedChange) {
  if (key === USAGE_KEY || key.startsWith(VERSIONS_PREFIX) || key.startsWith(RANKS_PREFIX))
    throw new Refusal('BAD_REQUEST', `the key ${JSON.stringify(key)} is reserved`)
  if (key === SETTINGS_KEY) checkSettingsChange(settings, decodeSettings(object), counters)
  entries.write({ key, object, ...(bytes === undefined ? {} : { bytes }) })
}

/** Puts or deletes the current object. @param current known if the change has conditions */
async function writeLatest(bucket: Bucket, change: RequestedChange, current: ObjectVersion | undefined) {
  const { entries, settings } = bucket
  const { key, bytes, imported, newVersionId } = change
  // Add-only tokens always require a free key. Other puts may use `a` and `a/b` together, as S3 allows.
  const isAddOnly = change.preserve && change.ifNoneMatch === '*'
  const clash = isAddOnly && change.object && (await pathClashOf(entries, key))
  if (clash) throw preconditionFailed(key, clash)
  const floorMs = settings.lifecycle ? await dateFloorOf(entries) : 0
  const markerMs = imported && newVersionId ? impliedRank(newVersionId) : Math.max(floorMs, bucket.nowMs)
  const stamped = withDateFloor(change, floorMs).object
  const object = stamped && newObject(settings, stamped, change)
  if (settings.versioning === undefined) {
    if (current !== undefined) checkDestroyable(current, change)
    return entries.write({ key, object, ...(bytes === undefined ? {} : { bytes }) })
  }
  const id = settings.versioning === 'suspended' ? NULL_VERSION : await newId(bucket, change)
  checkSize(
    await addVersion(bucket, { key, id, object: object ?? deleteMarker(bucket, markerMs), bytes }, change)
  )
}

/** A writer that reports no id need not bring one. The key's next rank is unique among its versions. */
async function newId({ entries, nowMs }: Bucket, { key, newVersionId }: RequestedChange): Promise<string> {
  if (newVersionId !== undefined && (await findVersion(entries, key, newVersionId)) === undefined)
    return newVersionId
  const rank = (await latestVersion(entries, key))?.version?.rank ?? 0
  return createVersionId(Math.max(nowMs, rank + 1), new Uint8Array(VERSION_ID_RANDOM_BYTES))
}

/** A copied object does not bring its source's position in a history. */
function newObject<T extends ObjectAttributes>(
  settings: BucketSettings,
  from: T,
  options: VersionOptions
): T {
  const { version: _version, deleteMarker: _deleteMarker, ...object } = from
  if (object.retention !== undefined || object.legalHold !== undefined) checkLockEnabled(settings)
  const retention = object.retention ?? (options.imported ? undefined : defaultRetention(settings, options))
  return (retention === undefined ? object : { ...object, retention }) as T
}

function amendVersion(bucket: Bucket, change: RequestedChange, target: ObjectVersion | undefined): void {
  if (target === undefined || target.deleteMarker) throw preconditionFailed(change.key, 'it does not exist')
  const { headers, retention, ...replaced } = change.amend ?? {}
  const next = { ...target, ...replaced }
  if (retention !== undefined || replaced.legalHold !== undefined) checkLockEnabled(bucket.settings)
  if (retention !== undefined) {
    checkNewRetention(target, retention === 'none' ? undefined : retention, change)
    if (retention === 'none') delete next.retention
    else next.retention = retention
  }
  if (headers !== undefined) {
    const merged = Object.entries({ ...target.headers, ...headers })
    next.headers = Object.fromEntries(merged.filter(([, value]) => value !== ''))
  }
  checkSize(next)
  rewriteVersion(bucket, next)
}

/** Storage would fail the whole commit for one entry that is too large. */
function checkSize(object: ObjectAttributes): void {
  try {
    encodeObjectAttributes(object)
  } catch (error) {
    if (!CairnError.is(error, 'TOO_LARGE')) throw error
    throw new Refusal('TOO_LARGE', error.message, { hint: 'use fewer tags or less metadata' })
  }
}

/** True if the request adds no content, so that a full cluster accepts it. */
export function isRemoval(requested: readonly RequestedChange[]): boolean {
  return requested.every(
    ({ key, object }) => object === undefined || key === LIFECYCLE_KEY || isCredentialTombstone(key)
  )
}

/** True if the request can fail with PRECONDITION_FAILED. */
export function isConditional(requested: readonly RequestedChange[]): boolean {
  return requested.some(({ ifMatch, ifNoneMatch, ifUnchanged, ifSole, preserve, amend }) =>
    [ifMatch, ifNoneMatch, ifUnchanged, ifSole, preserve, amend].some((field) => field !== undefined)
  )
}
