/** Temporary write access to read-only directories, for a restore by a user other than root. */
import type { Stats } from 'node:fs'
import { DIRECTORY_MODE_BITS } from '../dag/attributes.ts'
import { onDisk } from './error.ts'
import { setMode } from './mode.ts'
import { diskPath } from './path.ts'

export const OWNER_ACCESS = 0o700

/**
 * Gives the owner full access to a directory of this user. Returns the mode that the caller must set again,
 * or undefined if nothing was changed.
 */
export async function unlockDirectory(path: string, { mode, uid }: Stats): Promise<number | undefined> {
  if ((mode & OWNER_ACCESS) === OWNER_ACCESS || uid !== process.getuid?.()) return undefined
  const original = mode & DIRECTORY_MODE_BITS
  await onDisk(path, () => setMode(diskPath(path), original | OWNER_ACCESS))
  return original
}
