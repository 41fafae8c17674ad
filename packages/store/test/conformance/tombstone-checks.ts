/** Store contract: garbage collection of unclaimed blocks, and expiry of their tombstones. */
import assert from 'node:assert/strict'
import { CairnError, slotOf, toHex } from '@cairn/core'
import { SPENT_LEAST } from '@cairn/store'
import {
  type Checks,
  MIRRORS,
  nowAndReopened,
  ONE,
  type Sample,
  sampleBlock,
  sampleClaim,
  TOMBSTONE,
  TWO
} from './samples.ts'

export const collectChecks: Checks = {
  'a block with only tombstones is listed as unclaimed, and is in no summary': async ({ store, reopen }) => {
    const [unclaimed, mixed, bare] = [1, 2, 3].map((seed) => sampleBlock(seed)) as [Sample, Sample, Sample]
    await store.put([
      { ...unclaimed, claims: [TOMBSTONE] },
      { ...mixed, claims: [TOMBSTONE, TWO] },
      { ...bare, claims: [] }
    ])
    let latest = store
    for await (const again of nowAndReopened(store, reopen)) {
      const summaries = await again.changes(100)
      assert.deepEqual(
        new Set(summaries.map(({ slot }) => slot)),
        new Set([mixed, bare].map(({ key }) => slotOf(key)))
      )
      const { blocks, next } = await again.ended({ collected: false, fromSlot: 0, limit: 10 })
      assert.deepEqual([blocks.map(({ key }) => key), next], [[unclaimed.key], undefined])
      assert.deepEqual(
        (await again.ended({ collected: false, fromSlot: slotOf(unclaimed.key) + 1, limit: 10 })).blocks,
        []
      )
      assert.ok(await again.get(unclaimed.key), 'it is readable until it is collected')
      latest = again
    }
    await latest.put([{ key: unclaimed.key, claims: [TWO] }])
    await latest.changes(100)
    assert.deepEqual(
      (await latest.ended({ collected: false, fromSlot: 0, limit: 10 })).blocks,
      [],
      'claimed again'
    )
  },
  'a collected block leaves its tombstones, and can be put again': async ({ store, reopen }) => {
    const [one, two] = [sampleBlock(1), sampleBlock(2)]
    await store.put([one, two].map((block) => ({ ...block, claims: [TOMBSTONE] })))
    await store.collect([
      { key: one.key, claims: [TOMBSTONE] },
      { key: two.key, claims: [TOMBSTONE, TWO] }
    ])
    assert.ok(await store.get(two.key), 'it stays if its claims differ from those given')
    for await (const again of nowAndReopened(store, reopen)) {
      assert.equal(await again.get(one.key), undefined)
      assert.equal(await again.stat(one.key), undefined)
      const gone = { key: one.key, held: false, replicas: 3, claims: [TOMBSTONE] }
      assert.deepEqual(await again.known(one.key), gone)
      const all = await again.knownMany([two.key, sampleBlock(3).key, one.key])
      assert.deepEqual(all, [await again.known(two.key), undefined, gone])
      const { blocks } = await again.ended({ collected: true, fromSlot: 0, limit: 10 })
      assert.deepEqual(
        blocks.map(({ key }) => key),
        [one.key]
      )
      assert.deepEqual([again.usage().blocks, again.usage().bytes], [1, two.bytes.length])
      await again.put([{ key: one.key, claims: [{ ...TWO, live: false }] }])
      assert.equal((await again.known(one.key))?.claims.length, 2, 'tombstones are added')
      await assert.rejects(again.put([{ key: one.key, claims: [TWO] }]), (error) =>
        CairnError.is(error, 'NOT_FOUND')
      )
      await again.put([{ ...one, claims: [sampleClaim('04')] }])
      assert.deepEqual(await again.get(one.key), one.bytes)
      assert.equal((await again.stat(one.key))?.claims.length, 3, 'the tombstones are retained')
      await again.delete([one.key])
      assert.equal(await again.known(one.key), undefined)
      await again.put([{ ...one, claims: [TOMBSTONE] }])
      await again.collect([{ key: one.key, claims: [TOMBSTONE] }])
    }
  },
  'a block that is claimed during collection stays': async ({ store }) => {
    const { key, bytes } = sampleBlock(1)
    await store.put([{ key, bytes, claims: [TOMBSTONE] }])
    const claim = store.put([{ key, claims: [TWO] }])
    await Promise.all([claim, store.collect([{ key, claims: [TOMBSTONE] }])])
    assert.deepEqual(await store.get(key), bytes)
    await store.collect([{ key, claims: [TOMBSTONE, TWO] }])
    assert.deepEqual(await store.get(key), bytes, 'a live claim is never collected')
  }
}

