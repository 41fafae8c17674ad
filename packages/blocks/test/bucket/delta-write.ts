// limit: 180 s
import { decode, encode } from '@ipld/dag-pb'
import * as fc from 'fast-check'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { applyChanges, emptyBucket, type ObjectChange } from '../../src/bucket/change.ts'
import { decodeDelta, isDeltaBlock } from '../../src/bucket/delta-block.ts'
import { type WriteOptions, writeBucket } from '../../src/bucket/delta-write.ts'
import { differingKeys } from '../../src/bucket/diff.ts'
import { compareKeys, HIDDEN } from '../../src/bucket/keys.ts'
import { openLayers } from '../../src/bucket/layers.ts'
import { getObject } from '../../src/bucket/lookup.ts'
import { MERGE_LIMITS, type MergeLimits } from '../../src/bucket/merge-plan.ts'
import { decodeTreeNode } from '../../src/bucket/node.ts'
import { type PageOptions, pageOf } from '../../src/bucket/read.ts'
import { Fields } from '../../src/dag/dag-pb.ts'
import { encodeBucketPart } from '../../src/dag/unixfs.ts'
import { cidOf, dagBlocks, readDirectory, resolvePath } from '../../src/index.ts'
import { Blocks, listed, rejects } from '../support/dag.ts'

const deltas = suite('bucket deltas')

/** So small that a few dozen commits go through every merge and several folds. */
const TINY: MergeLimits = {
  logs: 3,
  logBytes: 1_500,
  leafBytes: 300,
  fanout: 2,
  runBytes: 3_000,
  foldCountMin: 20,
  foldCountMax: 60,
  foldRuns: 5,
  foldRemovals: 30,
  stepLeaves: 1,
  stepCount: 4
}
const FOLDERS = ['a/', 'a/b/', 'a-', 'c%', '\uffff/', '😀/', `${HIDDEN}v/`]
const keyAt = (n: number) => `${FOLDERS[n % FOLDERS.length]}${n}`
const put = (key: string, n: number): ObjectChange => {
  const cid = cidOf(new TextEncoder().encode(`${n}`))
  return { key, object: { cid, size: n, etag: '0'.repeat(32), modifiedMs: n } }
}
const filled = (count: number) => Array.from({ length: count }, (_, n) => put(keyAt(n), n))

/** A bucket, and a map as its model. Only the blocks below the current root can be read. */
class Modelled {
  blocks = new Blocks()
  root = this.blocks.add(emptyBucket())
  readonly model = new Map<string, ObjectChange>()
  readonly limits: MergeLimits

  constructor(limits = TINY) {
    this.limits = limits
  }

  async write(changes: readonly ObjectChange[], limiter: WriteOptions['pace']) {
    const written = await writeBucket(this.root, changes, this.blocks.get, {
      pace: limiter,
      limits: this.limits
    })
    for (const block of written.blocks) this.blocks.add(block)
    this.root = written.root
    for (const change of changes) {
      if (change.object === undefined) this.model.delete(change.key)
      else this.model.set(change.key, change)
    }
    return written
  }

  /** Drops what a generic traversal does not reach, as garbage collection does. Returns what it reaches. */
  async collect(): Promise<Set<string>> {
    const reached = await listed(dagBlocks(this.root, this.blocks.get, { unread: true }))
    this.blocks = new Blocks()
    for (const block of reached) this.blocks.add(block)
    return new Set(reached.map(({ cid }) => `${cid}`))
  }

  async top() {
    return { cid: this.root, bytes: await this.blocks.get(this.root) }
  }

  async canonical(): Promise<CID> {
    const empty = emptyBucket()
    return (await applyChanges(empty.cid, [...this.model.values()], async () => empty.bytes)).root
  }

  async checkPage(options: PageOptions): Promise<void> {
    const { prefix = '', delimiter, after = '', limit } = options
    const isListed = (key: string) => key.startsWith(prefix) && (prefix !== '' || !key.startsWith(HIDDEN))
    const rows = [...this.model.values()]
      .filter(({ key }) => isListed(key))
      .sort((a, b) => compareKeys(a.key, b.key))
      .flatMap(({ key, object }) => {
        const end = delimiter === undefined ? -1 : key.indexOf(delimiter, prefix.length)
        const name = end < 0 ? key : key.slice(0, end + 1)
        return compareKeys(name, after) <= 0 ? [] : [end < 0 ? `${key} ${object?.size}` : name]
      })
    const expected = [...new Set(rows)]
    const { entries, more } = await pageOf(this.root, this.blocks.get, options)
    const found = entries.map((one) => ('prefix' in one ? one.prefix : `${one.key} ${one.size}`))
    assert.equal({ found, more }, { found: expected.slice(0, limit), more: expected.length > limit })
  }
}

