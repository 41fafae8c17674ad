/** Versioning, object lock, tags and quota, as the AWS SDK sees them. */
import { type ListObjectVersionsOutput, S3, type S3ServiceException } from '@aws-sdk/client-s3'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { codeOf, KEY, SECRET, type TestS3, withS3 } from '../support/s3.ts'

const Bucket = 'bucket'
const a = { Bucket, Key: 'a' }

interface Fixture extends TestS3 {
  s3: S3
  as(accessKeyId: string): S3
  /** Moves the server's clock, by less than signatures tolerate. */
  skip(ms: number): void
}

function scenario(work: (fixture: Fixture) => Promise<void>, locked = false): () => Promise<void> {
  let aheadMs = 0
  return () =>
    withS3(
      async (server) => {
        const clients: S3[] = []
        const as = (accessKeyId: string): S3 => {
          const credentials = { accessKeyId, secretAccessKey: SECRET }
          const options = { region: 'cairn', credentials, forcePathStyle: true, maxAttempts: 1 }
          clients.unshift(new S3({ endpoint: server.serving.url, ...options }))
          return clients[0] as S3
        }
        const s3 = as(KEY)
        const skip = (ms: number): void => {
          aheadMs += ms
        }
        try {
          await s3.createBucket({ Bucket, ObjectLockEnabledForBucket: locked })
          await work({ ...server, s3, as, skip })
        } finally {
          for (const client of clients) client.destroy()
        }
      },
      { now: () => Date.now() + aheadMs }
    )
}

const versioning = (s3: S3, Status: 'Enabled' | 'Suspended') =>
  s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status } })
const text = async (s3: S3, VersionId?: string) =>
  await (await s3.getObject({ ...a, VersionId })).Body?.transformToString()
const put = async (s3: S3, Body: string) => (await s3.putObject({ ...a, Body })).VersionId

test(
  'every write adds a version, a delete adds a marker, and a suspended bucket keeps one null version',
  scenario(async ({ s3 }) => {
    assert.is((await s3.getBucketVersioning({ Bucket })).Status, undefined)
    assert.is(await put(s3, 'before'), undefined)
    await versioning(s3, 'Enabled')
    const first = await put(s3, 'first')
    const marker = await s3.deleteObject(a)
    assert.ok(marker.DeleteMarker)
    const missing = await s3.getObject(a).catch((error: S3ServiceException) => error)
    assert.is((missing as S3ServiceException).$response?.headers['x-amz-delete-marker'], 'true')
    assert.is(await codeOf(text(s3, marker.VersionId)), 'MethodNotAllowed')
    assert.is(await codeOf(text(s3, '0'.repeat(32))), 'NoSuchVersion')
    assert.is((await s3.listObjectsV2({ Bucket })).KeyCount, 0)
    assert.is(await codeOf(s3.deleteBucket({ Bucket })), 'BucketNotEmpty')
    assert.equal([await text(s3, first), await text(s3, 'null')], ['first', 'before'])
    assert.ok((await s3.deleteObject({ ...a, VersionId: marker.VersionId })).DeleteMarker)
    assert.is((await s3.headObject(a)).VersionId, first)

    const copy = await s3.copyObject({ ...a, CopySource: 'bucket/a?versionId=null' })
    assert.is(await text(s3), 'before')
    const upload = { ...a, UploadId: (await s3.createMultipartUpload(a)).UploadId }
    const part = await s3.uploadPartCopy({
      ...upload,
      PartNumber: 1,
      CopySource: `bucket/a?versionId=${first}`
    })
    assert.is(part.CopySourceVersionId, first)
    const MultipartUpload = { Parts: [{ PartNumber: 1, ETag: part.CopyPartResult?.ETag }] }
    const { VersionId: joined } = await s3.completeMultipartUpload({ ...upload, MultipartUpload })
    assert.is((await s3.completeMultipartUpload({ ...upload, MultipartUpload })).VersionId, joined)

    await versioning(s3, 'Suspended')
    assert.is(await put(s3, 'suspended'), undefined)
    const { Versions = [] } = await s3.listObjectVersions({ Bucket })
    assert.equal(
      Versions.map(({ VersionId }) => VersionId),
      ['null', joined, copy.VersionId, first]
    )
    assert.is((await s3.deleteObject(a)).VersionId, 'null')
    assert.is(await codeOf(text(s3, 'null')), 'MethodNotAllowed')
  })
)

