/** `bucket.watch`: what it reports, what it reads for that, and how it resumes. */
// beside others
// limit: 180 s
import { type Bucket, type Client, createClient, type Fetch, type KeyChange, newSeed } from '@cairn/client'
import { type CairnNode, createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { eventually } from '../support/eventually.ts'
import { failureOf } from './support/world.ts'

const watching = suite('bucket watch')

interface Line {
  isDown: boolean
  blocksRead: number
}

/** The client's requests pass through `line`. */
function withNode(work: (node: CairnNode, client: Client, line: Line) => Promise<void>) {
  return async () => {
    const node = await createNode({ home: ':memory:' })
    const { url, close } = await serveNode(node, { onStop: () => {} })
    const line = { isDown: false, blocksRead: 0 }
    const overLine: Fetch = async (input, init) => {
      if (line.isDown) throw new TypeError('fetch failed')
      if (input.includes('/v1/blocks')) line.blocksRead += JSON.parse(String(init?.body)).cids.length
      return await fetch(input, init)
    }
    try {
      await work(node, createClient({ url, token: node.token, fetch: overLine, secrets: [newSeed()] }), line)
    } finally {
      await close()
      await node.stop()
    }
  }
}

/** A consumer. `take` returns the next changes as `+key` or `-key`, and records their revisions. */
function follow(bucket: Bucket, options: Parameters<Bucket['watch']>[0] = {}) {
  const changes = bucket.watch(options)
  const known = new Map(options.known)
  const take = async (count: number): Promise<string[]> => {
    const taken: string[] = []
    while (taken.length < count) {
      const change = (await changes.next()).value as KeyChange
      if (change.type === 'put') known.set(change.key, change.revision)
      else known.delete(change.key)
      taken.push(`${change.type === 'put' ? '+' : '-'}${change.key}`)
    }
    return taken
  }
  return { take, known }
}

watching(
  'a watch yields the existing keys and then the changes below its prefix, in every kind of bucket',
  withNode(async (_, client) => {
    await client.bucket('encrypted').create({ encrypt: true })
    await client.putDir([{ path: 'a/1', content: 'one' }], { ref: 'directory' })
    const check = async (name: string) => {
      const bucket = client.bucket(name)
      if (name !== 'directory') await bucket.put('a/1', 'one')
      const { take } = follow(bucket, { prefix: 'a/' })
      assert.equal(await take(1), ['+a/1'], name)
      for (const key of ['a', 'a/2', 'b']) await bucket.put(key, 'two')
      await bucket.rm('a/1')
      assert.equal((await take(2)).sort(), ['+a/2', '-a/1'], name)
      await bucket.put('a/2', 'other')
      assert.equal(await take(1), ['+a/2'], name)
      await client.refs.rm(name)
      assert.equal(await take(1), ['-a/2'], name)
    }
    await Promise.all(['plain', 'encrypted', 'directory'].map(check))
  })
)

watching(
  'a watch misses nothing after an outage or a restart, although its last root was collected',
  withNode(async (node, client, line) => {
    const bucket = node.client.bucket('album')
    const { cid, size } = await node.client.put('photo')
    // The tree is larger than the cache of a watch, so that the watch needs blocks of its last root.
    const object = { cid, size, etag: '0'.repeat(32), modifiedMs: 1, metadata: { text: 'a'.repeat(5_000) } }
    const keys = Array.from({ length: 1_000 }, (_, i) => `${1_000 + i}`)
    await bucket.create()
    await node.buckets.change(
      'album',
      keys.map((key) => ({ key, object }))
    )
    const failures: string[] = []
    const { take, known } = follow(client.bucket('album'), {
      onRetry: ({ code }) => void failures.push(code)
    })
    assert.is((await take(keys.length)).length, known.size)

    await node.buckets.change('album', [{ key: '1500', object: { ...object, modifiedMs: 2 } }])
    assert.ok(
      'bucket.log' in (await node.client.refs.get('album')).metadata,
      'the write is an entry of a log'
    )
    line.blocksRead = 0
    assert.equal(await take(1), ['+1500'])
    assert.ok(line.blocksRead > 0 && line.blocksRead < 10, `${line.blocksRead} blocks were read`)

    const saved = JSON.stringify([...known])
    const { root } = await node.client.refs.get('album')
    line.isDown = true
    const resumed = take(2)
    await bucket.rm('1001')
    await bucket.put('2000', 'new')
    await eventually('the root is collected', 90_000, async () => {
      await node.gc({ now: true })
      return (failures.length > 0 && (await node.sizes(root ? [root] : []))[0] === undefined) || undefined
    })
    line.isDown = false
    assert.equal((await resumed).sort(), ['+2000', '-1001'])
    assert.ok(line.blocksRead > 20, 'it has listed the bucket instead')
    assert.equal(new Set(failures), new Set(['UNREACHABLE']))

    const restarted = follow(client.bucket('album'), { known: JSON.parse(saved) })
    assert.equal((await restarted.take(2)).sort(), ['+2000', '-1001'])
  })
)

watching(
  'a watch ends with its signal, or with a failure that waiting cannot help',
  withNode(async (_, client, line) => {
    const bucket = client.bucket('missing')
    const stop = new AbortController()
    const next = bucket.watch({ signal: stop.signal }).next()
    stop.abort()
    assert.is(await next.catch((error) => error), stop.signal.reason)
    line.isDown = true
    assert.is((await failureOf(bucket.watch().next())).code, 'UNREACHABLE', 'it has never connected')
  })
)

watching.run()