const anyKey = fc.nat(250).map(keyAt)
const anyCommit = fc.record({
  changes: fc.array(
    fc.tuple(anyKey, fc.nat(999)).map(([key, n]) => (n % 3 === 0 ? { key } : put(key, n))),
    { maxLength: 25, size: 'medium' }
  ),
  pace: fc.nat(9).map((n) => (n === 5 ? ('fold' as const) : ('defer' as const))),
  probe: anyKey,
  page: fc.record(
    {
      prefix: fc.constantFrom('', 'a', 'a/', HIDDEN),
      delimiter: fc.constant('/'),
      after: fc.oneof(anyKey, fc.constant('a/')),
      limit: fc.integer({ min: 1, max: 300 })
    },
    { requiredKeys: ['limit'] }
  )
})

deltas('every root reads like a map, retains its files, and folds into the canonical tree', async () => {
  const seen = { indexes: 0, midFold: 0, folds: 0 }
  await fc.assert(
    fc.asyncProperty(fc.array(anyCommit, { minLength: 40, maxLength: 60 }), async (commits) => {
      const bucket = new Modelled()
      await bucket.write(filled(150), 'fold')
      for (const { changes, pace, probe, page } of commits) {
        const { blocks, hasFolded } = await bucket.write(changes, pace)
        const reached = await bucket.collect()
        for (const { cid } of blocks) assert.ok(reached.has(`${cid}`), 'a stray block would never be freed')
        for (const { object } of bucket.model.values()) assert.ok(reached.has(`${object?.cid}`))
        for (const key of [probe, ...changes.map((change) => change.key)]) {
          const found = await getObject(bucket.root, key, bucket.blocks.get)
          assert.is(found?.size, bucket.model.get(key)?.object?.size, key)
        }
        await bucket.checkPage(page)
        const kinds = blocks.filter(isDeltaBlock).map(({ cid, bytes }) => decodeDelta(cid, bytes))
        if (kinds.some(({ kind }) => kind === 'index')) seen.indexes++
        if (kinds.some(({ folding = 0 }) => folding > 0)) seen.midFold++
        if (hasFolded && pace === 'defer') seen.folds++
      }
      while (isDeltaBlock(await bucket.top())) await bucket.write([], 'fold')
      assert.is(`${bucket.root}`, `${await bucket.canonical()}`)
    }),
    { seed: 1, numRuns: 6 }
  )
  assert.ok(Math.min(...Object.values(seen)) > 5, JSON.stringify(seen))
})

deltas('the comparison of any two roots finds every key that differs', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(anyCommit, { minLength: 40, maxLength: 60 }), async (commits) => {
      const bucket = new Modelled()
      const states = [{ root: bucket.root, model: new Map(bucket.model) }]
      await bucket.write(filled(150), 'fold')
      for (const { changes, pace, page } of commits) {
        await bucket.write(changes, pace)
        const { prefix = '', limit } = page
        const isListed = (key: string) => key.startsWith(prefix) && (prefix !== '' || !key.startsWith(HIDDEN))
        for (const { root, model } of [
          ...states.slice(-1),
          ...states.slice(limit % states.length).slice(0, 1)
        ]) {
          const found = (await differingKeys([root, bucket.root], prefix, bucket.blocks.get)) ?? []
          const missed = [...model.keys(), ...bucket.model.keys()]
            .filter((key) => model.get(key)?.object?.size !== bucket.model.get(key)?.object?.size)
            .filter((key) => isListed(key) && !found.includes(key))
          assert.equal([missed, found.filter((key) => !isListed(key))], [[], []])
        }
        states.push({ root: bucket.root, model: new Map(bucket.model) })
      }
    }),
    { seed: 1, numRuns: 3 }
  )
})

deltas('the comparison of two trees reads only the paths to what differs', async () => {
  const bucket = new Modelled(MERGE_LIMITS)
  await bucket.write(filled(5_000), 'fold')
  const before = bucket.root
  await bucket.write([put(keyAt(700), 1)], 'fold')
  const read = new Set<string>()
  const get = (cid: CID) => {
    read.add(`${cid}`)
    return bucket.blocks.get(cid)
  }
  assert.equal(await differingKeys([before, bucket.root], '', get), [keyAt(700)])
  assert.is(read.size, 2 * (decodeTreeNode(bucket.root, await get(bucket.root)).level + 1))
})

deltas('a fold ends although every commit brings changes', async () => {
  const bucket = new Modelled()
  await bucket.write(filled(150), 'fold')
  let n = 150
  const twenty = () => Array.from({ length: 20 }, () => put(keyAt(n), n++))
  for (let i = 0; i < 30; i++) await bucket.write(twenty(), 'defer')
  for (let commits = 0; isDeltaBlock(await bucket.top()); commits++) {
    assert.ok(commits < 20)
    await bucket.write(twenty(), 'fold')
  }
  assert.is(`${bucket.root}`, `${await bucket.canonical()}`)
})