test(
  'a client that deletes each page of versions before it asks for the next empties the bucket',
  scenario(async ({ s3, skip }) => {
    await versioning(s3, 'Enabled')
    for (const Key of ['a', 'a', 'a', 'a', 'a', 'b/c', 'b/d']) {
      skip(-1_000) // ids are then out of order
      await s3.putObject({ Bucket, Key, Body: '' })
    }
    const { Deleted = [] } = await s3.deleteObjects({ Bucket, Delete: { Objects: [{ Key: 'b/c' }] } })
    const all = await s3.listObjectVersions({ Bucket, Prefix: 'b/' })
    assert.is(all.DeleteMarkers?.[0]?.VersionId, Deleted[0]?.DeleteMarkerVersionId)
    assert.equal((await s3.listObjectVersions({ Bucket, Delimiter: '/' })).CommonPrefixes, [{ Prefix: 'b/' }])
    let pages = 0
    for (let markers: object | undefined = {}; markers !== undefined; pages++) {
      const page: ListObjectVersionsOutput = await s3.listObjectVersions({ Bucket, MaxKeys: 2, ...markers })
      const {
        Versions = [],
        DeleteMarkers = [],
        NextKeyMarker: KeyMarker,
        NextVersionIdMarker: VersionIdMarker
      } = page
      const Objects = [...Versions, ...DeleteMarkers].map(({ Key, VersionId }) => ({ Key, VersionId }))
      await s3.deleteObjects({ Bucket, Delete: { Objects } })
      markers = page.IsTruncated ? { KeyMarker, VersionIdMarker } : undefined
    }
    assert.is(pages, 4)
    await s3.deleteBucket({ Bucket })
  })
)

test(
  'a lock holds until its date, and only a key without limits bypasses governance',
  scenario(async ({ s3, as, skip }) => {
    const RetainUntilDate = new Date(Date.now() + 300_000)
    const locked = async (Key: string, ObjectLockMode: 'GOVERNANCE' | 'COMPLIANCE') => {
      const lock = { ObjectLockMode, ObjectLockRetainUntilDate: RetainUntilDate }
      return { Key, VersionId: (await s3.putObject({ Bucket, Key, Body: '', ...lock })).VersionId }
    }
    const Objects = [await locked('logs/g', 'GOVERNANCE'), await locked('logs/c', 'COMPLIANCE')]
    const refused = async (client: S3, BypassGovernanceRetention: boolean) => {
      const { Errors = [] } = await client.deleteObjects({
        Bucket,
        Delete: { Objects },
        BypassGovernanceRetention
      })
      return Errors.map(({ Key, Code }) => `${Key} ${Code}`)
    }
    const both = ['logs/g AccessDenied', 'logs/c AccessDenied']
    assert.equal([await refused(s3, false), await refused(as('LOGS'), true)], [both, both])
    assert.equal(await refused(s3, true), both.slice(1))
    const c = { Bucket, Key: 'logs/c' }
    assert.equal((await s3.getObjectRetention(c)).Retention, { Mode: 'COMPLIANCE', RetainUntilDate })
    assert.is(
      await codeOf(s3.putObjectRetention({ ...c, Retention: {}, BypassGovernanceRetention: true })),
      'AccessDenied'
    )
    assert.is(await codeOf(versioning(s3, 'Suspended')), 'InvalidBucketState')
    await as('ADDER').putObjectLegalHold({ ...c, LegalHold: { Status: 'ON' } })
    skip(400_000)
    assert.equal(await refused(s3, true), both.slice(1))
    assert.is(
      await codeOf(as('ADDER').putObjectLegalHold({ ...c, LegalHold: { Status: 'OFF' } })),
      'AccessDenied'
    )
    await s3.putObjectLegalHold({ ...c, LegalHold: { Status: 'OFF' } })
    assert.is(await codeOf(locked('late', 'COMPLIANCE')), 'InvalidArgument')
    assert.equal(await refused(s3, false), [])
  }, true)
)

test(
  'a default retention covers every kind of write, and a copy does not inherit a hold',
  scenario(async ({ s3, as }) => {
    const configure = (Days: number) =>
      ({
        Bucket,
        ObjectLockConfiguration: {
          ObjectLockEnabled: 'Enabled',
          Rule: { DefaultRetention: { Mode: 'COMPLIANCE', Days } }
        }
      }) as const
    assert.is(await codeOf(s3.putObjectLockConfiguration(configure(1))), 'InvalidBucketState')
    assert.is(
      await codeOf(s3.createBucket({ Bucket, ObjectLockEnabledForBucket: true })),
      'BucketAlreadyOwnedByYou'
    )
    assert.is(
      await codeOf(s3.putObject({ ...a, Body: '', ObjectLockLegalHoldStatus: 'ON' })),
      'InvalidRequest'
    )
    await versioning(s3, 'Enabled')
    assert.is(await codeOf(s3.putObjectLockConfiguration(configure(0))), 'InvalidRetentionPeriod')
    await s3.putObjectLockConfiguration(configure(1))
    assert.equal(
      (await s3.getObjectLockConfiguration({ Bucket })).ObjectLockConfiguration,
      configure(1).ObjectLockConfiguration
    )
    const upload = {
      ...a,
      UploadId: (await s3.createMultipartUpload({ ...a, ObjectLockLegalHoldStatus: 'ON' })).UploadId
    }
    const { ETag } = await s3.uploadPart({ ...upload, PartNumber: 1, Body: 'part' })
    const writes = [
      await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] } }),
      await s3.copyObject({ ...a, CopySource: 'bucket/a', MetadataDirective: 'REPLACE' }),
      await as('ADDER').putObject({ ...a, Body: 'an overwrite destroys nothing here' })
    ]
    const heads = await Promise.all(writes.map(({ VersionId }) => s3.headObject({ ...a, VersionId })))
    assert.equal(
      heads.map((head) => [head.ObjectLockMode, head.ObjectLockLegalHoldStatus]),
      [
        ['COMPLIANCE', 'ON'],
        ['COMPLIANCE', undefined],
        ['COMPLIANCE', undefined]
      ]
    )
  })
)

