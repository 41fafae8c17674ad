/** Paged listing of the blocks that a mirror's live claim retains. Reads only the index. */
import { SLOTS } from '@cairn/core'
import type { Catalog } from '../catalog/catalog.ts'
import type { MirroredOptions, MirroredPage } from '../contract/store.ts'
import { isMirroredBy } from './head-reader.ts'

/** A page ends at a slot boundary, so it may have more than `limit` blocks. */
export async function mirroredPage(
  catalog: Catalog,
  { claimant, fromSlot, limit }: MirroredOptions
): Promise<MirroredPage> {
  const keys: MirroredPage['keys'] = []
  const { slots, end } = await catalog.run(fromSlot)
  for (const [slot, rows] of slots) {
    if (keys.length >= limit) return { keys, next: slot }
    for await (const [key, row] of rows ?? catalog.slot(slot)) {
      if (isMirroredBy(row, claimant)) keys.push(key)
    }
  }
  return { keys, next: end < SLOTS ? end : undefined }
}
