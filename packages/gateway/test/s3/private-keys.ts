// beside others
/** Only keys that other nodes can neither read nor create open an encrypted bucket. */
// limit: 180 s
import { randomBytes } from 'node:crypto'
import { S3 } from '@aws-sdk/client-s3'
import { createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type AccessKey, keyRingOf } from '../../src/s3/access-keys.ts'
import { serveS3OfNode } from '../../src/s3/serve-node.ts'
import { codeOf } from '../support/s3.ts'
import { serveNode } from '../support/splitting.ts'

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
    assert.ok((await owner.credentials.withLastUse([old]))[0]?.lastUsedMs, 'the use is recorded')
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

test("a token of another node reaches neither this node's encryption key nor its machine", async () => {
  const create = { open: false, replicas: 1 }
  const owner = await createNode({ home: ':memory:', create, secrets: [randomBytes(32)] })
  const other = await createNode({ home: ':memory:', join: owner.invite() })
  const api = await serveNode(owner, { onStop: () => {} })
  const call = async (token: string, path: string, body?: object) => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const post = body && { method: 'POST', body: JSON.stringify(body) }
    const response = await fetch(`${api.url}/v1/${path}`, { headers, ...post })
    return { status: response.status, ...((await response.json()) as Record<string, string>) }
  }
  try {
    await owner.buckets.create('diary', { encrypt: true })
    await owner.buckets.create('plain')
    const key = await keyRingOf(owner).add({ private: true })
    assert.match(JSON.stringify(await call(owner.token, 's3/keys')), key.secret)
    const code = other.credentials.addSignInCode()
    const token = (await other.credentials.signIn(code)) as string
    assert.equal(await call(token, 's3/keys'), { status: 200, keys: [] })
    assert.not.ok('private' in (await call(token, 's3/keys', {})))
    assert.is((await call(token, 'buckets/plain/settings', { acl: 'public-read' })).status, 200)
    const source = { bucket: 'a', endpoint: api.url, accessKeyId: 'id', secretAccessKey: 'secret' }
    const refused: [string, object?][] = [
      ['s3/keys', { private: true }],
      ['s3/keys', { makePrivate: key.id }],
      ['buckets/diary/settings', { acl: 'public-read' }],
      ['buckets/diary/import', { source }],
      ['salvage', { name: 'diary' }],
      ['tokens', { may: ['read'], local: true }],
      ['origins', { origin: 'https://app.example' }],
      ['disks', { path: owner.home }]
    ]
    for (const [path, body] of refused)
      assert.match(JSON.stringify(await call(token, path, body)), /403.*only a token that .* issued/, path)
  } finally {
    await api.close()
    for (const node of [other, owner]) await node.stop()
  }
})

test.run()
