/**
 * The description of the last state that this machine has saved of a backup. With it, the next run knows the
 * mount points and the file selection while the nodes that store that state are off.
 */
import { openCacheFile } from './cache-file.ts'
import { trackLimits } from './incremental-limits.ts'

const VERSION = 1

/** The root is part of the key line, so the file counts as empty for any other state. */
export function descriptionCache(home: string, name: string, root: { toString(): string }) {
  const key = JSON.stringify([VERSION, 'description', name])
  return openCacheFile(home, { key, extension: 'description', settings: `${root}` }, trackLimits())
}
