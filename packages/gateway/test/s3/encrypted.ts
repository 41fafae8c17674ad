// limit: 120 s
// beside others
import { randomBytes } from 'node:crypto'
import {
  CompleteMultipartUploadCommand,
  CopyObjectCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetBucketEncryptionCommand,
  GetObjectCommand,
  HeadBucketCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  UploadPartCommand
} from '@aws-sdk/client-s3'
import { dagBlocks } from '@cairn/blocks'
import { type CairnNode, createNode, type StoredObject } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createUploadExpiry } from '../../src/s3/multipart-state.ts'
import type { ServingS3 } from '../../src/s3/serve.ts'
import { codeOf } from '../support/s3.ts'
import { policyOf } from '../support/s3-settings.ts'
import { until } from '../support/served.ts'
import { serveS3 } from '../support/splitting.ts'

const MIB = 1024 * 1024
const SECRET = new Uint8Array(randomBytes(32))
const secret = 'secret'

interface Served {
  node: CairnNode
  serving: ServingS3
  client: S3Client
}

async function serve(
  options: Omit<Parameters<typeof createNode>[0], 'home'>,
  encrypt: boolean
): Promise<Served> {
  const node = await createNode({ home: ':memory:', ...options })
  const { files, buckets } = node
  const keys = { find: async () => ({ secret, readOnly: false }) }
  const serving = await serveS3({ files, buckets, keys, port: 0, encrypt })
  const credentials = { accessKeyId: 'CKTEST', secretAccessKey: secret }
  const [region, endpoint] = ['cairn', serving.url]
  const client = new S3Client({ endpoint, region, credentials, forcePathStyle: true, maxAttempts: 2 })
  return { node, serving, client }
}

async function bytesAt(client: S3Client, Key: string, more = {}): Promise<Buffer> {
  const { Body } = await client.send(new GetObjectCommand({ Bucket: 'private', Key, ...more }))
  return Buffer.from((await Body?.transformToByteArray()) ?? [])
}

async function keysOf(client: S3Client): Promise<string[]> {
  const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket: 'private' }))
  return Contents.map(({ Key, Size }) => `${Key} ${Size}`)
}

