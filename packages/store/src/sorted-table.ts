/**
 * A sorted key-value table on LevelDB that notices missing batches. LevelDB skips damaged parts of its log.
 * So each batch adds a marker and deletes that of the batch before, except the very first. Any other set of
 * markers than the first and the last shows that batches are missing.
 */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as yieldToEventLoop } from 'node:timers/promises'
import { ifExists } from '@cairn/blocks/node'
import { CairnError, isError } from '@cairn/core'
import type { ClassicLevel } from 'classic-level'
import { levelDb } from './catalog/leveldb.ts'
import { storeError } from './segments/disk-errors.ts'

/** The keys from the first prefix up to the second are reserved for the markers. */
const [MARKER, AFTER_MARKERS] = ['02', '03']
/** Rows between two yields to the event loop: about 10 ms. */
const SLICE_ROWS = 4_096
/** LevelDB maps each open file into memory. This is its minimum. */
const OPEN_FILES_MAX = 74
/** Its minimum too, so that at most 64 MiB are mapped. */
const FILE_BYTES = 1024 * 1024
const CACHE_BYTES = 1024 * 1024
/** The files that LevelDB rewrites when it opens, and the space for those that it adds. */
const REWRITTEN_FILE = /\.log$|^MANIFEST-/
const OPENING_BYTES = 32 * 1024
/** LevelDB reports a missing file like any other failure of the disk. */
const MISSING_FILE = /No such file or directory|does not exist/

export type TableRow = readonly [key: string, value: Buffer | undefined]

export interface KeyRange {
  readonly gt: string
  readonly lt: string
  readonly limit: number
}

/**
 * Keys are hexadecimal, and do not begin with `02`. After a failed write the table can still be read, but it
 * must be opened again for the next. Every call may throw a CairnError: STORE_DAMAGED, or that of the disk.
 */
export interface SortedTable {
  /** The number of batches that were ever written. */
  batches(): number
  getSync(key: string): Buffer | undefined
  getMany(keys: string[]): Promise<(Buffer | undefined)[]>
  /** Throws rather than leave out rows that cannot be read. */
  range(range: KeyRange): Promise<[key: string, value: Buffer][]>
  /** Atomic. An undefined value deletes the row. Writes must not overlap. */
  write(rows: Iterable<TableRow>): Promise<void>
  /** Frees the space of the deleted rows between two keys. */
  compact(first: string, last: string): Promise<void>
  close(): Promise<void>
}

export interface SortedTableOptions {
  /** Of the rows' format. A table with another counts as damaged. */
  readonly version: number
  /** Otherwise the table may be in an earlier state after a power failure. */
  readonly sync: boolean
  readonly compression: boolean
  /** If false, a missing table counts as damaged. True by default. */
  readonly createIfMissing?: boolean
}

export type TableLevel = ClassicLevel<string, Buffer>

/** Creates or opens the directory. */
export async function openSortedTable(directory: string, options: SortedTableOptions): Promise<SortedTable> {
  const { version, sync } = options
  const fail = (cause: unknown): never => {
    throw tableError(cause, directory)
  }
  const level = createTableLevel(directory, options)
  let last = 0
  try {
    await level.open()
    last = await lastBatch(level, version)
  } catch (cause) {
    await level.close()
    fail(cause)
  }
  const write = async (rows: Iterable<TableRow>): Promise<void> => {
    const batch = level.batch()
    for (const [key, value] of rows) {
      if (value === undefined) batch.del(key)
      else batch.put(key, value)
      if (batch.length % SLICE_ROWS === 0) await yieldToEventLoop()
    }
    if (last === 0) batch.put(markerKey(0), Buffer.of(version))
    else batch.del(markerKey(last))
    await batch.put(markerKey(last + 1), Buffer.of(version)).write({ sync })
    last++
  }
  return {
    batches: () => last,
    getSync(key) {
      try {
        return level.getSync(key)
      } catch (cause) {
        return fail(cause)
      }
    },
    getMany: async (keys) => (keys.length === 0 ? [] : await level.getMany(keys).catch(fail)),
    range: (range) => readRange(level, range).catch(fail),
    write: (rows) => write(rows).catch(fail),
    compact: (first, end) => level.compactRange(first, end).catch(fail),
    close: () => level.close()
  }
}

/** It is not open yet. */
export function createTableLevel(
  directory: string,
  { compression, createIfMissing = true }: Pick<SortedTableOptions, 'compression' | 'createIfMissing'>
): TableLevel {
  return new (levelDb())<string, Buffer>(directory, {
    keyEncoding: 'hex',
    valueEncoding: 'buffer',
    compression,
    createIfMissing,
    cacheSize: CACHE_BYTES,
    maxOpenFiles: OPEN_FILES_MAX,
    maxFileSize: FILE_BYTES
  })
}

/** The free space that an open table needs to be opened again. */
export async function bytesToReopen(directory: string): Promise<number> {
  let bytes = OPENING_BYTES
  for (const name of (await ifExists(readdir(directory))) ?? [])
    if (REWRITTEN_FILE.test(name)) bytes += (await ifExists(stat(join(directory, name))))?.size ?? 0
  return bytes
}

/** An iterator skips the blocks and files that it cannot read, and reports that only at its end. */
async function readRange(level: TableLevel, { gt, lt, limit }: KeyRange): Promise<[string, Buffer][]> {
  const iterator = level.iterator({ gt, lt, limit: limit + 1 })
  const rows: [string, Buffer][] = []
  try {
    while (rows.length < limit) {
      const page = await iterator.nextv(limit - rows.length)
      if (page.length === 0) break
      for (const row of page) {
        if (row[0] <= (rows.at(-1)?.[0] ?? gt)) throw damagedTable('its keys are out of order')
        rows.push(row)
      }
    }
    if (rows.length === limit) {
      iterator.seek(lt)
      await iterator.nextv(1)
    }
    return rows
  } finally {
    await iterator.close()
  }
}

async function lastBatch(level: TableLevel, version: number): Promise<number> {
  if ((await level.keys({ limit: 1 }).all()).length === 0) return 0
  const markers = await level.iterator({ gt: MARKER, lt: AFTER_MARKERS, limit: 3 }).all()
  const [first, last] = markers.map(([key]) => Number.parseInt(key.slice(MARKER.length), 16))
  if (first !== 0 || last === undefined || markers.length > 2) throw damagedTable('some changes are missing')
  if (markers.some(([, value]) => value[0] !== version)) throw damagedTable('it has another format')
  return last
}

function markerKey(batch: number): string {
  return MARKER + batch.toString(16).padStart(12, '0')
}

export const isMarker = (key: string): boolean => key.startsWith(MARKER)

export function tableError(cause: unknown, directory: string): CairnError {
  for (let error = cause; isError(error); error = error.cause)
    if (MISSING_FILE.test(error.message)) return damagedTable(`a file of ${directory} is missing`)
  return storeError(cause, `cannot use ${directory}`)
}

export function damagedTable(reason: string): CairnError {
  return new CairnError('STORE_DAMAGED', reason, { hint: 'delete the table and build it again' })
}
