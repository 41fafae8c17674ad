/**
 * Recent roots of the busy names that another node collects. They leave the record's history within seconds,
 * and only that node has logged them. If it is lost, its successor releases them from this list. The list is
 * in memory, so that a commit costs the other learners no write.
 */
import { HISTORY_MAX, LOGGED_ROOTS_MAX, type LoggedRoot, type RefRecord, rootsAbove } from '@cairn/core'

/** Covers a trailing horizon, a failed collection and the detection of a failure, ms. */
const RETAINED_MS = 600_000

export interface StandbyRoots {
  /** Lists the earlier roots of a record. */
  add(record: RefRecord, nowMs: number): void
  /** Removes and returns the roots of a name, oldest first. */
  take(id: string): LoggedRoot[]
}

/** Two generations, each of `RETAINED_MS` or `LOGGED_ROOTS_MAX` roots, at about 200 bytes per root. */
export function createStandbyRoots(): StandbyRoots {
  let [older, newer] = [new Map<string, LoggedRoot[]>(), new Map<string, LoggedRoot[]>()]
  let [count, sinceMs] = [0, Number.NEGATIVE_INFINITY]
  return {
    add(record, nowMs) {
      if (record.history.length < HISTORY_MAX) return
      if (count >= LOGGED_ROOTS_MAX || nowMs - sinceMs >= RETAINED_MS)
        [older, newer, count, sinceMs] = [newer, new Map(), 0, nowMs]
      const roots = newer.get(record.id) ?? []
      const last = roots.at(-1) ?? older.get(record.id)?.at(-1)
      // Copied, because a root is a view of its record's bytes.
      for (const one of rootsAbove(record, last?.sequence ?? 0).toReversed()) {
        roots.push({ ...one, root: Uint8Array.from(one.root) })
        count++
      }
      if (roots.length > 0) newer.set(record.id, roots)
    },
    take(id) {
      const roots = [older, newer].flatMap((generation) => generation.get(id) ?? [])
      for (const generation of [older, newer]) generation.delete(id)
      return roots
    }
  }
}
