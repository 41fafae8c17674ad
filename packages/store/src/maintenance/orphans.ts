/** Deletion of live claims whose block is lost. Repair restores them together with the block. */
import type { Op } from '../blocks/operations.ts'
import type { Writer } from '../blocks/writer.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { isOrphaned } from '../catalog/row.ts'

/** Deletions per writer call. */
export const DELETE_OPS = 512

export async function deleteOrphans(catalog: Catalog, writer: Writer): Promise<void> {
  let ops: Op[] = []
  for await (const [key, row] of catalog.all()) {
    if (!isOrphaned(row)) continue
    ops.push({ type: 'delete', key })
    if (ops.length < DELETE_OPS) continue
    await writer.submit(ops, true)
    ops = []
  }
  await writer.submit(ops, true)
}
