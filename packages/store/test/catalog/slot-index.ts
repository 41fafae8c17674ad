/** The incremental sums and secondary keys, against a recomputation from the rows, and their cost. */
// limit: 180 s
import { deepStrictEqual } from 'node:assert'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { mock } from 'node:test'
import { type BlockKey, CairnError, isUnclaimed, pick, SLOTS, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Catalog } from '../../src/catalog/catalog.ts'
import { RUN_ROWS } from '../../src/catalog/index-scans.ts'
import { type SlotSummary, SPENT_LEAST, type Store } from '../../src/contract/store.ts'
import { createStoreCounters, type StoreCounters } from '../../src/segments/counters.ts'
import {
  MIRRORS,
  ONE,
  type Sample,
  sameSlot,
  sampleBlock,
  sampleClaim,
  TOMBSTONE,
  TWO
} from '../conformance/samples.ts'
import { follow, withRig } from '../disks/rig.ts'
import { inScratch, withStore } from '../scratch.ts'
import { editIndex, headsIn, keyIn, sumsOf } from '../slots.ts'
import { memoryStore } from '../support/memory-store.ts'

const SUM = { scheme: 'sum', secret: 'first' } as const
const test = suite('slot index')

async function listed(store: Store, collected: boolean) {
  const [blocks, spent]: [BlockKey[], BlockKey[]] = [[], []]
  for (let fromSlot: number | undefined = 0; fromSlot !== undefined;) {
    const page = await store.ended({ collected, fromSlot, limit: 500, spentAfterMs: 0 })
    blocks.push(...page.blocks.map(({ key }) => key))
    spent.push(...page.spent.map(({ key }) => key))
    fromSlot = page.next
  }
  return { blocks: blocks.sort(), spent: spent.sort() }
}

/** Compares everything that is derived with the rows of these keys. */
async function check(
  store: Store,
  keys: readonly BlockKey[],
  view = new Map<string, SlotSummary>(),
  secret: string = SUM.secret
) {
  const heads = await headsIn(store, keys)
  deepStrictEqual(await follow(store, view, { scheme: 'sum', secret }), sumsOf(heads, secret))
  const sorted = (some: readonly { key: BlockKey }[]) => some.map(({ key }) => key).sort()
  const unclaimed = heads.filter(({ claims, mirrored }) => isUnclaimed(claims) && !mirrored)
  const bytes = unclaimed.reduce((sum, { size }) => sum + size, 0)
  assert.equal(store.endedTotal(), { blocks: unclaimed.length, bytes })
  assert.equal((await listed(store, false)).blocks, sorted(unclaimed))
  const collected = (await store.knownHeads(keys)).flatMap((one) => (one?.held === false ? [one] : []))
  const spent = heads.filter(
    ({ claims }) => !isUnclaimed(claims) && claims.filter(({ live }) => !live).length >= SPENT_LEAST
  )
  assert.equal(await listed(store, true), { blocks: sorted(collected), spent: sorted(spent) })
}

const BLOCKS = [...sameSlot(5), ...[2, 3, 4, 5, 6, 7].map((seed) => sampleBlock(seed))]
const KEYS = BLOCKS.map(({ key }) => key)
const SPENT = Array.from({ length: SPENT_LEAST }, (_, i) => sampleClaim(`${16 + i}`, { live: false }))

async function randomOperation(store: Store, random: () => number, sequence: number): Promise<void> {
  const block = BLOCKS[pick(random, BLOCKS.length)] as (typeof BLOCKS)[0]
  const { key } = block
  const claims = (await store.knownHeads([key]))[0]?.claims ?? []
  const claim = { ...(random() < 0.7 ? ONE : TWO), sequence }
  const operations = [
    () => store.put([{ ...block, claims: [claim] }]),
    () => store.put([{ ...block, claims: [claim] }]),
    () => store.put([{ key, claims: [ONE, TWO].map((one) => ({ ...one, sequence, live: false })) }]),
    () => store.put([{ key, claims: [{ ...claim, live: false }] }]),
    () => store.put([{ ...block, claims: random() < 0.5 ? SPENT : [{ ...MIRRORS, sequence }] }]),
    () => store.unmirror([{ key, claim: { ...MIRRORS, sequence, live: false } }]),
    () => store.collect([{ key, claims }]),
    () => store.forget([{ key, claims: claims.filter(({ live }) => !live) }]),
    () => (random() < 0.5 ? store.delete([key]) : store.letGo([{ key, claims }]))
  ]
  await operations[pick(random, operations.length)]?.()
}

