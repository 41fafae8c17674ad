/**
 * The store's index in LevelDB: one row per block, one per segment, and the position up to which segments
 * have been applied. It can be rebuilt from the segments, so batches are written without a sync, and synced
 * only when a segment is sealed.
 */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockKey, SLOTS, slotOf } from '@cairn/core'
import type { ClassicLevel } from 'classic-level'
import { createStoreCounters } from '../segments/counters.ts'
import { storeError } from '../segments/disk-errors.ts'
import { ALIGN_BYTES } from '../segments/format.ts'
import { InlineReads } from '../segments/inline-reads.ts'
import type { Position } from '../segments/record.ts'
import { Watchdog } from '../segments/watchdog.ts'
import { BatchLookups } from './batch-lookups.ts'
import { cut, cutsOf } from './index-log.ts'
import { levelDb, mustBeFree, openError, reading } from './leveldb.ts'
import { decodeRow, encodeRow, type Row } from './row.ts'
import { SavedSummaries, type SlotSummaries, SUMMARIES_VERSION } from './saved-summaries.ts'

export interface SegmentRow {
  size: number
  /** Live bytes: blocks, claims and deletion markers that are still needed. */
  live: number
  /** Bytes of blocks that were deleted or moved, and are still in the file. Releases up to 0.2.0 omit it. */
  dead?: number
  /** Number of deletion markers in the segment. */
  deletions?: number
  sealed: boolean
  /** Time of the last complete scrub, ms since 1970; 0 if never. */
  scrubbedAtMs: number
  /** Creation time. Absent if unknown, as after a rebuild. */
  madeAtMs?: number
  /** The segment has no live data, and its file is being removed. */
  doomed?: true
}

/** The row of a new segment, which has only its first page. */
export function newSegment(): SegmentRow {
  return { size: ALIGN_BYTES, live: 0, sealed: false, scrubbedAtMs: 0, madeAtMs: Date.now() }
}

export interface CatalogState {
  /** Nonce of the store that owns this index, in hex. */
  nonce: string
  /** Everything before this position is in the index. */
  applied: Position
  blocks: number
  bytes: number
}

export interface CatalogBatch {
  rows: Iterable<readonly [BlockKey, Row | undefined]>
  segments: Iterable<readonly [number, SegmentRow | undefined]>
  /** Required unless the batch has only summaries. */
  state?: CatalogState
  /** The slots whose summaries the rows change. Default: the slots of all rows. */
  changedSlots?: readonly number[]
  /** Summaries to save. They must describe the index as it is after this batch. */
  summaries?: SlotSummaries
}

type StoredState = CatalogState & { summaries?: number }

/** Prefixes of the supported multihashes, sorted. */
const HASH_PREFIXES = ['1220', '1340', '1e20']
const ROW = 'k'.charCodeAt(0)
/** Offset of the slot in a row key: after one letter and the two-byte multihash prefix. */
const SLOT_AT = 1 + 2
const STATE_KEY = Buffer.from('mstate')
const SCRUB_KEY = Buffer.from('mscrub')
/** Rows per read of a scan. */
const SCAN_ROWS = 256
/** Rows per read when scanning selected slots: after a seek, and at most while the slots are dense. */
const SEEK_ROWS_MIN = 8
const SCAN_ROWS_MAX = 1024
/** Maximum bytes of keys and rows per read. */
const SCAN_BYTES = 256 * 1024
/**
 * Gaps of up to this many rows are read through instead of skipped. A seek costs as much as reading 20 rows,
 * and more on a loaded machine.
 */
const JUMP_ROWS = 64
/** Rows per hash function that `run` reads: about 60 slots in a store of a million blocks. */
const RUN_ROWS = 1024
/** Lookups of up to this many rows take about 50 µs and run synchronously. */
const AT_ONCE_ROWS = 16
const CACHE_BYTES = 8 * 1024 * 1024
/**
 * LevelDB maps every open table of 2 MB into memory. Its minimum, 64 tables and 10 other files, bounds the
 * resident size. Reopening a table from the page cache costs about 15 µs.
 */
const OPEN_FILES_MAX = 74

const BINARY = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const
interface Range {
  gt?: Buffer
  gte?: Buffer
  lte?: Buffer
  lt?: Buffer
}

