/**
 * Index updater: applies batches of durable groups to the index in order, and marks the slots that they
 * change. An index write that the disk rejects is retried until it succeeds.
 */
import type { BlockKey, CairnError } from '@cairn/core'
import type { Catalog, CatalogBatch, CatalogState, SegmentRow } from '../catalog/catalog.ts'
import { isSigned, type Row, rowStat } from '../catalog/row.ts'
import type { SlotChanges } from '../catalog/slot-changes.ts'
import { count, countGarbage, type Totals, weigh } from '../catalog/space-accounting.ts'
import { storeError } from '../segments/disk-errors.ts'
import type { Files } from '../segments/files.ts'
import type { FreeSpace } from '../segments/free-space.ts'
import type { Position } from '../segments/record.ts'
import type { Effect } from './operations.ts'
import type { WriteFailure } from './write-failure.ts'

/** Delay before a failed index write is retried, ms. */
const INDEX_RETRY_MS = 1000

export interface IndexUpdaterContext {
  files: Files
  catalog: Catalog
  /** The store's nonce, 16 bytes. */
  nonce: Buffer
  segments: Map<number, SegmentRow>
  totals: Totals
  freeSpace: FreeSpace
  changes: SlotChanges
  /** Position of the next group: the end of the active segment. */
  position: Position
  /** Durably bars software of older formats from the store. Undefined if they are barred already. */
  requireFormat(format: number): Promise<void> | undefined
}

/** A group that is durable. */
export interface WrittenGroup {
  effects: readonly Effect[]
  at: Position
  end: Position
}

/** Callbacks for a batch that was applied to the index, or that failed. */
export interface IndexCallbacks {
  done(): void
  refused(error: CairnError): void
}

export class IndexUpdater {
  readonly #context: IndexUpdaterContext
  readonly #failure: WriteFailure
  /** The index state, including the batch being applied. */
  #state: CatalogState
  #applying: Promise<void> = Promise.resolve()
  /** Segments whose rows must be saved with the next batch. */
  #unsaved = new Set<number>()
  #syncIndex = false
  #closing = false

  constructor(context: IndexUpdaterContext, refusal: WriteFailure) {
    this.#context = context
    this.#failure = refusal
    const { nonce, position, totals } = context
    this.#state = { nonce: nonce.toString('hex'), applied: { ...position }, ...totals }
  }

  /** Queues a batch behind all earlier ones. */
  enqueue(batch: readonly WrittenGroup[], callbacks: IndexCallbacks): void {
    this.#applying = this.#applying.then(() => this.#apply(batch, callbacks))
  }

  /** Resolves once every queued batch has been applied or has failed. */
  settled(): Promise<void> {
    return this.#applying
  }

  /** Saves the rows of these segments with the next batch, and syncs that batch. */
  rolled(...segments: readonly number[]): void {
    for (const segment of segments) this.#unsaved.add(segment)
    this.#syncIndex = true
  }

  /** Updates or drops a segment's row, and syncs it together with all earlier updates. */
  async setSegment(segment: number, change: Partial<SegmentRow> | undefined): Promise<void> {
    const { segments, catalog } = this.#context
    const done = this.#applying.then(async () => {
      const row = segments.get(segment)
      if (this.#failure.fence !== undefined) throw this.#failure.fence
      if (row === undefined) return
      if (change === undefined) segments.delete(segment)
      else Object.assign(row, change)
      await catalog.apply({ rows: [], segments: [[segment, change && row]], state: this.#state }, true)
    })
    this.#applying = done.catch(() => undefined) // the caller handles the failure
    await done
  }

  /** Saves new slot summaries between two batches, when every change in the index has been marked. */
  saveSummaries(): void {
    const { changes, freeSpace } = this.#context
    if (!changes.hasUnsaved || this.#closing) return
    this.#applying = this.#applying.then(async () => {
      if (this.#failure.fence !== undefined || this.#failure.readOnly || freeSpace.diskFull) return
      // If this batch is lost, the next open reads the slots' rows.
      await this.#persistDerived({ summaries: changes.takeUnsaved() })
    })
  }

  /**
   * Converts the next run of slots between two batches. Returns false if the store accepts no more writes.
   */
  convertSlots(secret: string): Promise<boolean> {
    const done = this.#applying.then(async () => {
      if (this.#failure.fence !== undefined || this.#closing) return false
      return await this.#persistDerived({ conversion: await this.#context.catalog.conversionStep(secret) })
    })
    this.#applying = done.then(ignore, ignore) // the caller handles the failure
    return done
  }

