import { createHash, randomBytes } from 'node:crypto'
import {
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  GetObjectAttributesCommand,
  type GetObjectAttributesRequest,
  GetObjectCommand,
  HeadObjectCommand,
  type ObjectAttributes,
  PutObjectCommand,
  UploadPartCommand,
  UploadPartCopyCommand
} from '@aws-sdk/client-s3'
import type { StoredObject } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { partChecksumsOf, writePartChecksums } from '../../src/s3/part-checksums.ts'
import { PARTS_HEADER } from '../../src/s3/range.ts'
import { codeOf, type TestS3, withBucket } from '../support/s3.ts'

const Bucket = 'photos'
const Key = 'a/b c'
const MIB = 1024 * 1024
const ALL: ObjectAttributes[] = ['ETag', 'Checksum', 'ObjectParts', 'StorageClass', 'ObjectSize']

const sha256 = (data: Buffer | string): string => createHash('sha256').update(data).digest('base64')

async function ask({ client }: Pick<TestS3, 'client'>, more: Partial<GetObjectAttributesRequest> = {}) {
  const command = new GetObjectAttributesCommand({ Bucket, Key, ObjectAttributes: ALL, ...more })
  const { $metadata: _, LastModified, ...reported } = await client.send(command)
  assert.instance(LastModified, Date)
  return reported
}

/** An object whose metadata claims these parts, which would take gigabytes to upload. */
async function withParts({ client, buckets }: TestS3, text: string): Promise<void> {
  await client.send(new PutObjectCommand({ Bucket, Key, Body: 'a' }))
  const { key, ...object } = (await buckets.get(Bucket, Key)) as StoredObject
  await buckets.change(Bucket, [{ key, object: { ...object, headers: { [PARTS_HEADER]: text } } }])
}

const attributes = suite('attributes of objects')

attributes(
  'only the requested attributes are returned, also to a read-only key',
  withBucket(async (s3) => {
    await s3.client.send(new PutObjectCommand({ Bucket, Key, Body: 'hello', ChecksumAlgorithm: 'SHA256' }))
    assert.equal(await ask({ client: s3.clientOf('READER') }), {
      ETag: '5d41402abc4b2a76b9719d911017c592',
      Checksum: { ChecksumSHA256: sha256('hello'), ChecksumType: 'FULL_OBJECT' },
      StorageClass: 'STANDARD',
      ObjectSize: 5
    })
    await s3.client.send(new PutObjectCommand({ Bucket, Key, Body: '' }))
    assert.equal(await ask(s3, { ObjectAttributes: ['ObjectSize'] }), { ObjectSize: 0 })
  })
)

attributes(
  'parts are paginated, each with its size and checksum',
  withBucket(async (s3) => {
    const { client } = s3
    const begun = { Bucket, Key, ChecksumAlgorithm: 'SHA256' } as const
    const { UploadId } = await client.send(new CreateMultipartUploadCommand(begun))
    const data = [Buffer.alloc(5 * MIB, 1), Buffer.alloc(5 * MIB, 2), Buffer.from('end')]
    const Parts = []
    for (const [i, Body] of data.entries()) {
      const part = { ...begun, UploadId, PartNumber: i + 1, Body }
      Parts.push({ PartNumber: i + 1, ETag: (await client.send(new UploadPartCommand(part))).ETag })
    }
    const upload = { Bucket, Key, UploadId, MultipartUpload: { Parts } }
    const { ChecksumSHA256 } = await client.send(new CompleteMultipartUploadCommand(upload))
    const parts = data.map((each, i) => ({
      PartNumber: i + 1,
      Size: each.length,
      ChecksumSHA256: sha256(each)
    }))
    const full = await ask(s3)
    assert.equal(full.Checksum, { ChecksumSHA256, ChecksumType: 'COMPOSITE' })
    assert.equal([full.ObjectParts?.Parts, full.ObjectParts?.IsTruncated], [parts, false])
    assert.equal((await ask(s3, { MaxParts: 1, PartNumberMarker: '1' })).ObjectParts, {
      TotalPartsCount: 3,
      PartNumberMarker: '1',
      NextPartNumberMarker: '2',
      MaxParts: 1,
      IsTruncated: true,
      Parts: [parts[1]]
    })
    const got = await client.send(
      new GetObjectCommand({ Bucket, Key, PartNumber: 3, ChecksumMode: 'ENABLED' })
    )
    assert.equal(
      [await got.Body?.transformToString(), got.ChecksumSHA256, got.ChecksumType],
      ['end', sha256('end'), 'COMPOSITE']
    )
    const beyond = (await ask(s3, { PartNumberMarker: '7' })).ObjectParts
    assert.equal([beyond?.Parts, beyond?.IsTruncated], [undefined, false])
    assert.equal((await client.send(new HeadObjectCommand({ Bucket, Key }))).Metadata, {})
  })
)

