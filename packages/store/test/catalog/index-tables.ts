import { open, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { areTablesIntact, isIntact } from '../../src/catalog/index-tables.ts'
import { indexDirectory, inUsePath } from '../../src/maintenance/recover.ts'
import { entry, flip, inScratch, withStore } from '../scratch.ts'

const tables = suite('index-tables')

const ENTRIES = Array.from({ length: 500 }, (_, i) => entry(i))

/** Provides a closed store and one table file of its index. */
async function withTable(work: (directory: string, table: string) => Promise<void>): Promise<void> {
  await inScratch(async (directory) => {
    await withStore({ directory }, (store) => store.put(ENTRIES))
    await withStore({ directory }, async () => undefined) // opening converts the log to a table
    const index = indexDirectory(directory)
    const names = (await readdir(index)).filter((name) => name.endsWith('.ldb')).sort()
    await work(directory, join(index, names[0] as string))
  })
}

tables('a corrupt byte anywhere in a table is detected', () =>
  withTable(async (directory, path) => {
    assert.ok(await areTablesIntact(indexDirectory(directory)))
    const table = await readFile(path)
    for (let at = 0; at < table.length - 48; at += 97) {
      table[at] = (table[at] as number) ^ 4
      assert.not(await isIntact(table), `byte ${at} of ${table.length}`)
      table[at] = (table[at] as number) ^ 4
    }
    assert.ok(await isIntact(table.subarray(0, 30_000)), 'one that is being written')
  })
)

tables('corruption that crashed the process does not crash the next open', () =>
  withTable(async (directory, path) => {
    const table = await open(path, 'r+')
    await table.write(Buffer.alloc(8192), 0, 8192, 0)
    await table.close()
    await writeFile(inUsePath(directory), '') // as the process left it
    await withStore({ directory }, async (store) => {
      for (const { key, bytes } of ENTRIES) assert.equal(await store.get(key), bytes)
    })
  })
)

tables('a scrub detects rows hidden by corruption, and the next open restores them', () =>
  withTable(async (directory, path) => {
    const { key, bytes } = ENTRIES[7] as (typeof ENTRIES)[0]
    await flip(path, (await readFile(path)).indexOf(Buffer.from(key, 'hex').subarray(-6)))
    await withStore({ directory }, async (store) => {
      assert.is(await store.get(key), undefined)
      const error = await store.scrubNow().catch((cause) => cause)
      assert.ok(CairnError.is(error, 'STORE_DAMAGED'), String(error))
    })
    await withStore({ directory }, async (store) => {
      assert.equal(await store.get(key), bytes)
      await store.scrubNow()
    })
  })
)

tables.run()
