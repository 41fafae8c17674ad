/**
 * Read-ahead of the states of a scanned page. LevelDB compacts a file once a hundred reads by key have passed
 * it, which rewrites about 10 MB. A page would cause that twice, whereas reads of a range hardly count.
 *
 * Invariant: a state is returned only while no batch has been written since before its range was read.
 */
import { createLru } from '@cairn/core'
import type { SortedTable } from '@cairn/store'
import { endOf, idOf, STATE, SUMMARY } from './archive-format.ts'
import { intactRef, type StoredRef } from './archive-queries.ts'

/** Fewer refs cost less by key. */
const PAGE_REFS_MIN = 16
/** Rows that are read for each wanted one. The rest of a sparser page is read by key. */
const ROWS_PER_REF = 2
/** Several concurrent pages. About 2 MB. */
const STATES_MAX = 2_048

export interface ReadAhead {
  /** @param ids sorted */
  load(table: SortedTable, ids: readonly string[]): Promise<void>
  /** Returns a loaded state once. Undefined says nothing about the ref. */
  take(table: SortedTable, id: string): StoredRef | undefined
}

export function createReadAhead(): ReadAhead {
  const loaded = createLru<string, { table: SortedTable; batches: number; ref: StoredRef }>({
    max: STATES_MAX
  })
  return {
    async load(table, ids) {
      if (ids.length < PAGE_REFS_MIN) return
      const batches = table.batches()
      const [states, summaries] = await Promise.all([rowsOf(table, STATE, ids), rowsOf(table, SUMMARY, ids)])
      for (const id of ids) {
        const ref = intactRef(id, states.get(id), summaries.get(id))
        if (ref !== undefined) loaded.set(id, { table, batches, ref })
      }
    },
    take(table, id) {
      const found = loaded.peek(id)
      loaded.delete(id)
      return found?.table === table && found.batches === table.batches() ? found.ref : undefined
    }
  }
}

async function rowsOf(
  table: SortedTable,
  prefix: string,
  ids: readonly string[]
): Promise<Map<string, Buffer>> {
  // The lower bound is exclusive, so it lacks the last byte of the first id.
  const [gt, lt] = [prefix + ids[0]?.slice(0, -2), endOf(prefix + ids.at(-1))]
  const rows = await table.range({ gt, lt, limit: ROWS_PER_REF * ids.length })
  return new Map(rows.map(([key, value]) => [idOf(key), value]))
}
