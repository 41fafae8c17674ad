// limit: 120 s
// beside others
/** Stalled downloads and uploads hold no resource that other clients need. */
import { randomBytes } from 'node:crypto'
import { PassThrough, type Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { GetObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3'
import { blockBuffers, createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { KEY, withBucket } from '../support/s3.ts'

/** More than the 64 transfers that run at once. */
const STALLED = 80
const object = { Bucket: 'photos', Key: 'film' }

test(
  'paused downloads block nobody, and resume at the right byte',
  withBucket(async ({ client, clientOf }) => {
    const Body = randomBytes(16 * 1024 * 1024)
    await client.send(new PutObjectCommand({ ...object, Body }))
    const get = async () => (await clientOf(KEY).send(new GetObjectCommand(object))).Body as Readable
    const paused = await Promise.all(Array.from({ length: STALLED }, get))
    try {
      for (const body of [await get(), ...paused.slice(0, 2), ...paused.slice(-2)])
        assert.ok(Body.equals(await buffer(body)))
    } finally {
      for (const body of paused) body.on('error', () => {}).destroy()
    }
  })
)

test(
  'a stalled upload loses its slot to one that waits',
  withBucket(async ({ client, clientOf }) => {
    const size = 1024 * 1024
    const abort = new AbortController()
    const stalled = Array.from({ length: STALLED }, () => {
      const Body = new PassThrough()
      Body.write(Buffer.alloc(size / 4))
      return clientOf(KEY)
        .send(new PutObjectCommand({ ...object, Body, ContentLength: size }), { abortSignal: abort.signal })
        .then(
          () => 'stored',
          (error: { code?: string }) => error.code
        )
    })
    try {
      assert.is(await Promise.race(stalled), 'ECONNRESET')
      assert.ok((await client.send(new PutObjectCommand({ ...object, Body: Buffer.alloc(size) }))).ETag)
    } finally {
      abort.abort()
      await Promise.all(stalled)
    }
  })
)

test('a read that ends early returns its read-ahead to the buffer pool', async () => {
  const node = await createNode({ home: ':memory:', create: { open: false, replicas: 1 } })
  try {
    const bytes = randomBytes(3 * 1024 * 1024)
    const { cid } = await node.files.put(new PassThrough().end(bytes))
    for (let reads = 0; reads < 3; reads++) {
      const pieces = node.files.get(cid, { reuse: true })[Symbol.asyncIterator]()
      const { value } = await pieces.next()
      assert.ok(bytes.subarray(0, value.length).equals(value))
      await pieces.return?.()
      assert.not.ok(blockBuffers.has(value))
    }
  } finally {
    await node.stop()
  }
})

test.run()
