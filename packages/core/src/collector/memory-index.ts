/** A reference index in memory, for small names and for the simulator. */
import type { Task } from '../base/task.ts'
import type { IndexRow, ReferenceIndex } from './ports.ts'

export interface MemoryIndex extends ReferenceIndex {
  readonly rows: ReadonlyMap<string, IndexRow>
  /** The number of rows and list entries. */
  size(): number
}

export function createMemoryIndex(initial: Iterable<readonly [string, IndexRow]> = []): MemoryIndex {
  const rows = new Map<string, IndexRow>()
  let size = 0
  const set = (key: string, row: IndexRow | undefined): void => {
    size += sizeOf(row) - sizeOf(rows.get(key))
    if (row === undefined) rows.delete(key)
    else rows.set(key, row)
  }
  for (const [key, row] of initial) set(key, row)
  return {
    rows,
    size: () => size,
    read: (keys) => atOnce(() => keys.map((key) => rows.get(key))),
    write: (batch) =>
      atOnce(() => {
        for (const [key, row] of batch) set(key, row)
      }),
    reset: () =>
      atOnce(() => {
        rows.clear()
        size = 0
      })
  }
}

function sizeOf(row: IndexRow | undefined): number {
  if (row === undefined) return 0
  return typeof row === 'number' ? 1 : 1 + row.length
}

// biome-ignore lint/correctness/useYield: a task that never waits
function* atOnce<T>(run: () => T): Task<T> {
  return run()
}
