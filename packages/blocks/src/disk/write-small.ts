/**
 * Synchronous write of a small file, which is cheaper than thread pool calls. It writes a temporary file and
 * renames it, so the final name never holds partial content.
 */
import { closeSync, constants, lstatSync, openSync, renameSync, writeSync } from 'node:fs'
import { isError } from '@cairn/core'
import { diskError } from './error.ts'
import { diskPath } from './path.ts'

/** The same limit as for synchronous reads. */
export const SMALL_BYTES = 64 * 1024
const NEW = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_NOFOLLOW

/** Whether nothing is at `path`, not even a symlink. */
export function isFree(path: string): boolean {
  try {
    return lstatSync(diskPath(path), { throwIfNoEntry: false }) === undefined
  } catch (cause) {
    throw diskError(cause, path)
  }
}

/**
 * @param part the temporary name
 * @returns false if the temporary file already exists; it is left unchanged
 */
export function writeSmall(path: string, part: string, bytes: Uint8Array): boolean {
  const fsPath = diskPath(part)
  try {
    const file = openSync(fsPath, NEW, 0o666)
    try {
      for (let done = 0; done < bytes.length; )
        done += writeSync(file, bytes, done, bytes.length - done, done)
    } finally {
      closeSync(file)
    }
    renameSync(fsPath, diskPath(path))
    return true
  } catch (cause) {
    if (isError(cause) && 'code' in cause && cause.code === 'EEXIST') return false
    throw diskError(cause, path)
  }
}
