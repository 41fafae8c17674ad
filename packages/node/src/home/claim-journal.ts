/**
 * Append-only files that list what this node is about to claim, so that it can end those claims later. Rows
 * are synced. A removal is not, because ending a claim twice is harmless.
 */
import { open, truncate, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockKey, toHex } from '@cairn/core'
import { withDiskReserve } from '../base/disk-reserve.ts'
import { errnoOf, makeDirectory, readdirIfExists, readIfExists, writeAtomically } from '../base/files.ts'

/** Keys per batch that is read. */
export const BATCH_KEYS = 512

export interface RowFormat<Row> {
  encode(rows: readonly Row[]): Uint8Array
  /** Yields batches, and skips torn rows. */
  decode(bytes: Buffer): Iterable<Row[]>
}

/** The files of one directory. A missing file is empty. Writes to one file must be serialized. */
export interface ClaimJournal<Row> {
  files(): Promise<string[]>
  /** Appends all rows or none. */
  append(file: string, rows: readonly Row[]): Promise<void>
  replace(file: string, rows: readonly Row[]): Promise<void>
  /** Reads the whole file at once. */
  read(file: string): Promise<Iterable<Row[]>>
  remove(file: string): Promise<void>
}

export function openClaimJournal<Row>(directory: string, format: RowFormat<Row>): ClaimJournal<Row> {
  const pathOf = (file: string) => join(directory, file)
  const inDirectory = (write: () => Promise<void>) =>
    write().catch(async (error: unknown) => {
      unlessGone(error)
      await makeDirectory(directory)
      await write()
    })
  return {
    files: async () => (await readdirIfExists(directory)).sort(),
    append: (file, rows) =>
      withDiskReserve(directory, () => inDirectory(() => appendRows(pathOf(file), format.encode(rows)))),
    replace: (file, rows) => inDirectory(() => writeAtomically(pathOf(file), format.encode(rows))),
    async read(file) {
      const bytes = await readIfExists(pathOf(file))
      return bytes === undefined ? [] : format.decode(bytes)
    },
    remove: (file) => unlink(pathOf(file)).catch(unlessGone)
  }
}

/**
 * A partial write on a full disk is undone, because it would misalign later rows. The file is truncated by
 * its path, because Windows refuses that through a handle that appends.
 * @param header written first, unless the file has it
 */
export async function appendRows(
  path: string,
  rows: Uint8Array,
  header: Uint8Array = new Uint8Array()
): Promise<void> {
  const file = await open(path, 'a', 0o600)
  try {
    const { size } = await file.stat()
    const start = size < header.length ? 0 : size
    if (start < size) await truncate(path, 0)
    await file
      .appendFile(start === 0 ? Buffer.concat([header, rows]) : rows)
      .catch(async (cause: unknown) => {
        await truncate(path, start)
        throw cause
      })
    await file.datasync()
  } finally {
    await file.close()
  }
}

export function unlessGone(error: unknown): undefined {
  if (errnoOf(error) !== 'ENOENT') throw error
}

/** Each row is a length byte and a key. */
export const KEY_ROWS: RowFormat<BlockKey> = {
  encode(keys) {
    const rows = Buffer.allocUnsafe(keys.reduce((sum, key) => sum + 1 + key.length / 2, 0))
    let at = 0
    for (const key of keys) {
      rows[at] = key.length / 2
      at += 1 + rows.write(key, at + 1, 'hex')
    }
    return rows
  },
  *decode(bytes) {
    const keys = new Set<BlockKey>()
    for (let at = 0; at < bytes.length;) {
      const end = at + 1 + (bytes[at] as number)
      if (end > bytes.length) break
      keys.add(toHex(bytes.subarray(at + 1, end)) as BlockKey)
      at = end
      if (keys.size < BATCH_KEYS) continue
      yield [...keys]
      keys.clear()
    }
    if (keys.size > 0) yield [...keys]
  }
}