type Level = ClassicLevel<Buffer, Buffer>

export class Catalog {
  readonly directory: string
  /** An open store replaces these with those of its disk. */
  watchdog = new Watchdog('')
  counters = createStoreCounters()
  readonly #writeBufferBytes: number
  readonly #atOnce = new InlineReads()
  readonly #summaries = new SavedSummaries()
  readonly #lookups = new BatchLookups()
  #level: Level
  #isGone = false

  private constructor(directory: string, writeBufferBytes: number) {
    this.directory = directory
    this.#writeBufferBytes = writeBufferBytes
    this.#level = this.#make()
  }

  /** @throws CairnError LOCKED; STORE_DAMAGED, after which the index must be rebuilt; or a disk error */
  static async open(directory: string, writeBufferBytes: number): Promise<Catalog> {
    const cuts = await cutsOf(directory)
    if (cuts.length > 0) {
      await mustBeFree(directory)
      await cut(cuts)
    }
    const catalog = new Catalog(directory, writeBufferBytes)
    await catalog.#openLevel()
    try {
      await catalog.#summaries.load(catalog.#level, (await catalog.#storedState())?.summaries)
    } catch (cause) {
      await catalog.close()
      throw cause
    }
    return catalog
  }

  /** @throws CairnError LOCKED */
  static async destroy(directory: string): Promise<void> {
    try {
      await levelDb().destroy(directory)
    } catch (cause) {
      throw openError(cause, directory)
    }
  }

