/** Directory fsync: makes creates, renames and removals durable, on systems that need it. */
import { open } from 'node:fs/promises'
import { hasCode } from './error.ts'

/**
 * Some network file systems lack the call (EINVAL, ENOTSUP), and commit before they reply. Windows flushes
 * only a file that is open for writing (EPERM), and NTFS journals its directories.
 */
export const UNSUPPORTED_SYNC_CODES = [
  'EINVAL',
  'ENOTSUP',
  ...(process.platform === 'win32' ? ['EPERM', 'EISDIR'] : [])
]

export const isSyncUnsupported = (cause: unknown): boolean => hasCode(cause, UNSUPPORTED_SYNC_CODES)

type Open = (path: string, flags: 'r') => Promise<{ sync(): Promise<void>; close(): Promise<void> }>

export async function syncDirectory(directory: string, openDirectory: Open = open): Promise<void> {
  const handle = await openDirectory(directory, 'r')
  try {
    await handle.sync()
  } catch (cause) {
    if (!isSyncUnsupported(cause)) throw cause
  } finally {
    await handle.close()
  }
}
