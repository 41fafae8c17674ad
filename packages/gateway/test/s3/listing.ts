import {
  CopyObjectCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  DeleteBucketCommand,
  GetBucketAclCommand,
  GetBucketLocationCommand,
  GetBucketPolicyCommand,
  GetBucketVersioningCommand,
  HeadBucketCommand,
  ListBucketsCommand,
  ListMultipartUploadsCommand,
  ListObjectsCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutObjectCommand
} from '@aws-sdk/client-s3'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { codeOf, type TestS3, withS3 } from '../support/s3.ts'

const Bucket = 'photos'

async function fill({ client }: TestS3, keys: readonly string[]): Promise<void> {
  await client.send(new CreateBucketCommand({ Bucket }))
  for (const Key of keys) await client.send(new PutObjectCommand({ Bucket, Key, Body: 'a' }))
}

const listing = suite('buckets and listings')

listing('both listing versions paginate keys in UTF-8 byte order', async () => {
  await withS3(async (s3) => {
    // by UTF-16, the last two would change places
    const keys = ['A', 'a', 'a b', 'a+b', 'a/1', 'a/2', 'b&<', 'é', '\uff5e', '🙂']
    await fill(s3, keys.toReversed())
    for (const EncodingType of ['url', undefined] as const) {
      const encoding = EncodingType === undefined ? {} : { EncodingType }
      const decoded = (key = ''): string => (EncodingType === undefined ? key : decodeURIComponent(key))
      const found: string[] = []
      for (let ContinuationToken: string | undefined, more = true; more;) {
        const after = ContinuationToken === undefined ? {} : { ContinuationToken }
        const page = await s3.client.send(
          new ListObjectsV2Command({ Bucket, MaxKeys: 3, ...after, ...encoding })
        )
        found.push(...(page.Contents ?? []).map(({ Key }) => decoded(Key)))
        ContinuationToken = page.NextContinuationToken
        more = page.IsTruncated === true
      }
      assert.equal(found, keys)
      const old: string[] = []
      for (let Marker = '', more = true; more;) {
        const page = await s3.client.send(new ListObjectsCommand({ Bucket, MaxKeys: 3, Marker, ...encoding }))
        old.push(...(page.Contents ?? []).map(({ Key }) => decoded(Key)))
        Marker = decoded(page.NextMarker)
        more = page.IsTruncated === true
      }
      assert.equal(old, keys)
    }
  })
})

listing('a delimiter groups keys into common prefixes, also across pages', async () => {
  await withS3(async (s3) => {
    await fill(s3, ['a/1/x', 'a/1/y', 'a/2', 'a/3/z', 'b'])
    const ask = { Bucket, Prefix: 'a/', Delimiter: '/', MaxKeys: 1 }
    const found: (string | undefined)[] = []
    for (let ContinuationToken: string | undefined, more = true; more;) {
      const after = ContinuationToken === undefined ? {} : { ContinuationToken }
      const page = await s3.client.send(new ListObjectsV2Command({ ...ask, ...after }))
      found.push(...(page.CommonPrefixes ?? []).map(({ Prefix }) => Prefix))
      found.push(...(page.Contents ?? []).map(({ Key }) => Key))
      ContinuationToken = page.NextContinuationToken
      more = page.IsTruncated === true
    }
    assert.equal(found, ['a/1/', 'a/2', 'a/3/'])
    const versions = await s3.client.send(new ListObjectVersionsCommand({ Bucket, Prefix: 'a/2' }))
    assert.equal([versions.Versions?.[0]?.VersionId, versions.Versions?.[0]?.IsLatest], ['null', true])
  })
})

listing('a common prefix that does not sort after start-after is omitted', async () => {
  await withS3(async (s3) => {
    const keys = ['a/1', 'a/2', 'b/1', 'c']
    await fill(s3, keys)
    for (const Key of keys) await s3.client.send(new CreateMultipartUploadCommand({ Bucket, Key }))
    const ask = { Bucket, Delimiter: '/' }
    const foldersAfter = async (key: string) => {
      const lists = await Promise.all([
        s3.client.send(new ListObjectsV2Command({ ...ask, StartAfter: key })),
        s3.client.send(new ListObjectsCommand({ ...ask, Marker: key })),
        s3.client.send(new ListObjectVersionsCommand({ ...ask, KeyMarker: key })),
        s3.client.send(new ListMultipartUploadsCommand({ ...ask, KeyMarker: key }))
      ])
      return lists.map(({ CommonPrefixes = [] }) => CommonPrefixes.map(({ Prefix }) => Prefix).join(' '))
    }
    assert.equal(await foldersAfter('a'), Array(4).fill('a/ b/'))
    assert.equal(await foldersAfter('a/'), Array(4).fill('b/'))
    assert.equal(await foldersAfter('a/1'), Array(4).fill('b/'))
  })
})

