/**
 * LevelDB, and what its errors mean. It is loaded when a store opens: it is native code, of which an
 * installation may lack the part for this system. Whatever needs no store goes on without it.
 */
import { createRequire } from 'node:module'
import { CairnError, isError } from '@cairn/core'
import type { ClassicLevel } from 'classic-level'
import { storeError } from '../segments/disk-errors.ts'

const load = createRequire(import.meta.url)

/** @throws CairnError DISK_FAILED that names what is missing */
export function levelDb(): typeof ClassicLevel {
  try {
    return (load('classic-level') as { ClassicLevel: typeof ClassicLevel }).ClassicLevel
  } catch (cause) {
    const system = `${process.platform}-${process.arch}`
    throw new CairnError('DISK_FAILED', `this installation has no LevelDB for ${system}`, {
      cause,
      hint:
        'A node needs it. Install Cairn anew on this very system: npm compiles what is not shipped, with ' +
        'Python and a C++ compiler. Commands to nodes elsewhere (--node URL) work without.'
    })
  }
}

/** A lack of file descriptors gets a typed error. Anything else that LevelDB can't read means damage. */
export async function reading<T>(work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'LEVEL_DATABASE_NOT_OPEN') {
      throw new CairnError('BUSY', 'the index is being opened again', {
        cause,
        hint: 'try again in a moment'
      })
    }
    const typed = storeError(cause, 'cannot read the index')
    if (typed.code !== 'DISK_FAILED') throw typed
    const hint = 'Restart the node: it makes the index again from the segments.'
    throw new CairnError('STORE_DAMAGED', typed.message, { cause, hint })
  }
}

/** Why the index could not be opened. */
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
      hint: 'stop the other node first: one directory is one node'
    })
  }
  const typed = storeError(cause, `cannot open the index: ${messages.join(': ')}`)
  if (typed.code !== 'DISK_FAILED') return typed
  return new CairnError('STORE_DAMAGED', typed.message, { cause, hint: 'run `cairn store rebuild`' })
}