deltas(
  'random writes cost a tenth of a block each, and a lookup reads no leaf of a run in vain',
  async () => {
    const bucket = new Modelled(MERGE_LIMITS)
    await bucket.write(filled(3_000), 'fold')
    const counts: number[] = []
    for (let commit = 0; commit < 100; commit++) {
      const changes = Array.from({ length: 32 }, (_, i) =>
        put(keyAt(((32 * commit + i) * 7_919) % 10_007), i)
      )
      counts.push((await bucket.write(changes, 'defer')).blocks.length)
    }
    assert.ok(counts.filter((count) => count === 1).length > 80, `${counts}`)
    assert.ok(counts.reduce((sum, count) => sum + count) < 320, `${counts}`)
    const { manifest } = await openLayers(await bucket.top(), bucket.blocks.get)
    assert.ok(manifest !== undefined && manifest.entries.length < 8)
    bucket.blocks.requested.length = 0
    for (let n = 0; n < 100; n++) await getObject(bucket.root, `${keyAt(n)} absent`, bucket.blocks.get)
    const read = await listed(dagBlocks(bucket.root, bucket.blocks.get, { unread: true }))
    const leaves = read.filter((one) => isDeltaBlock(one) && decodeDelta(one.cid, one.bytes).kind === 'leaf')
    const lookups = bucket.blocks.requested.slice(0, -read.filter(({ bytes }) => bytes.length > 0).length)
    assert.ok(leaves.length > 10)
    assert.ok(lookups.filter((cid) => leaves.some((leaf) => leaf.cid.equals(cid))).length < 5)
  }
)

async function withDeltas(): Promise<Modelled> {
  const bucket = new Modelled()
  await bucket.write(filled(150), 'fold')
  for (let n = 0; n < 4; n++) await bucket.write([put(`new/${n}`, n), put(`${n}`, n)], 'defer')
  return bucket
}

deltas('a commit of many adjacent keys folds scattered ones in steps of few leaves', async () => {
  const bucket = new Modelled({ ...MERGE_LIMITS, logs: 1, stepLeaves: 4 })
  const all = filled(10_000).sort((a, b) => compareKeys(a.key, b.key))
  await bucket.write(all, 'fold')
  const scattered = all.filter((_, i) => i % 45 === 0).map(({ key }) => put(key, 1))
  await bucket.write(scattered, 'defer')
  let changes: ObjectChange[] = all.slice(-500).map(({ key }) => ({ key }))
  for (let hasFolded = false; !hasFolded; changes = []) {
    const written = await bucket.write(changes, 'fold')
    assert.ok(written.blocks.length < 70, `${written.blocks.length} blocks in one commit`)
    hasFolded = written.hasFolded
  }
  assert.is(`${bucket.root}`, `${await bucket.canonical()}`)
})

deltas('directory readers see the deltas', async () => {
  const { root, blocks, model } = await withDeltas()
  const folder = await resolvePath(root, ['new'], blocks.get)
  const names = (await listed(readDirectory(folder, blocks.get))).map(({ name }) => name)
  assert.equal(names, ['0', '1', '2', '3'])
  assert.is(`${await resolvePath(root, ['new', '3'], blocks.get)}`, `${model.get('new/3')?.object?.cid}`)
})

deltas('delta blocks are canonical dag-pb, and a reader of trees refuses them', async () => {
  const { root, blocks } = await withDeltas()
  const found = (await listed(dagBlocks(root, blocks.get, { unread: true }))).filter(isDeltaBlock)
  const kinds = new Set(found.map(({ cid, bytes }) => decodeDelta(cid, bytes).kind))
  assert.equal([...kinds].sort(), ['index', 'leaf', 'log', 'manifest'])
  for (const { cid, bytes } of found) {
    assert.equal(encode(decode(bytes)), bytes)
    assert.throws(() => decodeTreeNode(cid, bytes), /invalid level/)
  }
})

deltas('a newer format is refused, and a damaged block is an error of the DAG', async () => {
  const { root, blocks } = await withDeltas()
  const add = (bytes: Uint8Array) => blocks.add({ cid: cidOf(bytes, { codec: 'dag-pb' }), bytes })
  const newer = add(encodeBucketPart([], new Fields().varint(4, 3).end()))
  await rejects(() => getObject(newer, 'a', blocks.get), 'BAD_DAG', /newer format 3/)
  const good = await blocks.get(root)
  for (let at = 0; at < good.length; at++) {
    const damaged = add(good.map((byte, i) => (i === at ? byte ^ (1 << (at % 8)) : byte)))
    await pageOf(damaged, blocks.get, { prefix: 'new/', limit: 10 }).catch((error) =>
      assert.match(error.code, /^(BAD_DAG|BAD_CID|NO_PROVIDER)$/)
    )
  }
})

deltas.run()
