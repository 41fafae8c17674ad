/**
 * Write buffer of a reference index. Changes that cancel out never reach the index, such as those of the
 * children that a node shares with the node that it replaces.
 */
import type { Task } from '../base/task.ts'
import { ImpossibleCountError, type IndexRow, type ReferenceIndex } from './ports.ts'

export interface WriteBuffer {
  /** Makes these rows available to `count`, `list` and `set` until the next flush. */
  load(keys: readonly string[]): Task<void>
  count(key: string): number
  list(key: string): readonly string[] | undefined
  set(key: string, row: IndexRow | undefined): void
  /** Changes a count without loading it. It is read at the flush, unless the changes cancel out. */
  add(key: string, change: number): void
  /** The sum of the changes that wait for this row to be loaded or flushed. */
  added(key: string): number
  /** The number of buffered rows and list entries. */
  size(): number
  /** Writes all changes atomically. */
  flush(): Task<void>
}

interface Buffered {
  readonly stored: IndexRow | undefined
  row: IndexRow | undefined
}

export function createWriteBuffer(index: ReferenceIndex): WriteBuffer {
  const rows = new Map<string, Buffered>()
  const changes = new Map<string, number>()
  let listEntries = 0
  const loaded = (key: string): Buffered => {
    const buffered = rows.get(key)
    if (buffered === undefined) throw new RangeError(`the row ${key} was not loaded`)
    return buffered
  }
  return {
    *load(keys) {
      // A key may occur twice, and its pending change must survive the second occurrence.
      const missing = [...new Set(keys)].filter((key) => !rows.has(key))
      if (missing.length === 0) return
      for (const [i, stored] of (yield* index.read(missing)).entries()) {
        const key = missing[i] as string
        const change = changes.get(key)
        rows.set(key, { stored, row: change === undefined ? stored : changedCount(stored, change) })
        changes.delete(key)
        listEntries += lengthOf(stored)
      }
    },
    count: (key) => (loaded(key).row as number | undefined) ?? 0,
    list: (key) => loaded(key).row as readonly string[] | undefined,
    set(key, row) {
      loaded(key).row = row
      listEntries += lengthOf(row)
    },
    add(key, change) {
      const buffered = rows.get(key)
      if (buffered !== undefined) {
        buffered.row = changedCount(buffered.row, change)
        return
      }
      const sum = (changes.get(key) ?? 0) + change
      if (sum === 0) changes.delete(key)
      else changes.set(key, sum)
    },
    added: (key) => changes.get(key) ?? 0,
    size: () => rows.size + changes.size + listEntries,
    *flush() {
      const batch = new Map<string, IndexRow | undefined>()
      for (const [key, { stored, row }] of rows) if (row !== stored) batch.set(key, row)
      const keys = [...changes.keys()].sort() // adjacent rows share their reads
      const counts = keys.length === 0 ? [] : yield* index.read(keys)
      for (const [i, key] of keys.entries())
        batch.set(key, changedCount(counts[i], changes.get(key) as number))
      rows.clear()
      changes.clear()
      listEntries = 0
      if (batch.size > 0) yield* index.write(batch)
    }
  }
}

/** A count of 0 has no row. */
export function countRow(count: number): number | undefined {
  if (count < 0) throw new ImpossibleCountError('a reference count is negative')
  return count === 0 ? undefined : count
}

function changedCount(row: IndexRow | undefined, change: number): number | undefined {
  return countRow(((row as number | undefined) ?? 0) + change)
}

function lengthOf(row: IndexRow | undefined): number {
  return typeof row === 'object' ? row.length : 0
}
