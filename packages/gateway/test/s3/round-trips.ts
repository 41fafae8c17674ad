// beside others
import { randomBytes } from 'node:crypto'
import { S3 } from '@aws-sdk/client-s3'
import {
  type Buckets,
  type CairnNode,
  type Change,
  createNode,
  type Files,
  INLINE_FILE_BYTES_MAX,
  type StoredObject
} from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { codeOf } from '../support/s3.ts'
import { policyOf } from '../support/s3-settings.ts'
import { serveS3 } from '../support/splitting.ts'

const Bucket = 'photos'
const secret = 'secret'
const LARGE_BYTES = INLINE_FILE_BYTES_MAX + 1
const NO_RULES = { hasLifecycle: false, mayHaveQuota: false }
const EXPIRY = { id: 'old', enabled: true, prefix: '', expireDays: 1 }
const READS = ['snapshot', 'encrypted', 'get', 'page', 'usage'] as const

interface Served {
  node: CairnNode
  /** A client whose key other nodes can read, as they can the default key, or not. */
  clientOf(exposed: boolean): S3
  /** The calls that need a quorum, each of which is one quorum read. */
  reads: string[]
  changes: Change[]
  /** What the server uses. A test may replace their methods. */
  buckets: Buckets
  files: Files
}

function served(work: (at: Served) => Promise<void>) {
  return async () => {
    const secrets = [new Uint8Array(randomBytes(32))]
    const node = await createNode({ home: ':memory:', secrets })
    const reads: string[] = []
    const counted = READS.map((name) => {
      const read = node.buckets[name] as (...all: unknown[]) => unknown
      return [name, (...all: unknown[]) => reads.push(name) && read(...all)]
    })
    const changes: Change[] = []
    const change: Buckets['change'] = (name, requested) => {
      changes.push(...requested)
      return node.buckets.change(name, requested)
    }
    const buckets = { ...node.buckets, ...Object.fromEntries(counted), change }
    const files = { ...node.files }
    const keys = { find: async (id: string) => ({ secret, readOnly: false, exposed: id === 'EXPOSED' }) }
    const serving = await serveS3({ files, buckets, keys, port: 0 })
    const clientOf = (exposed: boolean): S3 => {
      const credentials = { accessKeyId: exposed ? 'EXPOSED' : 'PRIVATE', secretAccessKey: secret }
      return new S3({
        endpoint: serving.url,
        region: 'cairn',
        credentials,
        forcePathStyle: true,
        maxAttempts: 1
      })
    }
    try {
      await work({ node, clientOf, reads, changes, buckets, files })
    } finally {
      await serving.close()
      await node.stop()
    }
  }
}

const trips = suite('quorum reads of S3 requests')

trips(
  'a small PUT makes none beyond its commit, and a GET exactly one, whatever the settings',
  served(async ({ node, clientOf, reads }) => {
    const client = clientOf(true)
    await node.buckets.create(Bucket)
    await client.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } })
    const CORSRules = [{ AllowedMethods: ['GET'], AllowedOrigins: ['*'] }]
    await client.putBucketCors({ Bucket, CORSConfiguration: { CORSRules } })
    reads.length = 0
    const { VersionId } = await client.putObject({ Bucket, Key: 'a', Body: randomBytes(4_096) })
    assert.ok(VersionId)
    assert.equal(reads, [])
    await (await client.getObject({ Bucket, Key: 'a' })).Body?.transformToByteArray()
    assert.equal(reads, ['snapshot'])
  })
)

trips(
  'a small object and its ranges are read without a stream, and a truncated one is never served',
  served(async ({ node, clientOf, files }) => {
    const client = clientOf(true)
    const get = async (Key: string, Range?: string) =>
      await (await client.getObject({ Bucket, Key, Range })).Body?.transformToString()
    await node.buckets.create(Bucket)
    await client.putObject({ Bucket, Key: 'a', Body: 'abcdef' })
    files.get = () => assert.unreachable('a stream') as never
    assert.equal(
      [await get('a'), await get('a', 'bytes=1-2'), await get('a', 'bytes=-1')],
      ['abcdef', 'bc', 'f']
    )
    const { key: _, ...object } = (await node.buckets.get(Bucket, 'a')) as StoredObject
    await node.buckets.change(Bucket, [{ key: 'b', object: { ...object, size: 7 } }])
    assert.is(await codeOf(get('b')), 'DamagedCopies')
  })
)

trips(
  'a node that takes an encrypted bucket for plain still encrypts, and still refuses an exposed key',
  served(async ({ node, clientOf, buckets }) => {
    await node.buckets.create(Bucket)
    const target = (await node.buckets.snapshot(Bucket)).uploadTarget?.()
    buckets.knownPlain = async () => ({ ...NO_RULES, uploadTarget: () => target })
    await node.buckets.remove(Bucket)
    await node.buckets.create(Bucket, { encrypt: true })
    for (const Body of [randomBytes(9), randomBytes(LARGE_BYTES)]) {
      const object = { Bucket, Key: `${Body.length}` }
      assert.is(await codeOf(clientOf(true).putObject({ ...object, Body })), 'AccessDenied')
      assert.is(await node.buckets.get(Bucket, object.Key), undefined)
      await clientOf(false).putObject({ ...object, Body })
      const got = await (await clientOf(false).getObject(object)).Body?.transformToByteArray()
      assert.ok(Body.equals(got ?? new Uint8Array()))
    }
  })
)

