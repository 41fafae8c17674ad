/**
 * Limits of a key that cannot delete, beyond those of its statements: it must not destroy, publish or
 * indefinitely lock what exists. Each write of an object carries the precondition that it destroys nothing,
 * so the commit itself refuses an overwrite, unless versioning retains the old object.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  type BucketSettings,
  fingerprintOf,
  NULL_VERSION,
  pathClashOf,
  type Retention,
  viewOfSnapshot
} from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Applied, Buckets, Change, ObjectAttributes, StoredObject } from '@cairn/node'
import { isPublicObject } from './acl-header.ts'
import { S3Error } from './errors.ts'
import type { Signed } from './signature-v4.ts'

/** The longest retention that such a key sets, unless the bucket's default is longer. It covers most laws. */
const RETENTION_YEARS_MAX = 10
const DAY_MS = 86_400_000
/** Generous, so that leap days and a client's clock do not decide. */
const YEAR_DAYS = 366
/** Attempts of a repeated put that races with others. */
const REPEATS_MAX = 5

/** Internal entries, such as the parts of uploads, are not objects. */
const isObject = ({ key }: Change): boolean => !key.startsWith('\0')

export function withoutOverwrites(buckets: Buckets): Buckets {
  return {
    ...buckets,
    async change(bucket, changes) {
      try {
        return await buckets.change(bucket, changes.map(guarded))
      } catch (error) {
        if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
        await refuseClash(buckets, bucket, changes)
        // A client that asked for a free key itself expects PreconditionFailed.
        const write = changes.find(
          (change) => isObject(change) && change.object && change.ifNoneMatch !== '*'
        )
        const existing = write && (await buckets.get(bucket, write.key))
        if (write === undefined || existing === undefined) throw error
        if (!isRepeat(write, existing)) throw refusal('overwrite', write.key)
        // Completing a multipart upload recognizes its own retry.
        if (changes.length > 1 || write.ifMatch !== undefined || write.ifNoneMatch !== undefined) throw error
        return await applyRepeat(buckets, bucket, write, existing)
      }
    }
  }
}

/** Gives the reason if the commit has refused a key that would hide another. @throws S3Error AccessDenied */
async function refuseClash(buckets: Buckets, bucket: string, changes: readonly Change[]): Promise<void> {
  const { key } = changes.find((change) => isObject(change) && change.ifNoneMatch === '*') ?? {}
  const clash = key && (await pathClashOf(viewOfSnapshot(await buckets.snapshot(bucket)), key))
  if (!clash) return
  const message = `This access key cannot add the object, because ${clash}, and one would hide the other.`
  throw new S3Error('AccessDenied', `${message} Use another name.`, { Key: key })
}

function guarded(change: Change): Change {
  if (!isObject(change)) return change
  if (change.amend !== undefined) return change
  if (change.object === undefined) throw refusal('delete', change.key)
  return { ...change, preserve: true }
}

/**
 * Replaces an object with an identical one, as when a client retries a put whose response was lost. Only the
 * date changes, and with it the expiry.
 */
async function applyRepeat(
  buckets: Buckets,
  bucket: string,
  write: Change,
  first: StoredObject
): Promise<Applied> {
  let existing: StoredObject | undefined = first
  for (let attempt = 0; attempt < REPEATS_MAX && existing !== undefined; attempt++) {
    if (!isRepeat(write, existing)) throw refusal('overwrite', write.key)
    try {
      return await buckets.change(bucket, [{ ...write, ifUnchanged: fingerprintOf(existing) }])
    } catch (error) {
      if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
    }
    existing = await buckets.get(bucket, write.key)
  }
  throw new S3Error('SlowDown', 'Other requests are changing this object. Retry the upload.')
}

/** While versioning is suspended a put replaces the null version, so only that one can be repeated. */
function isRepeat({ object }: Change, existing: StoredObject): boolean {
  const content = ({ cid, etag, type, headers, metadata, tags }: Omit<StoredObject, 'key'>) => [
    `${cid}`,
    etag,
    type,
    { ...headers },
    { ...metadata },
    { ...tags }
  ]
  const isNullVersion = (existing.version?.id ?? NULL_VERSION) === NULL_VERSION
  return object !== undefined && isNullVersion && isDeepStrictEqual(content(object), content(existing))
}

/** @throws S3Error AccessDenied if a copy would publish stored content */
export function checkCopyTarget({ access }: Signed, target: Pick<ObjectAttributes, 'headers'>): void {
  if (access.noDelete && isPublicObject(target))
    throw new S3Error('AccessDenied', 'This access key can add objects, but cannot publish existing ones.')
}

/** Aborting, completing and replacing a part all discard data. @throws S3Error AccessDenied */
export function checkInitiator({ access, accessKeyId }: Signed, initiator: string | undefined): void {
  if (access.noDelete && initiator !== undefined && initiator !== accessKeyId)
    throw new S3Error('AccessDenied', 'This access key can change only the uploads that it began.')
}

/** @throws S3Error AccessDenied */
export function checkHoldRelease({ access }: Signed): void {
  if (access.noDelete)
    throw new S3Error('AccessDenied', 'This access key can add objects, but cannot remove a legal hold.')
}

/** @throws S3Error AccessDenied */
export function checkRetentionLimit(
  { access }: Signed,
  { untilMs }: Retention,
  { settings, nowMs }: { settings: BucketSettings; nowMs: number }
): void {
  const { days = 0, years = 0 } = settings.objectLock?.defaultRetention ?? {}
  const daysMax = Math.max(days + 1, YEAR_DAYS * Math.max(years, RETENTION_YEARS_MAX))
  if (!access.noDelete || untilMs <= nowMs + daysMax * DAY_MS) return
  throw new S3Error(
    'AccessDenied',
    `This access key can lock objects for ${RETENTION_YEARS_MAX} years, or for the bucket's default ` +
      'retention if that is longer. Use an earlier date, or a key without --no-delete.'
  )
}

function refusal(verb: string, key: string): S3Error {
  return new S3Error('AccessDenied', `This access key can add objects, but cannot ${verb} them.`, {
    Key: key
  })
}