  /** Writes a batch without rows, for which no call waits. */
  async #persistDerived(update: Pick<CatalogBatch, 'summaries' | 'conversion'>): Promise<boolean> {
    const mustSync = this.#syncIndex // that is for the next batch of rows
    const isWritten = await this.#persist({ rows: [], segments: [], ...update }, ignore)
    this.#syncIndex ||= mustSync
    return isWritten
  }

  /** Stops retrying: a batch that fails from now on is replayed at the next open. */
  closing(): void {
    this.#closing = true
  }

  /** Records that everything before `position` is applied, and syncs. */
  async close(position: Position): Promise<void> {
    const { catalog, segments } = this.#context
    await catalog.apply({ rows: [], segments, state: { ...this.#state, applied: { ...position } } }, true)
  }

  async #apply(batch: readonly WrittenGroup[], { done, refused }: IndexCallbacks): Promise<void> {
    if (this.#failure.fence !== undefined) return refused(this.#failure.fence)
    const { segments, totals, changes } = this.#context
    const rows = new Map<BlockKey, Row | undefined>()
    const previous = new Map<BlockKey, Row | undefined>()
    const touched = this.#unsaved
    this.#unsaved = new Set()
    for (const { effects, at, end } of batch) {
      for (const effect of effects) {
        if (!rows.has(effect.key)) previous.set(effect.key, effect.before)
        rows.set(effect.key, effect.after)
        weigh(effect, at, (segment, weight) => {
          touched.add(segment)
          const row = segments.get(segment)
          if (row !== undefined) row.live += weight
        })
        countGarbage(effect, segments)
        count(effect, totals)
      }
      touched.add(at.segment)
      const row = segments.get(at.segment) as SegmentRow
      row.size = end.offset
      row.keys = (row.keys ?? 0) + effects.length
      row.converted &&= !effects.some(({ claims }) => claims.some(({ claim }) => isSigned(claim)))
      row.deletions = (row.deletions ?? 0) + effects.filter(({ deletion }) => deletion !== undefined).length
    }
    const last = batch.at(-1) as WrittenGroup
    const applied = [...touched].map((segment) => [segment, segments.get(segment)] as const)
    const state = { ...this.#state, applied: last.end, ...totals }
    this.#state = state
    if (!(await this.#persist({ rows, previous, segments: applied, state }, refused))) return
    for (const { effects } of batch) for (const effect of effects) flagSlot(effect, changes)
    done()
  }

  /** Retries the index write until it succeeds. After the second failure, waiting calls are rejected. */
  async #persist(update: CatalogBatch, refused: IndexCallbacks['refused']): Promise<boolean> {
    const { catalog, freeSpace, files } = this.#context
    const refusal = this.#failure
    for (let attempt = 0; ; attempt++) {
      try {
        if (attempt > 0) {
          await files.closeIdle() // LevelDB needs free file descriptors to reopen
          await catalog.reopen()
        }
        const grew = freeSpace.indexGrew(await catalog.apply(update, this.#syncIndex))
        if (grew || this.#syncIndex) freeSpace.indexMeasured(await catalog.diskBytes())
        this.#syncIndex = false
        if (refusal.stuck?.code === 'READ_ONLY') refusal.readOnly = false
        refusal.stuck = undefined
        return true
      } catch (cause) {
        const error = storeError(cause, 'cannot write the index')
        if (error.code === 'DISK_FAILED' || error.code === 'STORE_DAMAGED') refusal.end(error)
        if (this.#closing) refusal.fence ??= error // the next open replays these groups
        if (attempt > 0 || refusal.fence !== undefined) refused(error)
        if (refusal.fence !== undefined) return false
        refusal.stuck = error
        if (error.code === 'READ_ONLY') refusal.readOnly = true
        if (await freeSpace.release(files.directory).catch(() => false)) continue
        await new Promise((resolve) => setTimeout(resolve, INDEX_RETRY_MS))
      }
    }
  }
}

/** Marks the slot as changed, unless the data only moved on disk. */
function flagSlot({ key, before, after, quiet }: Effect, changes: SlotChanges): void {
  if (!quiet) changes.changed(key, rowStat(key, before), rowStat(key, after))
}

function ignore(): void {}
