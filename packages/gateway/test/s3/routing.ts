/** Routing of every AWS SDK operation, virtual-hosted addressing, and requests that must not be half done. */
import { Agent } from 'node:http'
import * as sdk from '@aws-sdk/client-s3'
import type { Buckets } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseAddress } from '../../src/s3/address.ts'
import { S3_OPERATIONS } from '../../src/s3/operations.ts'
import { S3_REFUSED_OPERATIONS } from '../../src/s3/refused-operations.ts'
import { operationOf } from '../../src/s3/routing.ts'
import { signedValue } from '../../src/s3/signature-v4.ts'
import { createMemoryFiles } from '../support/memory.ts'
import { codeOf, KEY, SECRET, withBucket, withS3 } from '../support/s3.ts'

const object = { Bucket: 'photos', Key: 'a' }
const contents = async (buckets: Buckets): Promise<string> =>
  JSON.stringify(
    await Promise.all((await buckets.list()).map(({ name }) => buckets.page(name, { limit: 9 })))
  )

/** A client whose host names all resolve to the test server. */
function clientAt(host: string, url: string, forcePathStyle = false): sdk.S3 {
  const httpAgent = new Agent({
    lookup: (_name, _options, done) => done(null, [{ address: '127.0.0.1', family: 4 }])
  })
  const credentials = { accessKeyId: KEY, secretAccessKey: SECRET }
  const endpoint = url.replace('127.0.0.1', host)
  return new sdk.S3({
    endpoint,
    region: 'cairn',
    credentials,
    forcePathStyle,
    maxAttempts: 1,
    requestHandler: { httpAgent }
  })
}

test(
  'every operation of the AWS SDK reaches its own implementation or is refused without effect',
  withBucket(async ({ serving, buckets }) => {
    await clientAt('127.0.0.1', serving.url).putObject({ ...object, Body: 'kept' })
    const before = await contents(buckets)
    const names = Object.keys(sdk).flatMap((name) => /^(\w+)Command$/.exec(name)?.slice(1) ?? [])
    assert.equal(
      [...names, 'PostObject'].sort(),
      [...S3_OPERATIONS, ...S3_REFUSED_OPERATIONS].map(({ name }) => name).sort()
    )
    for (const name of names) {
      const schema = (sdk as unknown as Record<string, [0, 0, 0, { http: [string, string] }]>)[`${name}$`]
      const [method = '', uri = ''] = schema?.[3].http ?? []
      const base = /^List(Directory)?Buckets$/.test(name)
        ? uri
        : uri.replace('/{Key+}', '/photos/a').replace(/^\/(?=\?|$)/, '/photos')
      const url = /^(Abort|Complete|UploadPart|ListParts)/.test(name)
        ? `${base}${base.includes('?') ? '&' : '?'}uploadId=1`
        : base
      const headers = name.includes('Copy') ? { 'x-amz-copy-source': 'photos/b' } : {}
      if (S3_OPERATIONS.some((each) => each.name === name)) {
        assert.is(operationOf({ ...parseAddress(url), method, headers }).name, name)
        continue
      }
      assert.is(await codeOf(send(serving.url, method, url)), 'NotImplemented', name)
    }
    for (const method of ['PUT', 'DELETE', 'GET'])
      for (const path of ['/photos', '/photos/a'])
        assert.is(await codeOf(send(serving.url, method, `${path}?future`)), 'NotImplemented')
    assert.is(await codeOf(send(serving.url, 'PUT', '/photos/a?partNumber=1')), 'NotImplemented')
    assert.is(await codeOf(send(serving.url, 'PUT', '/photos/a', { 'x-amz-future': '1' })), 'NotImplemented')
    assert.is(await contents(buckets), before)
  })
)

test('CreateBucket stores tags, changes no existing bucket, and creates nothing if it is refused', () =>
  withS3(async ({ serving, buckets }) => {
    const client = clientAt('127.0.0.1', serving.url)
    const create = (more: object) => codeOf(client.createBucket({ Bucket: 'photos', ...more }))
    const tagged = (Key: string) => ({ CreateBucketConfiguration: { Tags: [{ Key, Value: 'a' }] } })
    assert.is(await create({ ObjectOwnership: 'ObjectWriter' }), 'NotImplemented')
    assert.is(await create(tagged('')), 'InvalidTag')
    assert.equal(await buckets.list(), [])
    assert.equal([await create(tagged('team')), await create(tagged('team'))], ['none', 'none'])
    assert.is(await create(tagged('other')), 'BucketAlreadyOwnedByYou')
    assert.equal((await client.getBucketTagging({ Bucket: 'photos' })).TagSet, [{ Key: 'team', Value: 'a' }])
  }))

test(
  "MinIO's event stream is refused as unsupported, whatever its signature",
  withBucket(async ({ serving }) => {
    const response = await fetch(`${serving.url}/photos/?events=s3:ObjectRemoved:*&events=s3:ObjectCreated:*`)
    assert.match(await response.text(), /<Code>NotImplemented<.*mc watch/)
  })
)