  #make(createIfMissing = true): Level {
    return new (levelDb())<Buffer, Buffer>(this.directory, {
      ...BINARY,
      createIfMissing,
      compression: false, // digests do not compress
      cacheSize: CACHE_BYTES,
      maxOpenFiles: OPEN_FILES_MAX,
      writeBufferSize: this.#writeBufferBytes
    })
  }

  async #openLevel(): Promise<void> {
    try {
      await this.#level.open()
    } catch (cause) {
      throw openError(cause, this.directory)
    }
  }

  /** Makes the index appear empty from now on, because the segment files are gone. */
  lose(): void {
    this.#isGone = true
  }

  /** Reopens LevelDB, which accepts no writes after a failed one. */
  async reopen(): Promise<void> {
    await this.#level.close()
    this.#level = this.#make(false) // never create directories in an empty mount point
    await this.#openLevel()
  }

  async close(): Promise<void> {
    await this.#level.close()
  }

  async row(key: BlockKey): Promise<Row | undefined> {
    return (await this.rows([key]))[0]
  }

  async rows(keys: readonly BlockKey[]): Promise<(Row | undefined)[]> {
    if (this.#isGone) return keys.map(() => undefined)
    if (keys.length === 0) return []
    return (await reading(this.#values(keys.map(rowKey)))).map(decoded)
  }

  /** @throws LevelDB's own errors */
  async #values(names: Buffer[]): Promise<(Buffer | undefined)[]> {
    this.counters.indexRowsRead += names.length
    const few = names.length <= AT_ONCE_ROWS
    const atOnce = () => names.map((name) => this.#level.getSync(name))
    const values = few && !this.watchdog.isStalled ? this.#atOnce.read(atOnce) : undefined
    return (
      values ?? this.watchdog.watch(few ? this.#level.getMany(names) : this.#lookups.get(this.#level, names))
    )
  }

  /** Writes the batch atomically. It is durable on return only with `sync`. */
  async apply(update: CatalogBatch, sync: boolean): Promise<number> {
    const { rows, segments, state, summaries = new Map() } = update
    const slots: number[] = []
    const changedSlots = update.changedSlots ?? slots
    let bytes = 200 + 50 * summaries.size
    try {
      const batch = this.#level.batch() // an array of operations is 50% slower
      if (state) batch.put(STATE_KEY, Buffer.from(JSON.stringify({ ...state, summaries: SUMMARIES_VERSION })))
      for (const [key, row] of rows) {
        slots.push(slotOf(key))
        const value = row && encodeRow(row)
        bytes += 50 + (value?.length ?? 0)
        if (value) batch.put(rowKey(key), value)
        else batch.del(rowKey(key))
      }
      for (const [segment, row] of segments) {
        if (row) batch.put(segmentKey(segment), Buffer.from(JSON.stringify(row)))
        else batch.del(segmentKey(segment))
      }
      this.#summaries.remove(batch, changedSlots)
      this.#summaries.add(batch, summaries)
      this.counters.indexRowsWritten += batch.length
      await this.watchdog.watch(batch.write({ sync }))
      if (state) this.#lookups.blocks = state.blocks
      this.#summaries.removed(changedSlots.filter((slot) => !summaries.has(slot)))
    } catch (cause) {
      throw storeError(cause, 'cannot write the index')
    }
    return bytes
  }

  async state(): Promise<CatalogState | undefined> {
    const stored = await this.#storedState()
    if (stored === undefined) return undefined
    const { summaries: _, ...state } = stored
    return state
  }

  async #storedState(): Promise<StoredState | undefined> {
    const value = await reading(this.#level.get(STATE_KEY))
    return value && (JSON.parse(value.toString()) as StoredState)
  }

  get hasSummaries(): boolean {
    return !this.#isGone && !this.#summaries.isEmpty
  }

  /** The saved summaries of those of the slots that have one. */
  async summaries(slots: readonly number[]): Promise<SlotSummaries> {
    if (this.#isGone) return new Map()
    const found = await this.watchdog.watch(this.#summaries.read(this.#level, slots))
    this.counters.indexRowsRead += found.size
    return found
  }

  async segments(): Promise<Map<number, SegmentRow>> {
    const segments = new Map<number, SegmentRow>()
    for await (const [key, value] of this.#level.iterator({
      gte: segmentKey(0),
      lte: segmentKey(0xffffffff)
    })) {
      segments.set(key.readUInt32BE(1), JSON.parse(value.toString()) as SegmentRow)
    }
    return segments
  }

  /** The saved position of the scrub. */
  async scrubbed(): Promise<Position | undefined> {
    const value = await reading(this.#level.get(SCRUB_KEY))
    return value && (JSON.parse(value.toString()) as Position)
  }

  async setScrubbed(position: Position): Promise<void> {
    await this.watchdog.watch(this.#level.put(SCRUB_KEY, Buffer.from(JSON.stringify(position))))
  }

  /** The rows of a slot in key order, starting after `after`. */
  async *slot(slot: number, after?: BlockKey): AsyncGenerator<[BlockKey, Row]> {
    const hex = slot.toString(16).padStart(4, '0')
    for (const prefix of HASH_PREFIXES) {
      const end = `${prefix}${hex}${'ff'.repeat(62)}` as BlockKey
      if (after !== undefined && after >= end) continue
      const start = `${prefix}${hex}` as BlockKey
      const from = after !== undefined && after >= start ? { gt: rowKey(after) } : { gte: rowKey(start) }
      yield* this.#scan({ ...from, lte: rowKey(end) })
    }
  }

  /**
   * Visits the rows of the given slots (ascending), by hash function and then by key, in one scan that skips
   * the gaps. `take` returns whether it wants more rows of that slot. 5,000 slots of one row each cost as
   * much as 20 calls of `slot`.
   */
  async slots(
    slots: readonly number[],
    take: (slot: number, key: BlockKey, row: Row) => boolean
  ): Promise<void> {
    if (slots.length === 0 || this.#isGone) return
    for (const prefix of HASH_PREFIXES) await this.#slotsOf(prefix, slots, take)
  }

  async #slotsOf(
    prefix: string,
    slots: readonly number[],
    take: (slot: number, key: BlockKey, row: Row) => boolean
  ): Promise<void> {
    const startOf = (slot: number) => rowKey(`${prefix}${slot.toString(16).padStart(4, '0')}` as BlockKey)
    const first = startOf(slots[0] as number)
    const last = Buffer.concat([startOf(slots.at(-1) as number), Buffer.alloc(62, 0xff)])
    const iterator = this.#level.iterator({ gte: first, lte: last, highWaterMarkBytes: SCAN_BYTES })
    try {
      let next = 0
      // Adjacent slots are read through anyway, and each read is a round trip to the thread pool.
      const isDense = (slots.at(-1) as number) - (slots[0] as number) < 2 * slots.length
      let atOnce = isDense ? Math.min(SCAN_ROWS_MAX, SEEK_ROWS_MIN * slots.length) : SEEK_ROWS_MIN
      for (;;) {
        const entries = await reading(this.watchdog.watch(iterator.nextv(atOnce)))
        this.counters.indexRowsRead += entries.length
        const first = entries[0]?.[0].readUInt16BE(SLOT_AT) ?? SLOTS
        let slot = -1
        for (const [key, value] of entries) {
          slot = key.readUInt16BE(SLOT_AT)
          while ((slots[next] ?? SLOTS) < slot) next++
          if (slots[next] !== slot) continue
          if (!take(slot, key.toString('hex', 1) as BlockKey, decodeRow(value))) next++
        }
        const wanted = slots[next]
        // LevelDB may return fewer rows than requested. Only an empty result means the end.
        if (entries.length === 0 || wanted === undefined) return
        const rowsBetween = ((wanted - slot - 1) * entries.length) / (slot - first + 1)
        const isFar = rowsBetween > JUMP_ROWS
        if (isFar) iterator.seek(startOf(wanted))
        atOnce = isFar ? SEEK_ROWS_MIN : Math.min(SCAN_ROWS_MAX, atOnce * 2)
      }
    } finally {
      await iterator.close()
    }
  }

  /** Every row, by hash function and then by key. */
  all(): AsyncGenerator<[BlockKey, Row]> {
    return this.#scan({ gte: Buffer.of(ROW), lt: Buffer.of(ROW + 1) })
  }

  async *#scan(range: Range, atOnce = SCAN_ROWS): AsyncGenerator<[BlockKey, Row]> {
    if (this.#isGone) return
    const iterator = this.#level.iterator(range)
    try {
      for (;;) {
        const entries = await reading(this.watchdog.watch(iterator.nextv(atOnce)))
        if (entries.length === 0) return
        this.counters.indexRowsRead += entries.length
        for (const [key, value] of entries) {
          yield [key.toString('hex', 1) as BlockKey, decodeRow(value)]
        }
      }
    } finally {
      await iterator.close()
    }
  }

  /**
   * The rows of slots `slot` to `end` (exclusive), about `RUN_ROWS`. A slot with too many maps to undefined.
   */
  async run(slot: number): Promise<{ slots: Map<number, [BlockKey, Row][] | undefined>; end: number }> {
    const hex = slot.toString(16).padStart(4, '0')
    const reads = HASH_PREFIXES.map(async (prefix) => {
      const gte = rowKey(`${prefix}${hex}` as BlockKey)
      const lte = rowKey(`${prefix}${'ff'.repeat(64)}` as BlockKey)
      const rows: [BlockKey, Row][] = []
      for await (const row of this.#scan({ gte, lte }, RUN_ROWS)) if (rows.push(row) === RUN_ROWS) break
      return rows
    })
    const all = await Promise.all(reads)
    // A read that hit its limit may lack rows of its last slot, so that slot is left to the next run.
    const ends = all.map((rows) => (rows.length < RUN_ROWS ? SLOTS : slotOf(rows.at(-1)?.[0] as BlockKey)))
    const end = Math.max(slot + 1, Math.min(...ends))
    const slots = new Map<number, [BlockKey, Row][] | undefined>()
    for (const row of all.flat().filter(([key]) => slotOf(key) < end)) {
      const rows = slots.get(slotOf(row[0]))
      if (rows === undefined) slots.set(slotOf(row[0]), [row])
      else rows.push(row)
    }
    if (Math.min(...ends) <= slot) slots.set(slot, undefined)
    return { slots: new Map([...slots].sort(([a], [b]) => a - b)), end }
  }

  /** Current size of the index on disk. Ignores files that vanish meanwhile. */
  async diskBytes(): Promise<number> {
    let bytes = 0
    for (const name of await readdir(this.directory)) {
      bytes += await stat(join(this.directory, name)).then(
        ({ size }) => size,
        () => 0
      )
    }
    return bytes
  }
}

function decoded(value: Buffer | undefined): Row | undefined {
  return value && decodeRow(value)
}

function rowKey(key: BlockKey): Buffer {
  const out = Buffer.allocUnsafe(1 + key.length / 2)
  out[0] = ROW
  out.write(key, 1, 'hex')
  return out
}

function segmentKey(segment: number): Buffer {
  const out = Buffer.from('s0000')
  out.writeUInt32BE(segment, 1)
  return out
}
