/** Store contract: a full store keeps serving, and a closed store rejects calls. */
import assert from 'node:assert/strict'
import { CairnError } from '@cairn/core'
import { type Checks, ONE, ROOMY_BYTES, type Sample, sampleBlock, TOMBSTONE } from './samples.ts'

export const limitChecks: Checks = {
  'a full store rejects puts, serves reads and deletes, and recovers': async ({ store }) => {
    const held: Sample[] = []
    let refused: Sample | undefined
    let seed = 0
    for (const size of [1024 * 1024, 32 * 1024, 1024]) {
      for (refused = undefined; refused === undefined && seed < ROOMY_BYTES / 1024;) {
        const block = sampleBlock(++seed, size)
        try {
          await store.put([{ ...block, claims: [ONE] }])
          held.push(block)
        } catch (error) {
          assert.ok(CairnError.is(error, 'FULL'), String(error))
          refused = block
        }
        assert.ok(store.usage().diskBytes <= store.usage().capacity, 'never above capacity')
      }
    }
    assert.ok(refused !== undefined && held.length > 0)
    assert.equal(store.usage().full, true)
    for (const { key, bytes } of held) assert.deepEqual(await store.get(key), bytes)
    assert.equal(await store.get(refused.key), undefined)
    const over = held.map(({ key }) => ({ key, claims: [TOMBSTONE] }))
    await store.put(over) // tombstones are accepted, since they free space
    await store.collect(over)
    await until('space is available again', () => !store.usage().full)
    await store.put([{ ...refused, claims: [ONE] }])
    assert.deepEqual(await store.get(refused.key), refused.bytes)
  },
  'a closed store rejects calls': async ({ store }) => {
    await store.close()
    await assert.rejects(store.get(sampleBlock(1).key), RangeError)
    await assert.rejects(store.put([{ ...sampleBlock(1), claims: [ONE] }]), RangeError)
    await store.close()
  }
}

/** Waits up to ten seconds for background work such as compaction. */
async function until(what: string, condition: () => boolean): Promise<void> {
  for (let i = 0; i < 1000; i++) {
    if (condition()) return
    await new Promise((resolve) => setTimeout(resolve, 10))
  }
  assert.fail(`not within ten seconds: ${what}`)
}
