/**
 * The rebuilding of an archive that LevelDB cannot use any more. Its readable rows are copied to a new table,
 * which is checked and repaired before it takes the place of the old one. That needs as much space again.
 * A crash at any point leaves either the old table or the complete new one.
 */
import { readdir, rm } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { renameWithRetry } from '@cairn/blocks/node'
import type { Reading } from '@cairn/core'
import { copyReadableRows } from '@cairn/store'
import { syncDirectory } from '../base/files.ts'
import { CHECK_START, type CheckPosition, checkStep } from './archive-check.ts'
import { createPartitions } from './archive-partitions.ts'
import { openTable } from './archive-table.ts'

/** Suffixes of the folders of the new table, and of the one that it has replaced. */
const NEW = '.new'
export const DAMAGED = '.damaged'

/** The table must be closed. @throws CairnError of the disk, or the signal's reason */
export async function rebuildArchive(
  directory: string,
  reading: Reading,
  signal?: AbortSignal
): Promise<void> {
  await finishRebuilding(directory)
  try {
    await copyAndRepair(directory, reading, signal)
  } catch (error) {
    await rm(directory + NEW, { recursive: true, force: true })
    throw error
  }
  await rm(directory + DAMAGED, { recursive: true, force: true })
  await renameWithRetry(directory, directory + DAMAGED)
  await finishRebuilding(directory)
}

/** Returns whether there is an archive. The new table is complete once the old one has been renamed. */
export async function finishRebuilding(directory: string): Promise<boolean> {
  const names = await readdir(dirname(directory))
  const hasOld = names.includes(basename(directory))
  if (!names.includes(basename(directory) + NEW)) return hasOld
  if (hasOld) await rm(directory + NEW, { recursive: true, force: true })
  else await renameWithRetry(directory + NEW, directory)
  await syncDirectory(dirname(directory))
  return true
}

async function copyAndRepair(directory: string, reading: Reading, signal?: AbortSignal): Promise<void> {
  const table = await openTable(directory + NEW, true)
  try {
    await copyReadableRows(directory, table, signal)
    const partitions = createPartitions()
    await table.write((await partitions.load(table)).map((key) => [key, undefined]))
    for (let position: CheckPosition | undefined = CHECK_START; position !== undefined;) {
      signal?.throwIfAborted()
      const { rows, commit, next } = await checkStep({ table, partitions, reading }, position)
      if (rows.length > 0) await table.write(rows)
      commit()
      position = next
    }
  } finally {
    await table.close()
  }
}