trips(
  'large PUTs and parts are claimed for their bucket, and only the first waits for a read',
  served(async ({ node, clientOf, reads, changes, buckets, files }) => {
    const client = clientOf(true)
    const object = { Bucket, Key: 'a' }
    const put = () => client.putObject({ ...object, Body: randomBytes(LARGE_BYTES) })
    await node.buckets.create(Bucket)
    await put()
    await put()
    assert.equal(reads, ['snapshot'])
    await node.buckets.updateSettings(Bucket, () => ({ lifecycle: [EXPIRY] }))
    const { UploadId } = await client.createMultipartUpload(object)
    await client.uploadPartCopy({ ...object, UploadId, PartNumber: 2, CopySource: `${Bucket}/a` })

    // From here on, a request that waits for its read before it stores the body never ends.
    let stored = Promise.withResolvers<void>()
    buckets.snapshot = (name) => stored.promise.then(() => node.buckets.snapshot(name))
    files.put = (...all) => node.files.put(...all).finally(stored.resolve)
    const part = { ...object, UploadId, PartNumber: 1, Body: randomBytes(LARGE_BYTES) }
    await client.uploadPart(part)
    stored = Promise.withResolvers()
    assert.match((await put()).Expiration ?? '', 'rule-id="old"')
    assert.equal(
      changes.flatMap(({ object, upload }) => (object?.size ? [upload?.target.name] : [])),
      Array(5).fill(Bucket)
    )

    // Another node aborts the upload.
    const { entries } = await node.buckets.page(Bucket, { prefix: '\0upload\0', limit: 1 })
    await node.buckets.change(Bucket, [{ key: (entries[0] as StoredObject).key }])
    changes.length = 0
    assert.is(await codeOf(client.uploadPart(part)), 'NoSuchUpload')
    assert.equal(changes, [])
  })
)

trips(
  'a quota refuses a large PUT before its body, and an outdated one neither refuses nor admits it',
  served(async ({ node, clientOf, changes, buckets }) => {
    const put = (Key: string) =>
      codeOf(clientOf(true).putObject({ Bucket, Key, Body: randomBytes(LARGE_BYTES) }))
    const setQuota = (bytes: number) => node.buckets.updateSettings(Bucket, () => ({ quota: { bytes } }))
    await node.buckets.create(Bucket)
    await setQuota(LARGE_BYTES)
    assert.equal([await put('a'), await put('b'), changes.length], ['none', 'QuotaExceeded', 1])
    let known = await node.buckets.snapshot(Bucket)
    buckets.snapshot = async (name, options) => (options?.known ? known : await node.buckets.snapshot(name))
    await setQuota(3 * LARGE_BYTES)
    assert.is(await put('b'), 'none')
    known = await node.buckets.snapshot(Bucket)
    await setQuota(2 * LARGE_BYTES)
    assert.is(await put('c'), 'QuotaExceeded')
  })
)

trips(
  'a put that was admitted without a read obeys a new Deny, and so does a part',
  served(async ({ node, clientOf, reads }) => {
    const client = clientOf(true)
    const put = (Key: string) => codeOf(client.putObject({ Bucket, Key, Body: 'a' }))
    const deny = (prefix: string) => {
      const statement = { Effect: 'Deny', Action: 's3:PutObject', Resource: `arn:aws:s3:::photos/${prefix}*` }
      return node.buckets.updateSettings(Bucket, () => ({ policy: policyOf(statement) }))
    }
    const forgetDeny = async () => {
      await node.buckets.updateSettings(Bucket, () => ({}))
      await put('a')
      reads.length = 0
      assert.equal([await put('a'), reads], ['none', []])
    }
    await node.buckets.create(Bucket)
    const upload = { Bucket, Key: 'locked/parts' }
    const { UploadId } = await client.createMultipartUpload(upload)
    const part = () => codeOf(client.uploadPart({ ...upload, UploadId, PartNumber: 1, Body: 'a' }))
    for (const attempt of [() => put('locked/a'), part]) {
      await deny('locked/')
      assert.equal([await attempt(), await attempt()], ['AccessDenied', 'AccessDenied'])
      await forgetDeny()
    }
    await deny('locked/')
    assert.is(await put('open'), 'none')
    assert.is(await node.buckets.get(Bucket, 'locked/a'), undefined)
  })
)

trips(
  'a DELETE makes no read, but obeys a new Deny, and an exposed key cannot delete in an encrypted bucket',
  served(async ({ node, clientOf, reads, buckets }) => {
    const remove = (Key: string, exposed = true) => codeOf(clientOf(exposed).deleteObject({ Bucket, Key }))
    const put = (Key: string) => clientOf(false).putObject({ Bucket, Key, Body: 'a' })
    await node.buckets.create(Bucket)
    await put('a')
    assert.equal([await remove('a'), reads], ['none', []])

    buckets.knownPlain = async () => ({ ...NO_RULES, uploadTarget: () => undefined })
    await node.buckets.remove(Bucket)
    await node.buckets.create(Bucket, { encrypt: true })
    await put('a')
    assert.is(await remove('a'), 'AccessDenied')
    assert.ok(await node.buckets.get(Bucket, 'a'))
    assert.is(await remove('a', false), 'none')

    await node.buckets.remove(Bucket)
    await node.buckets.create(Bucket)
    await put('a')
    const statement = { Effect: 'Deny', Action: 's3:DeleteObject', Resource: 'arn:aws:s3:::photos/*' }
    await node.buckets.updateSettings(Bucket, () => ({ policy: policyOf(statement) }))
    assert.is(await remove('a'), 'AccessDenied')
    assert.ok(await node.buckets.get(Bucket, 'a'))
  })
)

trips.run()
