/** Refusal of a put that cannot fit into the bucket's quota, before its body is read. The commit decides. */
import { decodeCounters, quotaUsage, USAGE_KEY } from '@cairn/blocks'
import type { OpenBucket } from '@cairn/node'
import { S3Error } from './errors.ts'
import type { S3Request } from './request.ts'

/** @throws S3Error QuotaExceeded */
export async function checkFitsQuota(request: S3Request, bytes: number): Promise<void> {
  const { s3, bucket, key, known, snapshot } = request
  const checkLatest = async () => checkFits(await snapshot(), key, bytes)
  if (known === undefined) return await checkLatest()
  if (!known.checksQuota) return
  // Only a quorum may refuse.
  await s3.buckets
    .snapshot(bucket, { known: true })
    .then((last) => checkFits(last, key, bytes))
    .catch(checkLatest)
}

async function checkFits(bucket: OpenBucket, key: string, bytes: number): Promise<void> {
  const excess = await quotaExcess(bucket, key, bytes)
  if (excess !== undefined)
    throw new S3Error(
      'QuotaExceeded',
      `The bucket would hold ${excess.total} bytes, and its quota is ${excess.quota}.`
    )
}

/** The bytes that the bucket would hold after a put, and its quota. Undefined if the put may fit. */
export async function quotaExcess(
  bucket: OpenBucket,
  key: string,
  bytes: number
): Promise<{ total: number; quota: number } | undefined> {
  const { quota, versioning } = await bucket.settings()
  // In a suspended bucket, the put may replace a noncurrent version.
  if (quota?.bytes === undefined || versioning === 'suspended') return undefined
  const usage = decodeCounters(await bucket.get(USAGE_KEY))?.usage
  const growth = bytes - (versioning === undefined ? ((await bucket.get(key))?.size ?? 0) : 0)
  const total = (usage === undefined ? 0 : quotaUsage(usage).bytes) + growth
  return growth > 0 && total > quota.bytes ? { total, quota: quota.bytes } : undefined
}
