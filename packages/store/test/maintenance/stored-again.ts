/** Compaction of blocks that were deleted and stored again, whose old deletion markers move with them. */
import type { BlockKey } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Store } from '../../src/contract/store.ts'
import type { DiskStore } from '../../src/disk.ts'
import { sampleClaim, TOMBSTONE } from '../conformance/samples.ts'
import { entry, inScratch, segmentNames, withStore } from '../scratch.ts'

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

test.run()
