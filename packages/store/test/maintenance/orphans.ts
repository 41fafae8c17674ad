import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { DELETE_OPS } from '../../src/maintenance/orphans.ts'
import { sampleClaim } from '../conformance/samples.ts'
import { entry, inScratch, segmentNames, withStore } from '../scratch.ts'

const capacity = 64 * 1024 * 1024

test('a rebuild drops the live claims whose blocks are gone, and no others', () =>
  inScratch(async (directory) => {
    const lost = Array.from({ length: DELETE_OPS + 1 }, (_, i) => entry(i))
    const fillers = Array.from({ length: 20 }, (_, i) => entry(1_000 + i, 300_000))
    const intact = entry(2_000)
    await withStore({ directory, capacity }, async (store) => {
      await store.put(lost)
      for (const one of [...fillers, intact]) await store.put([one])
      await store.put([...lost, intact].map(({ key }) => ({ key, claims: [sampleClaim('02')] })))
    })
    const [first, ...later] = await segmentNames(directory)
    assert.ok(later.length > 0, 'the second claims are in another segment than their blocks')
    await rm(join(directory, first as string))
    await withStore({ directory, capacity, rebuild: true }, async (store) => {
      const known = await store.knownMany(lost.map(({ key }) => key))
      assert.equal(known.filter(Boolean), [])
      assert.is((await store.known(intact.key))?.claims.length, 2)
    })
  }))

test.run()
