// limit: 120 s
/** Without a quorum, S3 answers 503 and names the unavailable bucket and the command that recovers it. */
import { S3, type S3ServiceException } from '@aws-sdk/client-s3'
import { createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { keyRingOf } from '../../src/s3/access-keys.ts'
import { serveS3OfNode } from '../../src/s3/serve-node.ts'

async function assertUnavailable(request: Promise<unknown>, what: string): Promise<void> {
  const { $metadata, message } = await request.then(
    () => assert.unreachable('the request succeeded') as never,
    (error: S3ServiceException) => error
  )
  assert.is($metadata.httpStatusCode, 503, message)
  assert.match(message, new RegExp(`no quorum for ${what} .* run cairn recover$`))
}

test('the error names the bucket, or the S3 keys, and cairn recover', async () => {
  const node = await createNode({ home: ':memory:', create: { open: false, replicas: 3 } })
  const others = []
  const opened: { close(): Promise<void> }[] = []
  try {
    for (let i = 0; i < 2; i++) others.push(await createNode({ home: ':memory:', join: node.invite() }))
    await node.buckets.create('photos')
    const { id, secret } = await keyRingOf(node).add()
    const connect = async (): Promise<S3> => {
      const serving = await serveS3OfNode(node, { port: 0 })
      opened.push(serving)
      const credentials = { accessKeyId: id, secretAccessKey: secret }
      return new S3({ endpoint: serving.url, region: 'cairn', credentials, maxAttempts: 1 })
    }
    const client = await connect()
    const object = { Bucket: 'photos', Key: 'a' }
    await client.putObject({ ...object, Body: 'a' })
    await Promise.all(others.splice(0).map((other) => other.stop()))
    while (node.peers().filter(({ state }) => state === 'alive').length > 1)
      await new Promise((resolve) => setTimeout(resolve, 20))

    const restarted = await connect() // has never confirmed the keys with a quorum
    await Promise.all([
      assertUnavailable(client.getObject(object), 'photos'),
      assertUnavailable(client.listObjectsV2({ Bucket: 'photos' }), 'photos'),
      assertUnavailable(client.putObject({ ...object, Body: 'b' }), 'photos'),
      assertUnavailable(client.deleteObject(object), 'photos'),
      assertUnavailable(restarted.getObject(object), 'the S3 keys')
    ])
  } finally {
    for (const serving of opened) await serving.close()
    for (const each of [node, ...others]) await each.stop()
  }
})

test.run()
