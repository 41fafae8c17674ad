// limit: 180 s
import { randomBytes } from 'node:crypto'
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  ListPartsCommand,
  PutObjectCommand,
  UploadPartCommand,
  UploadPartCopyCommand
} from '@aws-sdk/client-s3'
import { Upload } from '@aws-sdk/lib-storage'
import { loadSum } from '@cairn/blocks/hashing'
import type { StoredObject } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { base64Of } from '../../src/s3/checksums.ts'
import { createUploadExpiry, createUploadId, PASSES_MAX, partKey } from '../../src/s3/multipart-state.ts'
import { codeOf, KEY, type TestS3, withBucket } from '../support/s3.ts'

const Bucket = 'photos'
const Key = 'a/big one'
const MIB = 1024 * 1024

async function begin({ client }: TestS3): Promise<{ Bucket: string; Key: string; UploadId: string }> {
  const { UploadId = '' } = await client.send(new CreateMultipartUploadCommand({ Bucket, Key }))
  return { Bucket, Key, UploadId }
}

async function bytesOf({ client }: TestS3, key = Key, PartNumber?: number): Promise<Uint8Array | undefined> {
  const part = PartNumber === undefined ? {} : { PartNumber }
  const { Body } = await client.send(new GetObjectCommand({ Bucket, Key: key, ...part }))
  return Body?.transformToByteArray()
}

const multipart = suite('multipart uploads')

multipart(
  'parts may arrive in any order through several nodes, and completion is idempotent',
  withBucket(async (s3) => {
    const upload = await begin(s3)
    const other = s3.clientOf(KEY, (await s3.another()).url)
    const data = [randomBytes(5 * MIB), randomBytes(5 * MIB), randomBytes(10)]
    const Parts: CompletedPart[] = []
    for (const [i, client] of [
      [2, other],
      [0, s3.client],
      [1, other]
    ] as const) {
      const { ETag = '' } = await client.send(
        new UploadPartCommand({ ...upload, PartNumber: i + 1, Body: data[i] as Buffer })
      )
      Parts[i] = { ETag, PartNumber: i + 1 }
    }
    const listed = await other.send(new ListPartsCommand({ ...upload, MaxParts: 2 }))
    assert.equal([listed.Parts?.map(({ Size }) => Size), listed.IsTruncated], [[5 * MIB, 5 * MIB], true])
    assert.is((await other.send(new ListObjectsV2Command({ Bucket }))).KeyCount, 0) // nobody sees them yet
    const complete = new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } })
    const first = await other.send(complete)
    assert.match(first.ETag ?? '', /^"[0-9a-f]{32}-3"$/)
    const again = await s3.client.send(
      new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } })
    )
    assert.is(again.ETag, first.ETag)
    assert.equal(await bytesOf(s3), new Uint8Array(Buffer.concat(data)))
    assert.equal(await bytesOf(s3, Key, 3), new Uint8Array(data[2] as Buffer))
    const left = await s3.buckets.page(Bucket, { prefix: '\0', limit: 10 })
    assert.equal(left.entries, [])
    assert.is(s3.files.held(), 0)
  })
)

multipart(
  'the AWS uploader sends a stream of unknown length with a full-object checksum',
  withBucket(async (s3) => {
    const data = randomBytes(12 * MIB + 1)
    for (const ChecksumAlgorithm of ['CRC32', 'SHA256'] as const) {
      const Body = new Blob([data]).stream()
      await new Upload({ client: s3.client, params: { Bucket, Key, Body, ChecksumAlgorithm } }).done()
      assert.equal(await bytesOf(s3), new Uint8Array(data))
      const head = await s3.client.send(new HeadObjectCommand({ Bucket, Key, ChecksumMode: 'ENABLED' }))
      assert.match(head[`Checksum${ChecksumAlgorithm}`] ?? '', /-3$/)
      assert.is(head.ChecksumType, 'COMPOSITE')
    }
  })
)

