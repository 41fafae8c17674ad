/**
 * The store's index in LevelDB: one row per block, one per segment, and the position up to which segments
 * have been applied. It can be rebuilt from the segments, so batches are written without a sync, and synced
 * only when a segment is sealed.
 */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { syncDirectory } from '@cairn/blocks/node'
import { type BlockKey, type KeyRange, slotOf } from '@cairn/core'
import { createStoreCounters, type StoreCounters } from '../segments/counters.ts'
import { storeError } from '../segments/disk-errors.ts'
import { ALIGN_BYTES } from '../segments/format.ts'
import { InlineReads } from '../segments/inline-reads.ts'
import type { Position } from '../segments/record.ts'
import { Watchdog } from '../segments/watchdog.ts'
import { BatchLookups } from './batch-lookups.ts'
import {
  blockOfRowKey,
  blockOfSecondaryKey,
  type Level,
  ROW,
  rangeOf,
  rowKey,
  SCRUB_KEY,
  STATE_KEY,
  segmentKey,
  slotKey,
  TOMBSTONED,
  UNCLAIMED
} from './index-keys.ts'
import { findTruncations, truncateLogs } from './index-log.ts'
import {
  bySlot,
  type OpenCursor,
  pagesOf,
  ROW_PREFIXES,
  RUN_ROWS,
  type Run,
  rangeRows,
  readRun,
  rowsOf,
  slotRows,
  visitSlots
} from './index-scans.ts'
import { checkNotLocked, createLevel, levelDb, openError, openLevel, translateReadErrors } from './leveldb.ts'
import { decodeRow, encodeRow, type Row } from './row.ts'
import { RowFilter } from './row-filter.ts'
import { SavedSummaries } from './saved-summaries.ts'
import { SlotIndex, type SlotUpdate } from './slot-index.ts'
import type { Totals } from './space-accounting.ts'
import type { SlotSummaries } from './summary-record.ts'

export interface SegmentRow {
  size: number
  /** Live bytes: blocks, claims and deletion markers that are still needed. */
  live: number
  /** Bytes of blocks that were deleted or moved, and are still in the file. Absent in old stores. */
  dead?: number
  /** The part of `live` that awaits collection. Only a hint: a crash may leave it outdated. */
  unclaimed?: number
  /** Number of deletion markers in the segment. */
  deletions?: number
  /** Number of keys in its records, live or not. Absent in old stores. */
  keys?: number
  sealed: boolean
  /** Time of the last complete scrub, ms since 1970; 0 if never. */
  scrubbedAtMs: number
  /** Creation time. Absent if unknown, as after a rebuild. */
  madeAtMs?: number
  /** No claim in the segment has a signature that it could do without. Absent if unknown. */
  converted?: boolean
  /** The bytes that compression would save before this offset, as estimated from samples. */
  sampled?: { end: number; saving: number }
  /** The segment has no live data, and its file is being removed. */
  doomed?: true
}

/** The row of a new segment, which has only its first page. */
export function newSegment(): SegmentRow {
  return { size: ALIGN_BYTES, live: 0, sealed: false, scrubbedAtMs: 0, madeAtMs: Date.now(), converted: true }
}

export interface CatalogState extends Totals {
  /** Nonce of the store that owns this index, in hex. */
  nonce: string
  /** Everything before this position is in the index. */
  applied: Position
}

export interface CatalogBatch {
  rows: ReadonlyMap<BlockKey, Row | undefined> | readonly (readonly [BlockKey, Row | undefined])[]
  /** The rows that these replace. A key that is absent here had none. */
  previous?: ReadonlyMap<BlockKey, Row | undefined>
  segments: Iterable<readonly [number, SegmentRow | undefined]>
  /** Required if the batch has rows or segments. */
  state?: CatalogState
  /** `sorted` summaries to save. They must describe the index as it is after this batch. */
  summaries?: SlotSummaries
  /** A step of the conversion, in a batch without rows. */
  conversion?: SlotUpdate
}

type StoredState = CatalogState & { summaries?: number }

/**
 * The version of the entries that are derived from the rows, which every batch records in the state. An
 * earlier Cairn version records its own, and so reveals that it has left them outdated. Version 1 has only
 * the saved `sorted` summaries.
 */
const SUMMARIES_VERSION = 3
/** Lookups of up to this many rows take about 50 µs and run synchronously. */
const INLINE_ROWS = 16

export class Catalog {
  readonly directory: string
  /** An open store replaces it with that of its disk. */
  watchdog = new Watchdog('')
  readonly slotIndex = new SlotIndex()
  readonly #counters: StoreCounters
  readonly #writeBufferBytes: number
  readonly #inlineReads = new InlineReads()
  readonly #summaries = new SavedSummaries()
  readonly #lookups = new BatchLookups()
  readonly #filter: RowFilter
  #level: Level
  #isGone = false

  private constructor(directory: string, writeBufferBytes: number, counters: StoreCounters) {
    this.#counters = counters
    this.directory = directory
    this.#writeBufferBytes = writeBufferBytes
    this.#level = createLevel(directory, writeBufferBytes)
    this.#filter = new RowFilter(directory, this.#cursor)
  }

