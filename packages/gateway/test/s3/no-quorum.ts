// limit: 120 s
/** Without a quorum, S3 answers 503 and names the unavailable bucket and the command that recovers it. */
import { S3, type S3ServiceException } from '@aws-sdk/client-s3'
import { createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { keyRingOf } from '../../src/s3/access-keys.ts'
import type { ServingS3 } from '../../src/s3/serve.ts'
import { serveS3OfNode } from '../../src/s3/serve-node.ts'
import { codeOf } from '../support/s3.ts'
import { policyOf } from '../support/s3-settings.ts'

async function assertUnavailable(request: Promise<unknown>, what: string): Promise<void> {
  const { $metadata, message } = await request.then(
    () => assert.unreachable('the request succeeded') as never,
    (error: S3ServiceException) => error
  )
  assert.is($metadata.httpStatusCode, 503, message)
  assert.match(message, new RegExp(`no quorum for ${what} .* run cairn recover$`))
}

/** The stale header of each response that `use` gets. */
async function staleMarks(s3: S3, use: (s3: S3) => Promise<unknown>): Promise<(string | undefined)[]> {
  const marks: (string | undefined)[] = []
  s3.middlewareStack.add(
    (next) => async (request) => {
      const result = await next(request)
      marks.push((result.response as { headers: Record<string, string> }).headers['x-cairn-stale'])
      return result
    },
    { step: 'deserialize', priority: 'low' }
  )
  await use(s3)
  return [...marks]
}

test('the error names what has no quorum and cairn recover, unless stale reads are allowed', async () => {
  const node = await createNode({ home: ':memory:', create: { open: false, replicas: 3 } })
  const others = []
  const opened: ServingS3[] = []
  try {
    for (let i = 0; i < 2; i++) others.push(await createNode({ home: ':memory:', join: node.invite() }))
    await node.buckets.create('photos')
    const { id, secret } = await keyRingOf(node).add()
    const connect = async (staleReads = false, accessKeyId = id, secretAccessKey = secret): Promise<S3> => {
      const serving = await serveS3OfNode(node, { port: 0, staleReads })
      opened.push(serving)
      const credentials = { accessKeyId, secretAccessKey }
      return new S3({ endpoint: serving.url, region: 'cairn', credentials, maxAttempts: 1 })
    }
    const client = await connect()
    const object = { Bucket: 'photos', Key: 'a' }
    await client.putObject({ ...object, Body: 'a' })
    const denial = { Effect: 'Deny', Action: 's3:GetObject', Resource: 'arn:aws:s3:::photos/secret' }
    await client.putBucketPolicy({ Bucket: 'photos', Policy: policyOf(denial) })
    assert.equal(await staleMarks(await connect(true), (s3) => s3.headObject(object)), [undefined])
    const { url } = opened[0] as ServingS3
    const probe = async (at: string): Promise<number[]> => {
      const paths = ['healthz', 'minio/health/live', 'readyz', 'minio/health/ready', 'minio/health/cluster']
      return Promise.all(paths.map(async (path) => (await fetch(`${at}/${path}`, { method: 'HEAD' })).status))
    }
    assert.equal(await probe(url), [200, 200, 200, 200, 200])
    await Promise.all(others.splice(0).map((other) => other.stop()))
    while (node.peers().filter(({ state }) => state === 'alive').length > 1)
      await new Promise((resolve) => setTimeout(resolve, 20))

    const restarted = await connect() // has never confirmed the keys with a quorum
    const [health] = await Promise.all([
      probe((opened.at(-1) as ServingS3).url),
      assertUnavailable(client.getObject(object), 'photos'),
      assertUnavailable(client.listObjectsV2({ Bucket: 'photos' }), 'photos'),
      assertUnavailable(client.putObject({ ...object, Body: 'b' }), 'photos'),
      assertUnavailable(client.deleteObject(object), 'photos'),
      assertUnavailable(client.listBuckets(), 'the directory'),
      assertUnavailable(restarted.getObject(object), 'the S3 keys')
    ])

    const stale = await connect(true)
    const marks = await staleMarks(stale, async (s3) => {
      assert.is(await (await s3.getObject(object)).Body?.transformToString(), 'a')
      assert.is((await s3.listObjectsV2({ Bucket: 'photos' })).KeyCount, 1)
      assert.equal(
        (await s3.listBuckets()).Buckets?.map(({ Name }) => Name),
        ['photos']
      )
      await s3.headObject({ ...object, Key: 'b' }).then(
        () => assert.unreachable(),
        (error: Error) => assert.is(error.name, 'NotFound')
      )
    })
    assert.is(await codeOf(stale.getObject({ ...object, Key: 'secret' })), 'AccessDenied')
    assert.equal(marks, ['true', 'true', 'true', 'true'])
    await Promise.all([
      assertUnavailable(stale.putObject({ ...object, Body: 'b' }), 'the S3 keys'),
      assertUnavailable(stale.listObjectsV2({ Bucket: 'unknown' }), 'unknown'),
      assertUnavailable((await connect(true, 'unknown')).getObject(object), 'the S3 keys')
    ])
    const forged = await (await connect(true, id, 'wrong'))
      .getObject(object)
      .catch((error: Error) => error.name)
    assert.is(forged, 'SignatureDoesNotMatch')
    assert.equal(health, [200, 200, 503, 503, 503], 'alive, but not ready')
  } finally {
    for (const serving of opened) await serving.close()
    for (const each of [node, ...others]) await each.stop()
  }
})

test.run()