multipart(
  'a full-object or composite checksum is verified if the client sends it',
  withBucket(async (s3) => {
    const data = [Buffer.alloc(5 * MIB, 1), Buffer.from('end')]
    const startSum = await loadSum('crc32')
    const sums = { FULL_OBJECT: startSum(), COMPOSITE: startSum() }
    for (const part of data) {
      sums.FULL_OBJECT.update(part)
      const sum = startSum()
      sum.update(part)
      sums.COMPOSITE.update(Buffer.from(sum.digest(), 'hex'))
    }
    for (const ChecksumType of ['FULL_OBJECT', 'COMPOSITE'] as const) {
      const begun = { Bucket, Key, ChecksumAlgorithm: 'CRC32', ChecksumType } as const
      const { UploadId } = await s3.client.send(new CreateMultipartUploadCommand(begun))
      const Parts: CompletedPart[] = []
      for (const [i, Body] of data.entries()) {
        const part = { Bucket, Key, UploadId, PartNumber: i + 1, Body }
        const { ETag = '', ChecksumCRC32 = '' } = await s3.client.send(new UploadPartCommand(part))
        Parts.push({ ETag, ChecksumCRC32, PartNumber: i + 1 })
      }
      const complete = (ChecksumCRC32: string) => {
        const upload = { Bucket, Key, UploadId, ChecksumCRC32, ChecksumType, MultipartUpload: { Parts } }
        return s3.client.send(new CompleteMultipartUploadCommand(upload))
      }
      assert.is(await codeOf(complete('AAAAAA==')), 'BadDigest')
      const plain = base64Of(sums[ChecksumType].digest())
      const sum = plain + (ChecksumType === 'COMPOSITE' ? '-2' : '')
      assert.is(await codeOf(complete(`${plain}-3`)), 'BadDigest')
      assert.equal(
        [(await complete(plain)).ChecksumCRC32, (await complete(sum)).ChecksumType],
        [sum, ChecksumType]
      )
    }
  })
)

multipart(
  'an unknown upload or wrong parts create no object',
  withBucket(async (s3) => {
    const upload = await begin(s3)
    const { ETag = '' } = await s3.client.send(
      new UploadPartCommand({ ...upload, PartNumber: 1, Body: 'small' })
    )
    await s3.client.send(new UploadPartCommand({ ...upload, PartNumber: 2, Body: 'small' }))
    const complete = (Parts: CompletedPart[], more: object = {}): Promise<string> =>
      codeOf(
        s3.client.send(new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts }, ...more }))
      )
    const one = { ETag, PartNumber: 1 }
    const two = { ETag, PartNumber: 2 }
    assert.is(await complete([]), 'MalformedXML')
    assert.is(await complete([one, two]), 'EntityTooSmall')
    assert.is(await complete([two, one]), 'InvalidPartOrder')
    assert.is(await complete([{ ETag: '"f"', PartNumber: 1 }]), 'InvalidPart')
    assert.is(await complete([{ ETag, PartNumber: 3 }]), 'InvalidPart')
    assert.is(await complete([one], { UploadId: 'other' }), 'NoSuchUpload')
    assert.is(await complete([one], { IfMatch: '*' }), 'NoSuchKey')
    assert.is(await codeOf(bytesOf(s3)), 'NoSuchKey')
    await s3.client.send(new AbortMultipartUploadCommand(upload))
    assert.is(await complete([one]), 'NoSuchUpload')
    assert.equal((await s3.buckets.page(Bucket, { prefix: '\0', limit: 10 })).entries, [])
  })
)

multipart(
  'parts are copied from objects, whole or by ranges',
  withBucket(async (s3) => {
    await s3.client.send(new PutObjectCommand({ Bucket, Key: 'source', Body: '0123456789' }))
    const upload = await begin(s3)
    const copy = (CopySourceRange?: string) =>
      s3.client.send(
        new UploadPartCopyCommand({
          ...upload,
          PartNumber: 1,
          CopySource: `${Bucket}/source`,
          ...(CopySourceRange === undefined ? {} : { CopySourceRange })
        })
      )
    await copy()
    assert.is(await codeOf(copy('bytes=0-10')), 'InvalidRange')
    assert.is(await codeOf(copy('bytes=0-')), 'InvalidArgument')
    const ETag = (await copy('bytes=3-5')).CopyPartResult?.ETag ?? ''
    const MultipartUpload = { Parts: [{ ETag, PartNumber: 1 }] }
    await s3.client.send(new CompleteMultipartUploadCommand({ ...upload, MultipartUpload }))
    assert.is(Buffer.from((await bytesOf(s3)) ?? []).toString(), '345')
  })
)

