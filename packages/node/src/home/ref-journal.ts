/**
 * Write-ahead log of ref states, with group commit: concurrent writers share one sync. A log file is deleted
 * once the ref files have been checkpointed.
 */
import { createHash } from 'node:crypto'
import { type FileHandle, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { withDiskReserve } from '../base/disk-reserve.ts'
import { readIfExists, syncDirectory } from '../base/files.ts'

const FILE = /^\d{8}\.journal$/
const DIGEST_BYTES = 8
const LENGTH_BYTES = 4
const ID_BYTES = 32
const HEAD_BYTES = DIGEST_BYTES + LENGTH_BYTES + ID_BYTES
/** Size at which a log file is rotated: about 700 updates. */
const FILE_BYTES = 1024 * 1024
/** Limit of all log files while checkpoints fail: about 45,000 updates. A guess. */
const ALL_BYTES_MAX = 64 * FILE_BYTES
/** Tombstone for a ref that was handed over, so that replay does not restore it. */
export const DROPPED = new Uint8Array(0)

export interface RefJournal {
  /** Resolves once this is durable. @throws CairnError FULL while too much awaits a checkpoint */
  add(id: string, bytes: Uint8Array): Promise<void>
  /** Whether the log file is due for rotation by `turn`. */
  isLong(): boolean
  /**
   * Rotates the log. Call the returned function to delete the earlier files once their contents are durable
   * elsewhere.
   */
  turn(): () => Promise<void>
  /** Call after the last `add`. */
  close(): Promise<void>
}

interface Waiting {
  record: Buffer
  resolve(): void
  reject(error: unknown): void
}

/** Creates an empty log. The directory must contain no log files. */
export function createRefJournal(directory: string, bytesMax = ALL_BYTES_MAX): RefJournal {
  const pathOf = (number: number) => join(directory, `${String(number).padStart(8, '0')}.journal`)
  let number = 1
  let file: { number: number; handle: FileHandle } | undefined
  /** The size of each remaining log file. */
  const sizes = new Map<number, number>()
  let waiting: Waiting[] = []
  let writing: Promise<void> | undefined
  const sizeOf = (one: number): number => sizes.get(one) ?? 0
  const isFull = (): boolean => [...sizes.values()].reduce((sum, size) => sum + size, 0) >= bytesMax

  const write = async (bytes: Buffer): Promise<void> => {
    const isNew = file?.number !== number
    if (isNew) {
      await file?.handle.close()
      file = undefined
      const path = pathOf(number)
      file = { number, handle: await withDiskReserve(path, () => open(path, 'w', 0o600)) }
    }
    const { handle, number: present } = file as { number: number; handle: FileHandle }
    const size = sizeOf(present)
    await withDiskReserve(directory, async () => {
      for (let done = 0; done < bytes.length; ) {
        done += (await handle.write(bytes, done, bytes.length - done, size + done)).bytesWritten
        sizes.set(present, size + done)
      }
      await handle.datasync()
    })
    if (isNew) await syncDirectory(directory)
  }
  const writeAll = async (): Promise<void> => {
    while (waiting.length > 0) {
      const all = waiting
      waiting = []
      try {
        await write(Buffer.concat(all.map(({ record }) => record)))
        for (const { resolve } of all) resolve()
      } catch (error) {
        number++ // replay stops at a partial record, and a file is not trusted after a failed sync
        for (const { reject } of all) reject(error)
      }
    }
    writing = undefined
  }
  return {
    async add(id, bytes) {
      if (isFull()) {
        const what = `the files in ${directory} can't be written, and their journal is full`
        throw new CairnError('FULL', what, { hint: 'make them writable: the node then resumes by itself' })
      }
      const { promise, resolve, reject } = Promise.withResolvers<void>()
      waiting.push({ record: recordOf(id, bytes), resolve, reject })
      writing ??= writeAll()
      await promise
    },
    isLong: () => sizeOf(number) > FILE_BYTES || isFull(),
    turn() {
      const before = number++
      return async () => {
        await removeJournals(directory, before)
        for (const one of sizes.keys()) if (one <= before) sizes.delete(one)
      }
    },
    async close() {
      await writing
      await file?.handle.close()
      file = undefined
    }
  }
}

function recordOf(id: string, bytes: Uint8Array): Buffer {
  const record = Buffer.allocUnsafe(HEAD_BYTES + bytes.length)
  record.writeUInt32BE(bytes.length, DIGEST_BYTES)
  record.write(id, DIGEST_BYTES + LENGTH_BYTES, 'hex')
  record.set(bytes, HEAD_BYTES)
  record.set(digestOf(record), 0)
  return record
}

function digestOf(record: Uint8Array): Uint8Array {
  return createHash('sha256').update(record.subarray(DIGEST_BYTES)).digest().subarray(0, DIGEST_BYTES)
}

/** The last logged state of each ref. A partial record ends a file. */
export async function readJournals(directory: string): Promise<Map<string, Uint8Array>> {
  const found = new Map<string, Uint8Array>()
  for (const name of (await readdir(directory)).sort()) {
    if (!FILE.test(name)) continue
    const all = (await readIfExists(join(directory, name))) ?? Buffer.alloc(0) // a running node removes them
    for (let at = 0; at + HEAD_BYTES <= all.length; ) {
      const end = at + HEAD_BYTES + all.readUInt32BE(at + DIGEST_BYTES)
      const record = all.subarray(at, end)
      if (end > all.length || !record.subarray(0, DIGEST_BYTES).equals(digestOf(record))) break
      const id = record.toString('hex', DIGEST_BYTES + LENGTH_BYTES, HEAD_BYTES)
      if (record.length === HEAD_BYTES) found.delete(id)
      else found.set(id, record.subarray(HEAD_BYTES))
      at = end
    }
  }
  return found
}

/** Deletes the log files up to a number, or all of them. */
export async function removeJournals(directory: string, last = Number.POSITIVE_INFINITY): Promise<void> {
  for (const name of await readdir(directory)) {
    if (FILE.test(name) && Number.parseInt(name, 10) <= last) await rm(join(directory, name), { force: true })
  }
}
