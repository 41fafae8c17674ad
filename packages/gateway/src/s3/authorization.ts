/**
 * Authorization of S3 requests: one decision on principal, action, bucket and key. Every operation declares
 * its action in the operation table, and asks again for whatever else it touches, such as a copy's source.
 */
import type { IncomingHttpHeaders } from 'node:http'
import { isHidden } from '@cairn/node/routes'
import { ACL_HEADER, checkAcl } from './acl-header.ts'
import { ACTIONS, type Action, refusalOf } from './actions.ts'
import { queryValue } from './address.ts'
import { negotiateEncryption } from './encryption.ts'
import { S3Error } from './errors.ts'
import { withoutOverwrites } from './no-delete-keys.ts'
import { isPublic } from './public-access.ts'
import type { S3Request } from './request.ts'
import { settingsOf } from './shared-snapshot.ts'
import { ANONYMOUS, headerText } from './signature-v4.ts'

/** The owner of every bucket and object. */
export const OWNER = 'cairn'

/** Authorizes the request's own action, and returns the request with the backend that its principal gets. */
export async function authorizeRequest(request: S3Request): Promise<S3Request> {
  const { s3, bucket, operation, signed } = request
  await authorize(request, operation.action)
  checkOwner(request.req.headers)
  await negotiateEncryption(request)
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
  const { s3, signed, operation } = request
  const own = action === 'list' ? (queryValue(request, 'prefix') ?? '') : request.key
  const { bucket = request.bucket, key = own } = target
  const isOwnAndPublic = async () =>
    action === operation.action && bucket === request.bucket && key === own && (await isPublic(request))
  if (signed.access === ANONYMOUS) {
    if (await isOwnAndPublic()) return
    throw new S3Error('AccessDenied', 'The request is not signed, and the resource is not public.')
  }
  if (bucket !== '' && isHidden(bucket))
    throw new S3Error('NoSuchBucket', 'There is no such bucket.', { BucketName: bucket })
  const refusal = refusalOf(signed.access, { action, bucket, key })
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

/** Checks the expected bucket owner, if the request names one. @throws S3Error AccessDenied */
function checkOwner(headers: IncomingHttpHeaders): void {
  for (const name of ['x-amz-expected-bucket-owner', 'x-amz-source-expected-bucket-owner']) {
    const expected = headerText(headers, name) ?? OWNER
    if (expected !== OWNER)
      throw new S3Error('AccessDenied', `All buckets belong to ${OWNER}, not to ${expected}.`)
  }
}
