/**
 * Admission of PutObject and UploadPart without a quorum read. The commit refuses plain bytes for an
 * encrypted bucket, so the node's last known state may tell that it is plain.
 */
import { CairnError } from '@cairn/core'
import { type Buckets, type Change, type Files, INLINE_FILE_BYTES_MAX } from '@cairn/node'
import { authorizeRequest } from './authorization.ts'
import { declaredLength } from './body.ts'
import { ENCRYPTION_HEADER } from './encryption.ts'
import { COPY_READ } from './objects.ts'
import { type S3Request, withStoredFile } from './request.ts'

/** Like `authorizeRequest`, which it falls back to for every other request. */
export async function authorizeOptimistically(request: S3Request): Promise<S3Request> {
  const { s3 } = request
  const known = await knownState(request)
  if (known === undefined) return await authorizeRequest(request)
  const change: Buckets['change'] = async (name, changes) => {
    try {
      return await s3.buckets.change(name, changes)
    } catch (error) {
      const files = CairnError.is(error, 'BAD_REQUEST') ? await s3.buckets.encrypted(name) : undefined
      const [only, more] = changes
      if (files === undefined || only === undefined || more !== undefined) throw error
      // The bucket was re-created as encrypted, which the access key may not be allowed to write.
      await authorizeRequest(request)
      return await writeEncrypted(request, files, only)
    }
  }
  const buckets = { ...s3.buckets, encrypted: async () => undefined, change }
  return await authorizeRequest({ ...request, s3: { ...s3, buckets }, known })
}

async function knownState(request: S3Request): Promise<S3Request['known']> {
  const { s3, bucket, operation, req } = request
  if (ENCRYPTION_HEADER in req.headers) return undefined
  const isPut =
    operation.name === 'UploadPart' ? s3.recentUploads.get(request) : operation.name === 'PutObject'
  const known = isPut ? await s3.buckets.knownPlain?.(bucket) : undefined
  if (known === undefined) return undefined
  const { hasLifecycle, mayHaveQuota, inlinedBytesMax = INLINE_FILE_BYTES_MAX } = known
  // An early refusal would save a small body nothing.
  if (declaredLength(req) <= inlinedBytesMax) return { hasLifecycle, checksQuota: false }
  const target = known.uploadTarget()
  return target && { hasLifecycle, checksQuota: mayHaveQuota, target }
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