test('an encrypted bucket works normally with its key, and not at all without', async () => {
  const open: Served[] = []
  try {
    const one = await serve({ create: { open: false, replicas: 2 }, secrets: [SECRET] }, true)
    open.push(one)
    let known: Uint8Array[] = []
    const two = await serve({ join: one.node.invite(), secrets: async () => known }, false)
    open.push(two)
    const { client } = one
    const Bucket = 'private'
    await client.send(new CreateBucketCommand({ Bucket }))
    const text = 'words that no holder reads'
    await client.send(
      new PutObjectCommand({ Bucket, Key: 'diary/monday', Body: text, Metadata: { mood: 'merry' } })
    )
    const parts = [randomBytes(5 * MIB), randomBytes(MIB + 3)]
    const upload = { Bucket, Key: 'diary/film' }
    const { UploadId } = await client.send(new CreateMultipartUploadCommand(upload))
    const Parts = []
    for (const [i, Body] of parts.entries()) {
      const PartNumber = i + 1
      const { ETag } = await client.send(new UploadPartCommand({ ...upload, UploadId, PartNumber, Body }))
      Parts.push({ PartNumber, ETag })
    }
    // The expiry of abandoned uploads also runs on nodes that cannot read the bucket.
    for (const { buckets } of [one.node, two.node]) {
      const check = createUploadExpiry(buckets, (text) => assert.unreachable(text))
      for (let attempts = 0; attempts < 3; attempts++) await check()
    }
    const [begun] = (await one.node.buckets.page(Bucket, { prefix: '\0upload', limit: 1 })).entries
    assert.match((begun as StoredObject).etag, /-2$/, 'two looks found it as the one before left it')
    const full = { ...upload, UploadId, MultipartUpload: { Parts } }
    const { ETag } = await client.send(new CompleteMultipartUploadCommand(full))
    assert.match(`${ETag}`, /-2"$/)
    const film = Buffer.concat(parts)
    assert.ok((await bytesAt(client, 'diary/film')).equals(film))

    await refused(two.client)
    await keepsItsPolicy(one.node, two.node)
    await holdersSeeNothing(two.node, ['diary', 'merry', text])

    known = [SECRET] // as after `cairn key recover`
    assert.equal(await keysOf(two.client), [`diary/film ${film.length}`, `diary/monday ${text.length}`])
    const Range = `bytes=${5 * MIB - 2}-${5 * MIB + 1}`
    assert.ok(
      (await bytesAt(two.client, 'diary/film', { Range })).equals(film.subarray(5 * MIB - 2, 5 * MIB + 2))
    )
    await two.client.send(new CopyObjectCommand({ Bucket, Key: 'copy', CopySource: 'private/diary/film' }))
    await two.client.send(new DeleteObjectCommand(upload))
    assert.ok((await bytesAt(client, 'copy')).equals(film))
    await betweenKinds(two.client, text)
    await reportsEncryption(two.client)
  } finally {
    for (const { client, serving, node } of open.reverse()) {
      client.destroy()
      await serving.close()
      await node.stop()
    }
  }
})

test('a bucket that has expired begins again as encrypted as it was', async () => {
  const options = { create: { open: false, replicas: 1 }, secrets: [SECRET] }
  const { node, serving, client } = await serve(options, false)
  const { buckets } = node
  try {
    for (const name of ['whole', 'by-library', 'by-put']) await buckets.create(name, { encrypt: true })
    for (const name of ['objects', 'plain']) await buckets.create(name)
    await buckets.updateSettings('objects', () => ({ defaultEncryption: 'AES256' }))
    for (const { name } of await buckets.list()) {
      await node.client.refs.set(name, (await node.client.refs.get(name)).root as CID, { lifetimeMs: 1_000 })
    }
    await until(async () => (await buckets.list()).length === 0)
    for (const Bucket of ['whole', 'objects', 'plain']) await client.send(new CreateBucketCommand({ Bucket }))
    await node.client.bucket('by-library').put('a', 'text')
    for (const name of ['whole', 'by-library']) assert.ok(await buckets.encrypted(name), name)
    assert.is(await buckets.encrypted('plain'), undefined)
    assert.equal(await (await buckets.snapshot('objects')).settings(), { defaultEncryption: 'AES256' })
    const { cid } = await node.client.put('text', { ref: 'by-put' })
    assert.ok(await node.client.content.isEncrypted(cid))
  } finally {
    client.destroy()
    await serving.close()
    await node.stop()
  }
})

async function reportsEncryption(client: S3Client): Promise<void> {
  const object = { Bucket: 'private', Key: 'sse' }
  const put = { ...object, Body: 'text', ServerSideEncryption: 'AES256' } as const
  const begun = await client.send(new CreateMultipartUploadCommand(put))
  const part = { ...object, UploadId: begun.UploadId, PartNumber: 1 }
  const sent = await client.send(new UploadPartCommand({ ...part, Body: 'text' }))
  const MultipartUpload = { Parts: [{ PartNumber: 1, ETag: sent.ETag }] }
  const responses = [
    begun,
    sent,
    await client.send(new CompleteMultipartUploadCommand({ ...part, MultipartUpload })),
    await client.send(new PutObjectCommand(put)),
    await client.send(new CopyObjectCommand({ ...put, Key: 'sse-copy', CopySource: 'private/sse' })),
    await client.send(new GetObjectCommand(object))
  ]
  for (const response of responses) assert.is(response.ServerSideEncryption, 'AES256')
  assert.match(
    JSON.stringify(await client.send(new GetBucketEncryptionCommand(object))),
    '"SSEAlgorithm":"AES256"'
  )
  const plain = { ...object, Bucket: 'unencrypted' }
  await client.send(new CreateBucketCommand(plain))
  assert.is((await client.send(new PutObjectCommand({ ...plain, Body: '' }))).ServerSideEncryption, undefined)
  assert.match(await codeOf(client.send(new GetBucketEncryptionCommand(plain))), 'NotFoundError')
}

async function refused(client: S3Client): Promise<void> {
  const object = { Bucket: 'private', Key: 'diary/monday' }
  assert.is(await codeOf(client.send(new GetObjectCommand(object))), 'AccessDenied')
  assert.is(await codeOf(client.send(new PutObjectCommand({ ...object, Body: 'plain' }))), 'AccessDenied')
  assert.is(await codeOf(client.send(new DeleteObjectCommand(object))), 'AccessDenied')
  assert.is(await codeOf(client.send(new ListObjectsV2Command({ Bucket: 'private' }))), 'AccessDenied')
  assert.is(await codeOf(client.send(new HeadBucketCommand({ Bucket: 'private' }))), '403')
}

async function keepsItsPolicy(withKey: CairnNode, withoutKey: CairnNode): Promise<void> {
  const policy = policyOf({ Effect: 'Deny', Action: 's3:DeleteObject', Resource: 'arn:aws:s3:::guarded/*' })
  await withKey.buckets.create('guarded', { encrypt: true })
  await withKey.buckets.updateSettings('guarded', () => ({ policy }))
  await withoutKey.client.refs.get('guarded', { latest: true })
  const put = withoutKey.client.put('other content', { ref: 'guarded', encrypt: false })
  assert.match(await put.then(() => 'stored', String), 'whose policy this node cannot read')
  assert.equal(await (await withKey.buckets.snapshot('guarded')).settings(), { policy })
}

/** Every block of the name, as a node without the key reads it. */
async function holdersSeeNothing(node: CairnNode, words: readonly string[]): Promise<void> {
  const [ref] = (await node.refs.list()).filter(({ name }) => name === 'private')
  let count = 0
  for await (const { bytes } of dagBlocks(ref?.root as CID, (cid) => node.get(cid))) {
    count++
    for (const word of words) assert.not.ok(Buffer.from(bytes).includes(word), word)
  }
  assert.ok(count > 8)
}

/** Copies out of the bucket are decrypted, and copies into it are encrypted. */
async function betweenKinds(client: S3Client, text: string): Promise<void> {
  await client.send(new CreateBucketCommand({ Bucket: 'public' }))
  const out = { Bucket: 'public', Key: 'monday', CopySource: 'private/diary/monday' }
  await client.send(new CopyObjectCommand(out))
  const { Body } = await client.send(new GetObjectCommand(out))
  assert.is(await Body?.transformToString(), text)
  await client.send(new CopyObjectCommand({ Bucket: 'private', Key: 'back', CopySource: 'public/monday' }))
  assert.is(`${await bytesAt(client, 'back')}`, text)
}

test.run()
