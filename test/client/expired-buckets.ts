// limit: 120 s
// beside others
/** A bucket's encryption outlasts its expiry, for every way of writing to it. */
import { randomBytes } from 'node:crypto'
import { cidOf } from '@cairn/blocks'
import { createClient } from '@cairn/client'
import { createNode } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../../packages/gateway/test/support/served.ts'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'

const SECRET = new Uint8Array(32).fill(7)

test('no first write to an expired bucket that encrypted stores plaintext', async () => {
  const create = { open: false, replicas: 1 }
  const node = await createNode({ home: ':memory:', create, secrets: [SECRET] })
  const { buckets, client } = node
  const serving = await serveNode(node, { onStop: () => {} })
  const keyless = createClient({ url: serving.url, token: node.token })
  const body = randomBytes(200_000)
  const put = async (name: string) => {
    const headers = { authorization: `Bearer ${node.token}` }
    const response = await fetch(`${serving.url}/name/${name}/a`, { method: 'PUT', headers, body })
    await response.arrayBuffer()
    return response.status
  }
  try {
    await buckets.create('whole', { encrypt: true })
    await buckets.create('objects')
    await buckets.updateSettings('objects', () => ({ defaultEncryption: 'AES256' }))
    assert.is(await buckets.knownPlain?.('objects'), undefined, 'S3 would store a body before it reads')
    for (const name of ['whole', 'objects'])
      await client.refs.set(name, (await client.refs.get(name)).root as CID, { lifetimeMs: 1_000 })
    await until(async () => (await buckets.list()).length === 0)
    assert.match(await keyless.bucket('objects').put('a', body).then(String, String), 'only S3 applies')
    assert.equal([await put('whole'), await put('objects')], [200, 403])
    assert.ok(body.equals((await (await client.bucket('whole').get('a'))?.bytes()) as Uint8Array))
    assert.is(
      await node.get(cidOf(body)).then(
        () => 'stored',
        ({ code }) => code
      ),
      'NO_PROVIDER'
    )
  } finally {
    await serving.close()
    await node.stop()
  }
})

test('a bucket with a lifetime gets the field of its default encryption without a write', async () => {
  const node = await createNode({ home: ':memory:', create: { open: false, replicas: 1 } })
  const { buckets, client, refs } = node
  try {
    await buckets.create('old')
    await buckets.updateSettings('old', () => ({ defaultEncryption: 'AES256' }))
    // As release 0.6.0 has left it.
    const { 'bucket.sse': _, ...metadata } = (await client.refs.get('old')).metadata
    await refs.set('old', { root: 'same', metadata, lifetimeMs: 3_600_000 }, node.network.owner)
    const hasField = async () => 'bucket.sse' in (await client.refs.get('old')).metadata
    assert.not.ok(await hasField())
    await until(hasField)
    await client.refs.set('old', 'same', { lifetimeMs: 1_000 })
    await until(async () => (await buckets.list()).length === 0)
    await buckets.create('old')
    assert.equal(await (await buckets.snapshot('old')).settings(), { defaultEncryption: 'AES256' })
  } finally {
    await node.stop()
  }
})

test.run()
