/** Compaction of blocks that were deleted and stored again, whose old deletion markers move with them. */
import { type BlockKey, pick, seeded } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Store } from '../../src/contract/store.ts'
import type { DiskStore } from '../../src/disk.ts'
import { memoryStore } from '../../src/memory/memory.ts'
import { type Sample, sampleBlock, sampleClaim, TOMBSTONE } from '../conformance/samples.ts'
import { CAPACITY_BYTES, entry, inScratch, segmentNames, withStore } from '../scratch.ts'

const SEEDS = 3
const ROUNDS = 5
const STEPS_PER_ROUND = 60
const BLOCKS = Array.from({ length: 4 }, (_, i) => sampleBlock(i, i === 0 ? 70_000 : 1_000))
const KEYS = BLOCKS.map(({ key }) => key)

/** Compaction rewrites a deletion marker only while an older segment exists. */
async function fillFirstSegment(store: Store, directory: string): Promise<void> {
  for (let i = 0; (await segmentNames(directory)).length < 2; i++)
    await store.put([entry(1_000 + i, 300_000)])
}

const DELETIONS: Record<string, (store: DiskStore, key: BlockKey) => Promise<void>> = {
  trimmed: (store, key) => store.letGo([{ key, claims: [sampleClaim('01')] }]),
  collected: async (store, key) => {
    await store.put([{ key, claims: [TOMBSTONE] }])
    await store.collect([{ key, claims: [TOMBSTONE] }])
  }
}

for (const [how, remove] of Object.entries(DELETIONS))
  test(`a block that was ${how} and stored again survives the compaction of its segment`, () =>
    inScratch(async (directory) => {
      const block = entry(1)
      const claim = sampleClaim('01', { sequence: 3 })
      const check = async (store: Store) => {
        assert.equal(await store.get(block.key), block.bytes)
        assert.equal((await store.stat(block.key))?.claims, [claim])
      }
      await withStore({ directory }, async (store) => {
        await fillFirstSegment(store, directory)
        await store.put([block])
        await remove(store, block.key)
        await store.put([{ ...block, claims: [claim] }])
        await store.purge()
        await check(store)
      })
      await withStore({ directory, rebuild: true }, check)
    }))

type Step = (store: Store) => Promise<void>

/** @param sequence higher than that of any earlier step */
async function drawStep(random: () => number, model: Store, sequence: number): Promise<Step> {
  const block = BLOCKS[pick(random, BLOCKS.length)] as Sample
  const { key } = block
  const { claims = [], held = false } = (await model.known(key)) ?? {}
  const tombstones = claims.filter(({ live }) => !live)
  const roll = random()
  if (roll < 0.35 || claims.length === 0) {
    const claim = sampleClaim(`0${pick(random, 3)}`, { sequence })
    return (store) => store.put([{ ...block, claims: [claim] }])
  }
  if (roll < 0.6) {
    const ended = claims.map((claim) => ({ ...claim, sequence, live: false }))
    return (store) => store.put([{ key, claims: ended }])
  }
  if (roll < 0.8) return (store) => store.collect([{ key, claims }])
  if (!held || (roll < 0.9 && tombstones.length > 0))
    return (store) => store.forget([{ key, claims: tombstones }])
  return (store) => store.letGo([{ key, claims }])
}

/** One line for each block: the size that a read returns, and the claims. */
async function contentsOf(store: Store): Promise<string[]> {
  const blocks = await store.getMany(KEYS)
  return (await store.knownMany(KEYS)).map((known, i) => {
    const claims = known?.claims.map((one) => `${one.claimant}:${one.sequence}:${one.live}`) ?? []
    return `${blocks[i]?.length ?? 'no'} bytes, claims ${claims.join(' ')}`
  })
}

test('blocks that come and go during compactions match the memory store, also after a rebuild', async () => {
  for (let seed = 1; seed <= SEEDS; seed++)
    await inScratch(async (directory) => {
      const random = seeded(seed)
      const model = memoryStore({ capacity: CAPACITY_BYTES })
      await withStore({ directory }, (store) => fillFirstSegment(store, directory))
      for (let round = 0; round < ROUNDS; round++) {
        const label = `seed ${seed}, round ${round}`
        await withStore({ directory, rebuild: round % 2 === 1 }, async (store) => {
          assert.equal(await contentsOf(store), await contentsOf(model), label)
          const purges: Promise<number>[] = []
          for (let i = 1; i <= STEPS_PER_ROUND; i++) {
            if (random() < 0.1) purges.push(store.purge())
            const step = await drawStep(random, model, round * STEPS_PER_ROUND + i)
            await Promise.all([step(store), step(model)])
          }
          await Promise.all(purges)
          assert.equal(await contentsOf(store), await contentsOf(model), label)
        })
      }
    })
})

test.run()
