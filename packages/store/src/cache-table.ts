/**
 * A table of cached blocks on LevelDB. Any row may be lost without harm, so a damaged table is deleted and
 * begun again. It verifies no block. See docs/internals/on-disk-format.md.
 */
import { rm } from 'node:fs/promises'
import { type BlockKey, CairnError } from '@cairn/core'
import type { ClassicLevel } from 'classic-level'
import { levelDb } from './catalog/leveldb.ts'
import { storeError } from './segments/disk-errors.ts'

const VERSION = 1
/** The key of the totals, and the prefixes of entries and blocks, in hexadecimal. */
const [TOTALS, ENTRY, BLOCK] = ['00', '01', '02']
const [TOTALS_BYTES, ENTRY_BYTES] = [17, 5]
/** The keys and the entry of a block, and LevelDB's own bytes for them. */
const ROW_OVERHEAD_BYTES = 100
/** LevelDB's minimum, which bounds the tables that it maps into memory. */
const OPEN_FILES_MAX = 74
const ENTRIES_PER_READ = 1024

export interface CacheEntry {
  readonly key: BlockKey
  /** The bytes that the block takes in the table. */
  readonly size: number
  /** Consecutive eviction passes that have found no use for the block. */
  readonly misses: number
}

export interface CacheTotals {
  readonly bytes: number
  /** The time of the last eviction pass, or of the table's creation. */
  readonly evictedMs: number
}

export interface CacheChange {
  /** Their misses become 0. */
  readonly add?: ReadonlyMap<BlockKey, Uint8Array>
  readonly update?: readonly CacheEntry[]
  readonly remove?: readonly BlockKey[]
  readonly evictedMs?: number
  readonly sync?: boolean
}

/**
 * After a failure the next call opens the files again.
 * @throws CairnError STORE_DAMAGED, or the error of the disk
 */
export interface CacheTable {
  read(keys: readonly BlockKey[]): Promise<(Uint8Array | undefined)[]>
  entries(keys: readonly BlockKey[]): Promise<(CacheEntry | undefined)[]>
  /** The next entries in the order of their keys. Empty at the end. */
  entriesAfter(key: BlockKey | undefined): Promise<CacheEntry[]>
  totals(): Promise<CacheTotals>
  /** Atomic. Calls must not overlap, and a key may occur only once. */
  write(change: CacheChange): Promise<void>
  close(): Promise<void>
}

type Level = ClassicLevel<string, Buffer>

/** The first call creates or opens the directory. */
export function openCacheTable(directory: string): CacheTable {
  let opening: Promise<Level> | undefined
  let closing: Promise<unknown> = Promise.resolve()
  let isClosed = false
  const open = async (): Promise<Level> => {
    await Promise.allSettled([closing]) // its caller has reported a failure
    return await openLevel(directory)
  }
  const discard = (used: Promise<Level> | undefined, isDamaged: boolean): Promise<unknown> => {
    if (used === undefined || used !== opening) return closing
    opening = undefined
    closing = Promise.allSettled([used]).then(async ([opened]) => {
      if (opened.status === 'fulfilled') await opened.value.close()
      if (isDamaged) await rm(directory, { recursive: true, force: true })
    })
    return closing
  }
  const use = async <T>(work: (level: Level) => Promise<T>): Promise<T> => {
    if (isClosed) throw new CairnError('UNREACHABLE', `${directory} is closed`)
    opening ??= open()
    const used = opening
    try {
      return await work(await used)
    } catch (cause) {
      const error = storeError(cause, `cannot use ${directory}`)
      await discard(used, error.code === 'STORE_DAMAGED')
      throw error
    }
  }
  return {
    read: (keys) => use((level) => level.getMany(keys.map((key) => BLOCK + key))),
    entries: (keys) => use((level) => readEntries(level, keys)),
    entriesAfter: (key) =>
      use(async (level) => {
        const rows = await level
          .iterator({ gt: ENTRY + (key ?? ''), lt: BLOCK, limit: ENTRIES_PER_READ })
          .all()
        return rows.map(([row, value]) => decodeEntry(row.slice(ENTRY.length) as BlockKey, value))
      }),
    totals: () => use(readTotals),
    write: (change) => use((level) => write(level, change)),
    async close() {
      isClosed = true
      await discard(opening, false)
    }
  }
}

async function openLevel(directory: string): Promise<Level> {
  const level = new (levelDb())<string, Buffer>(directory, {
    keyEncoding: 'hex',
    valueEncoding: 'buffer',
    compression: false, // digests and ciphertext do not compress
    maxOpenFiles: OPEN_FILES_MAX
  })
  await level.open()
  try {
    if ((await level.keys({ limit: 1 }).all()).length === 0)
      await level.put(TOTALS, encodeTotals({ bytes: 0, evictedMs: Date.now() }))
    await readTotals(level)
    return level
  } catch (error) {
    await level.close()
    throw error
  }
}

async function write(level: Level, change: CacheChange): Promise<void> {
  const { add = new Map<BlockKey, Uint8Array>(), update = [], remove = [], sync = false } = change
  const totals = await readTotals(level)
  let { bytes } = totals
  for (const replaced of await readEntries(level, [...add.keys(), ...remove])) bytes -= replaced?.size ?? 0
  const stillCached = (
    await readEntries(
      level,
      update.map(({ key }) => key)
    )
  ).map((one) => one !== undefined)
  const batch = level.batch()
  for (const [key, block] of add) {
    const size = block.length + ROW_OVERHEAD_BYTES
    bytes += size
    batch.put(BLOCK + key, Buffer.from(block.buffer, block.byteOffset, block.length))
    batch.put(ENTRY + key, encodeEntry({ key, size, misses: 0 }))
  }
  for (const [i, entry] of update.entries())
    if (stillCached[i]) batch.put(ENTRY + entry.key, encodeEntry(entry))
  for (const key of remove) batch.del(BLOCK + key).del(ENTRY + key)
  batch.put(TOTALS, encodeTotals({ bytes, evictedMs: change.evictedMs ?? totals.evictedMs }))
  await batch.write({ sync })
}

async function readEntries(level: Level, keys: readonly BlockKey[]): Promise<(CacheEntry | undefined)[]> {
  if (keys.length === 0) return []
  const values = await level.getMany(keys.map((key) => ENTRY + key))
  return values.map((value, i) => value && decodeEntry(keys[i] as BlockKey, value))
}

async function readTotals(level: Level): Promise<CacheTotals> {
  const value = await level.get(TOTALS)
  if (value?.length !== TOTALS_BYTES || value[0] !== VERSION) throw damaged()
  return { bytes: Number(value.readBigInt64BE(1)), evictedMs: Number(value.readBigInt64BE(9)) }
}

function encodeTotals({ bytes, evictedMs }: CacheTotals): Buffer {
  const value = Buffer.alloc(TOTALS_BYTES, VERSION)
  value.writeBigInt64BE(BigInt(Math.floor(evictedMs)), value.writeBigInt64BE(BigInt(bytes), 1))
  return value
}

function encodeEntry({ size, misses }: CacheEntry): Buffer {
  const value = Buffer.alloc(ENTRY_BYTES)
  value.writeUInt8(misses, value.writeUInt32BE(size))
  return value
}

function decodeEntry(key: BlockKey, value: Buffer): CacheEntry {
  if (value.length !== ENTRY_BYTES) throw damaged()
  return { key, size: value.readUInt32BE(0), misses: value.readUInt8(4) }
}

function damaged(): CairnError {
  return new CairnError('STORE_DAMAGED', 'it was damaged or had another format, and starts empty again')
}
