import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { TOMBSTONED, UNCLAIMED } from '../../src/catalog/index-keys.ts'
import { createLevel } from '../../src/catalog/leveldb.ts'
import { sampleClaim } from '../conformance/samples.ts'
import { entry, inScratch, withStore } from '../scratch.ts'

const test = suite('LevelDB')

test('the index has no empty value, for which the binding would leak memory', () =>
  inScratch(async (directory) => {
    const claims = [{ ...sampleClaim('01'), sequence: 2, live: false }]
    await withStore({ directory }, async (store) => {
      await store.put([1, 2].map((seed) => ({ ...entry(seed, 16), claims })))
      await store.collect([{ key: entry(1, 16).key, claims }])
    })
    const level = createLevel(join(directory, 'index'), 2 ** 20)
    const entries = await level.iterator().all()
    await level.close()
    for (const prefix of [UNCLAIMED, TOMBSTONED]) assert.ok(entries.some(([key]) => key[0] === prefix[0]))
    for (const [key, value] of entries) assert.ok(value.length > 0, key.toString('hex'))
  }))

test.run()
