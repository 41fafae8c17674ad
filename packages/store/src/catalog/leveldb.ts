/**
 * Lazy loading of LevelDB, and translation of its errors. The native module may be missing for this platform,
 * so it is loaded only when a store opens; everything else works without it.
 */
import { createRequire } from 'node:module'
import { CairnError, isError } from '@cairn/core'
import type { ClassicLevel } from 'classic-level'
import { storeError } from '../segments/disk-errors.ts'

const load = createRequire(import.meta.url)
/** Error codes of reads while the index is reopened, which also closes its iterators. */
const CLOSED = ['LEVEL_DATABASE_NOT_OPEN', 'LEVEL_ITERATOR_NOT_OPEN']

/** @throws CairnError DISK_FAILED if the native module is missing */
export function levelDb(): typeof ClassicLevel {
  try {
    return (load('classic-level') as { ClassicLevel: typeof ClassicLevel }).ClassicLevel
  } catch (cause) {
    const system = `${process.platform}-${process.arch}`
    throw new CairnError('DISK_FAILED', `this installation has no LevelDB for ${system}`, {
      cause,
      hint:
        'A node needs it. Reinstall Cairn on this system: npm then compiles it, which requires ' +
        'Python and a C++ compiler. Commands for remote nodes (--node URL) work without it.'
    })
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
