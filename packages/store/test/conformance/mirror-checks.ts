/** Store contract: a copy claimed only by a mirror is readable, but does not count as a replica. */
import assert from 'node:assert/strict'
import { slotOf } from '@cairn/core'
import {
  type Checks,
  MIRRORS,
  nowAndReopened,
  ONE,
  type Sample,
  sampleBlock,
  sampleClaim,
  TOMBSTONE
} from './samples.ts'

const MIRRORS_END = { ...MIRRORS, sequence: 2, live: false }

const listed = { collected: false, fromSlot: 0, limit: 10 }

export const mirrorChecks: Checks = {
  'a mirror-only copy is readable and does not count as a replica': async ({ store, reopen }) => {
    const one = sampleBlock(1)
    await store.put([{ ...one, claims: [MIRRORS] }])
    for await (const again of nowAndReopened(store, reopen)) {
      assert.deepEqual(await again.get(one.key), one.bytes)
      assert.deepEqual((await again.read([one.key]))[0], { bytes: one.bytes, claims: [] })
      assert.deepEqual(await again.changes(10), [], 'in no slot')
      assert.deepEqual(await again.list(slotOf(one.key), { limit: 10 }), [])
      assert.deepEqual((await again.lists([slotOf(one.key)], 10)).get(slotOf(one.key)), [])
      assert.deepEqual((await again.ended(listed)).blocks, [])
      for (const result of [await again.stat(one.key), await again.known(one.key)]) {
        assert.deepEqual(result?.claims, [])
      }
      assert.deepEqual((await again.knownHeads([one.key]))[0]?.claims, [])
      const sizes = await again.mirroredSizes([one.key, sampleBlock(2).key], MIRRORS.claimant)
      assert.deepEqual(sizes, [one.bytes.length, undefined])
      const page = await again.listMirrored({ claimant: MIRRORS.claimant, fromSlot: 0, limit: 10 })
      assert.deepEqual(page.keys, [one.key])
    }
  },
  'a replica that a mirror also claims still counts, and is not deleted': async ({ store }) => {
    const one = sampleBlock(1)
    await store.put([{ ...one, claims: [ONE] }])
    const before = await store.changes(10)
    await store.put([{ key: one.key, claims: [MIRRORS] }])
    assert.deepEqual(await store.changes(10), before, 'mirror claims are not compared')
    assert.equal((await store.heads([one.key]))[0]?.mirrored, true)
    assert.deepEqual((await store.stat(one.key))?.claims, [ONE])
    await store.letGo([{ key: one.key, claims: [ONE] }])
    await store.put([{ key: one.key, claims: [TOMBSTONE] }])
    assert.deepEqual((await store.changes(10))[0]?.blocks, 0, 'no shared claim is live')
    assert.deepEqual((await store.ended(listed)).blocks, [], 'the mirror still retains it')
    await store.collect([{ key: one.key, claims: [TOMBSTONE] }])
    assert.deepEqual(await store.get(one.key), one.bytes)
    await store.unmirror([{ key: one.key, claim: MIRRORS_END }])
    await store.changes(10)
    assert.deepEqual(
      (await store.ended(listed)).blocks.map(({ claims }) => claims.map(({ claimant }) => claimant)),
      [['01']]
    )
    await store.collect([{ key: one.key, claims: [TOMBSTONE] }])
    assert.equal(await store.get(one.key), undefined)
    assert.equal((await store.known(one.key))?.held, false)
  },
  'unmirror deletes only the blocks that no other claim retains': async ({ store, reopen }) => {
    const [alone, both, other] = [1, 2, 3].map((seed) => sampleBlock(seed)) as [Sample, Sample, Sample]
    const another = sampleClaim(`02${'ab'.repeat(32)}`)
    await store.put([
      { ...alone, claims: [MIRRORS] },
      { ...both, claims: [ONE, MIRRORS] },
      { ...other, claims: [another, MIRRORS] }
    ])
    await store.unmirror([alone, both, other].map(({ key }) => ({ key, claim: MIRRORS_END })))
    for await (const again of nowAndReopened(store, reopen)) {
      assert.equal(await again.get(alone.key), undefined)
      assert.equal(await again.known(alone.key), undefined)
      assert.deepEqual(await again.get(both.key), both.bytes)
      assert.deepEqual((await again.heads([both.key]))[0]?.mirrored, undefined)
      assert.deepEqual(await again.get(other.key), other.bytes)
      const keys = [alone, both, other].map(({ key }) => key)
      assert.deepEqual(
        await again.mirroredSizes(keys, MIRRORS.claimant),
        keys.map(() => undefined)
      )
    }
  },
  'a stale unmirror does not override a newer claim of the mirror': async ({ store }) => {
    const one = sampleBlock(1)
    await store.put([{ ...one, claims: [{ ...MIRRORS, sequence: 3 }] }])
    await store.unmirror([{ key: one.key, claim: MIRRORS_END }])
    assert.deepEqual(await store.get(one.key), one.bytes)
  }
}
