/** Bucket settings as the admin console shows and writes them. */
import type { BucketSettings, LifecycleRule } from '@cairn/blocks'
import { counted, sized } from '@cairn/core'

interface Statement {
  Effect?: string
  Principal?: string | { AWS?: string | string[] }
}

/** The node stores only policies that it can parse. */
const statementsOf = (policy = '{}'): Statement[] => [JSON.parse(policy).Statement ?? []].flat()

function isForAnyone({ Effect, Principal }: Statement): boolean {
  return (
    Effect === 'Allow' && [typeof Principal === 'object' ? Principal.AWS : Principal].flat().includes('*')
  )
}

const policyOf = (Statement: object[]): string => JSON.stringify({ Version: '2012-10-17', Statement })

export function isPublic({ policy, acl }: BucketSettings): boolean {
  return acl !== undefined || statementsOf(policy).some(isForAnyone)
}

/** Lets anyone read the bucket's objects, but not list them. The policy's other statements stay. */
export function withPublicRead(policy: string | undefined, bucket: string): string {
  const Resource = `arn:aws:s3:::${bucket}/*`
  return policyOf([
    ...statementsOf(policy),
    { Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource }
  ])
}

/** Every Deny stays, and so do the grants to access keys. Null if nothing does. */
export function withoutPublicAccess(policy: string | undefined): string | null {
  const others = statementsOf(policy).filter((statement) => !isForAnyone(statement))
  return others.length === 0 ? null : policyOf(others)
}

export function settingsSummary(settings: BucketSettings) {
  const { quota, policy, website, versioning, objectLock, cors, lifecycle } = settings
  return [
    quota?.bytes !== undefined && `quota ${sized(quota.bytes)}`,
    quota?.objects !== undefined && `at most ${counted(quota.objects, 'object')}`,
    isPublic(settings) ? 'public access' : policy && 'policy',
    website && 'website',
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
