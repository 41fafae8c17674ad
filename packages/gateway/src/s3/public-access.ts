/** Access without a key: the grants of a bucket's policy and ACLs, less its public access block. */
import type { BucketSettings } from '@cairn/blocks'
import { createLru } from '@cairn/core'
import { SANDBOX } from '../http/sandbox.ts'
import { isPublicObject } from './acl-header.ts'
import { escapeBucketName, queryValue } from './address.ts'
import { S3Error } from './errors.ts'
import { type PolicyAction, parsePolicy, policyAllows, type Statement } from './policy.ts'
import type { S3Request } from './request.ts'
import { unsignedSettings } from './shared-snapshot.ts'

/** The operations that can be public. */
const ACTIONS: Readonly<Record<string, PolicyAction>> = {
  GetBucketLocation: 's3:GetBucketLocation',
  GetObject: 's3:GetObject',
  GetObjectAttributes: 's3:GetObject',
  GetObjectTagging: 's3:GetObjectTagging',
  HeadBucket: 's3:ListBucket',
  HeadObject: 's3:GetObject',
  ListObjects: 's3:ListBucket',
  ListObjectsV2: 's3:ListBucket',
  ListObjectVersions: 's3:ListBucketVersions'
}

/** Parsed policies by their text. */
const policies = createLru<string, readonly Statement[]>({ max: 100 })

/** The statements and ACLs that are in effect. */
function grantsOf({ policy, acl, publicAccessBlock: block }: BucketSettings) {
  const usesAcls = block?.ignorePublicAcls !== true
  const isListable = usesAcls && acl === 'public-read'
  if (policy === undefined || block?.restrictPublicBuckets) return { statements: [], usesAcls, isListable }
  const statements = policies.get(policy) ?? parsePolicy(policy)
  policies.set(policy, statements)
  return { statements, usesAcls, isListable }
}

export function isPublicBucket(settings: BucketSettings): boolean {
  const { statements, isListable } = grantsOf(settings)
  return isListable || statements.length > 0
}

/** Whether anyone may make this request. */
export async function isPublic(request: S3Request): Promise<boolean> {
  const { operation, key } = request
  const action = actionOf(request)
  const settings = action && (await unsignedSettings(request))
  if (action === undefined || settings === undefined) return false
  const { statements, usesAcls, isListable } = grantsOf(settings)
  const bucket = escapeBucketName(request.bucket)
  const context =
    operation.action === 'list'
      ? { 's3:prefix': queryValue(request, 'prefix') ?? '', 's3:delimiter': queryValue(request, 'delimiter') }
      : {}
  if (policyAllows(statements, { action, resource: key === '' ? bucket : `${bucket}/${key}`, context }))
    return true
  if (action === 's3:ListBucket') return isListable
  if (action !== 's3:GetObject' || !usesAcls) return false
  const object = await (await request.snapshot()).get(key)
  // Only a client that may list learns that a key is absent.
  return object === undefined ? isListable : isPublicObject(object)
}

/** Earlier versions need their own permission, so deleting or replacing a public object withdraws it. */
function actionOf(request: S3Request): PolicyAction | undefined {
  const action = ACTIONS[request.operation.name]
  if (request.key === '' || queryValue(request, 'versionId') === undefined) return action
  return action === 's3:GetObject' ? 's3:GetObjectVersion' : undefined
}

/** Types that run no script in the page's origin, and that browsers do not show in a sandbox. */
const MEDIA = /^((audio|video)\/[\w.-]+|application\/pdf)$/i

/**
 * Gives public pages an opaque origin, so they cannot act on whatever shares the endpoint's origin, such as
 * the web UI behind one reverse proxy. @throws S3Error InvalidRequest if the URL chooses response headers
 */
export async function sandboxResponse(request: S3Request): Promise<void> {
  const { key, query, res } = request
  if (key === '') return
  if (query.some(([name]) => name.startsWith('response-')))
    throw new S3Error('InvalidRequest', 'The response-* parameters need a signed request.')
  const isCurrent = queryValue(request, 'versionId') === undefined
  const object = isCurrent ? await (await request.snapshot()).get(key) : undefined
  if (MEDIA.test(object?.type ?? '')) res.setHeader('x-content-type-options', 'nosniff')
  else res.setHeader('content-security-policy', SANDBOX)
}