listing('a bucket can be created twice, found, and deleted when empty', async () => {
  await withS3(async ({ client }) => {
    const named = (name: string): Promise<string> =>
      codeOf(client.send(new CreateBucketCommand({ Bucket: name })))
    for (const bad of ['ab', 'Upper', 'under_score', 'a..b', '-ab', 'ab-', '10.0.0.1', 'a'.repeat(64)])
      assert.is(await named(bad), 'InvalidBucketName', bad)
    assert.is(await named('photos'), 'none')
    assert.is(await named('photos'), 'none')
    assert.is(await codeOf(client.send(new HeadBucketCommand({ Bucket }))), 'none')
    assert.is(await codeOf(client.send(new HeadBucketCommand({ Bucket: 'other' }))), 'NotFound')
    await client.send(new PutObjectCommand({ Bucket, Key: 'a', Body: 'a' }))
    assert.is(await codeOf(client.send(new DeleteBucketCommand({ Bucket }))), 'BucketNotEmpty')
    const missing = new PutObjectCommand({ Bucket: 'other', Key: 'a', Body: 'a' })
    assert.is(await codeOf(client.send(missing)), 'NoSuchBucket')
  })
})

listing('a name with spaces, accents and slashes is addressable as a bucket', async () => {
  await withS3(async ({ client, buckets }) => {
    await buckets.create('Mes photos/été')
    const { Buckets = [] } = await client.send(new ListBucketsCommand())
    const [{ Name: Bucket } = {}] = Buckets
    assert.is(Bucket, 'Mes photos%2Fété')
    await client.send(new PutObjectCommand({ Bucket, Key: 'a b', Body: 'a' }))
    const from = encodeURIComponent(`${Bucket}/a b`)
    await client.send(new CopyObjectCommand({ Bucket, Key: 'copy', CopySource: from }))
    const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket }))
    assert.equal(
      Contents.map(({ Key }) => Key),
      ['a b', 'copy']
    )
  })
})

listing('a restricted key reaches only its buckets, and no key reaches internal names', async () => {
  await withS3(async (s3) => {
    await fill(s3, ['a'])
    await s3.client.send(new CreateBucketCommand({ Bucket: 'other' }))
    await s3.buckets.create('.cairn-s3')
    const namesOf = async (key: string): Promise<(string | undefined)[]> => {
      const { Buckets = [] } = await s3.clientOf(key).send(new ListBucketsCommand())
      return Buckets.map(({ Name }) => Name)
    }
    assert.equal(await namesOf('READER'), ['other', 'photos'])
    assert.equal(await namesOf('PHOTOS'), ['photos'])
    const list = (key: string, name: string): Promise<string> =>
      codeOf(s3.clientOf(key).send(new ListObjectsV2Command({ Bucket: name })))
    assert.is(await list('PHOTOS', 'photos'), 'none')
    assert.is(await list('PHOTOS', 'other'), 'AccessDenied')
    assert.is(await list('READER', 'other'), 'none')
    const foreign = new ListObjectsV2Command({ Bucket, ExpectedBucketOwner: '123456789012' })
    assert.is(await codeOf(s3.client.send(foreign)), 'AccessDenied')
    for (const hidden of ['.cairn-s3', ' .cairn-s3 '])
      assert.is(await list('READER', hidden), 'NoSuchBucket', hidden)
    assert.is(await list('NOBODY', 'photos'), 'InvalidAccessKeyId')
    const put = new PutObjectCommand({ Bucket, Key: 'b', Body: 'b' })
    assert.is(await codeOf(s3.clientOf('READER').send(put)), 'AccessDenied')
  })
})

listing('a new bucket has the default settings', async () => {
  await withS3(async (s3) => {
    await fill(s3, [])
    const { client } = s3
    assert.is((await client.send(new GetBucketLocationCommand({ Bucket }))).LocationConstraint, 'cairn')
    assert.is((await client.send(new GetBucketVersioningCommand({ Bucket }))).Status, undefined)
    const { Grants = [] } = await client.send(new GetBucketAclCommand({ Bucket }))
    assert.equal(
      Grants.map(({ Permission }) => Permission),
      ['FULL_CONTROL']
    )
    assert.is(await codeOf(client.send(new GetBucketPolicyCommand({ Bucket }))), 'NoSuchBucketPolicy')
  })
})

listing.run()
