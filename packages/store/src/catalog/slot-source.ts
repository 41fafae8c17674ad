/** Adapter that reads slot contents from the index for slot summaries. */
import { SLOTS } from '@cairn/core'
import type { Catalog } from './catalog.ts'
import { type RowStat, rowStat } from './row.ts'
import type { Run, SlotSource } from './slot-changes.ts'

/** Slots per step of a sweep over saved summaries. */
const SAVED_RUN_SLOTS = 1_024

export function slotSource(catalog: Catalog): SlotSource {
  return {
    slots: (slots, take) =>
      catalog.slots(slots, (slot, key, row) => {
        const stat = rowStat(key, row)
        if (stat !== undefined) take(slot, stat)
        return true
      }),
    run: async (slot) => (catalog.hasSummaries ? unreadRun(slot) : runOf(catalog, slot)),
    saved: (slots) => catalog.summaries(slots)
  }
}

/** Reads nothing ahead, since most of these slots need no rows. */
function unreadRun(slot: number): Run {
  const end = Math.min(SLOTS, slot + SAVED_RUN_SLOTS)
  return { slots: new Map(Array.from({ length: end - slot }, (_, i) => [slot + i, undefined])), end }
}

async function runOf(catalog: Catalog, slot: number): Promise<Run> {
  const { slots, end } = await catalog.run(slot)
  const held = new Map<number, RowStat[] | undefined>()
  for (const [number, rows] of slots) {
    const stats = rows?.map(([key, row]) => rowStat(key, row)).filter((stat) => stat !== undefined)
    if (stats?.length !== 0) held.set(number, stats)
  }
  return { slots: held, end }
}
