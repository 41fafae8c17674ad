/**
 * Authorization of S3 requests. It collects the statements of the access key and of the bucket, and lets
 * `evaluator.ts` judge. Every operation declares its permission in the operation table, and asks again for
 * whatever else it touches, such as a copy's source.
 */

import type { IncomingHttpHeaders } from 'node:http'
import { isVersionId } from '@cairn/blocks'
import { isHidden } from '@cairn/node/routes'
import { headerText } from '../http/header-text.ts'
import { ACL_HEADER, checkAcl, publicAclOf } from './acl-header.ts'
import { canonicalBucket, queryValue } from './address.ts'
import { bucketDenials, bucketStatements, isWritableByAcl } from './bucket-statements.ts'
import { conditionValue } from './condition-keys.ts'
import { negotiateEncryption } from './encryption.ts'
import { S3Error } from './errors.ts'
import {
  type AccessRequest,
  evaluate,
  evaluateAhead,
  needs,
  type Statement,
  type Verdict
} from './evaluator.ts'
import { alsoNeeded, keyStatements, limitsOf } from './key-statements.ts'
import { withoutOverwrites } from './no-delete-keys.ts'
import { FOR_VERSION, isForObjects, kindOf, type Permission, READING } from './permissions.ts'
import type { S3Request } from './request.ts'
import { settingsIfAny, settingsOf, unsignedSettings } from './shared-snapshot.ts'
import { ANONYMOUS } from './signature-v4.ts'
import { lookUpVersion } from './versions.ts'

/** The owner of every bucket and object. */
export const OWNER = 'cairn'

/** No policy takes these from a key without limits, so that a wrong one can be corrected. */
const POLICY_MANAGEMENT: readonly Permission[] = [
  's3:DeleteBucketPolicy',
  's3:GetBucketPolicy',
  's3:PutBucketPolicy'
]
const CREATING = /^((Put|Post|Copy)Object|CreateMultipartUpload)$/

/** What a permission is needed for. */
export interface Target extends Pick<S3Request, 'bucket' | 'key' | 'snapshot'> {
  versionId?: string | undefined
  /** The prefix of a listing, if it is not the request's own. */
  prefix?: string
}

/** Authorizes the operation, and returns the request with the backend that its principal gets. */
export async function authorizeRequest(request: S3Request): Promise<S3Request> {
  const { s3, bucket, key, snapshot, operation, signed } = request
  const { permission } = operation
  const versionId = operation.query?.includes('versionId') ? queryValue(request, 'versionId') : undefined
  await authorize(request, permission, { bucket, key, snapshot, versionId })
  if (CREATING.test(operation.name)) await authorizeAttributes(request)
  checkOwner(request.req.headers)
  await negotiateEncryption(request)
  if (READING.includes(kindOf(permission))) return request
  const acl = headerText(request.req.headers, ACL_HEADER)
  if (acl !== undefined) checkAcl(acl, permission === 's3:CreateBucket' ? {} : await settingsOf(request))
  const files = (await s3.buckets.encrypted(bucket)) ?? s3.files
  const buckets = signed.access.noDelete ? withoutOverwrites(s3.buckets) : s3.buckets
  return { ...request, s3: { ...s3, files, buckets } }
}

/**
 * A lock on a new object needs its own permission. As in MinIO, its tags and its ACL do not, but a Deny of
 * those permissions holds. A policy that allows the upload must allow a public ACL too, if it is the key's
 * or the client has no key.
 */
async function authorizeAttributes(request: S3Request): Promise<void> {
  const { headers } = request.req
  if (headers['x-amz-object-lock-mode'] || headers['x-amz-object-lock-retain-until-date'])
    await authorize(request, 's3:PutObjectRetention')
  if (headers['x-amz-object-lock-legal-hold'] === 'ON') await authorize(request, 's3:PutObjectLegalHold')
  if (headers['x-amz-tagging']) await refuseIfDenied(request, 's3:PutObjectTagging')
  if (publicAclOf(headers[ACL_HEADER]) === undefined) return
  const { access } = request.signed
  const settings = await settingsOf(request)
  // MinIO ignores the header, so its applications send it. That is harmless where the bucket ignores it too.
  const isByPolicy = access.policy !== undefined && !settings.publicAccessBlock?.ignorePublicAcls
  const needsAllow = (access === ANONYMOUS || isByPolicy) && !isWritableByAcl(settings)
  await (needsAllow ? authorize : refuseIfDenied)(request, 's3:PutObjectAcl')
}

async function refuseIfDenied(request: S3Request, permission: Permission): Promise<void> {
  const own = await judgeByKey(request, permission, request)
  if ((await withBucketVerdict(own, request, permission, request)) === 'deny')
    throw await refusal(request, permission, request, 'deny')
}

/**
 * @param base the permission for the current version
 * @throws S3Error AccessDenied, NoSuchBucket; CairnError BAD_NAME
 */
export async function authorize(
  request: S3Request,
  base: Permission,
  target: Target = request
): Promise<void> {
  const { s3, signed } = request
  const { bucket, versionId } = target
  const permission = versionId === undefined ? base : (FOR_VERSION[base] ?? base)
  if (signed.access !== ANONYMOUS) {
    if (permission === 's3:ListAllMyBuckets') return // it shows only what `mayShowBucket` allows
    if (isHidden(bucket))
      throw new S3Error('NoSuchBucket', 'There is no such bucket.', { BucketName: bucket })
  }
  const verdict = await judge(request, permission, target)
  if (verdict !== 'allow') throw await refusal(request, permission, target, verdict)
  if (!signed.access.exposed || (await s3.buckets.encrypted(bucket)) === undefined) return
  const unsigned = { ...request, signed: { access: ANONYMOUS, payload: signed.payload, chain: signed.chain } }
  if ((await judge(unsigned, permission, target)) === 'allow') return
  throw new S3Error(
    'AccessDenied',
    'The bucket is encrypted, and every node can read this key. On the node with the ' +
      'encryption key, run `cairn s3 keys add --private`, or `cairn s3 keys make-private ID`.'
  )
}

