// limit: 120 s
import { slotOf } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { SPENT_LEAST } from '../../src/contract/store.ts'
import { openStore } from '../../src/open.ts'
import { createStoreCounters } from '../../src/segments/counters.ts'
import { sampleBlock, sampleClaim } from '../conformance/samples.ts'
import { CAPACITY_BYTES, inScratch, withStore } from '../scratch.ts'

const TOMBSTONE = { ...sampleClaim('01'), sequence: 2, live: false }
const MANY = Array.from({ length: 3_000 }, (_, seed) => sampleBlock(seed, 16))

const tombstoned = suite('tombstone listing')

tombstoned('paging lists each unclaimed or collected block once', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      await store.put(
        MANY.map((block, i) => ({ ...block, claims: [i % 3 === 0 ? sampleClaim('01') : TOMBSTONE] }))
      )
      const gone = MANY.filter((_, i) => i % 3 === 2)
      await store.collect(gone.map(({ key }) => ({ key, claims: [TOMBSTONE] })))
      while ((await store.changes(1_000)).length > 0);
      for (const collected of [false, true]) {
        const met: string[] = []
        let pages = 0
        for (let fromSlot: number | undefined = 0; fromSlot !== undefined; pages++) {
          const { blocks, next } = await store.ended({ collected, fromSlot, limit: 100 })
          for (const { key } of blocks) assert.ok(slotOf(key) >= fromSlot)
          met.push(...blocks.map(({ key }) => key))
          fromSlot = next
        }
        const wanted = MANY.filter((_, i) => i % 3 === (collected ? 2 : 1)).map(({ key }) => key)
        assert.equal(met.sort(), wanted.sort())
        assert.ok(pages >= 3, `${pages} pages`)
      }
    })
  )
)

tombstoned('incremental listing reports only changed slots, and totals need no read', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      const blocks = MANY.slice(0, 100)
      const reported = async (since: number) => {
        while ((await store.changes(1_000)).length > 0);
        const page = await store.ended({ collected: false, fromSlot: 0, limit: 1_000, since })
        return { ...page, keys: page.blocks.map(({ key }) => key).sort() }
      }
      await store.put(blocks.map((block) => ({ ...block, claims: [TOMBSTONE] })))
      const first = await reported(0)
      assert.equal(first.keys, blocks.map(({ key }) => key).sort())
      assert.equal(store.endedTotal(), { blocks: 100, bytes: 1_600 })
      const again = await reported(first.version ?? 0)
      assert.equal([again.keys, again.slots], [[], []])

      const [gone, revived] = blocks as [(typeof MANY)[0], (typeof MANY)[0]]
      await store.collect([{ key: gone.key, claims: [TOMBSTONE] }])
      await store.put([{ key: revived.key, claims: [sampleClaim('02')] }])
      const later = await reported(first.version ?? 0)
      const output = [later.keys, later.slots]
      assert.equal(output, [[], [slotOf(revived.key)]], 'not where it was collected: who did that knows it')
      assert.equal(store.endedTotal(), { blocks: 98, bytes: 98 * 16 })
    })
  )
)

tombstoned('a block that is reclaimed or collected after its summary is not listed', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      const [revived, gone, left] = MANY.slice(0, 3) as [(typeof MANY)[0], (typeof MANY)[0], (typeof MANY)[0]]
      await store.put([revived, gone, left].map((block) => ({ ...block, claims: [TOMBSTONE] })))
      await store.changes(10)
      await store.put([{ key: revived.key, claims: [sampleClaim('02')] }])
      await store.collect([{ key: gone.key, claims: [TOMBSTONE] }])
      const { blocks } = await store.ended({ collected: false, fromSlot: 0, limit: 10 })
      assert.equal(
        blocks.map(({ key }) => key),
        [left.key]
      )
    })
  )
)

const OVER = Array.from({ length: SPENT_LEAST }, (_, i) =>
  sampleClaim(`${16 + i}`, { sequence: 2, live: false })
)

tombstoned('a rebuild resurrects neither dropped tombstones nor the claims they ended', () =>
  inScratch(async (directory) => {
    const [gone, held] = [MANY[0], MANY[1]] as [(typeof MANY)[0], (typeof MANY)[0]]
    const began = OVER.map((claim) => ({ ...claim, sequence: 1, live: true }))
    await withStore({ directory }, async (store) => {
      await store.put([{ ...gone, claims: began }])
      await store.put([{ ...held, claims: [sampleClaim('01'), ...began] }])
      await store.put([gone, held].map(({ key }) => ({ key, claims: OVER })))
      await store.collect([{ key: gone.key, claims: OVER }])
      await store.forget([gone, held].map(({ key }) => ({ key, claims: OVER })))
    })
    await (await openStore({ directory, capacity: CAPACITY_BYTES, rebuild: true })).close()
    await withStore({ directory }, async (store) => {
      assert.is(await store.known(gone.key), undefined)
      assert.equal((await store.stat(held.key))?.claims, [sampleClaim('01')])
      assert.equal(Buffer.from((await store.get(held.key)) ?? []), Buffer.from(held.bytes))
    })
  })
)

tombstoned('the age of a tombstone survives reopening', () =>
  inScratch(async (directory) => {
    const nowMs = 5_000_000
    const { key } = MANY[0] as (typeof MANY)[0]
    const options = { collected: true, fromSlot: 0, limit: 1 }
    await withStore({ directory, nowMs: () => nowMs }, (store) => store.put([{ key, claims: [TOMBSTONE] }]))
    await withStore({ directory, nowMs: () => nowMs + 70_000 }, async (store) => {
      assert.is((await store.ended(options)).blocks[0]?.forMs, 70_000)
    })
    await withStore({ directory, nowMs: () => nowMs - 70_000 }, async (store) => {
      assert.is((await store.ended(options)).blocks[0]?.forMs, 0, 'a clock that was set back')
    })
  })
)

tombstoned('garbage collection writes little, and rewrites no claim', () =>
  inScratch(async (directory) => {
    const claims = [{ ...TOMBSTONE, proof: new Uint8Array(700).fill(1) }]
    const blocks = MANY.slice(0, 200)
    const [gone, returned] = [blocks.slice(1), blocks.slice(0, 1)]
    const counters = createStoreCounters()
    await withStore({ directory, counters }, async (store) => {
      await store.put(blocks.map((block) => ({ ...block, claims: [sampleClaim('01')] })))
      await store.put(blocks.map(({ key }) => ({ key, claims })))
      const [before, appended] = [store.usage().diskBytes, counters.bytesAppended]
      await store.collect(blocks.map(({ key }) => ({ key, claims })))
      const written = store.usage().diskBytes - before
      assert.ok(counters.bytesAppended - appended < 100 * blocks.length)
      assert.ok(written < 300 * blocks.length, `${written} bytes with the index`)
      // Its bytes lie behind its claims now, so these have to be written again.
      await store.put(returned.map((block) => ({ ...block, claims })))
      await store.collect(returned.map(({ key }) => ({ key, claims })))
      assert.is(store.usage().blocks, 0)
    })
    await (await openStore({ directory, capacity: CAPACITY_BYTES, rebuild: true })).close()
    await withStore({ directory }, async (store) => {
      assert.is(store.usage().blocks, 0)
      for (const { key } of [...gone, ...returned]) {
        assert.equal(await store.known(key), { key, held: false, replicas: 3, claims })
      }
    })
  })
)

tombstoned.run()
