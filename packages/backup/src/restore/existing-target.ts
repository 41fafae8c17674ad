/** What is at the target of a download already. A folder there is the user's, and keeps its mode. */
import { lstat } from 'node:fs/promises'
import { diskPath, type WriteTreeOptions } from '@cairn/blocks/fs'
import { ifExists } from '@cairn/blocks/node'
import { CairnError, quoted, safe } from '@cairn/core'
import type { Reporter } from '../api/context.ts'

/** @throws CairnError FILE_EXISTS for a symlink that may not be replaced */
export async function existingTarget(
  target: string,
  replacesLink: boolean,
  reporter: Reporter
): Promise<WriteTreeOptions> {
  const stats = await ifExists(lstat(diskPath(target)))
  if (stats === undefined) return {}
  if (stats.isSymbolicLink() && !replacesLink) {
    throw new CairnError('FILE_EXISTS', `${target}: a symlink is in the way`, {
      hint: 'move it away, or give the path that it leads to as the target'
    })
  }
  const own = stats.mode & 0o7777
  return {
    targetAttributes({ mode = own, mtime } = {}) {
      if (mode !== own && process.platform !== 'win32') {
        const isMoreOpen = (own & ~mode & 0o055) !== 0
        const advice = `for the stored one: chmod ${mode.toString(8)} ${quoted(target)}`
        reporter[isMoreOpen ? 'warn' : 'info'](`${safe(target)} keeps its mode ${own.toString(8)}; ${advice}`)
      }
      // Only the owner may set a time, which matters for a target such as /tmp.
      return mtime && [0, stats.uid].includes(process.getuid?.() ?? 0) ? { mtime } : undefined
    }
  }
}
