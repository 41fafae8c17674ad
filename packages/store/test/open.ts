import { execFileSync } from 'node:child_process'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openStore } from '../src/open.ts'
import { CAPACITY_BYTES, entry, inScratch, withStore } from './scratch.ts'

const open = suite('openStore')

open('only one store can open a directory at a time', () =>
  inScratch((directory) =>
    withStore({ directory }, async () => {
      const error = await openStore({ directory, capacity: CAPACITY_BYTES }).catch((cause) => cause)
      assert.ok(CairnError.is(error, 'LOCKED'), String(error))
    })
  )
)

open('a copied directory is flagged until it is adopted', () =>
  inScratch(async (directory) => {
    const copy = join(directory, 'copy')
    const original = join(directory, 'original')
    await withStore({ directory: original }, async (store) => {
      await store.put([entry(1)])
      assert.is(store.copied, false)
      await store.scrubNow()
    })
    await cp(original, copy, { recursive: true })
    const copiedMs = Date.now()
    await withStore({ directory: original }, async (store) => assert.is(store.copied, false))
    await withStore({ directory: copy }, async (store) => assert.is(store.copied, true))
    await withStore({ directory: copy }, async (store) => {
      assert.is(store.copied, true)
      assert.is(store.usage().blocks, 1)
      const { id } = store.identity
      await store.adopt()
      assert.is.not(store.identity.id, id)
      assert.is(store.copied, false)
      const { oldestMs } = store.scrubStatus()
      assert.ok(oldestMs === 0 || oldestMs >= copiedMs, 'what the original verified was another disk')
    })
    await withStore({ directory: copy }, async (store) => assert.is(store.copied, false))
  })
)

open('a copy of a running store contains all previously acknowledged data', () =>
  inScratch(async (directory) => {
    if (process.platform === 'win32') return console.log('SKIPPED: needs cp, and Windows locks open files')
    const [original, copy] = [join(directory, 'original'), join(directory, 'copy')]
    const before = Array.from({ length: 50 }, (_, i) => entry(i, 20_000))
    await withStore({ directory: original }, async (store) => {
      await store.put(before)
      const puts = Array.from({ length: 50 }, (_, i) => store.put([entry(100 + i, 20_000)]))
      execFileSync('cp', ['-r', original, copy])
      await Promise.all(puts)
    })
    await withStore({ directory: copy }, async (store) => {
      for (const { key, bytes } of before) assert.equal(await store.get(key), bytes)
      assert.is((await store.scrubNow()).lost.length, 0)
    })
  })
)

open('a capacity below the minimum is rejected', () =>
  inScratch(async (directory) => {
    const error = await openStore({ directory, capacity: 1024 }).catch((cause) => cause)
    assert.ok(CairnError.is(error, 'BAD_CONFIG'))
  })
)

open.run()
