/** Temporary sets in `scratch/` of the data directory. */
import { randomUUID } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createScratchSet, type ScratchSet } from '@cairn/store'

/** Entries in memory for a command that users run when a disk is full: about 60 MB. */
export const FULL_DISK_ENTRIES_MAX = 200_000

export async function withScratchSet<T>(
  home: string,
  work: (set: ScratchSet) => Promise<T>,
  memoryEntries?: number
): Promise<T> {
  const set = createScratchSet(join(home, 'scratch', randomUUID()), memoryEntries)
  try {
    return await work(set)
  } finally {
    await set.close()
  }
}

/** Deletes the sets that an interrupted run has left. */
export function removeScratchSets(home: string): Promise<void> {
  return rm(join(home, 'scratch'), { recursive: true, force: true })
}
