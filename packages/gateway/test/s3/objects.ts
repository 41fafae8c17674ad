import {
  CopyObjectCommand,
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectCommand,
  HeadObjectCommand,
  PutObjectCommand
} from '@aws-sdk/client-s3'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { codeOf, KEY, type TestS3, withBucket } from '../support/s3.ts'

const Bucket = 'photos'

async function textOf({ client }: TestS3, Key: string, Range?: string): Promise<string | undefined> {
  const { Body } = await client.send(new GetObjectCommand({ Bucket, Key, ...(Range ? { Range } : {}) }))
  return Body?.transformToString()
}

const objects = suite('objects')

objects(
  'every legal key round-trips with its bytes and metadata',
  withBucket(async (s3) => {
    const keys = [
      'a',
      'a/b',
      'a//b',
      'a/',
      '..',
      './x',
      'a b+c%20&=?#',
      'ü/日/🙂',
      '\n',
      '\u20ac'.repeat(341)
    ]
    for (const Key of keys) {
      const kept = { ContentType: 'text/x-test', CacheControl: 'no-cache', ContentEncoding: 'gzip' }
      const Metadata = { name: 'pl\u00e4in', other: 'two words' }
      await s3.client.send(
        new PutObjectCommand({ Bucket, Key, Body: Buffer.from(`of ${Key}`), Metadata, ...kept })
      )
    }
    for (const Key of keys) {
      assert.is(await textOf(s3, Key), `of ${Key}`)
      const head = await s3.client.send(new HeadObjectCommand({ Bucket, Key }))
      assert.is(head.ContentType, 'text/x-test')
      assert.is(head.CacheControl, 'no-cache')
      assert.is(head.ContentEncoding, 'gzip') // and not aws-chunked, by which the body came
      assert.equal(head.Metadata, { name: 'pl\u00e4in', other: 'two words' })
    }
    const long = new PutObjectCommand({ Bucket, Key: 'x'.repeat(1_025), Body: 'a' })
    assert.is(await codeOf(s3.client.send(long)), 'KeyTooLongError')
    assert.is(s3.files.held(), 0)
  })
)

objects(
  'ranges and empty objects',
  withBucket(async (s3) => {
    await s3.client.send(new PutObjectCommand({ Bucket, Key: 'digits', Body: '0123456789' }))
    assert.is(await textOf(s3, 'digits', 'bytes=2-4'), '234')
    assert.is(await textOf(s3, 'digits', 'bytes=-2'), '89')
    assert.is(await codeOf(textOf(s3, 'digits', 'bytes=10-')), 'InvalidRange')
    await s3.client.send(new PutObjectCommand({ Bucket, Key: 'empty', Body: new Uint8Array(0) }))
    assert.is(await textOf(s3, 'empty'), '')
  })
)

objects(
  'a resumed download gets the whole object if it has changed',
  withBucket(async (s3) => {
    const { ETag = '' } = await s3.client.send(new PutObjectCommand({ Bucket, Key: 'a', Body: 'first' }))
    const goOn = async (): Promise<string | undefined> => {
      const client = s3.clientOf(KEY)
      client.middlewareStack.add(
        (next) => (args) => {
          const { headers } = args.request as { headers: Record<string, string> }
          headers['if-range'] = ETag
          return next(args)
        },
        { step: 'build' }
      )
      return await textOf({ ...s3, client }, 'a', 'bytes=3-')
    }
    assert.is(await goOn(), 'st')
    await s3.client.send(new PutObjectCommand({ Bucket, Key: 'a', Body: 'second' }))
    assert.is(await goOn(), 'second')
  })
)

objects(
  'response header overrides may contain any characters',
  withBucket(async ({ client }) => {
    await client.send(new PutObjectCommand({ Bucket, Key: 'a', Body: 'a' }))
    const ResponseContentDisposition = 'attachment; filename="日本.pdf"'
    const got = await client.send(new GetObjectCommand({ Bucket, Key: 'a', ResponseContentDisposition }))
    assert.is(Buffer.from(got.ContentDisposition ?? '', 'latin1').toString(), ResponseContentDisposition)
  })
)

