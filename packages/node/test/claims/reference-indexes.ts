import { readdir, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf, keyOf, promiseTask, runTask } from '@cairn/blocks'
import { type BlockKey, type BlockLink, CairnError, type ClaimedBlocks, collectTrees } from '@cairn/core'
import { openCheckedTable } from '@cairn/store'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { forgetReserve, registerReserve } from '../../src/base/disk-reserve.ts'
import { openReferenceIndexes } from '../../src/claims/reference-indexes.ts'
import { createCounters } from '../../src/shell/counters.ts'
import { temporary } from '../support/home.ts'
import { scoped, type Use } from '../support/scope.ts'

const ID = 'ab'.repeat(32)
const LIMITS = { smallEntries: 100, cachedEntries: 1_000, fallbackEntries: 1_000 }

const graph = new Map<BlockKey, BlockLink[]>()
const leaf = (text: string): BlockLink => ({ key: keyOf(cidOf(Buffer.from(text))), codec: 0x55 })

function node(links: BlockLink[]): BlockLink {
  const { key } = leaf(links.map((link) => link.key).join())
  graph.set(key, links)
  return { key, codec: 0x70 }
}

/** Directories of ten files that all versions share, and one file of this version. */
function treeOf(directories: number, version: number): BlockLink {
  const files = (i: number) => Array.from({ length: 10 }, (_, k) => leaf(`${i}/${k}`))
  return node([leaf(`version ${version}`), ...Array.from({ length: directories }, (_, i) => node(files(i)))])
}

/** A node's indexes on a disk that can be made to refuse writes. */
async function openHome(use: Use) {
  const { path } = use(await temporary())
  const warnings: string[] = []
  const disk = { isFull: false }
  const shell = {
    counters: createCounters(),
    usable() {},
    log: (_: string, text: string) => void warnings.push(text)
  }
  const openTable: typeof openCheckedTable = (...where) => {
    const table = openCheckedTable(...where)
    const full = new CairnError('FULL', 'no space left on device')
    return { ...table, write: (rows) => (disk.isFull ? Promise.reject(full) : table.write(rows)) }
  }
  const open = () => openReferenceIndexes(shell, path, { limits: LIMITS, openTable })
  let indexes = open()
  use({ [Symbol.asyncDispose]: () => indexes.close() })
  return {
    path,
    warnings,
    disk,
    indexes: () => indexes,
    table: join(path, 'references', ID),
    tables: async () => (await readdir(path, { recursive: true })).filter((name) => name.endsWith(ID)).length,
    async restart() {
      await indexes.close()
      indexes = open()
    },
    /** Releases the version before this one. Returns the number of blocks read. */
    async collect(directories: number, version: number): Promise<number> {
      const [before, after] = [treeOf(directories, version - 1), treeOf(directories, version)]
      const tombstones: BlockKey[] = []
      let reads = 0
      const now = <T>(value: T) => promiseTask(Promise.resolve(value))
      const blocks: ClaimedBlocks = {
        links(nodes) {
          reads += nodes.length
          return now(nodes.map(({ key }) => graph.get(key) as BlockLink[]))
        },
        areTombstoned: (keys) => now(keys.map(() => false)),
        isLost: () => now(false),
        tombstone: (keys) => now(void tombstones.push(...keys))
      }
      const collection = { released: [before], retained: [after], isDamaged: false }
      await indexes.use(ID, (index) => runTask(collectTrees(collection, { blocks, index })))
      assert.equal(tombstones, [leaf(`version ${version - 1}`).key, before.key])
      return reads
    }
  }
}

const indexes = suite('reference indexes')

indexes(
  'a small name is counted incrementally without a file',
  scoped(async (use) => {
    const home = await openHome(use)
    assert.equal([await home.collect(3, 1), await home.collect(3, 2)], [5, 2])
    assert.equal(await readdir(home.path), [])
  })
)

indexes(
  'a large name is not read again after a restart, or after another node collected some versions',
  scoped(async (use) => {
    const home = await openHome(use)
    assert.is(await home.collect(20, 1), 22)
    await home.restart()
    assert.equal([await home.collect(20, 2), await home.collect(20, 9), home.warnings], [2, 2, []])
  })
)

indexes(
  'a damaged table is reported and rebuilt',
  scoped(async (use) => {
    const home = await openHome(use)
    await home.collect(20, 1)
    await home.restart()
    await writeFile(join(home.table, 'CURRENT'), 'damaged')
    assert.equal([await home.collect(20, 2), await home.collect(20, 3), home.warnings.length], [22, 2, 1])
    assert.match(home.warnings[0] as string, 'rebuilding the reference counts')
  })
)

indexes(
  'on a full disk a name is counted in memory, and refused if it is too large for that',
  scoped(async (use) => {
    const home = await openHome(use)
    home.disk.isFull = true
    await home.collect(20, 1)
    assert.match(home.warnings[0] as string, 'no space left on device')
    assert.ok(CairnError.is(await home.collect(60, 1).catch((error: unknown) => error), 'FULL'))
    assert.is(await home.tables(), 0)
    home.disk.isFull = false
    assert.equal([await home.collect(60, 1), await home.tables()], [62, 1])
  })
)

indexes(
  'an existing table uses the reserve of a full disk',
  scoped(async (use) => {
    const home = await openHome(use)
    await home.collect(60, 1)
    home.disk.isFull = true
    registerReserve(home.path, async () => Object.assign(home.disk, { isFull: false }))
    use({ [Symbol.asyncDispose]: async () => forgetReserve(home.path) })
    assert.equal([await home.collect(60, 2), home.warnings], [2, []])
  })
)

indexes(
  'a table is deleted with its name, or once it has long been another node that collects',
  scoped(async (use) => {
    const home = await openHome(use)
    const tablesAfter = async (collector: 'here' | 'elsewhere' | 'removed') => {
      await home.indexes().prune(() => collector)
      return await home.tables()
    }
    await home.collect(20, 1)
    await home.restart()
    assert.is(await tablesAfter('elsewhere'), 1)
    await utimes(home.table, 0, 0)
    assert.equal([await tablesAfter('here'), await tablesAfter('elsewhere')], [1, 0])
    assert.equal([await home.collect(20, 2), await tablesAfter('removed')], [22, 0])
  })
)

indexes(
  'on demand, the table of a former collector is deleted before it expires',
  scoped(async (use) => {
    const home = await openHome(use)
    const tablesAfter = async (collector: 'here' | 'elsewhere') => {
      await home.indexes().dropUnused(() => collector)
      return await home.tables()
    }
    await home.collect(20, 1)
    assert.is(await tablesAfter('elsewhere'), 1, 'it is in use')
    await home.restart()
    assert.equal([await tablesAfter('here'), await tablesAfter('elsewhere')], [1, 0])
  })
)

indexes.run()
