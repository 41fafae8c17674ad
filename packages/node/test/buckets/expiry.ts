// limit: 120 s
/** The lifecycle pass on a real node's buckets, with the time passed in. */
import { randomBytes } from 'node:crypto'
import { type BucketSettings, type LifecycleRule, listVersions, type TreeEntry } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ObjectAttributes } from '../../src/api/buckets.ts'
import type { CairnNode } from '../../src/api/node.ts'
import { applyLifecycleRules, type LifecycleDeps } from '../../src/buckets/lifecycle.ts'
import { openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const expiry = suite('lifecycle pass')
const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const YEAR_MS = 365 * DAY_MS

async function* bytesOf(length: number): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(length)
}

/** A bucket with these settings. Times are relative to its creation. */
async function bucketOn(node: CairnNode, settings: BucketSettings, encrypt = false) {
  const { buckets } = node
  await buckets.create('b', { encrypt })
  await buckets.updateSettings('b', () => settings)
  const startMs = Date.now()
  const files = (await buckets.encrypted('b')) ?? node.files
  const put = async (key: string, atMs: number, more: Partial<ObjectAttributes> & { size?: number } = {}) => {
    const { cid, size, bytes } = await files.put(bytesOf(more.size ?? 1), { inline: true })
    const object = { cid, size, etag: '0'.repeat(32), modifiedMs: startMs + atMs, ...more }
    await buckets.change('b', [{ key, object, ...(bytes && { bytes }) }])
  }
  /** Returns the number of deletes. @param clocksMs the earliest and the latest reading */
  const pass = async (clocksMs: number[], more: Partial<LifecycleDeps> = {}, bucketMsMax?: number) => {
    const [earliestMs = 0, latestMs = earliestMs] = clocksMs.map((ms) => startMs + ms)
    const lines: string[] = []
    const deps: LifecycleDeps = {
      buckets,
      names: async () => ['b'],
      agreedTime: async () => ({ earliestMs, latestMs }),
      hasTrustedPeers: () => true,
      usable() {},
      log: (_, text) => void lines.push(text),
      ...more
    }
    await applyLifecycleRules(deps, bucketMsMax)
    assert.match(lines.join(), /^(lifecycle rules expired \d+ [\w ]+: ".*)?$/)
    return Number(/\d+/.exec(lines.join()) ?? 0)
  }
  /** A pass judges at the time of the one before. */
  const judge = async (atMs: number, more: Partial<LifecycleDeps> = {}) =>
    (await pass([atMs], more)) + (await pass([atMs + HOUR_MS], more))
  /** Each version as its key and size, or `x` for a delete marker. */
  const versions = async (): Promise<string> => {
    const all: string[] = []
    for await (const { key, size, deleteMarker } of listVersions(await buckets.snapshot('b')))
      all.push(`${key}:${deleteMarker ? 'x' : size}`)
    return all.join(' ')
  }
  return { put, pass, judge, versions }
}

const rules = (...all: Partial<LifecycleRule>[]): BucketSettings => ({
  lifecycle: all.map((rule, i) => ({ id: `${i}`, enabled: true, ...rule }))
})

function withNode(work: (node: CairnNode) => Promise<void>) {
  return scoped(async (use) => {
    const create = { open: false, replicas: 1 }
    await work(use(await openNodes(1, { create, secrets: [new Uint8Array(randomBytes(32))] })).at(0))
  })
}

expiry(
  'objects of an encrypted bucket expire by prefix, tag, size and age, unless they change meanwhile',
  withNode(async (node) => {
    const settings = rules(
      { prefix: 'log/', expireDays: 3 },
      { tags: { tmp: 'yes' }, largerThan: 1, smallerThan: 3, expireDays: 3 },
      { enabled: false, expireDays: 1 }
    )
    const { put, judge, versions } = await bucketOn(node, settings, true)
    for (const key of ['log/gone', 'log/raced', 'logs']) await put(key, 0)
    for (const size of [1, 2, 3]) await put(`tagged${size}`, 0, { size, tags: { tmp: 'yes' } })
    await put('untagged', 0, { size: 2, tags: { tmp: 'no' } })
    assert.is(await judge(3 * DAY_MS - HOUR_MS), 0)
    const change: LifecycleDeps['buckets']['change'] = async (name, changes) => {
      if (changes[0]?.key === 'log/raced') await put('log/raced', 4 * DAY_MS) // the same bytes
      return await node.buckets.change(name, changes)
    }
    assert.is(await judge(4 * DAY_MS, { buckets: { ...node.buckets, change } }), 2)
    assert.is(await versions(), 'log/raced:1 logs:1 tagged1:1 tagged3:3 untagged:2')
  })
)

expiry(
  'noncurrent versions age from their replacement, locked ones stay, and lone markers go',
  withNode(async (node) => {
    const lifecycle = rules(
      { prefix: 'kept', noncurrentDays: 2, noncurrentKept: 1 },
      { prefix: 'old', noncurrentDays: 2, expireDeleteMarkers: true },
      { prefix: 'old/current', expireDays: 1 }
    )
    const { put, judge, versions } = await bucketOn(node, {
      ...lifecycle,
      versioning: 'enabled',
      objectLock: {}
    })
    for (const size of [1, 2, 3]) await put('kept', 0, { size })
    await put('old/current', 0)
    await put('old/held', 0, { legalHold: true })
    await node.buckets.change('b', [{ key: 'old/held' }])
    await put('old/late', 0)
    await put('old/late', 9 * DAY_MS, { size: 2 })
    await judge(4 * DAY_MS)
    const staying = 'old/held:x old/held:1 old/late:2 old/late:1'
    assert.is(await versions(), `kept:3 kept:2 old/current:x old/current:1 ${staying}`)
    await judge(8 * DAY_MS)
    await judge(9 * DAY_MS)
    assert.is(await versions(), `kept:3 kept:2 ${staying}`)
  })
)

expiry(
  'neither a fast clock at a pass nor a slow one at a write expires anything early',
  withNode(async (node) => {
    const { put, pass, judge, versions } = await bucketOn(node, rules({ expireDays: 3 }))
    await put('a', 0)
    const alone = { hasTrustedPeers: () => false }
    for (const hours of [1, 2, 3]) await pass([hours * HOUR_MS, YEAR_MS]) // one of two nodes
    for (const hours of [4, 5, 6]) await pass([YEAR_MS + hours * HOUR_MS], alone)
    await judge(2 * DAY_MS)
    await pass([-YEAR_MS, 2 * DAY_MS + 2 * HOUR_MS])
    await put('b', -YEAR_MS)
    assert.is(await versions(), 'a:1 b:1')
    await judge(4 * DAY_MS)
    assert.is(await versions(), 'b:1')
    await judge(7 * DAY_MS)
    assert.is(await versions(), '')
    await node.buckets.remove('b')
  })
)

expiry(
  'of two simultaneous passes one runs, and the next continues where it ran out of time',
  withNode(async (node) => {
    const { pass, put } = await bucketOn(node, rules({ tags: { tmp: '' }, expireDays: 1 }))
    assert.is((await node.buckets.knownPlain?.('b'))?.hasLifecycle, true, 'the ref has the mark')
    for (const key of ['a', 'z']) await put(key, 0, { tags: { tmp: '' } })
    const { tags: _, ...object } = (await node.buckets.get('b', 'a'))!
    await node.buckets.change(
      'b',
      Array.from({ length: 1_200 }, (_, i) => ({ key: `m${i}`, object }))
    )
    await pass([3 * DAY_MS])
    const deleted: string[] = []
    const change: LifecycleDeps['buckets']['change'] = (name, changes) => {
      deleted.push(...changes.flatMap(({ key, object }) => (object === undefined ? key : [])))
      return node.buckets.change(name, changes)
    }
    const passOnePage = (atMs: number) => pass([atMs], { buckets: { ...node.buckets, change } }, 0)
    await Promise.all([passOnePage(4 * DAY_MS), passOnePage(4 * DAY_MS)])
    await passOnePage(4 * DAY_MS + 60_000)
    assert.equal(deleted, ['a'])
    await passOnePage(4 * DAY_MS + HOUR_MS)
    assert.equal(deleted, ['a', 'z'])
  })
)

expiry(
  'a pass lists no keys while none is due, and only those near one that is',
  withNode(async (node) => {
    const { judge, put } = await bucketOn(node, rules({ tags: { tmp: '' }, expireDays: 3 }))
    await put('z', 0, { tags: { tmp: '' } })
    const { tags: _, ...object } = (await node.buckets.get('b', 'z'))!
    await node.buckets.change(
      'b',
      Array.from({ length: 500 }, (_, i) => ({ key: `m${i}`, object }))
    )
    let listed = 0
    const snapshot: LifecycleDeps['buckets']['snapshot'] = async (name) => {
      const bucket = await node.buckets.snapshot(name)
      const page: typeof bucket.page = async (options) => {
        const found = await bucket.page(options)
        listed += found.entries.length
        return found
      }
      return { ...bucket, page }
    }
    const counting = { buckets: { ...node.buckets, snapshot } }
    assert.equal([await judge(DAY_MS, counting), listed], [0, 0])
    assert.equal([await judge(5 * DAY_MS, counting), listed], [1, 1])
  })
)

expiry(
  'the files of a directory age from the time it was stored, whatever their mtime',
  withNode(async (node) => {
    const attributes = { mtime: { seconds: Date.parse('2020-01-01') / 1_000, nanoseconds: 0 } }
    const files: TreeEntry[] = [
      { type: 'directory', path: [] },
      { type: 'file', path: ['old'], content: [Uint8Array.of(1)], attributes },
      { type: 'file', path: ['undated'], content: [Uint8Array.of(2)] }
    ]
    const { cid } = await node.client.putDir(files, { ref: { name: 'b' } })
    for (const source of ['put', 'ref set']) {
      if (source === 'ref set')
        await node.client.refs.set('b', cid, { metadata: { put: 'another-root 1 1' } })
      const { judge, versions } = await bucketOn(node, rules({ expireDays: 3 }))
      assert.is((await node.buckets.get('b', 'old'))?.modifiedMs, Date.parse('2020-01-01'))
      await judge(2 * DAY_MS)
      assert.is(await versions(), 'old:1 undated:1', source)
      assert.is(await judge(4 * DAY_MS), 2, source)
    }
  })
)

expiry(
  'before the first pass, no writer dates an object before the rules',
  withNode(async (node) => {
    const beforeMs = Date.now()
    const { put } = await bucketOn(node, rules({ expireDays: 3 }), true)
    await put('through the node', -YEAR_MS)
    const { now } = Date
    Date.now = () => now() - YEAR_MS
    await node.client
      .bucket('b')
      .put('built by the client', 'x')
      .finally(() => {
        Date.now = now
      })
    for (const key of ['through the node', 'built by the client'])
      assert.ok(((await node.buckets.get('b', key))?.modifiedMs ?? 0) >= beforeMs, key)
  })
)

expiry(
  'a pass reports the keys that it deleted, also if it fails afterwards',
  withNode(async (node) => {
    const { put, pass } = await bucketOn(node, rules({ expireDays: 1 }))
    for (const key of ['a', 'b']) await put(key, 0)
    await pass([3 * DAY_MS])
    const lines: string[] = []
    const change: LifecycleDeps['buckets']['change'] = async (name, changes) => {
      if (changes[0]?.key === 'b') throw new CairnError('TOO_FEW_REPLICAS', 'no quorum')
      return await node.buckets.change(name, changes)
    }
    await pass([4 * DAY_MS], {
      buckets: { ...node.buckets, change },
      log: (_, text) => void lines.push(text)
    })
    assert.equal(lines, [
      'cannot apply the lifecycle rules of b: no quorum',
      'lifecycle rules expired 1 objects or versions in b: "a"'
    ])
  })
)

expiry.run()
