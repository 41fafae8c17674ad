import { readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockKey, CairnError, pick, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Catalog } from '../../src/catalog/catalog.ts'
import { findTruncations, intactBytes, truncateLogs } from '../../src/catalog/index-log.ts'
import { indexDirectory } from '../../src/maintenance/recover.ts'
import { sampleBlock } from '../conformance/samples.ts'
import { entry, flip, inScratch, withStore } from '../scratch.ts'

const logs = suite('index-log')

/** An open index whose log spans more than two log blocks, with records that cross their boundaries. */
async function withLog(work: (index: string, log: string) => Promise<void>): Promise<void> {
  await inScratch(async (directory) => {
    const index = join(directory, 'index')
    const catalog = await Catalog.open(index, 1 << 20)
    try {
      for (let batch = 0; batch < 30; batch++) {
        const rows = Array.from({ length: 40 }, (_, i): [BlockKey, undefined] => [
          sampleBlock(100 * batch + i).key,
          undefined
        ])
        const state = { nonce: 'ab', applied: { segment: 1, offset: batch }, blocks: 0, bytes: 0 }
        await catalog.apply({ rows, segments: [], state }, false)
      }
      await work(index, join(index, (await readdir(index)).find((name) => name.endsWith('.log')) as string))
    } finally {
      await catalog.close()
    }
  })
}

logs('a log is valid when truncated anywhere, but not past a flipped bit', () =>
  withLog(async (_, path) => {
    const log = await readFile(path)
    assert.ok(log.length > 40_000)
    for (const end of [log.length, log.length - 1, 33_000, 32_770, 32_768, 5, 0]) {
      assert.is(await intactBytes(log.subarray(0, end)), end)
    }
    const random = seeded(4)
    for (let round = 0; round < 100; round++) {
      const at = pick(random, 32_000)
      log[at] = (log[at] as number) ^ (1 << pick(random, 8))
      assert.ok((await intactBytes(log)) <= at, `byte ${at}`)
      log.set(await readFile(path))
    }
  })
)

logs('everything after a corrupt record is dropped, in later logs too', () =>
  withLog(async (index, path) => {
    assert.equal(await findTruncations(index), [])
    const later = join(index, '1000000.log')
    await writeFile(later, await readFile(path))
    await flip(path, 20_000)
    await truncateLogs(await findTruncations(index))
    const { size } = await stat(path)
    assert.ok(size > 10_000 && size <= 20_000)
    assert.is((await stat(later)).size, 0)
  })
)

logs('an index in use by another process is not truncated', () =>
  withLog(async (index, path) => {
    const { size } = await stat(path)
    await flip(path, 20_000)
    const error = await Catalog.open(index, 1 << 20).catch((cause) => cause)
    assert.ok(CairnError.is(error, 'LOCKED'))
    assert.is((await stat(path)).size, size)
  })
)

logs('an index that lost more than part of its log is still rebuilt', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, (store) => store.put([entry(1)]))
    const index = indexDirectory(directory)
    for (const name of await readdir(index)) if (name.endsWith('.log')) await flip(join(index, name), 20)
    await rm(join(index, 'CURRENT'))
    await withStore({ directory }, async (store) => assert.ok(await store.get(entry(1).key)))
  })
)

logs('truncation does nothing if there is no index', () =>
  inScratch(async (directory) => assert.equal(await findTruncations(join(directory, 'none')), []))
)

logs.run()
