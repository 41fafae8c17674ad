/**
 * Takes what was written and synced into the index, one batch of groups after the other, and marks the slots
 * that it changes. If the disk refuses the index, it is written again until that succeeds.
 */
import type { BlockKey, CairnError } from '@cairn/core'
import type { Catalog, CatalogBatch, CatalogState, SegmentRow } from '../catalog/catalog.ts'
import { type Row, rowStat } from '../catalog/row.ts'
import type { SlotChanges } from '../catalog/slot-changes.ts'
import { count, type Totals, weigh } from '../catalog/space-accounting.ts'
import { storeError } from '../segments/disk-errors.ts'
import type { Files } from '../segments/files.ts'
import type { Position } from '../segments/record.ts'
import type { Room } from '../segments/room.ts'
import type { Effect } from './operations.ts'
import type { WriteFailure } from './write-failure.ts'

/** The wait before the index is written again after its disk refused, ms. */
const INDEX_RETRY_MS = 1000

export interface IndexUpdaterContext {
  files: Files
  catalog: Catalog
  /** The store's nonce, 16 bytes. */
  nonce: Buffer
  /** Segments as the index knows them. */
  segments: Map<number, SegmentRow>
  totals: Totals
  room: Room
  changes: SlotChanges
  /** Where the next group goes: the end of a segment that is not sealed. */
  position: Position
}

/** A group that is durable. */
export interface WrittenGroup {
  effects: readonly Effect[]
  at: Position
  end: Position
}

/** What is called once a batch is in the index, or was refused. */
export interface IndexCallbacks {
  done(): void
  refused(error: CairnError): void
}

export class IndexUpdater {
  readonly #context: IndexUpdaterContext
  readonly #refusal: WriteFailure
  /** The state as the index has it, or is about to have it. */
  #state: CatalogState
  #applying: Promise<void> = Promise.resolve()
  /** Segments whose rows must go into the next batch in any case. */
  #unsaved = new Set<number>()
  #syncIndex = false
  #closing = false

  constructor(context: IndexUpdaterContext, refusal: WriteFailure) {
    this.#context = context
    this.#refusal = refusal
    const { nonce, position, totals } = context
    this.#state = { nonce: nonce.toString('hex'), applied: { ...position }, ...totals }
  }

  /** Takes in a batch after all before it. */
  take(batch: readonly WrittenGroup[], taken: IndexCallbacks): void {
    this.#applying = this.#applying.then(() => this.#apply(batch, taken))
  }

  /** Resolves once all that was given so far is in the index, or was refused. */
  settled(): Promise<void> {
    return this.#applying
  }

  /** The rows of these segments are saved with the next batch, which is synced. */
  rolled(...segments: readonly number[]): void {
    for (const segment of segments) this.#unsaved.add(segment)
    this.#syncIndex = true
  }

  /** Changes or drops a segment's row, and syncs that with everything before it. */
  async setSegment(segment: number, change: Partial<SegmentRow> | undefined): Promise<void> {
    const { segments, catalog } = this.#context
    const done = this.#applying.then(async () => {
      const row = segments.get(segment)
      if (this.#refusal.fence !== undefined) throw this.#refusal.fence
      if (row === undefined) return
      if (change === undefined) segments.delete(segment)
      else Object.assign(row, change)
      await catalog.apply({ rows: [], segments: [[segment, change && row]], state: this.#state }, true)
    })
    this.#applying = done.catch(() => undefined) // the caller handles the failure
    await done
  }

  /** From now on a batch that the disk refuses is left to the next opening. */
  closing(): void {
    this.#closing = true
  }

  /** Notes that all before `position` is taken in, and syncs. */
  async close(position: Position): Promise<void> {
    const { catalog, segments } = this.#context
    await catalog.apply({ rows: [], segments, state: { ...this.#state, applied: { ...position } } }, true)
  }

  async #apply(batch: readonly WrittenGroup[], { done, refused }: IndexCallbacks): Promise<void> {
    if (this.#refusal.fence !== undefined) return refused(this.#refusal.fence)
    const { segments, totals, changes } = this.#context
    const rows = new Map<BlockKey, Row | undefined>()
    const touched = this.#unsaved
    this.#unsaved = new Set()
    for (const { effects, at, end } of batch) {
      for (const effect of effects) {
        rows.set(effect.key, effect.after)
        weigh(effect, at, (segment, weight) => {
          touched.add(segment)
          const row = segments.get(segment)
          if (row !== undefined) row.live += weight
        })
        count(effect, totals)
      }
      touched.add(at.segment)
      const row = segments.get(at.segment) as SegmentRow
      row.size = end.offset
      row.deletions = (row.deletions ?? 0) + effects.filter(({ deletion }) => deletion !== undefined).length
    }
    const last = batch.at(-1) as WrittenGroup
    const applied = [...touched].map((segment) => [segment, segments.get(segment)] as const)
    const state = { ...this.#state, applied: last.end, ...totals }
    this.#state = state
    if (!(await this.#persist({ rows, segments: applied, state }, refused))) return
    for (const { effects } of batch) for (const effect of effects) mark(effect, changes)
    done()
  }

  /** Writes to the index until that succeeds. Once the disk has refused twice, waiting calls fail. */
  async #persist(update: CatalogBatch, refused: IndexCallbacks['refused']): Promise<boolean> {
    const { catalog, room, files } = this.#context
    const refusal = this.#refusal
    for (let attempt = 0; ; attempt++) {
      try {
        if (attempt > 0) {
          await files.rest() // LevelDB needs more file descriptors to be opened again
          await catalog.reopen()
        }
        const grew = room.indexGrew(await catalog.apply(update, this.#syncIndex))
        if (grew || this.#syncIndex) room.indexMeasured(await catalog.diskBytes())
        this.#syncIndex = false
        if (refusal.stuck?.code === 'READ_ONLY') refusal.readOnly = false
        refusal.stuck = undefined
        return true
      } catch (cause) {
        const error = storeError(cause, 'cannot write the index')
        if (error.code === 'DISK_FAILED' || error.code === 'STORE_DAMAGED') refusal.end(error)
        if (this.#closing) refusal.fence ??= error // the next opening takes these groups in again
        if (attempt > 0 || refusal.fence !== undefined) refused(error)
        if (refusal.fence !== undefined) return false
        refusal.stuck = error
        if (error.code === 'READ_ONLY') refusal.readOnly = true
        if (await room.release(files.directory).catch(() => false)) continue
        await new Promise((resolve) => setTimeout(resolve, INDEX_RETRY_MS))
      }
    }
  }
}

/** What only moved within the disk is in no summary. */
function mark({ key, before, after, quiet }: Effect, changes: SlotChanges): void {
  if (!quiet) changes.changed(key, rowStat(key, before), rowStat(key, after))
}
