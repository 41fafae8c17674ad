/**
 * The unsynced journal: append-only files that list what this node is about to claim, so that it can end
 * those claims later. A power cut may lose rows, which leaks claims but loses no data. Whatever must survive
 * one goes to the synced journal (`ref-journal.ts`).
 */
import { open, stat, truncate, unlink, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { renameWithRetry } from '@cairn/blocks/fs'
import { type BlockKey, predatesCorrection, toHex } from '@cairn/core'
import { withDiskReserve } from '../base/disk-reserve.ts'
import { errnoOf, makeDirectory, readdirIfExists, readIfExists, writeUnsynced } from '../base/files.ts'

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
  /** Appends all rows or none. @param header written first, unless the file has it */
  append(file: string, rows: readonly Row[], header?: Uint8Array): Promise<void>
  replace(file: string, rows: readonly Row[]): Promise<void>
  /** The first bytes. Undefined if there are fewer. */
  header(file: string, bytes: number): Promise<Buffer | undefined>
  /** Reads the whole file at once: for keys, 40 MB per terabyte. */
  read(file: string, headerBytes?: number): Promise<Iterable<Row[]>>
  rename(file: string, to: string): Promise<void>
  remove(file: string): Promise<void>
  /** The time since the last append, ms. Only for a file of an earlier run does the wall clock count. */
  idleMs(file: string): Promise<number>
}

export function openClaimJournal<Row>(directory: string, format: RowFormat<Row>): ClaimJournal<Row> {
  const appendedMs = new Map<string, number>()
  const pathOf = (file: string) => join(directory, file)
  const inDirectory = (write: () => Promise<void>) =>
    write().catch(async (error: unknown) => {
      unlessGone(error)
      await makeDirectory(directory)
      await write()
    })
  return {
    files: async () => (await readdirIfExists(directory)).sort(),
    append(file, rows, header = new Uint8Array()) {
      appendedMs.set(file, performance.now())
      return withDiskReserve(directory, () =>
        inDirectory(() => append(pathOf(file), header, format.encode(rows)))
      )
    },
    replace: (file, rows) => inDirectory(() => writeUnsynced(pathOf(file), format.encode(rows))),
    async header(file, bytes) {
      const handle = await open(pathOf(file)).catch(unlessGone)
      const first = await handle?.read(Buffer.alloc(bytes), 0, bytes, 0).finally(() => handle.close())
      return first?.bytesRead === bytes ? first.buffer : undefined
    },
    async read(file, headerBytes = 0) {
      const bytes = await readIfExists(pathOf(file))
      return bytes === undefined ? [] : format.decode(bytes.subarray(headerBytes))
    },
    async rename(file, to) {
      await renameWithRetry(pathOf(file), pathOf(to)).catch(unlessGone)
      appendedMs.delete(file)
    },
    async remove(file) {
      await unlink(pathOf(file)).catch(unlessGone)
      appendedMs.delete(file)
    },
    async idleMs(file) {
      const atMs = appendedMs.get(file)
      return atMs === undefined
        ? ((await ageOf(pathOf(file)).catch(unlessGone)) ?? 0)
        : performance.now() - atMs
    }
  }
}

/**
 * A partial write on a full disk is undone, because it would misalign later rows. The file is truncated by
 * its path, because Windows refuses that through a handle that appends.
 */
async function append(path: string, header: Uint8Array, rows: Uint8Array): Promise<void> {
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
  } finally {
    await file.close()
  }
}

/** A modification time in the future, or from before the clock was set, is reset to now. */
async function ageOf(path: string): Promise<number> {
  const nowMs = Date.now()
  const { mtimeMs } = await stat(path)
  if (mtimeMs <= nowMs && !predatesCorrection(mtimeMs, nowMs)) return nowMs - mtimeMs
  await utimes(path, nowMs / 1_000, nowMs / 1_000)
  return 0
}

function unlessGone(error: unknown): undefined {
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
    for (let at = 0; at < bytes.length; ) {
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
