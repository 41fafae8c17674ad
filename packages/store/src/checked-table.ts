/**
 * A key-value table for data whose silent loss would do harm. LevelDB verifies no checksum when it reads a
 * table file, so a damaged row can look absent or outdated. Each row therefore has a checksum under a distant
 * key, and is absent only if its checksum is absent too.
 *
 * Unless `sync` is set, writes are not synced: after a power failure the table may be in an earlier state.
 */
import { crc32 } from 'node:zlib'
import { storeError } from './segments/disk-errors.ts'
import { damagedTable, openSortedTable, type SortedTable, type TableRow } from './sorted-table.ts'

/** Key prefixes, in hexadecimal. */
const [ROW, CHECKSUM] = ['01', '03']
/** Rows per read: about 10 ms. */
const SLICE_ROWS = 2_048

/**
 * Keys are hexadecimal. Calls must not overlap. After a failure the next call opens the files again.
 * @throws CairnError STORE_DAMAGED, or the error of the disk
 */
export interface CheckedTable {
  read(keys: readonly string[]): Promise<(Buffer | undefined)[]>
  /** Atomic, and safe to repeat after a failure. An undefined value deletes the row. */
  write(rows: Iterable<TableRow>): Promise<void>
  close(): Promise<void>
}

/**
 * The first call creates or opens the directory.
 * @param version of the rows' format. A table with another counts as damaged.
 */
export function openCheckedTable(directory: string, version: number, { sync = false } = {}): CheckedTable {
  let table: SortedTable | undefined
  /** The batches that the table had when it was last closed. */
  let batches = 0
  const close = async (): Promise<void> => {
    const open = table
    table = undefined
    batches = Math.max(batches, open?.batches() ?? 0)
    await open?.close()
  }
  const use = async <T>(work: (open: SortedTable) => Promise<T>): Promise<T> => {
    try {
      // Digests do not compress.
      table ??= await openSortedTable(directory, { version, sync, compression: false })
      if (table.batches() < batches) throw damagedTable('the latest changes are missing')
      return await work(table)
    } catch (cause) {
      await close()
      throw storeError(cause, `cannot use ${directory}`)
    }
  }
  return {
    read: (keys) => use((open) => readRows(open, keys)),
    write: (rows) => use((open) => open.write(withChecksums(rows))),
    close
  }
}

function* withChecksums(rows: Iterable<TableRow>): Generator<TableRow> {
  for (const [key, value] of rows) {
    yield [ROW + key, value]
    yield [CHECKSUM + key, value && checksumOf(value)]
  }
}

async function readRows(table: SortedTable, keys: readonly string[]): Promise<(Buffer | undefined)[]> {
  const rows: (Buffer | undefined)[] = []
  for (let at = 0; at < keys.length; at += SLICE_ROWS) {
    const some = keys.slice(at, at + SLICE_ROWS)
    const found = await table.getMany([ROW, CHECKSUM].flatMap((prefix) => some.map((key) => prefix + key)))
    for (let i = 0; i < some.length; i++) {
      const [value, checksum] = [found[i], found[some.length + i]]
      const isIntact = value === undefined ? checksum === undefined : checksum?.equals(checksumOf(value))
      if (isIntact !== true) throw damagedTable('a row does not match its checksum')
      rows.push(value)
    }
  }
  return rows
}

function checksumOf(value: Buffer): Buffer {
  const checksum = Buffer.allocUnsafe(4)
  checksum.writeUInt32BE(crc32(value))
  return checksum
}
