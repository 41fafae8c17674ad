/** The index as the source of slot summaries: its sums where they apply, otherwise the slots' rows. */
import type { SlotSummary } from '../contract/store.ts'
import type { Catalog } from './catalog.ts'
import { rowStat } from './row.ts'
import type { SlotSource } from './slot-changes.ts'
import { type SlotDigest, slotDigest } from './slot-digest.ts'

export function slotSource(catalog: Catalog): SlotSource {
  const { slotIndex } = catalog
  return {
    blocksIn: (slot) => slotIndex.blocksIn(slot),
    saved: (slots) => catalog.summaries(slots),
    async summarize(slots, options) {
      const summaries = new Map<number, readonly SlotSummary[]>()
      const digests = new Map<number, SlotDigest>()
      for (const slot of slots) {
        if (slotIndex.blocksIn(slot) === 0) continue
        const sums = options?.scheme === 'sum' ? slotIndex.summaries(slot, options.secret) : undefined
        if (sums === undefined) digests.set(slot, slotDigest(slot, options))
        else summaries.set(slot, sums)
      }
      await catalog.slots([...digests.keys()], (slot, key, row) => {
        const block = rowStat(key, row)
        if (block !== undefined) digests.get(slot)?.add(block)
        return true
      })
      for (const [slot, digest] of digests) summaries.set(slot, digest.summaries())
      return summaries
    }
  }
}
