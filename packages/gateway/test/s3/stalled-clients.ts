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
import { until } from '../support/served.ts'

/** More than the 64 transfers that run at once. */
const STALLED = 80
const object = { Bucket: 'photos', Key: 'film' }

test(
  'paused downloads block nobody, and resume at the right byte',
  withBucket(async ({ client, clientOf, serving }) => {
    const Body = randomBytes(16 * 1024 * 1024)
    await client.send(new PutObjectCommand({ ...object, Body }))
    const get = async () =>
      (await clientOf(KEY, serving.localUrl).send(new GetObjectCommand(object))).Body as Readable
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
  'a stalled upload passes its slot to one that waits, and continues later',
  withBucket(async ({ client, clientOf, files }) => {
    const half = randomBytes(128 * 1024)
    const complete = Buffer.concat([half, half])
    const admitted = new Set<unknown>()
    const { put } = files
    async function* watched(source: Parameters<typeof put>[0]) {
      for await (const piece of source) {
        admitted.add(source)
        yield piece
      }
    }
    files.put = (source, options) => put(watched(source), options)
    const bodies = Array.from({ length: STALLED }, () => new PassThrough())
    const stalled = bodies.map((Body) => {
      Body.write(half)
      return clientOf(KEY).send(new PutObjectCommand({ ...object, Body, ContentLength: complete.length }))
    })
    await until(() => admitted.size === STALLED)
    const { ETag } = await client.send(new PutObjectCommand({ ...object, Body: complete }))
    for (const body of bodies) body.end(half)
    for (const response of await Promise.all(stalled)) assert.is(response.ETag, ETag)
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
