/**
 * Compaction of the archive. LevelDB frees the space of deleted rows only when later writes push them down
 * its levels. A compaction rewrites what remains, so it waits until as many refs were deleted as are left.
 */
import type { SortedTable } from '@cairn/store'
import { CLASS, DUE, INDEX, STATE, STATUS, SUMMARY } from './archive-format.ts'

/** Fewer deleted refs take less than 10 MB. */
const DELETIONS_MIN = 8_192

/** A shutdown waits for one part. The states, which are most of the bytes, have sixteen. */
const BOUNDS = [
  ...[...'0123456789abcdef'].map((digit) => `${STATE}${digit}0`),
  SUMMARY,
  INDEX,
  DUE,
  CLASS,
  STATUS
]

export function isCompactionDue(deletions: number, remaining: number): boolean {
  return deletions >= Math.max(DELETIONS_MIN, remaining)
}

/** It runs beside reads and writes. Returns false if the table was closed meanwhile. */
export async function compactArchive(current: () => SortedTable | undefined): Promise<boolean> {
  for (const [index, end] of BOUNDS.slice(1).entries()) {
    const table = current()
    if (table === undefined) return false
    await table.compact(BOUNDS[index] as string, end)
  }
  return true
}
