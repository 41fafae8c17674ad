/** `chmod` that tolerates file systems without modes (FAT, exFAT). */
import { chmod, stat } from 'node:fs/promises'
import { isError } from '@cairn/core'
import { systemCode } from './error.ts'

/** The errors that a file system without modes gives. */
const WITHOUT_MODES = ['EPERM', 'ENOSYS', 'ENOTSUP', 'EOPNOTSUPP']

/** Returns false if the file system has no modes. @throws the system error for another user's file */
export async function setMode(fsPath: string | Buffer, mode: number, change = chmod): Promise<boolean> {
  try {
    await change(fsPath, mode)
    return true
  } catch (cause) {
    if (!mayLackModes(cause) || !(await isOwnedByUser(fsPath))) throw cause
    return false
  }
}

const mayLackModes = (cause: unknown): boolean =>
  isError(cause) && WITHOUT_MODES.includes(systemCode(cause) ?? '')

/** Whether this user may change the file's mode: its owner and the administrator may. */
async function isOwnedByUser(fsPath: string | Buffer): Promise<boolean> {
  const self = process.getuid?.()
  return self === undefined || self === 0 || (await stat(fsPath)).uid === self
}
