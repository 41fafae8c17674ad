/**
 * Authorization of S3 requests: one decision on principal, action, bucket and key. Every operation declares
 * its action in the operation table, and asks again for whatever else it touches, such as a copy's source.
 */
import type { IncomingHttpHeaders } from 'node:http'
import { toRefName } from '@cairn/core'
import { ACL_HEADER, checkAcl } from './acl-header.ts'
import { ACTIONS, type Action } from './actions.ts'
import { type Address, queryValue } from './address.ts'
import { S3Error } from './errors.ts'
import { withoutOverwrites } from './no-overwrite.ts'
import { isPublic } from './public-access.ts'
import type { S3Request } from './request.ts'
import { isHidden, settingsOf } from './shared-snapshot.ts'
import { type Access, ANONYMOUS, headerText } from './signature-v4.ts'

/** The owner of every bucket and object. */
export const OWNER = 'cairn'

/** The subject of an authorization decision. */
export interface Attempt extends Pick<Address, 'bucket' | 'query'> {
  /** The name of the S3 operation. */
  operation: string
  action: Action
  /** The object's key, or the prefix of a listing. Empty if the request names neither. */
  key: string
}

/** Authorizes the request's own action, and returns the request with the backend that its principal gets. */
export async function admit(request: S3Request): Promise<S3Request> {
  const { s3, bucket, operation, signed } = request
  await authorize(request, operation.action)
  checkOwner(request.req.headers)
  if (ACTIONS[operation.action].effect === 'reads') return request
  const acl = headerText(request.req.headers, ACL_HEADER)
  if (acl !== undefined) checkAcl(acl, operation.action === 'create-bucket' ? {} : await settingsOf(request))
  const files = (await s3.buckets.encrypted(bucket)) ?? s3.files
  const buckets = signed.access.noDelete ? withoutOverwrites(s3.buckets) : s3.buckets
  return { ...request, s3: { ...s3, files, buckets } }
}

/**
 * @param target by default the request's own bucket, and its key or listing prefix
 * @throws S3Error AccessDenied, NoSuchBucket; CairnError BAD_NAME
 */
export async function authorize(
  request: S3Request,
  action: Action,
  target: { bucket?: string; key?: string } = {}
): Promise<void> {
  const { s3, query, signed, operation } = request
  const own = action === 'list' ? (queryValue(request, 'prefix') ?? '') : request.key
  const { bucket = request.bucket, key = own } = target
  const attempt = { operation: operation.name, action, bucket, key, query }
  const isOwnAndPublic = async () =>
    action === operation.action && bucket === request.bucket && key === own && (await isPublic(request))
  if (signed.access === ANONYMOUS) {
    if (await isOwnAndPublic()) return
    throw new S3Error('AccessDenied', 'The request is not signed, and the resource is not public.')
  }
  if (bucket !== '' && isHidden(bucket))
    throw new S3Error('NoSuchBucket', 'There is no such bucket.', { BucketName: bucket })
  const refusal = refusalOf(signed.access, attempt)
  // What anyone may do, every key may do too.
  if (refusal !== undefined && (await isOwnAndPublic())) return
  if (refusal !== undefined)
    throw new S3Error('AccessDenied', refusal, bucket === '' ? {} : { BucketName: bucket })
  if (bucket !== '' && signed.access.exposed && (await s3.buckets.encrypted(bucket)) !== undefined)
    throw new S3Error(
      'AccessDenied',
      'The bucket is encrypted, and every node can read this key. On the node with the ' +
        'encryption key, run `cairn s3 keys add --private`, or `cairn s3 keys make-private ID`.'
    )
}

/** Why the key's limits forbid the attempt. Undefined if they allow it. */
function refusalOf(access: Access, { action, bucket, key }: Attempt): string | undefined {
  const { effect, scope } = ACTIONS[action]
  const { readOnly, noDelete, prefix } = access
  if (bucket !== '' && !opens(access, bucket)) return 'This access key has no access to the bucket.'
  if (readOnly && effect !== 'reads') return 'This access key is read-only.'
  if (noDelete && effect === 'destroys')
    return 'This access key can add objects, but cannot delete or change objects or settings.'
  if (prefix === undefined || scope === 'none') return undefined
  // An operation that names its keys in the body asks again for each of them.
  const isInside = key.startsWith(prefix) || (key === '' && action !== 'list')
  if (scope === 'keys' && isInside) return undefined
  return `This access key is limited to keys that begin with ${JSON.stringify(prefix)}.`
}

/** Checks the expected bucket owner, if the request names one. @throws S3Error AccessDenied */
function checkOwner(headers: IncomingHttpHeaders): void {
  for (const name of ['x-amz-expected-bucket-owner', 'x-amz-source-expected-bucket-owner']) {
    const expected = headerText(headers, name) ?? OWNER
    if (expected !== OWNER)
      throw new S3Error('AccessDenied', `All buckets belong to ${OWNER}, not to ${expected}.`)
  }
}

export function opens({ buckets }: Access, bucket: string): boolean {
  return buckets?.some((one) => toRefName(one) === toRefName(bucket)) ?? true
}
