// limit: 180 s
import { existsSync } from 'node:fs'
import { runInNewContext } from 'node:vm'
import type { Source } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { inviteExpiryMs } from '../../src/home/network.ts'
import { createNode } from '../../src/node.ts'

const inside = suite('in-process client')

async function withNode(work: (node: CairnNode) => Promise<void>): Promise<void> {
  const node = await createNode({ home: ':memory:' })
  try {
    await work(node)
  } finally {
    await node.stop()
  }
  assert.not.ok(existsSync(node.home), 'what it kept in memory is gone with it')
}

inside('data from another realm, as in a test runner, round-trips', () =>
  withNode(async ({ client }) => {
    const source = runInNewContext('[new Uint8Array([104, 101]), new Uint8Array([121]).buffer]') as Source
    const { cid, size } = await client.put(source)
    assert.is(size, 3)
    const options = runInNewContext('({ range: { start: 1 } })') as { range: { start: number } }
    assert.is(await (await client.get(`${cid}`, options)).text(), 'ey')
  })
)

inside('unnamed data keeps the replication factor of its put', () =>
  withNode(async ({ client }) => {
    const { cid } = await client.put('twice', { replicas: 2 })
    await client.put('as usual')
    const pins = await client.pins.list()
    assert.equal(pins.map(({ replicas }) => replicas).sort(), [1, 2])
    assert.is((await client.status(cid)).wanted, 2)
  })
)

inside('a name that is a CID is refused, because unnamed data is retained under it', () =>
  withNode(async ({ client }) => {
    const { cid } = await client.put('kept')
    const other = await client.put('other', { name: 'other' })
    const ways = [
      () => client.refs.set(`${cid}`, other.cid),
      () => client.put('new', { ref: { name: `${cid}` } }),
      () => client.put('new', { ref: { name: `${other.cid}~00` } })
    ]
    for (const way of ways) {
      const error = await way().then(undefined, (cause: unknown) => cause)
      assert.ok(CairnError.is(error, 'BAD_NAME'), String(error))
    }
    assert.ok((await client.pins.list()).some(({ root }) => root.equals(cid)))
  })
)

inside('requests are validated as they are over HTTP', () =>
  withNode(async ({ client }) => {
    const reserved = await client
      .bucket('.cairn-other')
      .create()
      .catch((error: unknown) => error)
    assert.ok(CairnError.is(reserved, 'FORBIDDEN'), String(reserved))
    const invite = await client.invite({ lifetimeMs: 1.5 }).catch((error: unknown) => error)
    assert.match(String(invite), /lifetimeMs: .*int/)
  })
)

inside('an invite expires after seven days, unless another lifetime or none is requested', () =>
  withNode(async ({ client, invite }) => {
    const daysOf = (text: string) =>
      Math.round(((inviteExpiryMs(text) ?? Infinity) - Date.now()) / 86_400_000)
    assert.equal(
      [invite(), await client.invite(), await client.invite({ once: true })].map(daysOf),
      [7, 7, 7]
    )
    assert.is(daysOf(await client.invite({ lifetimeMs: Infinity })), Infinity)
    assert.instance(await client.invite({ lifetimeMs: Number.NaN }).catch((error) => error), RangeError)
  })
)

inside('one changed file among many does not count as a replacement, but different files do', () =>
  withNode(async ({ client }) => {
    const files = (from: number) =>
      Array.from({ length: 100 }, (_, i) => ({ path: `below/${i}`, content: `${from + i}` }))
    const put = async (tree: ReturnType<typeof files>) =>
      (await client.putDir(tree, { ref: { name: 'notes' } })).replaced
    assert.is(await put(files(0)), undefined)
    assert.is(await put([...files(0).slice(1), { path: 'below/0', content: 'new' }]), undefined)
    assert.is((await put(files(1_000)))?.bytes, 192, 'as many bytes as the files had')
  })
)

inside("a backup that overtakes the publication of its own pending state takes it for no other node's", () =>
  withNode(async ({ client }) => {
    const folder = (content: string) => [{ path: 'letter', content: content.repeat(1_000) }]
    const { cid: pendingRoot } = await client.putDir(folder('pending'))
    const overtake = async (name: string, known: { pendingRoot?: typeof pendingRoot }) => {
      await client.putDir(folder('first'), { ref: { name, keep: 0 } })
      const amend = async (metadata: Record<string, string>) => {
        await client.refs.set(name, pendingRoot)
        return metadata
      }
      const ref = { name, keep: 0, backup: true, amend, ...known }
      return (await client.putDir(folder('latest'), { ref })).replaced
    }
    assert.is(await overtake('own', { pendingRoot }), undefined)
    assert.is((await overtake('shared', {}))?.foreign, true)
  })
)

inside('a folder pinned later has the same size as its put', () =>
  withNode(async ({ client }) => {
    const files = [
      { path: 'a.txt', content: 'four' },
      { path: 'below/b.bin', content: new Uint8Array(1_500_000) }
    ]
    const { cid, size } = await client.putDir(files, { name: 'put' })
    assert.is(size, 1_500_004)
    assert.is((await client.pins.add(cid, { name: 'later' })).bytes, size)
  })
)

inside('several nodes in one process form a network and report its events', () =>
  withNode(async (one) => {
    const two = await createNode({ home: ':memory:', join: one.invite() })
    try {
      const stop = new AbortController()
      const events = two.client.events({ types: ['ref'], signal: stop.signal })
      const reported = events.next()
      const { cid } = await one.client.put('from one', { ref: { name: 'shared' } })
      assert.is((await reported).value?.type, 'ref')
      stop.abort()
      assert.is(await (await two.client.get('shared')).text(), 'from one')
      assert.is((await two.client.status(cid)).verdict, 'healthy')
    } finally {
      await two.client.admin.stop()
    }
  })
)

inside.run()