objects(
  'every checksum is verified, and returned on request',
  withBucket(async (s3) => {
    for (const ChecksumAlgorithm of ['CRC32', 'CRC32C', 'SHA1', 'SHA256'] as const) {
      const Key = ChecksumAlgorithm
      const put = await s3.client.send(
        new PutObjectCommand({ Bucket, Key, Body: 'hello', ChecksumAlgorithm })
      )
      const got = await s3.client.send(new HeadObjectCommand({ Bucket, Key, ChecksumMode: 'ENABLED' }))
      const name = `Checksum${ChecksumAlgorithm}` as const
      assert.ok(put[name])
      assert.is(got[name], put[name])
    }
    const wrong = { Bucket, Key: 'wrong', Body: 'hello' }
    const sums = [
      { ChecksumCRC32: 'AAAAAA==' },
      { ChecksumSHA256: 'AA==' },
      { ChecksumCRC64NVME: 'AAAAAAAAAAA=' }
    ]
    for (const Body of ['hello', Buffer.alloc(200_000, 1)]) {
      for (const sum of sums)
        assert.is(await codeOf(s3.client.send(new PutObjectCommand({ ...wrong, ...sum, Body }))), 'BadDigest')
      const lying = s3.clientOf(KEY)
      lying.middlewareStack.add(
        (next) => (args) => {
          const { headers } = args.request as { headers: Record<string, string> }
          headers['x-amz-content-sha256'] = '0'.repeat(64)
          return next(args)
        },
        { step: 'build', priority: 'low' }
      )
      const put = new PutObjectCommand({ ...wrong, Body })
      assert.is(await codeOf(lying.send(put)), 'XAmzContentSHA256Mismatch')
    }
    const md5 = new PutObjectCommand({ ...wrong, ContentMD5: 'AAAAAAAAAAAAAAAAAAAAAA==' })
    assert.is(await codeOf(s3.client.send(md5)), 'BadDigest')
    const noMd5 = new PutObjectCommand({ ...wrong, ContentMD5: 'AAAA' })
    assert.is(await codeOf(s3.client.send(noMd5)), 'InvalidDigest')
    assert.is(await codeOf(textOf(s3, 'wrong')), 'NoSuchKey')
    assert.is(s3.files.held(), 0)
  })
)

objects(
  'conditions hold on reads and on writes',
  withBucket(async ({ client }) => {
    const put = (Body: string, condition: { IfMatch?: string; IfNoneMatch?: string } = {}) =>
      client.send(new PutObjectCommand({ Bucket, Key: 'lock', Body, ...condition }))
    assert.is(await codeOf(put('a', { IfMatch: '*' })), 'NoSuchKey')
    const { ETag = '' } = await put('a', { IfNoneMatch: '*' })
    assert.is(await codeOf(put('b', { IfNoneMatch: '*' })), 'PreconditionFailed')
    assert.is(await codeOf(put('b', { IfMatch: '"other"' })), 'PreconditionFailed')
    const get = (condition: { IfMatch?: string; IfNoneMatch?: string; IfModifiedSince?: Date }) =>
      codeOf(client.send(new GetObjectCommand({ Bucket, Key: 'lock', ...condition })))
    assert.is(await get({ IfMatch: ETag }), 'none')
    assert.is(await get({ IfMatch: '"other"' }), 'PreconditionFailed')
    assert.is(await get({ IfNoneMatch: ETag }), '304')
    assert.is(await get({ IfModifiedSince: new Date(Date.now() + 60_000) }), '304')
    await put('b', { IfMatch: ETag })
    const stale = client.send(new DeleteObjectCommand({ Bucket, Key: 'lock', IfMatch: ETag }))
    assert.is(await codeOf(stale), 'PreconditionFailed')
    const remove = (condition: object): Promise<string> =>
      codeOf(client.send(new DeleteObjectCommand({ Bucket, Key: 'lock', ...condition })))
    assert.is(await remove({ IfMatchSize: 2 }), 'PreconditionFailed')
    assert.is(await remove({ IfMatchLastModifiedTime: new Date(0) }), 'PreconditionFailed')
    assert.is(await remove({ IfMatchSize: 1 }), 'none')
    assert.is(await remove({ IfMatch: '*' }), 'none') // it is gone, as was asked
  })
)

