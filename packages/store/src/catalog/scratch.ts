/** A temporary sorted set on disk, for walks and merges that must not grow in memory. */
import { rm } from 'node:fs/promises'
import { storeError } from '../segments/disk-errors.ts'
import { levelDb } from './leveldb.ts'

/** LevelDB's minimum, which bounds the tables that it maps into memory. */
const OPEN_FILES_MAX = 74
const ENTRIES_PER_READ = 1024
const NO_VALUE = new Uint8Array()

/** Entries are hexadecimal strings of an even length. Errors are those of a disk, such as FULL. */
export interface ScratchSet {
  add(entries: readonly string[]): Promise<void>
  has(entries: readonly string[]): Promise<boolean[]>
  /** The entries with this prefix, in ascending order. */
  scan(prefix: string): AsyncGenerator<string[], void>
  /** Deletes the directory. */
  close(): Promise<void>
}

/** Replaces whatever is in the directory. */
export async function openScratchSet(directory: string): Promise<ScratchSet> {
  const translated = <T>(work: Promise<T>): Promise<T> =>
    work.catch((cause: unknown) => {
      throw storeError(cause, `cannot use the temporary files in ${directory}`)
    })
  const remove = () => translated(rm(directory, { recursive: true, force: true }))
  await remove()
  const encodings = { keyEncoding: 'hex', valueEncoding: 'view' }
  const level = new (levelDb())<string, Uint8Array>(directory, { ...encodings, maxOpenFiles: OPEN_FILES_MAX })
  await translated(level.open())
  return {
    async add(entries) {
      const batch = level.batch()
      for (const entry of entries) batch.put(entry, NO_VALUE)
      await translated(batch.write())
    },
    has: async (entries) => (await translated(level.getMany([...entries]))).map((one) => one !== undefined),
    async *scan(prefix) {
      const iterator = level.keys({ gte: prefix, lt: `${prefix}${'ff'.repeat(256)}` })
      try {
        for (;;) {
          const entries = await translated(iterator.nextv(ENTRIES_PER_READ))
          if (entries.length === 0) return
          yield entries
        }
      } finally {
        await iterator.close()
      }
    },
    async close() {
      await level.close()
      await remove()
    }
  }
}
