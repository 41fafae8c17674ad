/**
 * The LevelDB table of the archive: its creation, and its reopening after a failed write or a rebuilding.
 * It is closed only when it can probably be opened again, because the node needs it for every name.
 */
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { CairnError } from '@cairn/core'
import { bytesToReopen, damagedTable, openSortedTable, type SortedTable, type TableRow } from '@cairn/store'
import { unlessHung, withDiskReserve } from '../base/disk-reserve.ts'
import { makeDirectory, syncDirectory, writeSynced } from '../base/files.ts'
import { ARCHIVE_VERSION } from './archive-format.ts'

/** Each attempt that finds the disk full releases one of the eight files of the store's ballast. */
const OPEN_ATTEMPTS = 8

/** Only `current` and `batches` may overlap with other calls. */
export interface ArchiveTable {
  /** Undefined before its creation, and while it is closed. It stays readable after a failed write. */
  current(): SortedTable | undefined
  isCreated(): boolean
  batches(): number
  /** Creates the table, or opens it again after a failure. Returns whether it had to. */
  prepareWrite(): Promise<boolean>
  write(rows: readonly TableRow[]): Promise<void>
  /** Closes the table, and opens the one that `replace` has put in its place. */
  replaceBy(replace: () => Promise<void>): Promise<void>
  close(): Promise<void>
}

/** @param exists false if the directory is still to be created */
export function createArchiveTable(directory: string, exists: boolean): ArchiveTable {
  let table: SortedTable | undefined
  /** It outlives a caller that has given up on a hung disk, because it will hold the table's lock. */
  let opening: Promise<SortedTable> | undefined
  let isCreated = exists
  let batches = 0
  let hasWriteFailed = false

  const openOnce = (): Promise<SortedTable> => {
    opening ??= openTable(directory, !isCreated).catch((error: unknown) => {
      opening = undefined
      throw error
    })
    return opening
  }
  const open = async (attempt = 1): Promise<SortedTable> => {
    try {
      return await withDiskReserve(directory, openOnce)
    } catch (error) {
      if (!CairnError.is(error, 'FULL') || attempt === OPEN_ATTEMPTS) throw error
      return await open(attempt + 1)
    }
  }
  const close = async (): Promise<void> => {
    const closing = opening
    ;[table, opening] = [undefined, undefined]
    // The caller of a failed opening has had its error.
    await (await closing?.catch(() => undefined))?.close()
  }
  const prepareWrite = async (): Promise<boolean> => {
    if (table !== undefined && !hasWriteFailed) return false
    if (table !== undefined) {
      await checkSpace(directory)
      await close()
    }
    const opened = await open()
    if (opened.batches() < batches) throw damagedTable('the latest changes are missing')
    ;[table, batches, isCreated, hasWriteFailed] = [opened, opened.batches(), true, false]
    return true
  }
  return {
    current: () => table,
    isCreated: () => isCreated,
    batches: () => batches,
    prepareWrite,
    async write(rows) {
      const target = table as SortedTable
      hasWriteFailed = true
      await unlessHung(directory, () => target.write(rows))
      ;[batches, hasWriteFailed] = [target.batches(), false]
    },
    async replaceBy(replace) {
      await close()
      await replace()
      batches = 0
      await prepareWrite()
    },
    close
  }
}

/** LevelDB would take a table that has lost one small file for a new one, and delete all others. */
export async function openTable(directory: string, isNew: boolean): Promise<SortedTable> {
  if (isNew) {
    await makeDirectory(directory)
    await syncDirectory(dirname(directory))
  }
  const options = { version: ARCHIVE_VERSION, sync: true, compression: true, createIfMissing: isNew }
  return await openSortedTable(directory, options)
}

/** A table that is closed cannot be read until there is the space to open it. */
async function checkSpace(directory: string): Promise<void> {
  const path = join(dirname(directory), '.probe')
  const bytes = await unlessHung(directory, () => bytesToReopen(directory))
  await writeSynced(path, new Uint8Array(bytes))
  await rm(path, { force: true })
}
