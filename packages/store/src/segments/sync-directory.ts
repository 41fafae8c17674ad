/** Directory fsync: makes creates, renames and removals durable, on systems that need it. */
import { open } from 'node:fs/promises'
import { isErrno } from './disk-errors.ts'

/**
 * Windows cannot flush a directory (EPERM), and NTFS journals its entries. Some network file systems lack the
 * call (EINVAL, ENOTSUP), and commit entries before they reply.
 */
const UNSUPPORTED_CODES = ['EINVAL', 'ENOTSUP', ...(process.platform === 'win32' ? ['EPERM', 'EISDIR'] : [])]

type Open = (path: string, flags: 'r') => Promise<{ sync(): Promise<void>; close(): Promise<void> }>

export async function syncDirectory(directory: string, openDirectory: Open = open): Promise<void> {
  const handle = await openDirectory(directory, 'r')
  try {
    await handle.sync()
  } catch (cause) {
    if (!UNSUPPORTED_CODES.some((code) => isErrno(cause, code))) throw cause
  } finally {
    await handle.close()
  }
}
