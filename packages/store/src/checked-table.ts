/**
 * A key-value table on LevelDB for data whose silent loss would do harm. LevelDB verifies no checksum when it
 * reads a table file, and skips damaged parts of its log, so a damaged row can look absent or outdated.
 *
 * - Each row has a checksum under a distant key. A row is absent only if its checksum is absent too.
 * - Each batch adds a marker and deletes that of the batch before, except the very first. Any other set of
 *   markers than the first and the last shows that batches are missing.
 *
 * Unless `sync` is set, writes are not synced: after a power failure the table may be in an earlier state.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { CairnError } from '@cairn/core'
import type { ClassicLevel } from 'classic-level'
import { levelDb } from './catalog/leveldb.ts'
import { storeError } from './segments/disk-errors.ts'

/** Key prefixes, in hexadecimal. */
const [ROW, MARKER, CHECKSUM] = ['01', '02', '03']
/** Rows between two yields to the event loop: about 10 ms. */
const SLICE_ROWS = 2_048
/** LevelDB maps each open file into memory. This is its minimum. */
const OPEN_FILES_MAX = 74
/** Its minimum too, so that at most 64 MiB are mapped. */
const FILE_BYTES = 1024 * 1024
const CACHE_BYTES = 1024 * 1024

/**
 * Keys are hexadecimal. Calls must not overlap. After a failure the next call opens the files again.
 * @throws CairnError STORE_DAMAGED, or the error of the disk
 */
export interface CheckedTable {
  read(keys: readonly string[]): Promise<(Buffer | undefined)[]>
  /** Atomic, and safe to repeat after a failure. An undefined value deletes the row. */
  write(rows: Iterable<readonly [key: string, value: Buffer | undefined]>): Promise<void>
  close(): Promise<void>
}

type Level = ClassicLevel<string, Buffer>

/**
 * The first call creates or opens the directory.
 * @param version of the rows' format. A table with another counts as damaged.
 */
export function openCheckedTable(directory: string, version: number, { sync = false } = {}): CheckedTable {
  let level: Level | undefined
  /** The number of the last batch, or 0 in a new table. */
  let last = 0
  const close = async (): Promise<void> => {
    const open = level
    level = undefined
    await open?.close()
  }
  const use = async <T>(work: (open: Level) => Promise<T>): Promise<T> => {
    try {
      if (level === undefined) {
        level = createLevel(directory)
        await level.open()
        const found = await lastBatch(level, version)
        if (found < last) throw damaged('the latest changes are missing')
        last = found
      }
      return await work(level)
    } catch (cause) {
      await close()
      throw storeError(cause, `cannot use ${directory}`)
    }
  }
  return {
    read: (keys) => use((open) => readRows(open, keys)),
    write: (rows) =>
      use(async (open) => {
        const batch = open.batch()
        let count = 0
        for (const [key, value] of rows) {
          if (value === undefined) batch.del(ROW + key).del(CHECKSUM + key)
          else batch.put(ROW + key, value).put(CHECKSUM + key, checksumOf(value))
          if (++count % SLICE_ROWS === 0) await yieldToEventLoop()
        }
        if (last === 0) batch.put(markerKey(0), Buffer.of(version))
        else batch.del(markerKey(last))
        await batch.put(markerKey(last + 1), Buffer.of(version)).write({ sync })
        last++
      }),
    close
  }
}

function createLevel(directory: string): Level {
  return new (levelDb())<string, Buffer>(directory, {
    keyEncoding: 'hex',
    valueEncoding: 'buffer',
    compression: false, // digests do not compress
    cacheSize: CACHE_BYTES,
    maxOpenFiles: OPEN_FILES_MAX,
    maxFileSize: FILE_BYTES
  })
}

async function lastBatch(level: Level, version: number): Promise<number> {
  if ((await level.keys({ limit: 1 }).all()).length === 0) return 0
  const markers = await level.iterator({ gt: MARKER, lt: CHECKSUM, limit: 3 }).all()
  const [first, last] = markers.map(([key]) => Number.parseInt(key.slice(MARKER.length), 16))
  if (first !== 0 || last === undefined || markers.length > 2) throw damaged('some changes are missing')
  if (markers.some(([, value]) => value[0] !== version)) throw damaged('it has another format')
  return last
}

async function readRows(level: Level, keys: readonly string[]): Promise<(Buffer | undefined)[]> {
  const rows: (Buffer | undefined)[] = []
  for (let at = 0; at < keys.length; at += SLICE_ROWS) {
    const some = keys.slice(at, at + SLICE_ROWS)
    const found = await level.getMany([ROW, CHECKSUM].flatMap((prefix) => some.map((key) => prefix + key)))
    for (let i = 0; i < some.length; i++) {
      const [value, checksum] = [found[i], found[some.length + i]]
      const isIntact = value === undefined ? checksum === undefined : checksum?.equals(checksumOf(value))
      if (isIntact !== true) throw damaged('a row does not match its checksum')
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

function markerKey(batch: number): string {
  return MARKER + batch.toString(16).padStart(12, '0')
}

function damaged(reason: string): CairnError {
  return new CairnError('STORE_DAMAGED', reason, { hint: 'delete the table and build it again' })
}
