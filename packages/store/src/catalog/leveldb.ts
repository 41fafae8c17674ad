/**
 * Lazy loading of LevelDB, and translation of its errors. The native module may be missing for this platform,
 * so it is loaded only when a store opens; everything else works without it.
 */
import { createRequire } from 'node:module'
import { CairnError, isError } from '@cairn/core'
import type { ClassicLevel } from 'classic-level'
import { storeError } from '../segments/disk-errors.ts'
import type { Level } from './index-keys.ts'

const load = createRequire(import.meta.url)
/** Error codes of reads while the index is reopened, which also closes its iterators. */
const CLOSED = ['LEVEL_DATABASE_NOT_OPEN', 'LEVEL_ITERATOR_NOT_OPEN']
/** The message of glibc's loader for a library on a file system that is mounted `noexec`. */
const NOEXEC = 'failed to map segment'
const CACHE_BYTES = 8 * 1024 * 1024
/**
 * LevelDB maps every open table of 2 MB into memory. Its minimum, 64 tables and 10 other files, bounds the
 * resident size. Reopening a table from the page cache costs about 15 µs.
 */
const OPEN_FILES_MAX = 74

/** The value of a key that only has to exist. classic-level 3.0.0 leaks 32 bytes for each empty value. */
export const PRESENT = Buffer.of(0)

/** @throws CairnError DISK_FAILED if the native module is missing or cannot be loaded */
export function levelDb(): typeof ClassicLevel {
  try {
    return (load('classic-level') as { ClassicLevel: typeof ClassicLevel }).ClassicLevel
  } catch (cause) {
    if (isError(cause) && cause.message.includes(NOEXEC)) {
      throw new CairnError('DISK_FAILED', `the system refuses to load LevelDB: ${cause.message}`, {
        cause,
        hint:
          'That folder is probably mounted noexec. For the single executable, set CAIRN_CACHE to a folder ' +
          'that allows programs to run. Otherwise install Cairn in such a folder.'
      })
    }
    const system = `${process.platform}-${process.arch}`
    throw new CairnError('DISK_FAILED', `this installation has no LevelDB for ${system}`, {
      cause,
      hint:
        'A node needs it. Reinstall Cairn on this system: npm then compiles it, which requires ' +
        'Python and a C++ compiler. Commands for remote nodes (--node URL) work without it.'
    })
  }
}

/** The LevelDB of an index, not yet open. */
export function createLevel(directory: string, writeBufferSize: number, createIfMissing = true): Level {
  return new (levelDb())<Buffer, Buffer>(directory, {
    keyEncoding: 'buffer',
    valueEncoding: 'buffer',
    createIfMissing,
    compression: false, // digests do not compress
    cacheSize: CACHE_BYTES,
    maxOpenFiles: OPEN_FILES_MAX,
    writeBufferSize
  })
}

export async function openLevel(level: Level): Promise<void> {
  try {
    await level.open()
  } catch (cause) {
    throw openError(cause, level.location)
  }
}

/** Translates read errors. Anything but a known transient cause counts as a damaged index. */
export async function translateReadErrors<T>(work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (cause) {
    if (CLOSED.includes((cause as NodeJS.ErrnoException).code ?? '')) {
      throw new CairnError('BUSY', 'the index is being reopened', {
        cause,
        hint: 'try again in a moment'
      })
    }
    const typed = storeError(cause, 'cannot read the index')
    if (typed.code !== 'DISK_FAILED') throw typed
    const hint = 'Restart the node to rebuild the index from the segments.'
    throw new CairnError('STORE_DAMAGED', typed.message, { cause, hint })
  }
}

/** Translates a failure to open the index. */
export function openError(cause: unknown, directory: string): CairnError {
  const codes: string[] = []
  const messages: string[] = []
  for (let error = cause; isError(error); error = error.cause) {
    codes.push(String((error as NodeJS.ErrnoException).code))
    messages.push(error.message)
  }
  if (codes.includes('LEVEL_LOCKED')) {
    return new CairnError('LOCKED', `${directory} is in use by another process`, {
      cause,
      hint: 'stop the other node first: each node needs its own data directory'
    })
  }
  const typed = storeError(cause, `cannot open the index: ${messages.join(': ')}`)
  if (typed.code !== 'DISK_FAILED') return typed
  return new CairnError('STORE_DAMAGED', typed.message, { cause, hint: 'run `cairn store rebuild`' })
}

/** Checks that no other process has the index open. @throws CairnError LOCKED */
export async function checkNotLocked(directory: string): Promise<void> {
  try {
    // This open always fails, but LevelDB checks the lock first.
    await new (levelDb())(directory, { createIfMissing: false, errorIfExists: true }).open()
  } catch (cause) {
    const error = openError(cause, directory)
    if (error.code === 'LOCKED') throw error
  }
}
