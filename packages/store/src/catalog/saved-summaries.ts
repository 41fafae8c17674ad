/**
 * Saved summaries with `sorted` fingerprints, so that a restart in that scheme need not read every row.
 * Invariant: a saved summary describes its slot's rows, because the atomic batch that changes those rows also
 * deletes it. A crash can therefore lose summaries, but never leave a wrong one.
 */
import { SLOTS } from '@cairn/core'
import type { SlotSummary } from '../contract/store.ts'
import { type Batch, type Level, rangeOf, SORTED, slotKey } from './index-keys.ts'
import { translateReadErrors } from './leveldb.ts'
import { decodeSummaries, encodeSummaries, type SlotSummaries } from './summary-record.ts'

export class SavedSummaries {
  /** 1 for each slot that may have a saved summary. Other slots need neither a lookup nor a deletion. */
  readonly #mayExist = new Uint8Array(SLOTS)

  /** Finds the saved summaries, or deletes them unless they are valid. @throws CairnError STORE_DAMAGED */
  async load(level: Level, areValid: boolean): Promise<void> {
    if (!areValid) return await translateReadErrors(level.clear(rangeOf(SORTED)))
    for (const key of await translateReadErrors(level.keys(rangeOf(SORTED)).all()))
      this.#mayExist[key.readUInt16BE(1)] = 1
  }

  get isEmpty(): boolean {
    return !this.#mayExist.includes(1)
  }

  /** The summaries of those slots that have an intact record. */
  async read(level: Level, slots: readonly number[]): Promise<SlotSummaries> {
    const candidates = slots.filter((slot) => this.#mayExist[slot] === 1)
    const keys = candidates.map((slot) => slotKey(SORTED, slot))
    const values = keys.length === 0 ? [] : await translateReadErrors(level.getMany(keys))
    const found = new Map<number, SlotSummary[]>()
    for (const [i, slot] of candidates.entries()) {
      const summaries = decodeSummaries(slot, values[i])
      if (summaries !== undefined) found.set(slot, summaries)
    }
    return found
  }

  add(batch: Batch, summaries: SlotSummaries): void {
    for (const [slot, ofSlot] of summaries) {
      this.#mayExist[slot] = 1
      batch.put(slotKey(SORTED, slot), encodeSummaries(slot, ofSlot))
    }
  }

  remove(batch: Batch, slots: readonly number[]): void {
    for (const slot of slots) if (this.#mayExist[slot] === 1) batch.del(slotKey(SORTED, slot))
  }

  /** Records that the batch with these removals has been written. */
  removed(slots: readonly number[]): void {
    for (const slot of slots) this.#mayExist[slot] = 0
  }
}
