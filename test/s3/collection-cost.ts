// limit: 400 s
// beside others
// campaign
/** Bucket requests and freeing cost what they change, on a real node whose reference counts are on disk. */
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf, type TreeEntry } from '@cairn/blocks'
import type { CairnNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cost, costOf, excessCost, quiet } from '../../packages/node/test/support/cost.ts'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { eventually, type Nodes, openNodes, shellOf } from '../../packages/node/test/support/nodes.ts'
import {
  keyAt,
  LOAD_OBJECTS,
  loadObjects,
  putAt,
  putObjects
} from '../../packages/node/test/support/objects.ts'
import { scoped } from '../../packages/node/test/support/scope.ts'
import { sampleOf } from '../support/campaign.ts'

const cost = suite('cost of collection')
const OPTIONS = { create: { open: false, replicas: 1 } }

/** Runs an operation that must free exactly this many blocks. */
async function costOfFreeing(net: Nodes, blocks: number, operation: () => Promise<unknown>): Promise<Cost> {
  await quiet(net.nodes)
  const before = net.at(0).stored().blocks
  const work = await costOf(net.nodes, operation)
  assert.is(before - net.at(0).stored().blocks, blocks)
  return work
}

function assertSimilar(small: Cost, large: Cost): void {
  for (const name of ['blocksRead', 'indexRowsWritten'] as const) {
    assert.ok(small[name] > 0 && large[name] <= 1.5 * small[name], `${name}: ${small[name]}, ${large[name]}`)
  }
}

if (sampleOf(false, true))
  cost(
    'a PUT, a DELETE and a page of a listing cost at most 1.5 times as much in a far larger bucket',
    scoped(async (use) => {
      const net = use(await openNodes(1, OPTIONS))
      await net.at(0).buckets.create('b')
      /** A restart empties the caches, and the counts on disk must outlast it. */
      const restart = async (): Promise<CairnNode> => {
        await net.at(0).stop()
        const node = await net.restart(0)
        await node.scrub() // otherwise its first pass could begin at any moment
        return node
      }
      const costsAt = async (stored: number, count: number) => {
        await loadObjects(net.at(0), 'b', stored, count)
        await quiet(net.nodes)
        const key = keyAt(count / 2)
        await restart()
        const page = await costOf(net.nodes, async () => {
          assert.is((await net.at(0).buckets.page('b', { limit: 500, after: key })).entries.length, 500)
        })
        await restart()
        const deletion = await costOfFreeing(net, 1, () => net.at(0).buckets.change('b', [{ key }]))
        await restart()
        const content = Buffer.alloc(4_096, key)
        const write = await costOf(net.nodes, () => putObjects(net.at(0), 'b', { [key]: content }))
        return { page, deletion, write }
      }
      const [small, large] = [await costsAt(0, 2_500), await costsAt(2_500, 25_000)]
      for (const operation of ['page', 'deletion', 'write'] as const) {
        assert.ok(small[operation].blocksRead > 0, operation)
        assert.equal(excessCost(small[operation], large[operation]), [], operation)
      }
      await assertConsistent(net.at(0))
    })
  )

cost(
  'dropping a root costs the same under ten times the files, and removing the name deletes its counts',
  scoped(async (use) => {
    const net = use(await openNodes(1, OPTIONS))
    const { client } = net.at(0)
    const costAt = async (name: string, directories: number): Promise<Cost> => {
      for (const version of [1, 2, 3]) {
        const files = Array.from({ length: 100 * directories }, (_, i): TreeEntry => {
          const content = [Buffer.from(`${name} ${i === 0 ? `version ${version}` : i}`)]
          return { type: 'file', path: [keyAt(Math.floor(i / 100)), keyAt(i)], content }
        })
        await client.putDir(files, { ref: { name, keep: 1 }, digests: [] })
      }
      const { owner } = net.at(0).network
      // A file, its directory and the root.
      return await costOfFreeing(net, 3, () => net.at(0).refs.set(name, { root: 'same', keep: 0 }, owner))
    }
    const [small, large] = [await costAt('small', 3), await costAt('large', 30)]
    assertSimilar(small, large)
    await assertConsistent(net.at(0))
    const tables = () => readdir(join(net.home(0), 'references'))
    assert.is((await tables()).length, 1, 'the small name has none')
    await net.at(0).refs.set('large', { root: undefined }, net.at(0).network.owner)
    await eventually(async () => (await tables()).length === 0, 'no table is left')
  })
)

cost(
  'a collector that returns after another has stood in continues from its outdated counts',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    await net.at(0).buckets.create('b')
    const changes = Array.from({ length: 2 * LOAD_OBJECTS }, (_, i) => putAt(i))
    // The object `twin` shares the block of the first object.
    await net.at(0).buckets.change('b', [...changes, { ...putAt(0), key: 'twin' }])
    await quiet(net.nodes)
    const collector = net.nodes.findIndex((_, i) => existsSync(join(net.home(i), 'references')))
    assert.ok(collector >= 0, 'a node has counts')
    const others = net.nodes.filter((_, i) => i !== collector)
    const [writer] = others as [CairnNode]
    const remove = (i: number) => writer.buckets.change('b', [{ key: keyAt(i) }])
    const isStored = async (i: number) =>
      (await writer.sizes([cidOf(Buffer.from(keyAt(i)))]))[0] !== undefined
    const freed = (i: number) =>
      eventually(async () => {
        await Promise.all(others.map((node) => node.gc({ now: true })))
        return !(await isStored(i))
      }, `object ${i} is freed`)

    await net.at(collector).stop()
    for (const i of [0, 1]) await remove(i)
    await freed(1)
    await net.restart(collector)
    await net.gathered()
    await quiet(net.nodes)
    const before = net.at(collector).counters().indexRowsWritten
    await remove(2)
    await quiet(net.nodes)
    const rows = net.at(collector).counters().indexRowsWritten - before
    assert.ok(rows < LOAD_OBJECTS, `${rows} rows`)
    assert.equal(await Promise.all([0, 1, 2, 3].map(isStored)), [true, false, false, true])
    await assertConsistent(writer)
  })
)

cost(
  'a writer hands its released roots to the collector instead of counting the name again',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const contentOf = (text: string | number) => Buffer.from(`${text}`)
    for (const [i, node] of net.nodes.entries()) {
      for (const version of [`first of ${i}`, `second of ${i}`]) {
        const files = Array.from({ length: 2 * LOAD_OBJECTS }, (_, n): TreeEntry => {
          return {
            type: 'file',
            path: [keyAt(Math.floor(n / 100)), keyAt(n)],
            content: [contentOf(n || version)]
          }
        })
        await node.client.putDir(files, { ref: { name: 'tree', keep: 0 }, digests: [] })
      }
      await shellOf(node).claims.releaseNow('all')
    }
    await quiet(net.nodes)
    assert.is(net.nodes.filter((_, i) => existsSync(join(net.home(i), 'references'))).length, 1)
    assert.equal(await net.at(0).sizes([cidOf(contentOf('first of 2'))]), [undefined])
    await assertConsistent(net.at(0))
  })
)

cost.run()
