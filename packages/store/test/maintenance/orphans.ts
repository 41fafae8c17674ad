import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { HeadReader } from '../../src/blocks/head-reader.ts'
import type { Op } from '../../src/blocks/operations.ts'
import { Reader } from '../../src/blocks/reader.ts'
import { DELETE_OPS } from '../../src/maintenance/orphans.ts'
import type { Position } from '../../src/segments/record.ts'
import { sampleClaim } from '../conformance/samples.ts'
import { entry, inScratch, segmentNames, withStore, withWriter } from '../scratch.ts'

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

test('live claims without their block count as absent until a put stores it again', () =>
  withWriter(async ({ writer, files, catalog }) => {
    const [block, claims] = [entry(1), [sampleClaim('02')]]
    const { key } = block
    const write = (ops: readonly Op[]) => writer.submit(ops, true)
    const onLost = () => assert.unreachable('no copy is corrupt')
    const reader = new Reader({ files, catalog, write, onLost, memory: Buffer.alloc, prove: undefined })
    const heads = new HeadReader(catalog, () => false)
    const areHeld = async () =>
      [await reader.known(key), ...(await reader.knownMany([key])), ...(await heads.knownHeads([key]))].map(
        (known) => known?.held
      )
    await write([{ type: 'put', ...block }])
    await write([{ type: 'put', key, claims }])
    await write([{ type: 'bury', key, before: (await catalog.row(key))?.claims[1] as Position }])
    assert.is((await catalog.row(key))?.claims.length, 1)
    assert.equal(await areHeld(), [undefined, undefined, undefined])
    await write([{ type: 'put', ...block, claims }])
    assert.equal(await areHeld(), [true, true, true])
  }))

test.run()