/** Age of the tombstones in these checks, ms. */
const OLD_MS = 1_000_000
const OLD = Array.from({ length: SPENT_LEAST }, (_, i) => ({
  ...TOMBSTONE,
  claimant: toHex(Uint8Array.of(16 + i))
}))

const page = { collected: true, fromSlot: 0, limit: 10, spentAfterMs: OLD_MS - 1_000 }

export const forgetChecks: Checks = {
  'collected blocks are listed with their age, and can be forgotten': async ({ store, reopen }) => {
    const [old, fresh] = [sampleBlock(1), sampleBlock(2)]
    await store.put([{ key: old.key, claims: [TOMBSTONE], endedForMs: OLD_MS }])
    await store.put([{ ...fresh, claims: [TOMBSTONE], endedForMs: OLD_MS }])
    await store.put([{ key: fresh.key, claims: [{ ...TWO, live: false }] }])
    await store.collect([{ key: fresh.key, claims: [TOMBSTONE, { ...TWO, live: false }] }])
    let latest = store
    for await (const again of nowAndReopened(store, reopen)) {
      const { blocks } = await again.ended(page)
      const ages = new Map(blocks.map(({ key, forMs }) => [key, forMs]))
      assert.equal(ages.size, 2)
      assert.ok((ages.get(old.key) ?? 0) >= OLD_MS - 1_000)
      assert.ok((ages.get(fresh.key) ?? OLD_MS) < OLD_MS / 2, 'as old as its youngest claim')
      latest = again
    }
    await latest.forget([
      { key: old.key, claims: [TOMBSTONE] },
      { key: fresh.key, claims: [TOMBSTONE] }
    ])
    assert.equal(await latest.known(old.key), undefined)
    assert.equal((await latest.known(fresh.key))?.claims.length, 2, 'a block whose claims changed stays')
    await latest.put([{ ...old, claims: [ONE] }])
    assert.deepEqual((await latest.stat(old.key))?.claims, [ONE])
  },
  'expired tombstones of a block are dropped only beside a live claim': async ({ store, reopen }) => {
    const [many, few] = [sampleBlock(1), sampleBlock(2)]
    const fresh = { ...TOMBSTONE, claimant: 'f0' }
    for (const block of [many, few]) await store.put([{ ...block, claims: [ONE, MIRRORS] }])
    const before = await store.changes(10)
    await store.put([{ key: many.key, claims: OLD, endedForMs: OLD_MS }])
    await store.put([{ key: few.key, claims: OLD.slice(1), endedForMs: OLD_MS }])
    await store.put([many, few].map(({ key }) => ({ key, claims: [fresh] })))
    assert.deepEqual(await store.changes(10), before, 'tombstones beside a live claim are not compared')
    assert.deepEqual((await store.ended({ ...page, collected: false })).spent, [])
    const { blocks, spent } = await store.ended(page)
    assert.deepEqual(blocks, [])
    assert.deepEqual(
      spent.map(({ key, claims }) => [key, claims.map(({ claimant }) => claimant)]),
      [[many.key, OLD.map(({ claimant }) => claimant)]]
    )
    await store.forget([
      { key: many.key, claims: OLD.map((claim) => ({ ...claim, sequence: 1 })) },
      { key: few.key, claims: [ONE, ...OLD.slice(1), fresh] }
    ])
    assert.equal((await store.stat(many.key))?.claims.length, 2 + OLD.length, 'the given claims differ')
    assert.equal(
      (await store.stat(few.key))?.claims.length,
      1 + OLD.length,
      'the last live claim is never dropped'
    )
    await store.forget(spent)
    for await (const again of nowAndReopened(store, reopen)) {
      assert.deepEqual((await again.stat(many.key))?.claims, [ONE, fresh])
      assert.deepEqual(await again.get(many.key), many.bytes)
      assert.equal((await again.heads([many.key]))[0]?.mirrored, true)
      assert.deepEqual((await again.ended(page)).spent, [])
    }
  }
}
