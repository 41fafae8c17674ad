/** Validated change of a bucket's settings. S3 and the HTTP API both go through it. */

import type { BucketSettings } from '@cairn/blocks'
import type { Buckets } from '@cairn/node'
import { changedQuota } from '@cairn/node/routes'
import { checkAcl } from './acl-header.ts'
import { canonicalBucket, canonicalName } from './address.ts'
import { checkProtection } from './bucket-protection.ts'
import { isPublic } from './bucket-statements.ts'
import { checkCors } from './cors-rules.ts'
import { S3Error } from './errors.ts'
import { checkLifecycle } from './lifecycle-rules.ts'
import { parseNewPolicy } from './new-policy.ts'
import { BUCKET_TAGS_MAX, checkTags } from './tags.ts'
import { checkDomains, indexDomains } from './website-domains.ts'
import { checkWebsite } from './website-rules.ts'

/** The settings to replace. Null removes one. */
export type SettingsChange = { readonly [Name in keyof BucketSettings]?: BucketSettings[Name] | null }

/** @throws S3Error if a setting is invalid or blocked; CairnError as `Buckets.updateSettings` does */
export async function changeSettings(
  buckets: Buckets,
  bucket: string,
  change: SettingsChange,
  onlyLimit?: 'bytes' | 'objects'
): Promise<BucketSettings> {
  const { acl, cors, lifecycle, policy, tags, website, websiteDomains } = change
  if (cors) checkCors(cors)
  if (lifecycle) checkLifecycle(lifecycle)
  if (website) checkWebsite(website)
  if (websiteDomains) await checkDomains(buckets, canonicalName(bucket), websiteDomains)
  if (tags) checkTags(Object.entries(tags), BUCKET_TAGS_MAX)
  const statements = typeof policy === 'string' ? parseNewPolicy(policy, canonicalBucket(bucket)) : []
  let before: BucketSettings['websiteDomains']
  const settings = await buckets.updateSettings(bucket, (current) => {
    before = current.websiteDomains
    const quota = change.quota !== undefined && {
      quota: changedQuota(current.quota, change.quota, onlyLimit)
    }
    const entries = Object.entries({ ...current, ...change, ...quota }).filter(([, value]) => value !== null)
    const next: BucketSettings = Object.fromEntries(entries)
    checkProtection(current, next)
    if (acl) checkAcl(acl, next)
    if (statements.some(isPublic) && next.publicAccessBlock?.blockPublicPolicy)
      throw new S3Error('AccessDenied', "The bucket's public access block refuses public policies.")
    return next
  })
  if (websiteDomains !== undefined)
    await indexDomains(buckets, canonicalName(bucket), { before, after: settings.websiteDomains })
  return settings
}