async function judge(request: S3Request, permission: Permission, target: Target): Promise<Verdict> {
  const { verdict: own } = await judgeAsInMinio(request, permission, target)
  const verdict = await withBucketVerdict(own, request, permission, target)
  const isUnreadable = verdict === 'none' && permission === 's3:GetObject'
  return isUnreadable && (await isVisiblyAbsent(request, target)) ? 'allow' : verdict
}

/** A client that may list a key may also learn from a read that it is absent. */
async function isVisiblyAbsent(request: S3Request, target: Target): Promise<boolean> {
  const { bucket, key, snapshot } = target
  const listing = { bucket, key: '', prefix: key, snapshot }
  if ((await judge(request, 's3:ListBucket', listing)) !== 'allow') return false
  return (await (await snapshot()).get(key)) === undefined
}

async function judgeByKey(request: S3Request, permission: Permission, target: Target): Promise<Verdict> {
  const { access } = request.signed
  return access === ANONYMOUS ? 'none' : await judgeBy(keyStatements(access), request, permission, target)
}

/** The key's verdict, and the permission that has decided it. */
async function judgeAsInMinio(request: S3Request, permission: Permission, target: Target) {
  const verdict = await judgeByKey(request, permission, target)
  const other = verdict === 'allow' ? alsoNeeded(request.signed.access, permission) : undefined
  if (other === undefined) return { verdict, permission }
  const otherTarget = isForObjects(other) ? target : { ...target, key: '' }
  return { verdict: await judgeByKey(request, other, otherTarget), permission: other }
}

/** @param own the verdict of the request's key */
async function withBucketVerdict(
  own: Verdict,
  request: S3Request,
  permission: Permission,
  target: Target
): Promise<Verdict> {
  const { access } = request.signed
  if (own === 'deny') return own
  if (own === 'none') {
    const settings = await unsignedSettings({ ...target, signal: request.signal })
    return settings ? await judgeBy(bucketStatements(settings), request, permission, target) : own
  }
  // The commit of an optimistic write checks that there is no Deny.
  if (request.known || (POLICY_MANAGEMENT.includes(permission) && limitsOf(access).length === 0)) return own
  const denials = bucketDenials(await settingsIfAny(target))
  return denials.length > 0 && (await judgeBy(denials, request, permission, target)) === 'deny' ? 'deny' : own
}

/** Looks up what the statements need, and evaluates them. */
async function judgeBy(
  statements: readonly Statement[],
  request: S3Request,
  permission: Permission,
  target: Target
): Promise<Verdict> {
  const access = accessRequestOf(request, permission, target)
  if (target.key === '' && kindOf(permission) === 'delete') return evaluateAhead(statements, access)
  if (needs(statements, access, 'clock')) await request.s3.clock?.check('tell whether the policy applies')
  if (target.key === '' || !needs(statements, access, 'object')) return evaluate(statements, access)
  const { key, versionId, snapshot } = target
  const mayExist = versionId === undefined || isVersionId(versionId)
  const found = mayExist ? await lookUpVersion(await snapshot(), key, versionId) : undefined
  return evaluate(statements, { ...access, object: found?.deleteMarker ? undefined : found })
}

function accessRequestOf(
  request: S3Request,
  permission: Permission,
  { bucket, key, versionId, prefix }: Omit<Target, 'snapshot'>
): AccessRequest {
  const principal = request.signed.accessKeyId
  return {
    principal,
    permission,
    bucket: bucket && canonicalBucket(bucket),
    key,
    conditionValue: (name) => conditionValue({ request, principal, versionId, prefix }, name)
  }
}

/** As in MinIO, ListBuckets shows the buckets that a key may list or locate, unless it may see all. */
export function mayShowBucket(request: S3Request, bucket: string): boolean {
  const allows = (permission: Permission, name: string): boolean =>
    evaluate(
      keyStatements(request.signed.access),
      accessRequestOf(request, permission, { bucket: name, key: '' })
    ) === 'allow'
  return (
    allows('s3:ListAllMyBuckets', '') ||
    allows('s3:ListBucket', bucket) ||
    allows('s3:GetBucketLocation', bucket)
  )
}

/** A client without a key learns nothing about the bucket. */
async function refusal(request: S3Request, permission: Permission, target: Target, verdict: Verdict) {
  const { access } = request.signed
  if (access === ANONYMOUS)
    return new S3Error('AccessDenied', 'The request is not signed, and the resource is not public.')
  const own = await judgeAsInMinio(request, permission, target)
  const needed =
    own.verdict === 'allow' || own.permission === permission
      ? permission
      : `${own.permission}, which ${permission} needs,`
  const whose = own.verdict === 'deny' ? 'access key' : 'bucket'
  const message =
    verdict === 'deny'
      ? `The policy of the ${whose} denies ${needed} for this request.`
      : `This access key lacks ${needed} for this request: it ${limitsOf(access).join(', and ')}.`
  return new S3Error('AccessDenied', message, { BucketName: target.bucket })
}

/** Checks the expected bucket owner, if the request names one. @throws S3Error AccessDenied */
function checkOwner(headers: IncomingHttpHeaders): void {
  for (const name of ['x-amz-expected-bucket-owner', 'x-amz-source-expected-bucket-owner']) {
    const expected = headerText(headers, name) ?? OWNER
    if (expected !== OWNER)
      throw new S3Error('AccessDenied', `All buckets belong to ${OWNER}, not to ${expected}.`)
  }
}