  /** @throws CairnError LOCKED; STORE_DAMAGED, after which the index must be rebuilt; or a disk error */
  static async open(
    directory: string,
    writeBufferBytes: number,
    counters = createStoreCounters()
  ): Promise<Catalog> {
    const truncations = await findTruncations(directory)
    if (truncations.length > 0) {
      await checkNotLocked(directory)
      await truncateLogs(truncations)
    }
    const catalog = new Catalog(directory, writeBufferBytes, counters)
    await openLevel(catalog.#level)
    try {
      await catalog.#load()
    } catch (cause) {
      await catalog.close()
      throw cause
    }
    return catalog
  }

  async #load(): Promise<void> {
    const state = await this.#storedState()
    const isOwn = state?.summaries === SUMMARIES_VERSION
    this.#lookups.blocks = state?.blocks ?? 0
    await this.#filter.load(this.#level, isOwn)
    await this.#summaries.load(this.#level, isOwn || state?.summaries === 1)
    await this.slotIndex.load(this.#level, this.#cursor, isOwn ? 'own' : state ? 'foreign' : 'empty')
  }

  /** @throws CairnError LOCKED */
  static async destroy(directory: string): Promise<void> {
    try {
      await levelDb().destroy(directory)
    } catch (cause) {
      throw openError(cause, directory)
    }
  }

  /** Makes the index appear empty from now on, because the segment files are gone. */
  lose(): void {
    this.#isGone = true
    this.slotIndex.clear()
  }

  /** Reopens LevelDB, which accepts no writes after a failed one. */
  async reopen(): Promise<void> {
    await this.#level.close()
    // Never create directories in an empty mount point.
    this.#level = createLevel(this.directory, this.#writeBufferBytes, false)
    await openLevel(this.#level)
  }

  async close(): Promise<void> {
    if (!this.#isGone) await this.#filter.save(this.#level)
    await this.#level.close()
  }

  async row(key: BlockKey): Promise<Row | undefined> {
    return (await this.rows([key]))[0]
  }

  /** @param isCounted false for the scrub, whose work no request causes */
  async rows(keys: readonly BlockKey[], isCounted = true): Promise<(Row | undefined)[]> {
    if (this.#isGone) return keys.map(() => undefined)
    const all = keys.map(rowKey)
    const names = all.filter((name) => this.#filter.mayHave(name))
    const values = names.length === 0 ? [] : await translateReadErrors(this.#values(names, isCounted))
    const misses = values.filter((value) => value === undefined).length
    if (misses > 0) void this.#filter.recordMisses(misses, this.#lookups.blocks)
    let next = 0
    return all.map((name) => (name === names[next] ? decoded(values[next++]) : undefined))
  }

  /** @throws LevelDB's own errors */
  async #values(names: Buffer[], isCounted = true): Promise<(Buffer | undefined)[]> {
    if (isCounted) this.#counters.indexRowsRead += names.length
    const isSmall = names.length <= INLINE_ROWS
    const readInline = () => names.map((name) => this.#level.getSync(name))
    const values = isSmall && !this.watchdog.isStalled ? this.#inlineReads.read(readInline) : undefined
    return (
      values ??
      this.watchdog.watch(isSmall ? this.#level.getMany(names) : this.#lookups.get(this.#level, names))
    )
  }

  /** Writes the batch atomically. It is durable on return only with `sync`. */
  async apply(update: CatalogBatch, sync: boolean): Promise<number> {
    const { rows, previous, segments, state, summaries = new Map() } = update
    const derived = update.conversion ?? this.slotIndex.updateFor(rows, previous)
    let bytes = 200 + 50 * summaries.size
    try {
      const batch = this.#level.batch() // an array of operations is 50% slower
      if (state) batch.put(STATE_KEY, Buffer.from(JSON.stringify({ ...state, summaries: SUMMARIES_VERSION })))
      const written: Buffer[] = []
      for (const [key, row] of rows) {
        if (row !== undefined && row === previous?.get(key)) continue // only a deletion marker has moved
        const [name, value] = [rowKey(key), row && encodeRow(row)]
        bytes += 50 + (value?.length ?? 0)
        if (value) batch.put(name, value)
        else batch.del(name)
        if (value) written.push(name)
      }
      this.#filter.add(written)
      this.#filter.invalidateSaved(batch)
      for (const [segment, row] of segments) {
        if (row) batch.put(segmentKey(segment), Buffer.from(JSON.stringify(row)))
        else batch.del(segmentKey(segment))
      }
      bytes += this.slotIndex.write(batch, derived)
      this.#summaries.remove(batch, derived.changed)
      this.#summaries.add(batch, summaries)
      this.#counters.indexRowsWritten += batch.length
      await this.watchdog.watch(batch.write({ sync }))
      // On macOS, LevelDB's fsync leaves the data in the drive's cache. Node's sync flushes the whole cache.
      if (sync && process.platform === 'darwin') await this.watchdog.watch(syncDirectory(this.directory))
      if (state) this.#lookups.blocks = state.blocks
      if (!this.#isGone) this.slotIndex.commit(derived)
      this.#summaries.removed(derived.changed.filter((slot) => !summaries.has(slot)))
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
    const value = await translateReadErrors(this.#level.get(STATE_KEY))
    return value && (JSON.parse(value.toString()) as StoredState)
  }

  get hasSummaries(): boolean {
    return !this.#isGone && !this.#summaries.isEmpty
  }

  /** The saved summaries of those of the slots that have one. */
  async summaries(slots: readonly number[]): Promise<SlotSummaries> {
    if (this.#isGone) return new Map()
    const found = await this.watchdog.watch(this.#summaries.read(this.#level, slots))
    this.#counters.indexRowsRead += found.size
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
    const value = await translateReadErrors(this.#level.get(SCRUB_KEY))
    return value && (JSON.parse(value.toString()) as Position)
  }

  async setScrubbed(position: Position): Promise<void> {
    await this.watchdog.watch(this.#level.put(SCRUB_KEY, Buffer.from(JSON.stringify(position))))
  }

  readonly #cursor: OpenCursor = (range) => {
    const iterator = this.#isGone ? undefined : this.#level.iterator(range)
    return {
      next: async (count) => {
        const entries = iterator ? await translateReadErrors(this.watchdog.watch(iterator.nextv(count))) : []
        this.#counters.indexRowsRead += entries.length
        return entries
      },
      seek: (name) => iterator?.seek(name),
      close: async () => await iterator?.close()
    }
  }

  /** The rows of a slot in key order, starting after `after`. */
  slot(slot: number, after?: BlockKey): AsyncGenerator<[BlockKey, Row]> {
    return slotRows(this.#cursor, slot, after)
  }

  /**
   * Visits the rows of these slots (ascending), by hash function and then by key. `visit` returns whether it
   * wants more rows of that slot.
   */
  async slots(
    slots: readonly number[],
    visit: (slot: number, key: BlockKey, row: Row) => boolean
  ): Promise<void> {
    for (const prefix of ROW_PREFIXES) {
      await visitSlots(this.#cursor, { prefix, slots }, (slot, [name, value]) =>
        visit(slot, blockOfRowKey(name), decodeRow(value))
      )
    }
  }

  ranges(ranges: readonly KeyRange[], limit: number): Promise<[BlockKey, Row][][]> {
    return rangeRows(this.#cursor, ranges, limit)
  }

  /** Every row, by hash function and then by key. */
  all(): AsyncGenerator<[BlockKey, Row]> {
    return rowsOf(this.#cursor, rangeOf(ROW))
  }

  /** The next run of rows, from `slot` on. */
  run(slot: number): Promise<Run> {
    return readRun(this.#cursor, slot)
  }

  /** Like `run`, but may omit the rows that have no tombstones to expire. */
  async tombstonedRun(slot: number): Promise<Run> {
    let end = this.slotIndex.indexed
    if (slot >= end) return this.run(slot)
    const keys: BlockKey[] = []
    const range = { ...rangeOf(TOMBSTONED), gte: slotKey(TOMBSTONED, slot) }
    for await (const page of pagesOf(this.#cursor, range)) {
      for (const [name] of page) keys.push(blockOfSecondaryKey(name))
      if (keys.length < RUN_ROWS) continue
      end = Math.min(end, slotOf(keys[RUN_ROWS - 1] as BlockKey) + 1)
      if (slotOf(keys.at(-1) as BlockKey) >= end) break
    }
    return { slots: bySlot(await this.#existing(keys.filter((key) => slotOf(key) < end))), end }
  }

  /** The rows of the unclaimed blocks in these slots (ascending). Some may have changed meanwhile. */
  async unclaimedRows(slots: readonly number[]): Promise<[BlockKey, Row][]> {
    const keys: BlockKey[] = []
    const add = (name: Buffer): boolean => keys.push(blockOfSecondaryKey(name)) > 0
    await visitSlots(this.#cursor, { prefix: UNCLAIMED, slots }, (_slot, [name]) => add(name))
    return this.#existing(keys)
  }

  async #existing(keys: readonly BlockKey[]): Promise<[BlockKey, Row][]> {
    const rows = await this.rows(keys)
    return rows.flatMap((row, i): [BlockKey, Row][] => (row ? [[keys[i] as BlockKey, row]] : []))
  }

  /** See `SlotIndex.conversionStep`. */
  conversionStep(secret: string): Promise<SlotUpdate> {
    return this.slotIndex.conversionStep(this.#cursor, secret)
  }

  /** Current size of the index on disk. Ignores files that vanish meanwhile. */
  async diskBytes(): Promise<number> {
    const names = await readdir(this.directory)
    const files = await Promise.allSettled(names.map((name) => stat(join(this.directory, name))))
    return files.reduce((sum, file) => sum + (file.status === 'fulfilled' ? file.value.size : 0), 0)
  }
}

function decoded(value: Buffer | undefined): Row | undefined {
  return value && decodeRow(value)
}
