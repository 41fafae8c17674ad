// beside others
/** Only keys that other nodes can neither read nor create open an encrypted bucket. */
import { randomBytes } from 'node:crypto'
import { S3 } from '@aws-sdk/client-s3'
import { createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type AccessKey, keyRingOf } from '../../src/s3/access-keys.ts'
import { serveS3OfNode } from '../../src/s3/serve-node.ts'
import { codeOf } from '../support/s3.ts'

test('a shared key opens an encrypted bucket only while no other node can read it', async () => {
  const owner = await createNode({
    home: ':memory:',
    create: { open: false, replicas: 1 },
    secrets: [randomBytes(32)]
  })
  const nodes = [owner]
  const outcome = async ({ id, secret }: AccessKey): Promise<string[]> => {
    const serving = await serveS3OfNode(owner, { port: 0 })
    const client = new S3({
      endpoint: serving.url,
      region: 'cairn',
      credentials: { accessKeyId: id, secretAccessKey: secret }
    })
    try {
      const copy = { Bucket: 'plain', Key: 'a', CopySource: 'diary/a' }
      return [
        await codeOf(client.putObject({ Bucket: 'diary', Key: 'a', Body: 'a' })),
        await codeOf(client.listObjects({ Bucket: 'diary' })),
        await codeOf(client.copyObject(copy))
      ]
    } finally {
      client.destroy()
      await serving.close()
    }
  }
  const [allowed, denied] = [Array(3).fill('none'), Array(3).fill('AccessDenied')]
  try {
    await owner.buckets.create('diary', { encrypt: true })
    await owner.buckets.create('plain')
    const old = await keyRingOf(owner).add() // in the format of 0.1.0
    assert.equal(await outcome(old), allowed)
    const other = await createNode({ home: ':memory:', join: owner.invite() })
    nodes.push(other)
    const minted = await keyRingOf(other).add()
    assert.equal([await outcome(old), await outcome(minted)], [denied, denied])
    await keyRingOf(owner).makePrivate(old.id)
    assert.equal([await outcome(old), await outcome(await keyRingOf(owner).add())], [allowed, allowed])
    assert.equal(await keyRingOf(other).list(), [minted])
  } finally {
    for (const node of nodes.reverse()) await node.stop()
  }
})

test.run()
