/** Synchronous write of a small file's part, which is cheaper than thread pool calls. */
import { closeSync, constants, ftruncateSync, lstatSync, openSync, writeSync } from 'node:fs'
import { isError } from '@cairn/core'
import { diskError } from './error.ts'
import { diskPath } from './path.ts'
import { isZeros } from './write-file.ts'

/** The same limit as for synchronous reads. */
export const SMALL_BYTES = 512 * 1024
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
export function writeSmall(path: string, part: string, bytes: Uint8Array, mode: number): boolean {
  try {
    const file = openSync(diskPath(part), NEW, mode)
    try {
      // ext4 starts to write a file when it is closed after a truncation to zero (`auto_da_alloc`). Otherwise
      // each sync would allocate the file's blocks, and need a journal commit of its own.
      const isHole = isZeros(bytes)
      ftruncateSync(file, isHole ? bytes.length : 0)
      for (let done = 0; !isHole && done < bytes.length;)
        done += writeSync(file, bytes, done, bytes.length - done, done)
    } finally {
      closeSync(file)
    }
    return true
  } catch (cause) {
    if (isError(cause) && 'code' in cause && cause.code === 'EEXIST') return false
    throw diskError(cause, path)
  }
}
