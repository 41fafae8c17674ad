/** What was made, renamed or removed in a directory is durable, where that must be asked for. */
import { open } from 'node:fs/promises'
import { isErrno } from './disk-errors.ts'

/**
 * Windows refuses to flush a directory (EPERM), whose entries NTFS keeps in a journal of its own. Some
 * network file systems have no such call (EINVAL, ENOTSUP), and do it before they answer.
 */
const HAS_NONE = ['EINVAL', 'ENOTSUP', ...(process.platform === 'win32' ? ['EPERM', 'EISDIR'] : [])]

type Open = (path: string, flags: 'r') => Promise<{ sync(): Promise<void>; close(): Promise<void> }>

export async function syncDirectory(directory: string, openIt: Open = open): Promise<void> {
  const handle = await openIt(directory, 'r')
  try {
    await handle.sync()
  } catch (cause) {
    if (!HAS_NONE.some((code) => isErrno(cause, code))) throw cause
  } finally {
    await handle.close()
  }
}
