/** A temporary sorted set for walks and joins. It moves from memory to disk when it grows large. */
import { mkdir, rm } from 'node:fs/promises'
import type { ClassicLevel } from 'classic-level'
import { storeError } from '../segments/disk-errors.ts'
import { levelDb, PRESENT } from './leveldb.ts'

/** Entries in memory, at about 300 bytes each. */
const MEMORY_ENTRIES_MAX = 10_000
/** LevelDB's minimum, which bounds the tables that it maps into memory. */
const OPEN_FILES_MAX = 74
const ENTRIES_PER_READ = 1024
const ENTRIES_PER_WRITE = 8192

/** Entries are hexadecimal strings of an even length. Errors are those of a disk, such as FULL. */
export interface ScratchSet {
  /** Resolves once `has` and `scan` find the entries. */
  add(entries: readonly string[]): Promise<void>
  has(entries: readonly string[]): Promise<boolean[]>
  /** The entries with this prefix, in ascending order. */
  scan(prefix: string): AsyncGenerator<string[], void>
  /** Deletes the directory. */
  close(): Promise<void>
}

type Level = ClassicLevel<string, Uint8Array>

/** @param directory must not exist, and is created only if it is needed */
export function createScratchSet(directory: string, memoryEntries = MEMORY_ENTRIES_MAX): ScratchSet {
  const memory = new Set<string>()
  let opening: Promise<Level> | undefined
  let level: Level | undefined
  const translated = <T>(work: Promise<T>): Promise<T> =>
    work.catch((cause: unknown) => {
      throw storeError(cause, `cannot use the temporary files in ${directory}`)
    })
  const moveToDisk = async (): Promise<Level> => {
    await mkdir(directory, { recursive: true, mode: 0o700 })
    level = new (levelDb())(directory, {
      keyEncoding: 'hex',
      valueEncoding: 'view',
      maxOpenFiles: OPEN_FILES_MAX
    })
    await level.open()
    await write(level, [...memory])
    memory.clear()
    return level
  }
  return {
    async add(entries) {
      if (memory.size + entries.length > memoryEntries) opening ??= translated(moveToDisk())
      if (opening !== undefined) return await translated(write(await opening, entries))
      for (const entry of entries) memory.add(entry)
    },
    async has(entries) {
      if (opening === undefined) return entries.map((entry) => memory.has(entry))
      return (await translated((await opening).getMany([...entries]))).map((one) => one !== undefined)
    },
    async *scan(prefix) {
      if (opening === undefined) return yield [...memory].filter((entry) => entry.startsWith(prefix)).sort()
      const iterator = (await opening).keys({ gte: prefix, lt: `${prefix}${'ff'.repeat(256)}` })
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
      if (opening === undefined) return
      await Promise.allSettled([opening]) // `add` has reported a failure
      await level?.close()
      await translated(rm(directory, { recursive: true, force: true }))
    }
  }
}

async function write(level: Level, entries: readonly string[]): Promise<void> {
  for (let at = 0; at < entries.length; at += ENTRIES_PER_WRITE) {
    const batch = level.batch()
    for (const entry of entries.slice(at, at + ENTRIES_PER_WRITE)) batch.put(entry, PRESENT)
    await batch.write()
  }
}
