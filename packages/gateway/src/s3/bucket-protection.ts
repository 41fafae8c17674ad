/** Valid values and transitions of a bucket's versioning and object lock, in S3's terms. */
import type { BucketSettings } from '@cairn/blocks'
import { S3Error } from './errors.ts'

/** S3's own limit on a default retention: a hundred years. */
const PERIOD_MAX = { days: 36_500, years: 100 } as const

/** The commit enforces the transitions too, but with less exact error codes. @throws S3Error */
export function checkProtection(current: BucketSettings, next: BucketSettings): void {
  const refuse = (message: string): never => {
    throw new S3Error('InvalidBucketState', message)
  }
  if (current.versioning && !next.versioning) refuse('Versioning can be suspended, but not turned off.')
  if (current.objectLock && !next.objectLock) refuse('Object lock cannot be turned off.')
  if (next.objectLock && next.versioning !== 'enabled') refuse('Object lock needs versioning to be enabled.')
  const period = next.objectLock?.defaultRetention
  if (period === undefined) return
  if ((period.days === undefined) === (period.years === undefined))
    throw new S3Error('MalformedXML', 'A default retention must have either days or years.')
  const unit = period.days === undefined ? 'years' : 'days'
  const length = period[unit] ?? 0
  if (length < 1 || length > PERIOD_MAX[unit])
    throw new S3Error(
      'InvalidRetentionPeriod',
      `A default retention must last 1 to ${PERIOD_MAX[unit]} ${unit}.`
    )
}
