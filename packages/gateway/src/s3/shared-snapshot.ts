/**
 * One snapshot of the bucket per request. CORS, authorization, the choice of encryption and a read all use
 * it, so together they cost one quorum read, and access is decided on the very object that is served.
 */
import type { BucketSettings } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { type Buckets, createSemaphore, type OpenBucket } from '@cairn/node'
import { isHidden } from '@cairn/node/routes'
import { S3Error } from './errors.ts'
import type { S3Request } from './request.ts'

/** Lookups for clients that have shown no key: those that run at once, and those that wait. */
const UNSIGNED_MAX = 256
const WAITING_MAX = 4_096

const unsignedLookups = createSemaphore(UNSIGNED_MAX, { waitingMax: WAITING_MAX })

export type UnsignedRequest = Pick<S3Request, 'bucket' | 'req' | 'res' | 'signal' | 'snapshot'>

/** In a read, `get` and `page` use the snapshot too. A write must see its own effects. */
export function shareSnapshot(
  buckets: Buckets,
  bucket: string,
  { isRead, isHeadBucket }: { isRead: boolean; isHeadBucket: boolean }
): { buckets: Buckets; snapshot(): Promise<OpenBucket> } {
  // Tools ask with HeadBucket whether they must create the bucket before they write.
  const orExpired = isRead && !isHeadBucket
  let cached: Promise<OpenBucket> | undefined
  const snapshot = (): Promise<OpenBucket> => (cached ??= buckets.snapshot(bucket, { orExpired }))
  const encrypted: Buckets['encrypted'] = async (name) => {
    if (name !== bucket) return await buckets.encrypted(name)
    try {
      return (await snapshot()).encrypted
    } catch (error) {
      if (CairnError.is(error, 'NOT_FOUND')) return undefined
      throw error
    }
  }
  if (!isRead) return { snapshot, buckets: { ...buckets, encrypted } }
  const shared: Buckets = {
    ...buckets,
    encrypted,
    snapshot: (name, options) => (name === bucket ? snapshot() : buckets.snapshot(name, options)),
    get: async (name, key, options) =>
      name === bucket ? (await snapshot()).get(key) : buckets.get(name, key, options),
    page: async (name, options) =>
      name === bucket ? (await snapshot()).page(options) : buckets.page(name, options)
  }
  return { snapshot, buckets: shared }
}

/** @throws CairnError NOT_FOUND */
export async function settingsOf({ snapshot }: Pick<S3Request, 'snapshot'>): Promise<BucketSettings> {
  return await (await snapshot()).settings()
}

/** A bucket that does not exist has none. */
export async function settingsIfAny(request: Pick<S3Request, 'snapshot'>): Promise<BucketSettings> {
  try {
    return await (await request.snapshot()).settings()
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return {}
    throw error
  }
}

/**
 * The settings, for a client that has shown no key. Undefined if this node has no such bucket to offer, for
 * whatever reason: the client must not learn which names exist. @throws S3Error ServiceUnavailable, SlowDown
 */
export async function unsignedSettings(
  request: Omit<UnsignedRequest, 'req' | 'res'>
): Promise<BucketSettings | undefined> {
  const release = await unsignedLookups.acquire(1, request.signal)
  try {
    return request.bucket === '' || isHidden(request.bucket) ? undefined : await settingsOf(request)
  } catch (error) {
    if (!CairnError.is(error)) throw error
    if (['NOT_FOUND', 'BAD_NAME', 'WRONG_SECRET'].includes(error.code)) return undefined
    throw new S3Error('ServiceUnavailable', `The bucket's settings cannot be read now (${error.code}).`)
  } finally {
    release()
  }
}
