/**
 * Storage of the collector's reference counts. The index of a small name is cached in memory. A larger one
 * moves to a table of its own in `references/`, which is safe to delete while the node is stopped.
 */
import { rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promiseTask } from '@cairn/blocks'
import {
  CairnError,
  createLru,
  createMemoryIndex,
  DamagedIndexError,
  type IndexRow,
  type Lru,
  type MemoryIndex,
  type ReferenceIndex
} from '@cairn/core'
import { type CheckedTable, openCheckedTable } from '@cairn/store'
import { withDiskReserve } from '../base/disk-reserve.ts'
import { asCairnError } from '../base/errors.ts'
import { errnoOf, readdirIfExists } from '../base/files.ts'
import { serialQueueByKey } from '../base/serial-queue.ts'
import type { Shell } from '../shell/shell.ts'
import { decodeRow, encodeRow, INDEX_VERSION } from './index-rows.ts'

type IndexesDeps = Pick<Shell, 'counters' | 'usable' | 'log'>

const INDEX_LIMITS = {
  /** Size of the largest index that stays in memory. A block takes two entries, of about 80 bytes each. */
  smallEntries: 4_096,
  /** Size of all cached indexes. */
  cachedEntries: 65_536,
  /** Size of an index that is built in memory because the disk is full. */
  fallbackEntries: 1_000_000
}
/** Tables that stay open between collections. Each has up to 8 MiB of write buffers. */
const OPEN_TABLES_MAX = 4
/** An unused table is closed after this time, ms. */
const OPEN_MS = 60_000
/** An unused index of a name that another node collects is deleted after this time, ms. */
const UNUSED_MS = 2 * 86_400_000
/** Conditions of the disk that a rebuild would not cure. */
const DISK_CONDITIONS = ['FULL', 'READ_ONLY', 'TOO_MANY_FILES']

export type CollectorOf = (id: string) => 'here' | 'elsewhere' | 'removed'

export interface ReferenceIndexes {
  /**
   * Runs `work` alone with a name's index. If the disk fails, it runs again with an index in memory.
   * @throws CairnError FULL if the name is too large for that
   */
  use(id: string, work: (index: ReferenceIndex) => Promise<void>): Promise<void>
  remove(id: string): Promise<void>
  /** Closes idle tables and deletes those that are no longer needed. */
  prune(collectorOf: CollectorOf): Promise<void>
  /** Deletes the closed tables of names that other nodes collect, without waiting for their expiry. */
  dropUnused(collectorOf: CollectorOf): Promise<void>
  close(): Promise<void>
}

interface Indexes {
  readonly shell: IndexesDeps
  readonly directory: string
  readonly limits: typeof INDEX_LIMITS
  readonly openTable: typeof openCheckedTable
  readonly cached: Lru<string, MemoryIndex>
  readonly open: Map<string, { readonly table: CheckedTable; usedMs: number }>
  /** The names that have a table. */
  stored(): Promise<Set<string>>
}

/** A failure of the disk that holds the index, as opposed to one of the work with it. */
class IndexDiskError extends Error {}

export function openReferenceIndexes(
  shell: IndexesDeps,
  home: string,
  { limits = INDEX_LIMITS, openTable = openCheckedTable } = {}
): ReferenceIndexes {
  const directory = join(home, 'references')
  let listed: Set<string> | undefined
  const state: Indexes = {
    shell,
    directory,
    limits,
    openTable,
    open: new Map(),
    cached: createLru({ max: limits.cachedEntries, weigh: (index) => 1 + index.size() }),
    async stored() {
      if (listed !== undefined) return listed
      const ids = await listTables(directory)
      listed ??= ids
      return listed
    }
  }
  const serial = serialQueueByKey()
  let pruning: Promise<void> | undefined
  const pruneAll: ReferenceIndexes['prune'] = async (collectorOf) => {
    for (const id of [...(await state.stored())]) await serial(id, () => pruneOne(state, id, collectorOf(id)))
  }
  return {
    use: (id, work) => serial(id, () => useIndex(state, id, work)),
    remove: (id) => serial(id, () => removeIndex(state, id)),
    prune(collectorOf) {
      pruning ??= pruneAll(collectorOf).finally(() => {
        pruning = undefined
      })
      return pruning
    },
    async dropUnused(collectorOf) {
      for (const id of [...(await state.stored())]) {
        if (collectorOf(id) !== 'here' && !state.open.has(id)) await serial(id, () => removeIndex(state, id))
      }
    },
    async close() {
      await Promise.all([...state.open.keys()].map((id) => serial(id, () => closeTable(state, id))))
    }
  }
}

async function listTables(directory: string): Promise<Set<string>> {
  return new Set((await readdirIfExists(directory)).filter((name) => /^[0-9a-f]{64}$/.test(name)))
}

