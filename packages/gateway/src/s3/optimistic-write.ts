/**
 * Admission of PutObject, UploadPart and DeleteObject without a quorum read. The node assumes that the bucket
 * is plain, as in its last known state, and has no binding settings. The commit refuses the write if either
 * is wrong.
 */
import { hasBindingSettings } from '@cairn/blocks'
import { CairnError, createLru, type Lru } from '@cairn/core'
import { type Buckets, type Change, type Files, INLINE_FILE_BYTES_MAX } from '@cairn/node'
import { authorizeRequest } from './authorization.ts'
import { declaredLength } from './body.ts'
import { isPlainDelete } from './delete.ts'
import { ENCRYPTION_HEADER } from './encryption.ts'
import { S3Error } from './errors.ts'
import { COPY_READ } from './objects.ts'
import { type S3Request, withStoredFile } from './request.ts'
import { settingsIfAny, settingsOf } from './shared-snapshot.ts'

/** Buckets that a server remembers to have binding settings. */
const BOUND_MAX = 10_000

/** The buckets whose commits have refused an optimistic write. Their writes read the settings first. */
export type BoundBuckets = Lru<string, true>

export const createBoundBuckets = (): BoundBuckets => createLru({ max: BOUND_MAX })

/** Like `authorizeRequest`, which it falls back to for every other request. */
export async function authorizeOptimistically(request: S3Request, bound: BoundBuckets): Promise<S3Request> {
  const { s3, bucket } = request
  const known = await knownState(request)
  if (known === undefined) return await authorizeRequest(request)
  if (bound.get(bucket)) {
    const authorized = await authorizeRequest(request)
    if (!hasBindingSettings(await settingsIfAny(request))) bound.delete(bucket)
    return authorized
  }
  const change: Buckets['change'] = async (name, changes) => {
    const [only, more] = changes
    if (only === undefined || more !== undefined) throw new RangeError('an optimistic write is one change')
    try {
      return await s3.buckets.change(name, [Object.assign({ optimistic: true }, only)])
    } catch (error) {
      if (!CairnError.is(error, 'BAD_REQUEST')) throw error
      return await writeAfterReading(request, only, bound)
    }
  }
  const buckets = { ...s3.buckets, encrypted: async () => undefined, change }
  return await authorizeRequest({ ...request, s3: { ...s3, buckets }, known })
}

/** Admits a write that the commit has refused again, now by the bucket's real state. */
async function writeAfterReading(request: S3Request, change: Change, bound: BoundBuckets) {
  const { s3, bucket } = request
  const settings = await settingsOf(request)
  if (hasBindingSettings(settings)) bound.set(bucket, true)
  await authorizeRequest(request)
  if (change.object === undefined) return await s3.buckets.change(bucket, [change])
  const files = await s3.buckets.encrypted(bucket)
  if (files !== undefined) return await writeEncrypted(request, files, change)
  if (settings.defaultEncryption === undefined) return await s3.buckets.change(bucket, [change])
  throw new S3Error(
    'SlowDown',
    'The object was not stored, because the bucket now encrypts. Retry the upload.'
  )
}

async function knownState(request: S3Request): Promise<S3Request['known']> {
  const { s3, bucket, req } = request
  if (ENCRYPTION_HEADER in req.headers || request.signed.accessKeyId === undefined) return undefined
  const known = isBlindWrite(request) ? await s3.buckets.knownPlain?.(bucket) : undefined
  if (known === undefined) return undefined
  const { hasLifecycle, mayHaveQuota, inlinedBytesMax = INLINE_FILE_BYTES_MAX } = known
  // An early refusal would save a small body nothing.
  if (req.method === 'DELETE' || declaredLength(req) <= inlinedBytesMax)
    return { hasLifecycle, checksQuota: false }
  const target = known.uploadTarget()
  return target && { hasLifecycle, checksQuota: mayHaveQuota, target }
}

/** Whether the request reads nothing of the bucket, so that its commit decides its whole outcome. */
function isBlindWrite(request: S3Request): boolean {
  const { name } = request.operation
  if (name === 'UploadPart') return request.s3.recentUploads.get(request) !== undefined
  return name === 'PutObject' || (name === 'DeleteObject' && isPlainDelete(request))
}

function writeEncrypted({ s3, bucket, signal }: S3Request, files: Files, change: Change) {
  const { bytes, upload: _, object, ...rest } = change
  if (object === undefined) throw new RangeError('a put has no object')
  const source = (async function* () {
    yield* bytes === undefined ? s3.files.get(object.cid, { ...COPY_READ, signal }) : [bytes]
  })()
  return withStoredFile(s3, files.put(source, { signal }), ({ cid }) =>
    s3.buckets.change(bucket, [{ ...rest, object: { ...object, cid } }])
  )
}
