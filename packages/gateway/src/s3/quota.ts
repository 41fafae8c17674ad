/** Refusal of a put that cannot fit into the bucket's quota, before its body is read. The commit decides. */
import { decodeCounters, quotaUsage, USAGE_KEY } from '@cairn/blocks'
import { S3Error } from './errors.ts'
import type { S3Request } from './request.ts'

/** @throws S3Error QuotaExceeded */
export async function checkFitsQuota({ key, snapshot }: S3Request, bytes: number): Promise<void> {
  const bucket = await snapshot()
  const { quota, versioning } = await bucket.settings()
  // In a suspended bucket, the put may replace a noncurrent version.
  if (quota?.bytes === undefined || versioning === 'suspended') return
  const usage = decodeCounters(await bucket.get(USAGE_KEY))?.usage
  const growth = bytes - (versioning === undefined ? ((await bucket.get(key))?.size ?? 0) : 0)
  const total = (usage === undefined ? 0 : quotaUsage(usage).bytes) + growth
  if (growth > 0 && total > quota.bytes)
    throw new S3Error(
      'QuotaExceeded',
      `The bucket would hold ${total} bytes, and its quota is ${quota.bytes}.`
    )
}
