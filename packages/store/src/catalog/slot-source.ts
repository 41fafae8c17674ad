/** Adapter that reads slot contents from the index for slot summaries. */
import type { Catalog } from './catalog.ts'
import { type RowStat, rowStat } from './row.ts'
import type { Run, SlotSource } from './slot-changes.ts'

export function slotSource(catalog: Catalog): SlotSource {
  return {
    slots: (slots, take) =>
      catalog.slots(slots, (slot, key, row) => {
        const stat = rowStat(key, row)
        if (stat !== undefined) take(slot, stat)
        return true
      }),
    run: (slot) => runOf(catalog, slot)
  }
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
