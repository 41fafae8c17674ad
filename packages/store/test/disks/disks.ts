/** Disks that are added, lost, filled and replaced, with folders in place of file systems. */
// limit: 120 s
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sum } from '../../src/disks/router.ts'
import { failure } from '../conformance/samples.ts'
import { CAPACITY_BYTES, damage, entry } from '../scratch.ts'
import { contentOf, expectStates, fill, follow, withRig } from './rig.ts'

const several = suite('disks')

const blocksIn = (view: Map<string, { blocks: number }>): number => sum([...view.values()], 'blocks')
const more = (from: number, size = 100) => Array.from({ length: 30 }, (_, i) => entry(from + i, size))

several('a node with only its data directory has no layout, and keeps its blocks when disks are given', () =>
  withRig(async (rig) => {
    let disks = await rig.start()
    const keys = await fill(disks.store)
    const before = await contentOf(disks.store, keys)
    await failure(disks.drain(rig.path('home')), 'BAD_CONFIG')
    await rig.stop()
    assert.is(rig.saved, undefined)
    disks = await rig.start(['a'])
    assert.is(disks.store.usage().capacity, 2 * CAPACITY_BYTES)
    await disks.drain(rig.path('home'))
    await disks.moved()
    assert.equal(await readdir(rig.path('home')), [])
    disks = await rig.start(['home'])
    expectStates(disks, ['drained', 'ok'])
    assert.match(rig.notes.join(), 'was drained and is not used')
    assert.equal(await contentOf(disks.store, keys), before)
    assert.equal(rig.errors, [])
  })
)

several('a new disk that is larger than its free space is accepted with a warning', () =>
  withRig(async (rig) => {
    const disks = await rig.start(['a'])
    await mkdir(rig.path('b'), { recursive: true })
    const added = await disks.add({ path: rig.path('b'), capacity: 2 ** 52 })
    assert.is(added.state, 'ok')
    assert.match(added.problem ?? '', /free, less than its size/)
  })
)

several('a move keeps the age of tombstones, and lists unclaimed blocks once', () =>
  withRig(async (rig) => {
    const disks = await rig.start(['a', 'b'])
    await fill(disks.store)
    await follow(disks.store)
    const requested = { collected: false, fromSlot: 0, limit: 100 }
    await disks.drain(rig.path('a'))
    await disks.moved()
    await follow(disks.store)
    const { blocks, version = 0 } = await disks.store.ended(requested)
    assert.equal(
      blocks.map(({ forMs }) => forMs >= 3_600_000),
      Array(10).fill(true)
    )
    assert.is(disks.store.endedTotal().blocks, 10)
    assert.equal((await disks.store.ended({ ...requested, since: version })).blocks, [])
  })
)

several(
  'an unmounted disk costs only its own blocks, is never written to, and is merged when it is back',
  () =>
    withRig(async (rig) => {
      let disks = await rig.start(['a', 'b', 'c'])
      const first = more(1)
      await disks.store.put(first)
      const view = await follow(disks.store)
      const lost = rig.storeOn('b').usage().blocks
      assert.ok(lost > 0)
      await rig.unmount('b')
      await disks.store.put(more(101)) // this write finds out
      expectStates(disks, ['ok', 'missing', 'ok'])
      assert.match(rig.errors.join(), `${rig.path('b')} is not mounted`)
      assert.is(disks.store.usage().capacity, 2 * CAPACITY_BYTES)
      assert.is(blocksIn(await follow(disks.store, view)), 60 - lost)

      disks = await rig.start(['a', 'b', 'c'])
      await disks.store.put(more(201))
      await disks.check()
      expectStates(disks, ['ok', 'missing', 'ok'])
      await failure(disks.drain(rig.path('b')), 'BAD_CONFIG')
      assert.equal(await readdir(rig.path('b')), [])

      await rig.mount('b')
      const checked = Promise.withResolvers<void>()
      rig.step = async (name) => (name.endsWith('put') ? checked.promise : undefined)
      await disks.check()
      const early = await disks.store.getMany(first.map(({ key }) => key)).finally(checked.resolve)
      assert.equal(
        early,
        first.map(({ bytes }) => bytes),
        'its blocks are served before they are merged'
      )
      await disks.moved()
      assert.is(blocksIn(await follow(disks.store)), 90)
      assert.is(disks.store.usage().blocks, 90)
      assert.ok(rig.storeOn('b').usage().blocks > lost, 'it has its share of the newer blocks')
    })
)