test(
  'tags belong to a version, and a copy keeps or replaces them',
  scenario(async ({ s3 }) => {
    await versioning(s3, 'Enabled')
    const tags = async (Key: string, VersionId?: string) =>
      (await s3.getObjectTagging({ Bucket, Key, VersionId })).TagSet?.map((tag) => `${tag.Key}=${tag.Value}`)
    const { VersionId } = await s3.putObject({ ...a, Body: '', Tagging: 'b=%C3%BC+x&%3Fa&__proto__=1' })
    assert.equal(await tags('a'), ['?a=', '__proto__=1', 'b=ü x'])
    assert.is((await s3.getObject(a)).TagCount, 3)
    await s3.copyObject({ Bucket, Key: 'kept', CopySource: 'bucket/a', Tagging: 'ignored' })
    await s3.copyObject({ ...a, CopySource: 'bucket/a', TaggingDirective: 'REPLACE', Tagging: 'new=1' })
    assert.equal([await tags('kept'), await tags('a')], [await tags('a', VersionId), ['new=1']])
    await s3.putObjectTagging({ ...a, VersionId, Tagging: { TagSet: [{ Key: 'old', Value: '<&>' }] } })
    await s3.deleteObjectTagging(a)
    assert.equal([await tags('a'), await tags('a', VersionId)], [[], ['old=<&>']])
    assert.is((await s3.listObjectVersions({ Bucket, Prefix: 'a' })).Versions?.length, 2)
    assert.is(
      await codeOf(s3.putObject({ ...a, Body: '', Tagging: [...'abcdefghijk'].join('&') })),
      'InvalidTag'
    )
    assert.is(await codeOf(s3.deleteObjectTagging({ Bucket, Key: 'none' })), 'NoSuchKey')
  })
)

test(
  'a quota counts the parts of an upload, and completing the upload needs no more room',
  scenario(async ({ s3, buckets, files }) => {
    await buckets.updateSettings(Bucket, () => ({ quota: { bytes: 4 } }))
    const { put: store } = files
    files.put = () => Promise.reject(new Error('a body that cannot fit was read'))
    assert.is(await codeOf(s3.putObject({ ...a, Body: Buffer.alloc(100_000) })), 'QuotaExceeded')
    files.put = store
    const upload = { ...a, UploadId: (await s3.createMultipartUpload(a)).UploadId }
    const { ETag } = await s3.uploadPart({ ...upload, PartNumber: 1, Body: 'part' })
    assert.is(await codeOf(s3.putObject({ Bucket, Key: 'b', Body: 'x' })), 'QuotaExceeded')
    await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] } })
    await s3.putObject({ ...a, Body: 'abc' })
    await s3.putObject({ Bucket, Key: 'b', Body: 'x' })
  })
)

test(
  "a version id in another server's format fails only its own entry of DeleteObjects",
  scenario(async ({ s3 }) => {
    const foreign = { Key: 'b', VersionId: '11111111-2222-4333-8444-555555555555' }
    const own = { Key: 'a', VersionId: await put(s3, 'one') }
    const { Deleted, Errors = [] } = await s3.deleteObjects({ Bucket, Delete: { Objects: [foreign, own] } })
    assert.equal([Deleted, Errors.map(({ Key, Code }) => [Key, Code])], [[own], [['b', 'NoSuchVersion']]])
  }, true)
)

test(
  'a legal hold that was put as OFF reads as OFF, and is accepted without object lock too',
  scenario(async ({ s3 }) => {
    await s3.createBucket({ Bucket: 'plain' })
    for (const each of [Bucket, 'plain'])
      await s3.putObject({ ...a, Bucket: each, Body: '', ObjectLockLegalHoldStatus: 'OFF' })
    assert.equal((await s3.getObjectLegalHold(a)).LegalHold, { Status: 'OFF' })
  }, true)
)

test.run()
