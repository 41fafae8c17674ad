/**
 * The part of the index that is derived from the rows: each slot's sums, and secondary keys for the rows with
 * tombstones. With them, neither anti-entropy nor garbage collection reads a row that did not change.
 * Invariant: for every converted slot they describe its rows exactly, because the atomic batch that changes a
 * row changes them too. Slots are converted in ascending order, and each step saves its position in its
 * batch.
 */
import {
  type BlockKey,
  CairnError,
  comparedClaims,
  isMirrorsOnly,
  isUnchanged,
  isUnclaimed,
  SLOTS,
  slotOf
} from '@cairn/core'
import { type SlotSummary, SPENT_LEAST } from '../contract/store.ts'
import {
  type Batch,
  type Level,
  rangeOf,
  SUMS,
  SUMS_KEY,
  secondaryKey,
  slotKey,
  TOMBSTONED,
  UNCLAIMED
} from './index-keys.ts'
import { type OpenCursor, pagesOf, RUN_ROWS, readRun, slotRows } from './index-scans.ts'
import { PRESENT, translateReadErrors } from './leveldb.ts'
import { type Row, rowStat } from './row.ts'
import { countedUnder, type Fingerprinted, UNCLAIMED_N } from './slot-digest.ts'
import { decodeSummaries } from './summary-record.ts'
import { EMPTY_SLOT, type SlotRecord, SumsEditor } from './sums-editor.ts'
import { Unclaimed } from './unclaimed-counts.ts'

interface Progress {
  secret: string
  /** The slots below this have their counts and secondary keys. */
  indexed: number
  /** The slots below this also have sums under `secret`. A new secret starts again at 0. */
  summed: number
}

/** The changes that go into one batch. */
export interface SlotUpdate {
  progress: Progress
  records: Map<number, SlotRecord>
  /** Secondary keys to add (true) or to delete. */
  secondary: [Buffer, boolean][]
  /** The slots whose fingerprints change. */
  changed: number[]
  /** The slots whose unclaimed blocks the collector must list again. */
  relisted: Set<number>
}

/** LevelDB's sequence number and lengths. */
const ENTRY_OVERHEAD_BYTES = 11

export class SlotIndex {
  readonly unclaimed = new Unclaimed()
  readonly #encoded = new Array<string>(SLOTS).fill('')
  readonly #blocks = new Uint32Array(SLOTS)
  readonly #editor = new SumsEditor()
  #progress: Progress = { secret: '', indexed: 0, summed: 0 }
  #isProgressSaved = false

  /**
   * @param state `foreign` if another version wrote the index last, and so left these entries outdated
   * @throws CairnError STORE_DAMAGED
   */
  async load(level: Level, open: OpenCursor, state: 'empty' | 'own' | 'foreign'): Promise<void> {
    const saved = state === 'own' ? await translateReadErrors(level.get(SUMS_KEY)) : undefined
    if (saved !== undefined && (await this.#loadSums(open))) {
      this.#progress = JSON.parse(saved.toString()) as Progress
      this.#isProgressSaved = true
      return
    }
    this.clear()
    if (state === 'empty') {
      this.#progress = { secret: '', indexed: SLOTS, summed: SLOTS }
      return
    }
    // First, so that a crash leaves no position that describes deleted entries.
    await translateReadErrors(level.del(SUMS_KEY))
    for (const prefix of [SUMS, UNCLAIMED, TOMBSTONED])
      await translateReadErrors(level.clear(rangeOf(prefix)))
  }

  /** Returns false if a record is corrupt. */
  async #loadSums(open: OpenCursor): Promise<boolean> {
    for await (const page of pagesOf(open, rangeOf(SUMS), RUN_ROWS)) {
      for (const [name, value] of page) {
        const slot = name.readUInt16BE(SUMS.length)
        const encoded = value.toString('latin1')
        if (encoded === '' || !this.#editor.load(slot, encoded)) return false
        this.#set(slot, { encoded, ...this.#editor.totals() }, true)
      }
    }
    return true
  }

  /** Empties the copy in memory. */
  clear(): void {
    for (const [slot, blocks] of this.#blocks.entries()) {
      if (blocks > 0) this.#set(slot, EMPTY_SLOT, true)
    }
  }

  get secret(): string {
    return this.#progress.secret
  }

  /** The first slot without counts and secondary keys. */
  get indexed(): number {
    return this.#progress.indexed
  }

  isConverted(secret: string): boolean {
    return this.#firstUnsummed(secret) === SLOTS
  }

  #firstUnsummed(secret: string): number {
    return secret === this.#progress.secret ? this.#progress.summed : 0
  }

  /** The blocks of a slot, unclaimed ones included. Undefined until it is converted. */
  blocksIn(slot: number): number | undefined {
    return slot < this.#progress.indexed ? this.#blocks[slot] : undefined
  }