/** Runs rounds of concurrent operations, which share index batches, and checks the store after each. */
async function exercise(
  store: Store,
  seed: number,
  rounds: number,
  secret: string = SUM.secret
): Promise<void> {
  const [random, view] = [seeded(seed), new Map<string, SlotSummary>()]
  for (let round = 0; round < rounds; round++) {
    await Promise.all(Array.from({ length: 8 }, () => randomOperation(store, random, 100 * seed + round)))
    if (round % 7 === 3) await follow(store, view, { scheme: 'sorted', secret })
    await check(store, KEYS, view, secret)
  }
}

test('random operations keep it exact, across a restart, a replay, a rebuild and a new secret', () =>
  inScratch(async (root) => {
    const [directory, crashed] = [join(root, 'store'), join(root, 'crashed')]
    await withStore({ directory }, (store) => exercise(store, 1, 12))
    await cp(join(directory, 'index'), join(crashed, 'index'), { recursive: true })
    await withStore({ directory }, (store) => exercise(store, 2, 12))
    // The index of the copy has lost its last batches.
    await cp(directory, crashed, { recursive: true, filter: (path) => !path.endsWith('index') })
    await withStore({ directory: crashed }, (store) => check(store, KEYS))
    await withStore({ directory }, async (store) => {
      await store.compactNow()
      await exercise(store, 3, 8, 'second')
    })
    await withStore({ directory, rebuild: true }, (store) => exercise(store, 4, 4))
  }))

test('the memory store has the same sums', () => exercise(memoryStore({ capacity: 2 ** 24 }), 1, 30))

test('it stays exact on several disks, when slots move between them', () =>
  withRig(async (rig) => {
    let disks = await rig.start(['a', 'b'])
    await exercise(disks.store, 1, 8)
    disks = await rig.start()
    const view = await follow(disks.store, undefined, SUM)
    for (const move of [() => disks.add(rig.spec('c')), () => disks.drain(rig.path('a'))]) {
      await move()
      await disks.moved()
      await check(disks.store, KEYS, view)
    }
  }))

const entriesOf = (blocks: readonly Sample[], claim = ONE) =>
  blocks.map((one) => ({ ...one, claims: [claim] }))
const tombstonesOf = (blocks: readonly Sample[]) => blocks.map(({ key }) => ({ key, claims: [TOMBSTONE] }))

/** Leaves the index as 0.2.0 does after deleting a block: with its own version, and outdated sums. */
function deleteAsOlder(directory: string, key: BlockKey): Promise<void> {
  return editIndex(directory, async (level) => {
    const state = JSON.parse(String(await level.get(Buffer.from('mstate'))))
    await level.put(Buffer.from('mstate'), Buffer.from(JSON.stringify({ ...state, summaries: 1 })))
    await level.del(Buffer.from(`6b${key}`, 'hex'))
  })
}

test('a store of 0.2.0 is converted while it is written, and resumes after an interruption at any step', () =>
  inScratch(async (directory) => {
    const blocks = Array.from({ length: 2_200 }, (_, i) => sampleBlock(i + 2, 16))
    const keys = [...blocks, ...sameSlot(5)].map(({ key }) => key)
    const some = (offset: number) => blocks.filter((_, i) => i % 100 === offset)
    await withStore({ directory }, async (store) => {
      await store.put(entriesOf([...blocks, ...sameSlot(5)]))
      await store.put(tombstonesOf([...some(10), ...some(11)]))
      await store.collect(tombstonesOf(some(11)))
      await store.changes(SLOTS)
    })
    await deleteAsOlder(directory, (some(10)[0] as Sample).key)
    const { conversionStep } = Catalog.prototype
    let [runs, isInterrupted] = [0, true]
    for (; isInterrupted; runs++) {
      let steps = 0
      isInterrupted = false
      const limited = mock.method(
        Catalog.prototype,
        'conversionStep',
        function (this: Catalog, secret: string) {
          if (secret === SUM.secret && ++steps === 1) return conversionStep.call(this, secret)
          isInterrupted = true
          return Promise.reject(new CairnError('BUSY', 'interrupted'))
        }
      )
      await withStore({ directory }, async (store) => {
        assert.ok(runs === 0 || store.upgrading, 'the node withholds the feature')
        await store.upgrading
        const view = await follow(store, undefined, SUM)
        await store.upgrading
        await store.put(tombstonesOf(some(runs)))
        deepStrictEqual(await follow(store, view, SUM), sumsOf(await headsIn(store, keys), SUM.secret))
        assert.is((await listed(store, true)).blocks.length, some(11).length)
      }).finally(() => limited.mock.restore())
    }
    assert.is(runs, 3)
    await withStore({ directory }, async (store) => {
      assert.is(store.upgrading, undefined)
      await check(store, keys)
    })
  }))