test(
  'the refusals of STS, encryption headers and grants name an alternative',
  withBucket(async ({ serving }) => {
    const sts = await fetch(serving.url, { method: 'POST', body: 'Action=GetCallerIdentity' })
    assert.match(await sts.text(), /^<ErrorResponse><Error>.*cairn s3 keys add/)
    const refusal = (more: object) =>
      clientAt('127.0.0.1', serving.url)
        .putObject({ ...object, Body: '', ...more })
        .then(String, String)
    assert.match(await refusal({ ServerSideEncryption: 'aws:kms' }), 'SSE-C')
    assert.match(await refusal({ GrantRead: 'id=other' }), 'cairn s3 keys add')
  })
)

/** Signs and sends any request. */
function send(endpoint: string, method: string, url: string, headers = {}): Promise<unknown> {
  const client = clientAt('127.0.0.1', endpoint)
  const { path, query } = parseAddress(url)
  client.middlewareStack.add(
    (next) => (args) => {
      const request = args.request as { headers: object }
      Object.assign(request, { method, path, query: Object.fromEntries(query) })
      Object.assign(request.headers, headers)
      return next(args)
    },
    { step: 'build' }
  )
  return client.deleteObject(object)
}

test('a bucket in the host name is used, and an ambiguous host is refused', () =>
  withS3(
    async ({ serving: { url }, buckets }) => {
      await buckets.create('backup')
      for (const host of ['localhost', 's3.example.test']) {
        const client = clientAt(host, url)
        await client.createBucket({ Bucket: 'photos' })
        await client.putObject({ Bucket: 'photos', Key: 'backup/db', Body: host })
        assert.is((await client.listObjectsV2({ Bucket: 'photos' })).Contents?.[0]?.Size, host.length)
        assert.is(
          await codeOf(client.putObject({ Bucket: 'typo', Key: 'backup/db', Body: '' })),
          'NoSuchBucket'
        )
      }
      const unknown = clientAt('other.test', url)
      assert.is(
        await codeOf(unknown.putObject({ Bucket: 'photos', Key: 'backup/db', Body: '' })),
        'InvalidRequest'
      )
      assert.is(await codeOf(unknown.listObjectsV2({ Bucket: 'photos' })), 'InvalidRequest')
      assert.is(await codeOf(unknown.listObjectsV2({ Bucket: 'typo' })), 'NotImplemented')
      assert.is(await buckets.get('backup', 'db'), undefined)
      for (const host of [
        'nas.test',
        's3.localhost',
        'minio.localhost',
        's3.example.test',
        'backup.other.test'
      ]) {
        await clientAt(host, url, true).putObject({ Bucket: 'backup', Key: host, Body: '' })
        assert.ok(await buckets.get('backup', host), host)
      }
    },
    { domains: ['https://S3.example.test/'] }
  ))

test(
  'CompleteMultipartUpload checks size and checksum, and overlapping requests both succeed',
  withBucket(async ({ serving }) => {
    const client = clientAt('127.0.0.1', serving.url)
    const upload = { ...object, UploadId: (await client.createMultipartUpload(object)).UploadId }
    const { ETag, ChecksumCRC32 } = await client.uploadPart({ ...upload, PartNumber: 1, Body: 'abc' })
    const complete = (more: object) =>
      client.completeMultipartUpload({
        ...upload,
        MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] },
        ...more
      })
    assert.is(await codeOf(complete({ MpuObjectSize: 4 })), 'InvalidRequest')
    assert.is(await codeOf(complete({ ChecksumCRC32: 'AAAAAA==' })), 'BadDigest')
    assert.is(await codeOf(complete({ ChecksumCRC32C: 'AAAAAA==' })), 'InvalidRequest')
    const both = await Promise.all([complete({ MpuObjectSize: 3, ChecksumCRC32 }), complete({})])
    assert.is(both[0].ETag, both[1].ETag)
  })
)

test('a slow CopyObject starts its response early and computes the requested checksum', async () => {
  const memory = createMemoryFiles()
  const started = Promise.withResolvers<void>()
  const files: typeof memory = { ...memory, join: (parts) => started.promise.then(() => memory.join(parts)) }
  await withS3(
    async ({ serving, buckets }) => {
      await buckets.create('photos')
      const client = clientAt('127.0.0.1', serving.url)
      await client.putObject({ ...object, Body: 'abc' })
      const { requestHandler } = client.config
      const handle = requestHandler.handle.bind(requestHandler) as (...all: unknown[]) => Promise<never>
      requestHandler.handle = (...all: unknown[]) => handle(...all).finally(started.resolve)
      const copy = { ...object, Key: 'b', CopySource: 'photos/a', ChecksumAlgorithm: 'SHA1' } as const
      assert.is(
        (await client.copyObject(copy)).CopyObjectResult?.ChecksumSHA1,
        'qZk+NkcGgWq6PiVxeFDCbJzQ2J0='
      )
      assert.is(await codeOf(client.copyObject({ ...copy, IfNoneMatch: '*' })), 'PreconditionFailed')
    },
    { files, heartbeatMs: 5 }
  )
})

test('header lines are signed joined by a comma, and a final byte A0 is kept', () => {
  const request = {
    ...parseAddress('/'),
    method: 'GET',
    headers: { a: 'x, y', b: 'citt\xc3\xa0 ' },
    lines: { a: ['x', 'y'] }
  }
  assert.equal([signedValue(request, 'a'), signedValue(request, 'b')], ['x,y', 'citt\xc3\xa0'])
})

test.run()