objects(
  'a copy has the same bytes, with copied or replaced metadata',
  withBucket(async (s3) => {
    const { client } = s3
    const source = {
      Bucket,
      Key: 'a b+%',
      Body: 'hello',
      Metadata: { of: 'source' },
      ContentType: 'text/one'
    }
    await client.send(new PutObjectCommand(source))
    const CopySource = `/${Bucket}/${encodeURIComponent(source.Key)}`
    await client.send(new CopyObjectCommand({ Bucket, Key: 'copy', CopySource }))
    assert.is(await textOf(s3, 'copy'), 'hello')
    const copy = await client.send(new HeadObjectCommand({ Bucket, Key: 'copy' }))
    assert.equal([copy.ContentType, copy.Metadata], ['text/one', { of: 'source' }])
    const itself = { Bucket, Key: source.Key, CopySource }
    assert.is(await codeOf(client.send(new CopyObjectCommand(itself))), 'InvalidRequest')
    const renewed = { ...itself, MetadataDirective: 'REPLACE', Metadata: { of: 'copy' } } as const
    await client.send(new CopyObjectCommand(renewed))
    const head = await client.send(new HeadObjectCommand({ Bucket, Key: source.Key }))
    assert.equal(head.Metadata, { of: 'copy' })
    const missing = new CopyObjectCommand({ Bucket, Key: 'c', CopySource: `${Bucket}/none` })
    assert.is(await codeOf(client.send(missing)), 'NoSuchKey')
  })
)

objects(
  '1,000 keys are deleted at once, including missing ones',
  withBucket(async (s3) => {
    await s3.client.send(new PutObjectCommand({ Bucket, Key: '<&>', Body: 'a' }))
    const Objects = Array.from({ length: 999 }, (_, i) => ({ Key: `none ${i}` }))
    const Delete = { Objects: [{ Key: '<&>' }, ...Objects] }
    const { Deleted = [], Errors } = await s3.client.send(new DeleteObjectsCommand({ Bucket, Delete }))
    assert.is(Deleted.length, 1_000)
    assert.is(Errors, undefined)
    assert.is(await codeOf(textOf(s3, '<&>')), 'NoSuchKey')
  })
)

objects(
  'unsupported features are refused, never ignored',
  withBucket(async ({ client }) => {
    const object = { Bucket, Key: 'a', Body: 'a' }
    const put = (more: object): Promise<string> =>
      codeOf(client.send(new PutObjectCommand({ ...object, ...more })))
    for (const more of [{ ACL: 'private' }, { ACL: '' }, { StorageClass: 'REDUCED_REDUNDANCY' }])
      assert.is(await put(more), 'none')
    assert.is(await put({ ACL: 'authenticated-read' }), 'NotImplemented')
    assert.is(await put({ ServerSideEncryption: 'aws:kms' }), 'NotImplemented')
    assert.is(await put({ StorageClass: 'GLACIER' }), 'InvalidStorageClass')
    assert.is(await put({ Metadata: { long: 'x'.repeat(2_048) } }), 'MetadataTooLarge')
    const old = new GetObjectCommand({ Bucket, Key: 'a', VersionId: 'abc' })
    assert.is(await codeOf(client.send(old)), 'NoSuchVersion')
  })
)

objects.run()