several('without any disk the store is empty and read-only, until one is replaced', () =>
  withRig(async (rig) => {
    const disks = await rig.start(['a'])
    await disks.store.put(more(1))
    const view = await follow(disks.store)
    await rig.unmount('a')
    await disks.check()
    assert.is((await follow(disks.store, view)).size, 0)
    assert.is(await disks.store.get(entry(1).key), undefined)
    assert.is(disks.store.usage().readOnly, true)
    await failure(disks.store.put(more(1)), 'READ_ONLY')
    await disks.add(rig.spec('a'))
    await disks.store.put(more(1))
    expectStates(disks, ['ok'])
    assert.is((await follow(disks.store, view)).size, 30)
  })
)

several('a disk that rejects writes is emptied onto the others, and then counts as failed', () =>
  withRig(async (rig) => {
    const disks = await rig.start(['a', 'b'])
    const keys = await fill(disks.store)
    const before = await contentOf(disks.store, keys)
    const dying = rig.storeOn('a')
    const usage = dying.usage()
    dying.usage = () => ({ ...usage, readOnly: true })
    dying.put = () => Promise.reject(new CairnError('READ_ONLY', 'the disk failed'))
    await disks.store.put(more(101))
    await disks.moved()
    expectStates(disks, ['failed', 'ok'])
    assert.equal(await contentOf(disks.store, keys), before)
    assert.is(disks.store.usage().blocks, 80)
    assert.is((await disks.drain(rig.path('a'), { force: true })).state, 'drained')
  })
)

several('a block that is corrupt on one disk does not replace an intact copy on another', () =>
  withRig(async (rig) => {
    const disks = await rig.start(['a', 'b'])
    const blocks = more(1)
    for (const name of ['a', 'b']) await rig.storeOn(name).put(blocks)
    for (const { key } of blocks) await damage(join(rig.path('b'), 'store'), key)
    await disks.drain(rig.path('a'))
    await disks.moved()
    assert.equal(
      await disks.store.getMany(blocks.map(({ key }) => key)),
      blocks.map(({ bytes }) => bytes)
    )
  })
)

several('the blocks are found again after the layout is lost, or restored from before a move', () =>
  withRig(async (rig) => {
    let disks = await rig.start(['a', 'b'])
    const keys = await fill(disks.store)
    const before = await contentOf(disks.store, keys)
    const { owners } = JSON.parse(String(rig.saved))
    await rig.stop()
    rig.saved = undefined
    disks = await rig.start(['b', 'a'])
    await disks.moved()
    assert.equal(await contentOf(disks.store, keys), before)
    await rig.stop()
    rig.saved = JSON.stringify({
      ...JSON.parse(String(rig.saved)),
      owners: Buffer.from(owners, 'base64').reverse().toString('base64')
    })
    disks = await rig.start()
    await follow(disks.store)
    await disks.moved()
    assert.equal(await contentOf(disks.store, keys), before)
  })
)

several('indexes move to another folder and back, and a missing folder stops the start', () =>
  withRig(async (rig) => {
    let disks = await rig.start()
    const keys = await fill(disks.store)
    const before = await contentOf(disks.store, keys)
    const hasIndex = async (): Promise<boolean> =>
      (await readdir(join(rig.path('home'), 'store'))).includes('index')
    await rig.start([], { indexDir: rig.path('ssd') })
    disks = await rig.start()
    assert.equal([await hasIndex(), (await readdir(rig.path('ssd'))).length], [false, 1])
    assert.equal(await contentOf(disks.store, keys), before)
    await rig.stop()
    await rm(rig.path('ssd'), { recursive: true })
    await failure(rig.start(), 'BAD_CONFIG')
    disks = await rig.start([], { indexDir: false })
    assert.is(await hasIndex(), true)
    assert.equal(await contentOf(disks.store, keys), before)
  })
)

several('a folder that is unfit is refused, and left as it was', () =>
  withRig(async (rig) => {
    await rig.start(['a'], { node: 'another' })
    await rig.stop()
    rig.saved = undefined
    const disks = await rig.start(['b'])
    await mkdir(join(rig.path('c'), 'store'))
    await writeFile(join(rig.path('c'), 'store', 'shop.txt'), '')
    const refusals = {
      a: 'belongs to another node',
      c: 'exists and is not a disk of this node',
      nowhere: 'there is no folder',
      'b/store/index': 'inside the store'
    }
    for (const [name, why] of Object.entries(refusals)) {
      assert.match((await failure(disks.add(rig.spec(name)), 'BAD_CONFIG')).message, why)
    }
    assert.match((await failure(disks.add(rig.spec('ssd', 1000)), 'BAD_CONFIG')).message, 'too small')
    assert.equal(await readdir(rig.path('ssd')), [])
    await failure(disks.drain(rig.path('c')), 'NOT_FOUND')
    expectStates(disks, ['ok'])
  })
)

several.run()
