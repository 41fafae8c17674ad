/** Every S3 operation against every kind of key and against no key, and the ways around a key's limits. */
// limit: 180 s
import { S3, S3ServiceException } from '@aws-sdk/client-s3'
import type { Buckets } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { S3_OPERATIONS, type S3Operation } from '../../src/s3/operations.ts'
import { codeOf, KEY, SECRET, withS3 } from '../support/s3.ts'

const NOBODY = ''
const PRINCIPALS = {
  full: { id: KEY, key: 'logs/a' },
  reader: { id: 'READER', key: 'logs/a' },
  adder: { id: 'ADDER', key: 'logs/a' },
  inside: { id: 'LOGS', key: 'logs/a' },
  outside: { id: 'LOGS', key: 'mail/a' },
  objects: { id: 'OBJECTS', key: 'logs/a' },
  otherBucket: { id: 'PHOTOS', key: 'logs/a' },
  anonymous: { id: NOBODY, key: 'logs/a' }
}
type Principal = keyof typeof PRINCIPALS

/** Who may use which operation. Written by hand, to check the actions of the operation table. */
const EXPECTED: readonly [allowed: readonly Principal[], operations: string][] = [
  [['full', 'reader', 'adder', 'inside', 'outside', 'objects', 'otherBucket'], 'ListBuckets'],
  [
    ['full', 'reader', 'adder', 'inside', 'outside', 'objects'],
    `HeadBucket GetBucketLocation GetBucketAccelerateConfiguration GetBucketAcl GetBucketCors
     GetBucketEncryption GetBucketLifecycleConfiguration GetBucketLogging GetBucketNotificationConfiguration
     GetBucketOwnershipControls GetBucketPolicy GetBucketPolicyStatus GetBucketReplication
     GetBucketRequestPayment GetBucketTagging GetBucketVersioning GetBucketWebsite GetObjectLockConfiguration
     GetPublicAccessBlock`
  ],
  [
    ['full', 'reader', 'adder', 'inside', 'objects'],
    `ListObjects ListObjectsV2 ListObjectVersions ListMultipartUploads ListParts GetObject HeadObject
     GetObjectAttributes GetObjectAcl GetObjectTagging GetObjectRetention GetObjectLegalHold`
  ],
  [['full', 'adder', 'inside', 'outside'], 'CreateBucket'],
  [
    ['full', 'adder', 'inside', 'objects'],
    `PutObject CopyObject CreateMultipartUpload UploadPart UploadPartCopy CompleteMultipartUpload
     AbortMultipartUpload PutObjectRetention PutObjectLegalHold`
  ],
  [
    ['full', 'inside', 'objects'],
    'DeleteObject DeleteObjects PutObjectAcl PutObjectTagging DeleteObjectTagging'
  ],
  [
    ['full'],
    `PutBucketWebsite DeleteBucketWebsite
     DeleteBucket PutBucketAcl PutBucketCors DeleteBucketCors PutBucketPolicy DeleteBucketPolicy
     PutBucketTagging DeleteBucketTagging PutBucketLifecycleConfiguration DeleteBucketLifecycle
     PutPublicAccessBlock DeletePublicAccessBlock PutBucketVersioning PutObjectLockConfiguration
     PutBucketEncryption DeleteBucketEncryption`
  ]
]

function clientOf(endpoint: string, accessKeyId: string): S3 {
  const credentials = { accessKeyId, secretAccessKey: SECRET }
  const unsigned = accessKeyId === NOBODY ? { signer: { sign: async <T>(request: T) => request } } : {}
  return new S3({ endpoint, region: 'cairn', credentials, forcePathStyle: true, maxAttempts: 1, ...unsigned })
}

/** Sends the least request that selects the operation. Resolves to whether it was denied. */
async function isDenied(client: S3, { name, route, selector, query }: S3Operation, key: string) {
  const [method, path = '', subresource] = route.split(/[ ?]/)
  const body = name === 'DeleteObjects' ? `<Delete><Object><Key>${key}</Key></Object></Delete>` : undefined
  const parameters = {
    ...(subresource && { [subresource]: subresource === 'list-type' ? '2' : '' }),
    ...(query?.includes('prefix') && { prefix: key })
  }
  client.middlewareStack.add(
    (next) => (args) => {
      const request = args.request as { headers: object }
      Object.assign(request, { method, path: path.replace('key', key), query: parameters, body })
      Object.assign(request.headers, selector && { [selector]: '/bucket/logs/source' })
      return next(args)
    },
    { step: 'build', priority: 'high' }
  )
  try {
    await client.deleteObject({ Bucket: 'bucket', Key: key })
    return false
  } catch (error) {
    if (!(error instanceof S3ServiceException)) throw error
    assert.is.not(error.name, 'SignatureDoesNotMatch')
    return error.$metadata.httpStatusCode === 403
  } finally {
    client.destroy()
  }
}

const contents = async (buckets: Buckets): Promise<string> =>
  JSON.stringify(await Promise.all(['', '\0'].map((prefix) => buckets.page('bucket', { prefix, limit: 99 }))))

