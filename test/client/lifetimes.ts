/** Whatever the library starts ends with its signal, its stream or its node. */
// beside others
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { PassThrough } from 'node:stream'
import { type Client, createClient, type Source } from '@cairn/client'
import { createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { failureOf } from './support/world.ts'

type Put = (client: Client, source: Source, options: object) => Promise<unknown>

const PUTS: Record<string, Put> = {
  put: (client, source, options) => client.put(source, options),
  'bucket.put': (client, source, options) => client.bucket('notes').put('key', source, options),
  'car.import': (client, source, options) => client.car.import(source, options),
  putDir: (client, source, options) =>
    client.putDir(
      [
        { path: 'a', content: 'a' },
        { path: 'b', content: source }
      ],
      options
    )
}

/** The options of puts that fail: before they begin, at once, and while they wait for their source. */
const FAILING = [
  () => ({ unknown: true }),
  () => ({ signal: AbortSignal.abort() }),
  () => ({ signal: AbortSignal.timeout(20) })
]

const errorOf = (put: Promise<unknown>): Promise<unknown> =>
  put.then(() => assert.unreachable('it succeeded'), String)

const withClient = (body: (client: Client) => Promise<void>) => async () => {
  const node = await createNode({ home: ':memory:' })
  const { url, close } = await serveNode(node, { onStop: () => {} })
  try {
    await body(createClient({ url, token: node.token }))
  } finally {
    await close()
    await node.stop()
  }
}

test(
  'the error of a stream rejects its put',
  withClient(async (client) => {
    for (const [name, put] of Object.entries(PUTS))
      assert.match(`${await errorOf(put(client, createReadStream('missing'), {}))}`, 'ENOENT', name)
  })
)

test(
  'a put that fails closes its silent stream',
  withClient(async (client) => {
    for (const [name, put] of Object.entries(PUTS)) {
      for (const options of FAILING) {
        const stream = new PassThrough()
        await errorOf(put(client, stream, options()))
        assert.ok(stream.destroyed, `${name} ${options}`)
        let isCancelled = false
        const cancel = (): void => {
          isCancelled = true
        }
        await errorOf(put(client, new ReadableStream({ cancel }), options()))
        assert.ok(isCancelled, `${name} of a web stream ${options}`)
      }
    }
  })
)

test('a put and a watch end when their embedded node stops', async () => {
  const node = await createNode({ home: ':memory:' })
  try {
    const bucket = node.client.bucket('album')
    await bucket.put('cat.jpg', 'a cat')
    const changes = bucket.watch()[Symbol.asyncIterator]()
    await changes.next()
    const silent = new PassThrough()
    const put = failureOf(node.client.put(silent))
    const watch = failureOf(changes.next())
    await once(silent, 'newListener') // the put has begun to read
    await node.stop()
    for (const failure of [put, watch]) assert.is((await failure).message, 'this node has stopped')
    assert.ok(silent.destroyed)
  } finally {
    await node.stop()
  }
})

test.run()
