/**
 * Synchronous write of a small file, which is cheaper than thread pool calls. It writes a temporary file and
 * renames it, so the final name never holds partial content.
 */
import {
  closeSync,
  constants,
  ftruncateSync,
  futimesSync,
  lstatSync,
  openSync,
  renameSync,
  writeSync
} from 'node:fs'
import { isError } from '@cairn/core'
import type { Attributes } from '../dag/attributes.ts'
import { diskError } from './error.ts'
import { setModeOfNew } from './mode.ts'
import { diskPath } from './path.ts'
import { isZeros, timeText } from './write-file.ts'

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
export function writeSmall(
  path: string,
  part: string,
  bytes: Uint8Array,
  { mode, mtime }: Attributes = {}
): boolean {
  const fsPath = diskPath(part)
  try {
    const file = openSync(fsPath, NEW, mode === undefined ? 0o666 : 0o600)
    try {
      if (isZeros(bytes)) ftruncateSync(file, bytes.length)
      else
        for (let done = 0; done < bytes.length; )
          done += writeSync(file, bytes, done, bytes.length - done, done)
      if (mode !== undefined) setModeOfNew(file, mode)
      if (mtime !== undefined) futimesSync(file, timeText(mtime), timeText(mtime))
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