attributes(
  'a page has at most 1,000 parts; without stored sizes only the count is returned',
  withBucket(async (s3) => {
    await withParts(s3, '1000*7,2')
    const first = (await ask(s3, { MaxParts: 5_000 })).ObjectParts
    assert.equal([first?.Parts?.length, first?.IsTruncated], [1_000, true])
    const second = (await ask(s3, { PartNumberMarker: first?.NextPartNumberMarker })).ObjectParts
    assert.equal([second?.Parts, second?.IsTruncated], [[{ PartNumber: 1_001, Size: 2 }], false])
    await withParts(s3, '#412')
    assert.equal((await ask(s3)).ObjectParts, { TotalPartsCount: 412 })
  })
)

attributes('part checksums are stored for all parts or for none', () => {
  const kept = (count: number): number => {
    const sums = Array.from({ length: count }, (_, i) => sha256(`${i}`))
    return partChecksumsOf({ headers: { 'x-amz-checksum-sha256': 'any', ...writePartChecksums(sums) } })
      .length
  }
  assert.equal([kept(1), kept(91), kept(92), kept(10_000)], [1, 91, 0, 0])
})

attributes(
  'a missing object, an unknown attribute and an invalid number are refused',
  withBucket(async (s3) => {
    assert.is(await codeOf(ask(s3)), 'NoSuchKey')
    assert.is(await codeOf(ask(s3, { Bucket: 'other' })), 'NoSuchBucket')
    await s3.client.send(new PutObjectCommand({ Bucket, Key, Body: 'a' }))
    assert.is(await codeOf(ask(s3, { VersionId: '1' })), 'NoSuchVersion')
    const wrong: Partial<GetObjectAttributesRequest>[] = [
      { ObjectAttributes: [] },
      { ObjectAttributes: ['ETag', 'constructor' as ObjectAttributes] },
      { MaxParts: -1 },
      { PartNumberMarker: 'one' }
    ]
    for (const more of wrong) assert.is(await codeOf(ask(s3, more)), 'InvalidArgument', JSON.stringify(more))
  })
)

attributes(
  'preconditions apply as in a GET',
  withBucket(async (s3) => {
    const { ETag = '' } = await s3.client.send(new PutObjectCommand({ Bucket, Key, Body: 'a' }))
    const codeIf = (name: string, value: string): Promise<string> => {
      const command = new GetObjectAttributesCommand({ Bucket, Key, ObjectAttributes: ALL })
      command.middlewareStack.add(
        (next) => (args) => {
          ;(args.request as { headers: Record<string, string> }).headers[name] = value
          return next(args)
        },
        { step: 'build' }
      )
      return codeOf(s3.client.send(command))
    }
    assert.is(await codeIf('if-match', ETag), 'none')
    assert.is(await codeIf('if-match', '"other"'), 'PreconditionFailed')
    assert.is(await codeIf('if-none-match', ETag), '304')
  })
)

attributes(
  'a copied part and its object have the checksum that the upload requested',
  withBucket(async (s3) => {
    const { client } = s3
    const Body = randomBytes(2 * MIB + 5)
    await client.send(new PutObjectCommand({ Bucket, Key: 'source', Body }))
    const begun = await client.send(
      new CreateMultipartUploadCommand({ Bucket, Key, ChecksumAlgorithm: 'SHA256' })
    )
    const upload = { Bucket, Key, UploadId: begun.UploadId }
    const from = { CopySource: `${Bucket}/source`, CopySourceRange: `bytes=3-${Body.length - 1}` }
    const copied = await client.send(new UploadPartCopyCommand({ ...upload, ...from, PartNumber: 1 }))
    const { ETag, ChecksumSHA256 } = copied.CopyPartResult ?? {}
    assert.is(ChecksumSHA256, sha256(Body.subarray(3)))
    const MultipartUpload = { Parts: [{ PartNumber: 1, ETag, ChecksumSHA256 }] }
    await client.send(new CompleteMultipartUploadCommand({ ...upload, MultipartUpload }))
    const full = sha256(Buffer.from(ChecksumSHA256 ?? '', 'base64'))
    assert.is((await ask(s3)).Checksum?.ChecksumSHA256, `${full}-1`)
  })
)

attributes.run()
