/** Bucket settings as the admin console shows and writes them. */
import type { BucketSettings, LifecycleRule } from '@cairn/blocks'
import { counted, sized } from '@cairn/core'

/** The policy that lets anyone read a bucket's objects, but not list them. */
export function publicReadPolicy(bucket: string): string {
  const statement = {
    Effect: 'Allow',
    Principal: '*',
    Action: 's3:GetObject',
    Resource: `arn:aws:s3:::${bucket}/*`
  }
  return JSON.stringify({ Version: '2012-10-17', Statement: [statement] })
}

export function settingsSummary({
  quota,
  policy,
  acl,
  versioning,
  objectLock,
  cors,
  lifecycle
}: BucketSettings) {
  return [
    quota?.bytes !== undefined && `quota ${sized(quota.bytes)}`,
    quota?.objects !== undefined && `at most ${counted(quota.objects, 'object')}`,
    (policy ?? acl) !== undefined && 'public access',
    versioning && `versioning ${versioning}`,
    objectLock && 'object lock',
    cors && 'CORS',
    lifecycle && counted(lifecycle.length, 'lifecycle rule')
  ].filter((part) => typeof part === 'string')
}

export function lifecycleText(rule: LifecycleRule): string {
  const { prefix, tags, largerThan, smallerThan, expireDays, expireAtMs, noncurrentDays, abortUploadDays } =
    rule
  const actions = [
    expireDays !== undefined && `objects after ${counted(expireDays, 'day')}`,
    expireAtMs !== undefined && `objects from ${new Date(expireAtMs).toISOString().slice(0, 10)}`,
    noncurrentDays !== undefined && `old versions after ${counted(noncurrentDays, 'day')}`,
    rule.expireDeleteMarkers && 'unused delete markers',
    abortUploadDays !== undefined && `unfinished uploads after ${counted(abortUploadDays, 'day')}`
  ].filter((part) => typeof part === 'string')
  const filter = (tags ?? largerThan ?? smallerThan) === undefined ? '' : ', filtered by tag or size'
  const where = prefix ? `under "${prefix}"` : 'in the whole bucket'
  return `Delete ${actions.join(', ')} ${where}${filter}${rule.enabled ? '' : ' (disabled)'}`
}