  /** A slot's summaries with `sum` fingerprints. Undefined until it is converted to this secret. */
  summaries(slot: number, secret: string): readonly SlotSummary[] | undefined {
    if (slot >= this.#firstUnsummed(secret)) return undefined
    const encoded = this.#encoded[slot] as string
    const sums = encoded === '' ? [] : decodeSummaries(slot, Buffer.from(encoded, 'latin1'))
    if (sums === undefined) throw mismatch(slot)
    return sums.filter(({ replicas }) => replicas !== UNCLAIMED_N)
  }

  /** The update for a batch of rows. @throws CairnError STORE_DAMAGED */
  updateFor(
    rows: Iterable<readonly [BlockKey, Row | undefined]>,
    previous: ReadonlyMap<BlockKey, Row | undefined> | undefined
  ): SlotUpdate {
    const update = emptyUpdate(this.#progress)
    const { secret, indexed } = this.#progress
    for (const [key, row] of rows) {
      const [slot, oldRow] = [slotOf(key), previous?.get(key)]
      const [before, after] = [rowStat(key, oldRow), rowStat(key, row)]
      const [was, is] = [secondaryPrefix(oldRow, before), secondaryPrefix(row, after)]
      if (was && was !== is) update.secondary.push([secondaryKey(was, key), false])
      if (is && was !== is) update.secondary.push([secondaryKey(is, key), true])
      if (isCountedAlike(before, after)) continue
      if (countedUnder(before) || countedUnder(after)) update.changed.push(slot)
      if (slot >= indexed) continue
      // The collector knows what it has deleted.
      if (row?.block !== undefined && (was === UNCLAIMED || is === UNCLAIMED)) update.relisted.add(slot)
      const sums = this.#editor
      const encoded = update.records.get(slot)?.encoded ?? (this.#encoded[slot] as string)
      if (!sums.load(slot, encoded) || !sums.add(before, -1, secret)) throw mismatch(slot)
      sums.add(after, 1, secret)
      update.records.set(slot, sums.record(slot))
    }
    return update
  }

  /** The update that converts the next run of slots. No row may change until it is committed. */
  async conversionStep(open: OpenCursor, secret: string): Promise<SlotUpdate> {
    const { slots, end } = await readRun(open, this.#firstUnsummed(secret))
    const update = emptyUpdate({ secret, indexed: Math.max(this.indexed, end), summed: end })
    const sums = new SumsEditor()
    for (const [slot, rows] of slots) {
      sums.load(slot, '')
      for await (const [key, row] of rows ?? slotRows(open, slot)) {
        const block = rowStat(key, row)
        const prefix = slot < this.indexed ? undefined : secondaryPrefix(row, block)
        if (prefix !== undefined) update.secondary.push([secondaryKey(prefix, key), true])
        if (prefix === UNCLAIMED) update.relisted.add(slot)
        sums.add(block, 1, secret)
      }
      update.records.set(slot, sums.record(slot))
    }
    return update
  }

  /** Adds an update to a batch. Returns its approximate size in bytes. */
  write(batch: Batch, { progress, records, secondary }: SlotUpdate): number {
    if (progress !== this.#progress || !this.#isProgressSaved) {
      batch.put(SUMS_KEY, Buffer.from(JSON.stringify(progress)))
    }
    let bytes = 0
    const set = (name: Buffer, value: Buffer | undefined): void => {
      bytes += ENTRY_OVERHEAD_BYTES + name.length + (value?.length ?? 0)
      if (value === undefined) batch.del(name)
      else batch.put(name, value)
    }
    for (const [slot, { encoded }] of records) {
      set(slotKey(SUMS, slot), encoded === '' ? undefined : Buffer.from(encoded, 'latin1'))
    }
    for (const [name, exists] of secondary) set(name, exists ? PRESENT : undefined)
    return bytes
  }

  /** Records that the batch with this update has been written. */
  commit({ progress, records, relisted }: SlotUpdate): void {
    this.#progress = progress
    this.#isProgressSaved = true
    for (const [slot, record] of records) this.#set(slot, record, relisted.has(slot))
  }

  #set(slot: number, { encoded, blocks, unclaimed }: SlotRecord, isRelisted: boolean): void {
    this.#encoded[slot] = encoded
    this.#blocks[slot] = blocks
    this.unclaimed.set(slot, unclaimed)
    if (isRelisted) this.unclaimed.relist(slot)
  }
}

function emptyUpdate(progress: Progress): SlotUpdate {
  return { progress, records: new Map(), secondary: [], changed: [], relisted: new Set() }
}

/** The kind of secondary key that a row has, if any. `tombstone-listing.ts` reads these rows. */
function secondaryPrefix(row: Row | undefined, block: Fingerprinted | undefined): Buffer | undefined {
  if (countedUnder(block) === UNCLAIMED_N) return UNCLAIMED
  if (row === undefined || isMirrorsOnly(row.claims)) return undefined
  const { claims } = row
  if (isUnclaimed(claims)) return TOMBSTONED
  const hasMany = claims.length > SPENT_LEAST && claims.filter(({ live }) => !live).length >= SPENT_LEAST
  return hasMany ? TOMBSTONED : undefined
}

/** Whether two versions of a block add the same to their slot's sums, as when it only moved on disk. */
function isCountedAlike(before: Fingerprinted | undefined, after: Fingerprinted | undefined): boolean {
  if (countedUnder(before) !== countedUnder(after)) return false
  if (before === undefined || after === undefined) return true
  return (
    before.size === after.size && isUnchanged(comparedClaims(before.claims), comparedClaims(after.claims))
  )
}

function mismatch(slot: number): CairnError {
  return new CairnError(
    'STORE_DAMAGED',
    `the index is damaged: the totals of slot ${slot} do not match its rows`,
    {
      hint: 'restart the node to rebuild the index from the segments, or run `cairn store rebuild`'
    }
  )
}