async function useIndex(state: Indexes, id: string, work: (index: ReferenceIndex) => Promise<void>) {
  const stored = await state.stored()
  const hadTable = stored.has(id)
  const memory = hadTable ? undefined : (state.cached.get(id) ?? createMemoryIndex())
  try {
    await work(spillingIndex(state, id, memory))
  } catch (error) {
    if (!(error instanceof IndexDiskError || error instanceof DamagedIndexError)) throw error
    state.shell.log('warn', `counting references in memory instead of on disk: ${error.message}`)
    if (!hadTable) await removeIndex(state, id) // the tombstones need the space
    await work(fallbackIndex(state))
  } finally {
    const fits = memory !== undefined && !stored.has(id) && memory.size() <= state.limits.smallEntries
    if (fits && memory.size() > 0) state.cached.set(id, memory)
    else state.cached.delete(id)
    if (state.open.size > OPEN_TABLES_MAX) await closeTable(state, id)
  }
}

/** Starts in `memory`, if there is one, and moves to the name's table once it has outgrown that. */
function spillingIndex(state: Indexes, id: string, initial: MemoryIndex | undefined): ReferenceIndex {
  const { counters } = state.shell
  let memory = initial
  const writeTable = (rows: ReadonlyMap<string, IndexRow | undefined>) =>
    useTable(state, id, (table) => {
      const write = () => table.write(encodedRows(rows))
      // A new table could take the whole reserve and still not fit.
      return initial === undefined ? withDiskReserve(state.directory, write) : write()
    })
  return {
    *read(keys) {
      counters.indexRowsRead += keys.length
      if (memory !== undefined) return yield* memory.read(keys)
      const read = (table: CheckedTable) => withDiskReserve(state.directory, () => table.read(keys))
      return (yield* promiseTask(useTable(state, id, read))).map((bytes) => bytes && decodeRow(bytes))
    },
    *write(rows) {
      counters.indexRowsWritten += rows.size
      if (memory === undefined) return yield* promiseTask(writeTable(rows))
      yield* memory.write(rows)
      if (memory.size() <= state.limits.smallEntries) return
      yield* promiseTask(writeTable(memory.rows))
      yield* memory.reset('moved to disk')
      memory = undefined
    },
    *reset(reason) {
      state.shell.log('warn', `rebuilding the reference counts in ${join(state.directory, id)}: ${reason}`)
      if (memory !== undefined) yield* memory.reset(reason)
      yield* promiseTask(removeIndex(state, id))
    }
  }
}

function* encodedRows(rows: ReadonlyMap<string, IndexRow | undefined>) {
  for (const [key, row] of rows) yield [key, row === undefined ? undefined : encodeRow(row)] as const
}

function fallbackIndex({ limits, directory }: Indexes): ReferenceIndex {
  const memory = createMemoryIndex()
  return {
    ...memory,
    *write(rows) {
      yield* memory.write(rows)
      if (memory.size() <= limits.fallbackEntries) return
      throw new CairnError('FULL', `deleted data is not freed, because ${directory} cannot be written`, {
        hint: 'free some space on that disk: the index of a large name takes 100 bytes per block'
      })
    }
  }
}

async function useTable<T>(state: Indexes, id: string, use: (table: CheckedTable) => Promise<T>): Promise<T> {
  const stored = await state.stored()
  state.shell.usable() // a stopped node must not open a table again
  stored.add(id)
  const table = state.open.get(id)?.table ?? state.openTable(join(state.directory, id), INDEX_VERSION)
  state.open.set(id, { table, usedMs: performance.now() })
  try {
    return await use(table)
  } catch (cause) {
    const { code, message } = asCairnError(cause)
    throw new (DISK_CONDITIONS.includes(code) ? IndexDiskError : DamagedIndexError)(message, { cause })
  }
}

async function closeTable({ open }: Indexes, id: string): Promise<void> {
  await open.get(id)?.table.close()
  open.delete(id)
}

async function removeIndex(state: Indexes, id: string): Promise<void> {
  state.cached.delete(id)
  const stored = await state.stored()
  if (!stored.has(id)) return
  await closeTable(state, id)
  await rm(join(state.directory, id), { recursive: true, force: true })
  stored.delete(id)
}

async function pruneOne(state: Indexes, id: string, collector: ReturnType<CollectorOf>) {
  const open = state.open.get(id)
  if (collector === 'removed') await removeIndex(state, id)
  else if (open !== undefined) {
    if (performance.now() - open.usedMs > OPEN_MS) await closeTable(state, id)
  } else if (collector === 'elsewhere') {
    // Opening a table changes its directory, whose time therefore survives a restart.
    const { mtimeMs } = await stat(join(state.directory, id)).catch((error: unknown) => {
      if (errnoOf(error) !== 'ENOENT') throw error
      return { mtimeMs: 0 }
    })
    if (Date.now() - mtimeMs > UNUSED_MS) await removeIndex(state, id)
  }
}
