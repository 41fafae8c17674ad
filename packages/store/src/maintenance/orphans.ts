/** Deletion of live claims whose block is lost. Repair restores them together with the block. */
import { isUnclaimed } from '@cairn/core'
import type { Op } from '../blocks/operations.ts'
import type { Writer } from '../blocks/writer.ts'
import type { Catalog } from '../catalog/catalog.ts'

/** Deletions per writer call. */
export const DELETE_OPS = 512

export async function deleteOrphans(catalog: Catalog, writer: Writer): Promise<void> {
  let ops: Op[] = []
  for await (const [key, { block, claims }] of catalog.all()) {
    if (block !== undefined || isUnclaimed(claims)) continue
    ops.push({ type: 'delete', key })
    if (ops.length < DELETE_OPS) continue
    await writer.submit(ops, true)
    ops = []
  }
  await writer.submit(ops, true)
}
