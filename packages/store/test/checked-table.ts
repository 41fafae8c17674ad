import { randomBytes } from 'node:crypto'
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openCheckedTable } from '../src/index.ts'

const KEYS = Array.from({ length: 400 }, () => randomBytes(16).toString('hex'))
const BATCHES = 20
const bytesOf = (batch: number) => Buffer.alloc(200, batch)

/** What a table contains: the number of its last intact batch, or `damaged`. */
async function stateOf(directory: string, version = 1): Promise<number | 'damaged'> {
  const table = openCheckedTable(directory, version)
  try {
    const rows = await table.read(KEYS)
    const present = rows.filter((row) => row !== undefined).length
    const expected = KEYS.map((_, i) => (i < present ? bytesOf(Math.floor(i / BATCHES)) : undefined))
    assert.ok(
      rows.every((row, i) => row?.toString('hex') === expected[i]?.toString('hex')),
      'a wrong row'
    )
    assert.is(present % BATCHES, 0, 'a part of a batch')
    return present / BATCHES
  } catch (error) {
    if (CairnError.is(error)) return 'damaged'
    throw error
  } finally {
    await table.close()
  }
}

async function withTable(use: (directory: string) => Promise<void>): Promise<void> {
  const parent = await mkdtemp(join(tmpdir(), 'cairn-table-'))
  try {
    const table = openCheckedTable(join(parent, 'table'), 1)
    for (let batch = 0; batch < BATCHES; batch++) {
      await table.write(
        KEYS.slice(batch * BATCHES, (batch + 1) * BATCHES).map((key) => [key, bytesOf(batch)])
      )
    }
    await table.close()
    await use(join(parent, 'table'))
  } finally {
    await rm(parent, { recursive: true, force: true })
  }
}

/** The states of copies of a table, each with a few bytes overwritten at another offset of one file. */
async function statesAfterDamage(directory: string, ending: string, copies: number) {
  const name = (await readdir(directory)).find((one) => one.endsWith(ending)) as string
  const bytes = await readFile(join(directory, name))
  const states = new Set<number | 'damaged'>()
  for (let i = 0; i < copies; i++) {
    const [copy, at] = [`${directory}-${i}`, Math.floor((bytes.length * (i + 0.5)) / copies)]
    await cp(directory, copy, { recursive: true })
    await writeFile(join(copy, name), Buffer.from(bytes).fill(0xa5, at, at + 8))
    states.add(await stateOf(copy))
  }
  return states
}

const table = suite('checked table')

table('rows survive a restart, and another version refuses them', () =>
  withTable(async (directory) => {
    assert.equal([await stateOf(directory), await stateOf(directory, 2)], [BATCHES, 'damaged'])
  })
)

table('damage in the log is reported, unless only the latest batches are lost', () =>
  withTable(async (directory) => {
    assert.ok((await statesAfterDamage(directory, '.log', 6)).has('damaged'))
  })
)

table('damage in a table file never hides or changes a row', () =>
  withTable(async (directory) => {
    await stateOf(directory) // opening turns the log into a table file
    const states = await statesAfterDamage(directory, '.ldb', 12)
    assert.equal(
      [...states].filter((state) => state !== BATCHES),
      ['damaged']
    )
  })
)

table.run()
