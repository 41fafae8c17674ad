/**
 * The refs that a periodic scan must visit, so that idle ones cost it nothing. The scan deletes each id that
 * needs no work. The id returns when its ref changes, and all return when the scan's other inputs do.
 */

import type { LocalRef } from './local-ref.ts'
import { changedSince, type RefTable } from './table.ts'

export interface RefWorklist {
  readonly ids: Set<string>
  version: number
  view: number | string | undefined
}

export function createRefWorklist(): RefWorklist {
  return { ids: new Set(), version: 0, view: undefined }
}

/** @param view the version of the scan's other inputs, such as the placement */
export function* refsToVisit(
  list: RefWorklist,
  table: RefTable,
  view: number | string = 0
): Generator<LocalRef> {
  const changed = view === list.view ? changedSince(table, list.version) : undefined
  for (const id of changed ?? table.stored.keys()) list.ids.add(id)
  list.version = table.version
  list.view = view
  for (const id of list.ids) {
    const local = table.stored.get(id)
    if (local === undefined) list.ids.delete(id)
    else yield local
  }
}
