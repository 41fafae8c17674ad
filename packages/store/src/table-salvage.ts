/**
 * Salvage of a damaged sorted table. LevelDB cannot repair one in place: a block that it cannot decode fails
 * every compaction, and so every later write. The readable rows are therefore copied to a new table.
 */
import { readdir } from 'node:fs/promises'
import { CairnError } from '@cairn/core'
import { levelDb } from './catalog/leveldb.ts'
import { createTableLevel, isMarker, type SortedTable, type TableLevel, tableError } from './sorted-table.ts'

/** Rows per read, and bytes per synced batch of the copy. */
const PAGE_ROWS = 1_024
const BATCH_BYTES = 1024 * 1024
/** LevelDB's recovery of a lost list of files puts them all on one level, which takes quadratic time. */
const RECOVERED_FILES_MAX = 256

type Row = [key: string, value: Buffer]

/**
 * Some of the copied rows may be damaged or outdated.
 * @throws CairnError other than STORE_DAMAGED, because that row may be readable later; the signal's reason
 */
export async function copyReadableRows(directory: string, target: SortedTable, signal?: AbortSignal) {
  const level = createTableLevel(directory, { compression: true, createIfMissing: false })
  try {
    if (!(await openDamaged(level))) return
    let [batch, bytes]: [Row[], number] = [[], 0]
    for await (const rows of readablePages(level)) {
      signal?.throwIfAborted()
      batch.push(...rows.filter(([key]) => !isMarker(key)))
      bytes += rows.reduce((sum, [key, value]) => sum + key.length + value.length, 0)
      if (bytes < BATCH_BYTES) continue
      await target.write(batch)
      ;[batch, bytes] = [[], 0]
    }
    await target.write(batch)
  } finally {
    await level.close()
  }
}

/** False if nothing can be read. */
async function openDamaged(level: TableLevel): Promise<boolean> {
  const { location } = level
  if (await succeeds(level, level.open())) return true
  if ((await readdir(location)).length > RECOVERED_FILES_MAX) return false
  return (await succeeds(level, levelDb().repair(location))) && (await succeeds(level, level.open()))
}

/**
 * An iterator skips a block that it cannot decode, and reports that instead of its last page. That page is
 * read again, row by row.
 */
async function* readablePages(level: TableLevel): AsyncGenerator<Row[]> {
  let gt = '00'
  for (const size of [PAGE_ROWS, 1]) {
    const iterator = level.iterator({ gt })
    try {
      for (let next = iterator.nextv(size); await succeeds(level, next); next = iterator.nextv(size)) {
        const rows = await next
        const last = rows.at(-1)
        if (last === undefined) return
        ;[gt] = last
        yield rows
      }
    } finally {
      await iterator.close()
    }
  }
}

/** False if the operation has met damage. */
async function succeeds({ location }: TableLevel, operation: Promise<unknown>): Promise<boolean> {
  try {
    await operation
    return true
  } catch (cause) {
    const error = tableError(cause, location)
    if (CairnError.is(error, 'STORE_DAMAGED')) return false
    throw error
  }
}