test('a slot with more rows than a step reads is converted completely', () =>
  inScratch(async (directory) => {
    const catalog = await Catalog.open(directory, 1 << 20)
    try {
      const row = { block: { segment: 1, offset: 0, size: 1 }, claims: [] }
      const rows = Array.from({ length: RUN_ROWS + 1 }, (_, i) => [keyIn(0, i), row] as const)
      await catalog.apply({ rows, segments: [] }, false)
      await catalog.apply({ rows: [], segments: [], conversion: await catalog.conversionStep('new') }, false)
      const heads = rows.map(([key]) => ({ key, size: 1, replicas: 1, claims: [] }))
      assert.equal(catalog.slotIndex.summaries(0, 'new'), [...sumsOf(heads, 'new').values()])
    } finally {
      await catalog.close()
    }
  }))

test('a corrupt record of sums is computed again', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, (store) =>
      follow(store, undefined, SUM).then(() => store.put(entriesOf(BLOCKS)))
    )
    await editIndex(directory, async (level) => {
      const name = Buffer.from(`76${KEYS[0]?.slice(4, 8)}`, 'hex')
      await level.put(name, ((await level.get(name)) as Buffer).fill(1, 20))
    })
    await withStore({ directory }, (store) => check(store, KEYS))
  }))

const [NEW, ...OLD] = sameSlot(101) as [Sample, ...Sample[]]

const OPERATIONS: Record<string, (store: Store) => Promise<unknown>> = {
  'a put': (store) => store.put(entriesOf([NEW])),
  'a delete': (store) => store.put(tombstonesOf(OLD.slice(0, 1))),
  async 'the scan for unclaimed blocks'(store) {
    const { blocks } = await store.ended({ collected: false, fromSlot: 0, limit: 100 })
    assert.is(blocks.length, 1)
    await store.collect(blocks)
  },
  'the scan for tombstones': async (store) => assert.is((await listed(store, true)).blocks.length, 1)
}

/** The cost of each operation and of the summaries after it, in a slot of this many blocks. */
async function costsWith(blocks: number): Promise<Map<string, StoreCounters>> {
  const costs = new Map<string, StoreCounters>()
  const counters = createStoreCounters()
  const measure = async (name: string, operation: () => Promise<unknown>): Promise<void> => {
    Object.assign(counters, createStoreCounters())
    await operation()
    costs.set(name, { ...counters })
  }
  await inScratch(async (directory) => {
    await withStore({ directory, counters }, async (store) => {
      await follow(store, undefined, SUM)
      await store.put(entriesOf(OLD.slice(0, blocks)))
      await follow(store, undefined, SUM)
      await store.scrubNow() // otherwise its first pass could begin at any moment
      for (const [name, operation] of Object.entries(OPERATIONS)) {
        await measure(name, () => operation(store).then(() => follow(store, undefined, SUM)))
      }
    })
    await measure('a restart', () =>
      withStore({ directory, counters }, async (store) => {
        assert.is((await follow(store, undefined, SUM)).size, 1)
        for (const collected of [false, true]) await listed(store, collected)
      })
    )
  })
  return costs
}

test('with ten times the blocks, no operation reads or writes more than 1.5 times the rows', async () => {
  const [small, large] = [await costsWith(10), await costsWith(100)]
  const excess = [...small].flatMap(([name, cost]) =>
    (['indexRowsRead', 'indexRowsWritten', 'blocksRead'] as const).flatMap((count) => {
      const grown = large.get(name)?.[count] as number
      return grown > 1.5 * cost[count] ? [`${name}, ${count}: ${cost[count]}, then ${grown}`] : []
    })
  )
  assert.equal(excess, [])
})

test.run()