test('each operation allows exactly the expected principals, and a denial changes nothing', async () => {
  // A form carries its signature in the body, and has its own tests.
  for (const operation of S3_OPERATIONS.filter(({ signedInBody }) => !signedInBody)) {
    const [expected] = EXPECTED.find(([, names]) => names.split(/\s+/).includes(operation.name)) ?? []
    assert.ok(expected, `add ${operation.name} to EXPECTED`)
    await withS3(async ({ serving: { url }, buckets }) => {
      await buckets.create('bucket')
      const owner = clientOf(url, KEY)
      for (const Key of ['logs/source', 'mail/a']) await owner.putObject({ Bucket: 'bucket', Key, Body: Key })
      owner.destroy()
      const allowed: string[] = []
      for (const [principal, { id, key }] of Object.entries(PRINCIPALS)) {
        await buckets.change('bucket', [{ key: 'logs/a' }])
        const before = await contents(buckets)
        if (await isDenied(clientOf(url, id), operation, key)) assert.is(await contents(buckets), before)
        else allowed.push(principal)
      }
      assert.equal(allowed, expected, operation.name)
    })
  }
})

test('a Deny refuses every operation, except that a key without limits still manages the policy', () =>
  withS3(async ({ serving: { url }, buckets }) => {
    await buckets.create('bucket')
    const Resource = ['arn:aws:s3:::bucket', 'arn:aws:s3:::bucket/*']
    const Statement = ['Allow', 'Deny'].map((Effect) => ({
      Effect,
      Principal: '*',
      Action: 's3:*',
      Resource
    }))
    const allowed: string[] = []
    for (const operation of S3_OPERATIONS.filter(({ signedInBody }) => !signedInBody)) {
      for (const id of [KEY, 'OBJECTS', NOBODY]) {
        await buckets.updateSettings('bucket', () => ({ policy: JSON.stringify({ Statement }) }))
        if (!(await isDenied(clientOf(url, id), operation, 'a'))) allowed.push(`${id} ${operation.name}`)
      }
    }
    const managing = ['Get', 'Put', 'Delete'].map((verb) => `${KEY} ${verb}BucketPolicy`)
    assert.equal(allowed, [`${KEY} ListBuckets`, 'OBJECTS ListBuckets', ...managing])
  }))

test('a key with a prefix reaches nothing outside it by copying, listing or deleting in bulk', () =>
  withS3(async ({ serving: { url }, buckets }) => {
    await buckets.create('bucket')
    const [owner, logs] = [clientOf(url, KEY), clientOf(url, 'LOGS')]
    const Bucket = 'bucket'
    for (const Key of ['logs/a', 'mail/a']) await owner.putObject({ Bucket, Key, Body: Key })
    const foreign = await owner.createMultipartUpload({ Bucket, Key: 'mail/b' })
    const own = { Bucket, Key: 'logs/b' }
    const { UploadId } = await logs.createMultipartUpload(own)
    const before = await contents(buckets)
    for (const attempt of [
      () => logs.copyObject({ ...own, CopySource: 'bucket/mail/a' }),
      () => logs.uploadPartCopy({ ...own, UploadId, PartNumber: 1, CopySource: 'bucket/mail/a' }),
      () => logs.listObjectsV2({ Bucket }),
      () => logs.listObjects({ Bucket, Prefix: 'logs' }),
      () => logs.listMultipartUploads({ Bucket }),
      () => logs.deleteObjects({ Bucket, Delete: { Objects: [{ Key: 'logs/a' }, { Key: 'mail/a' }] } })
    ])
      assert.is(await codeOf(attempt()), 'AccessDenied', `${attempt}`)
    assert.is(await codeOf(logs.abortMultipartUpload({ ...own, UploadId: foreign.UploadId })), 'NoSuchUpload')
    const listed = await logs.listObjectsV2({ Bucket, Prefix: 'logs/', StartAfter: 'logs/a' })
    assert.is(listed.KeyCount, 0)
    assert.is(await contents(buckets), before)
  }))

test('a key that cannot delete overwrites in no way, also when writers race', () =>
  withS3(async ({ serving: { url }, buckets }) => {
    await buckets.create('bucket')
    const adder = clientOf(url, 'ADDER')
    const object = { Bucket: 'bucket', Key: 'a' }
    const bodies = ['1', '2', '3', '4']
    const codes = await Promise.all(bodies.map((Body) => codeOf(adder.putObject({ ...object, Body }))))
    assert.equal(codes.toSorted(), ['AccessDenied', 'AccessDenied', 'AccessDenied', 'none'])
    const Body = bodies[codes.indexOf('none')] as string
    const { ETag: IfMatch } = await adder.putObject({ ...object, Body }) // a retry succeeds
    const stored = await buckets.get('bucket', 'a')
    await adder.putObject({ ...object, Key: 'b', Body: 'other' })
    const upload = { ...object, UploadId: (await adder.createMultipartUpload(object)).UploadId }
    const { ETag } = await adder.uploadPart({ ...upload, PartNumber: 1, Body: 'part' })
    for (const attempt of [
      () => adder.putObject({ ...object, Body, Metadata: { changed: 'yes' } }),
      () => adder.putObject({ ...object, Body: 'new', IfMatch }),
      () => adder.putObject({ ...object, Body: 'new', IfNoneMatch: '"other"' }),
      () => adder.copyObject({ ...object, CopySource: 'bucket/b' }),
      () =>
        adder.completeMultipartUpload({ ...upload, MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] } })
    ])
      assert.is(await codeOf(attempt()), 'AccessDenied', `${attempt}`)
    assert.is(await codeOf(adder.putObject({ ...object, Body, IfNoneMatch: '*' })), 'PreconditionFailed')
    assert.equal(await buckets.get('bucket', 'a'), stored)
  }))

test.run()
