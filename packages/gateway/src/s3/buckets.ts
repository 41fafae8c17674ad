/** Bucket operations: list, create, head, location and delete. */

import { isDeepStrictEqual } from 'node:util'
import type { BucketSettings } from '@cairn/blocks'
import { isBucketName, omitUndefined } from '@cairn/core'
import { isHidden } from '@cairn/node/routes'
import { ACL_HEADER, publicAclOf } from './acl-header.ts'
import { escapeBucketName, queryValue } from './address.ts'
import { authorize, mayShowBucket } from './authorization.ts'
import { openBody, readAll } from './body.ts'
import { S3Error } from './errors.ts'
import { owner } from './listing.ts'
import { headerOf, type S3Request, sendEmpty, sendXml } from './request.ts'
import { changeSettings } from './settings-change.ts'
import { BUCKET_TAGS_MAX, readTagList, type Tags } from './tags.ts'
import { element, readXml, type XmlElement } from './xml.ts'

export async function listBuckets(request: S3Request): Promise<void> {
  const { s3 } = request
  const prefix = queryValue(request, 'prefix') ?? ''
  const buckets = (await s3.buckets.list({ latest: true }))
    .filter(({ name }) => !isHidden(name) && mayShowBucket(request, name) && name.startsWith(prefix))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
  const { page, next } = pageOf(buckets, request)
  const elements = page.map(({ name, createdMs }) => {
    const created = new Date(createdMs).toISOString()
    return element('Bucket', element('Name', escapeBucketName(name)), element('CreationDate', created))
  })
  sendXml(request, 'ListAllMyBucketsResult', [
    owner(),
    element('Buckets', ...elements),
    ...(next === undefined ? [] : [element('ContinuationToken', next)])
  ])
}

function pageOf<T extends { name: string }>(
  buckets: readonly T[],
  request: S3Request
): { page: readonly T[]; next: string | undefined } {
  const limit = Number(queryValue(request, 'max-buckets') ?? 10_000)
  if (!(Number.isInteger(limit) && limit >= 1 && limit <= 10_000))
    throw new S3Error('InvalidArgument', 'max-buckets must be an integer from 1 to 10000.')
  const after = Buffer.from(queryValue(request, 'continuation-token') ?? '', 'base64url').toString()
  const rest = buckets.filter(({ name }) => name > after)
  const page = rest.slice(0, limit)
  const next = rest.length > limit ? Buffer.from(page.at(-1)?.name ?? '').toString('base64url') : undefined
  return { page, next }
}

/** New buckets follow S3's naming rules, so that every client can address them. */
export async function createBucket(request: S3Request): Promise<void> {
  const { s3, bucket, req, res, signed } = request
  if (!isBucketName(bucket))
    throw new S3Error(
      'InvalidBucketName',
      'A bucket name must have 3 to 63 lower-case letters or digits; dots and hyphens are allowed inside.',
      { BucketName: bucket }
    )
  const body = await readAll(openBody(req, res, signed, { optional: true }))
  const settings: InitialSettings = omitUndefined({
    tags: body.length > 0 ? readConfiguration(readXml(body)) : undefined,
    acl: publicAclOf(req.headers[ACL_HEADER])
  })
  if (settings.acl !== undefined) await authorize(request, 's3:PutBucketAcl')
  const isLocked = isLockRequested(request)
  await s3.beforeCreateBucket?.()
  const isNew = await s3.createBucket(bucket, omitUndefined({ encrypt: s3.encrypt }))
  if (isLocked) await lockNewBucket(request, isNew)
  if (Object.keys(settings).length > 0) {
    if (isNew) await changeSettings(s3.buckets, bucket, settings)
    else checkExisting(await (await s3.buckets.snapshot(bucket)).settings(), settings)
  }
  res.setHeader('location', `/${bucket}`)
  sendEmpty(request, 200)
}

type InitialSettings = Pick<BucketSettings, 'acl' | 'tags'>

/** Creating an existing bucket succeeds, as in AWS's us-east-1, but it never changes that bucket. */
function checkExisting(current: BucketSettings, { acl, tags }: InitialSettings): void {
  if (acl !== undefined && current.acl !== acl)
    throw new S3Error('BucketAlreadyOwnedByYou', 'The bucket exists with another ACL. Use PutBucketAcl.')
  if (tags !== undefined && !isDeepStrictEqual(current.tags, tags))
    throw new S3Error('BucketAlreadyOwnedByYou', 'The bucket exists with other tags. Use PutBucketTagging.')
}

function isLockRequested(request: S3Request): boolean {
  const text = headerOf(request, 'x-amz-bucket-object-lock-enabled')?.toLowerCase() ?? 'false'
  if (text === 'true' || text === 'false') return text === 'true'
  throw new S3Error('InvalidArgument', 'x-amz-bucket-object-lock-enabled must be true or false.')
}

/** The request succeeds only with a bucket that has object lock. */
async function lockNewBucket({ s3: { buckets }, bucket }: S3Request, isNew: boolean): Promise<void> {
  if (!isNew) {
    if ((await (await buckets.snapshot(bucket)).settings()).objectLock !== undefined) return
    throw new S3Error(
      'BucketAlreadyOwnedByYou',
      'The bucket exists without object lock. Use PutObjectLockConfiguration.'
    )
  }
  await changeSettings(buckets, bucket, { versioning: 'enabled', objectLock: {} })
}

/** Returns the bucket's tags. Any region is accepted, because every node serves every bucket. */
function readConfiguration({ name, children }: XmlElement): Tags | undefined {
  if (name !== 'CreateBucketConfiguration')
    throw new S3Error('MalformedXML', 'The body is not a CreateBucketConfiguration.')
  let tags: Tags | undefined
  for (const child of children) {
    if (child.name === 'LocationConstraint' || child.children.length === 0) continue
    if (child.name !== 'Tags')
      throw new S3Error('NotImplemented', `Cairn does not support ${child.name} in CreateBucket.`)
    tags = readTagList(child, BUCKET_TAGS_MAX)
  }
  return tags
}

export async function headBucket(request: S3Request): Promise<void> {
  await bucketExists(request)
  request.res.setHeader('x-amz-bucket-region', request.s3.region)
  sendEmpty(request, 200)
}

/** @throws CairnError NOT_FOUND */
export async function bucketExists({ s3, bucket, signal }: S3Request): Promise<void> {
  await s3.buckets.page(bucket, { limit: 1, ignoreLost: true, signal })
}

export async function deleteBucket(request: S3Request): Promise<void> {
  await request.s3.buckets.remove(request.bucket)
  sendEmpty(request, 204)
}

export async function getBucketLocation(request: S3Request): Promise<void> {
  await bucketExists(request)
  sendXml(request, 'LocationConstraint', [request.s3.region])
}