multipart(
  'unfinished uploads are listed by key, with pagination and prefixes',
  withBucket(async ({ client }) => {
    const keys = ['b', 'a/1', 'a/2', 'a', 'c', 'c']
    for (const key of keys) await client.send(new CreateMultipartUploadCommand({ Bucket, Key: key }))
    const listed: string[] = []
    let markers: { KeyMarker?: string; UploadIdMarker?: string } = {}
    for (let more = true; more;) {
      const page = await client.send(new ListMultipartUploadsCommand({ Bucket, MaxUploads: 2, ...markers }))
      listed.push(...(page.Uploads ?? []).map(({ Key: key = '' }) => key))
      more = page.IsTruncated === true
      markers = { KeyMarker: page.NextKeyMarker ?? '', UploadIdMarker: page.NextUploadIdMarker ?? '' }
    }
    assert.equal(listed, [...keys].sort())
    const grouped = await client.send(new ListMultipartUploadsCommand({ Bucket, Delimiter: '/' }))
    assert.equal(grouped.CommonPrefixes, [{ Prefix: 'a/' }])
    assert.is(grouped.Uploads?.length, 4)
  })
)

multipart(
  'an abandoned upload is aborted after seven days of passes, without using a clock',
  withBucket(async (s3) => {
    const left = async () => (await s3.buckets.page(Bucket, { prefix: '\0', limit: 10 })).entries
    const upload = await begin(s3)
    await s3.client.send(new UploadPartCommand({ ...upload, PartNumber: 1, Body: 'part' }))
    const [part] = (await left()) as StoredObject[]
    await s3.buckets.change(Bucket, [{ key: partKey(createUploadId(0), 1), object: part as StoredObject }])
    const reports: string[] = []
    const newPass = () => createUploadExpiry(s3.buckets, (text) => reports.push(text))
    let one = newPass()
    const other = newPass()
    for (let attempts = 0; attempts < PASSES_MAX; attempts++) {
      if (attempts === 100) one = newPass() // its node restarts
      for (const pass of [one, other]) await pass()
      assert.is((await left()).length, 2) // a part of no upload went at once
    }
    for (const pass of [one, other]) await pass()
    assert.equal(reports, [`aborted the abandoned upload ${upload.UploadId} of "${Key}" in ${Bucket}`])
    assert.equal(await left(), [])
    assert.is(await codeOf(s3.client.send(new ListPartsCommand(upload))), 'NoSuchUpload')
  })
)

multipart(
  'CreateMultipartUpload returns an abort date one week ahead',
  withBucket(async ({ client }) => {
    const { AbortDate } = await client.send(new CreateMultipartUploadCommand({ Bucket, Key }))
    assert.is(Math.round((Number(AbortDate) - Date.now()) / 3_600_000), 7 * 24)
  })
)

multipart(
  'of Complete and Abort through two nodes, the one that commits second fails',
  withBucket(async (s3) => {
    const other = s3.clientOf(KEY, (await s3.another()).url)
    const { change } = s3.buckets
    // The second round finds an identical object from the first, which is not the result of its upload.
    for (const winner of ['complete', 'abort'] as const) {
      const upload = await begin(s3)
      const { ETag } = await s3.client.send(new UploadPartCommand({ ...upload, PartNumber: 1, Body: 'part' }))
      const MultipartUpload = { Parts: [{ PartNumber: 1, ETag }] }
      const complete = () =>
        codeOf(s3.client.send(new CompleteMultipartUploadCommand({ ...upload, MultipartUpload })))
      const abort = () => codeOf(other.send(new AbortMultipartUploadCommand(upload)))
      const [first, second] = winner === 'complete' ? [complete, abort] : [abort, complete]
      const codes: string[] = []
      s3.buckets.change = async (name, changes) => {
        s3.buckets.change = change
        codes.push(await first())
        return await change(name, changes)
      }
      codes.push(await second())
      assert.equal(codes, ['none', 'NoSuchUpload'], winner)
    }
  })
)

multipart.run()
