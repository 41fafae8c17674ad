/** A restore over an existing folder: it deletes the entries that its plan lists, or names the extra ones. */
import { lstat, rmdir, unlink, utimes } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import {
  diskError,
  diskPath,
  setMode,
  unlockDirectory,
  type WriteTreeOptions,
  type Written
} from '@cairn/blocks/fs'
import { syncPaths } from '@cairn/blocks/internal/node'
import { CairnError, counted, isUnreadable } from '@cairn/core'
import { safe } from '@cairn/core/internal'
import type { Context } from '../api/context.ts'
import { startsWith } from '../states/coverage.ts'
import { type Deletion, stampOf } from './deletion-plan.ts'
import { type Comparison, extraEntries } from './extra-entries.ts'
import type { Obstacles } from './obstacles.ts'

/** The most extra entries that a warning names. */
const LISTED_MAX = 20
/** The most entries of another type that one restore replaces. It reports further ones as failed. */
const CONFLICTS_MAX = 100_000

/**
 * Deletes nothing until all that can be written is in place, so a state that cannot be read costs no file.
 * Entries of another type are then removed, and a second pass writes the stored ones.
 */
export async function writeExactly(
  { reporter, signal }: Context,
  { target, deletions }: { target: string; deletions: readonly Deletion[] },
  write: (onUnwritable: NonNullable<WriteTreeOptions['onUnwritable']>) => Promise<Written>,
  failed: Obstacles
): Promise<Written & { deleted: number }> {
  const conflicts: string[] = []
  const others: CairnError[] = []
  const written = await write((path, error) => {
    const isConflict = error.code === 'FILE_EXISTS' || error.code === 'UNSAFE_PATH'
    if (isConflict && conflicts.length < CONFLICTS_MAX) conflicts.push(path)
    else others.push(error)
  })
  let deleted = 0
  /** The folders whose entries have changed, and that are still there. */
  const changed = new Set<string>()
  for (const { path, stamp } of deletions) {
    signal.throwIfAborted()
    if (!(await removeEntry(join(target, path), failed, stamp ?? 'folder'))) continue
    deleted++
    changed.delete(join(target, path))
    changed.add(dirname(join(target, path)))
    reporter.emit({ type: 'deleted', path })
  }
  await syncPaths(changed)
  for (const path of conflicts) await removeEntry(path, failed)
  if (conflicts.length > 0) return { ...(await write((_, error) => failed.add(error))), deleted }
  for (const error of others) failed.add(error)
  return { ...written, deleted }
}

/**
 * Removes a file, a symlink or an empty folder, and leaves the mode and time of its parent as they are.
 * @param planned the stamp that it must still have. A restore may wait for hours after it has made its plan.
 */
async function removeEntry(path: string, failed: Obstacles, planned?: string): Promise<boolean> {
  const parent = dirname(path)
  try {
    const [before, stats] = [await lstat(diskPath(parent)), await lstat(diskPath(path), { bigint: true })]
    if (planned !== undefined && planned !== (stats.isDirectory() ? 'folder' : stampOf(stats))) {
      const hint = 'check it, and run the command again'
      throw new CairnError('FILE_CHANGED', `${path} has changed during the restore`, { hint })
    }
    const mode = await unlockDirectory(parent, before)
    try {
      await (stats.isDirectory() ? rmdir : unlink)(diskPath(path))
    } finally {
      if (mode !== undefined) await setMode(diskPath(parent), mode)
    }
    // Only its owner may set the time of a folder.
    if ([0, before.uid].includes(process.getuid?.() ?? 0))
      await utimes(diskPath(parent), `${before.atimeMs / 1_000}`, `${before.mtimeMs / 1_000}`)
    return true
  } catch (cause) {
    // It is gone already, as the part of a resumed file is, or it is a folder that has other entries.
    if (['ENOENT', 'ENOTEMPTY', 'EEXIST'].includes((cause as NodeJS.ErrnoException).code ?? '')) return false
    const error = diskError(cause, path)
    if (!CairnError.is(error)) throw error
    failed.add(error, 'not deleted')
    return false
  }
}

/** A newer file can undo a restore, as the log of a database does. */
export async function warnOfExtraEntries(context: Context, comparison: Comparison): Promise<void> {
  const { reporter } = context
  const listed: string[] = []
  let count = 0
  let last: readonly string[] | undefined
  const onUnread = (_: string, error: CairnError) => reporter.warn(`cannot list ${safe(error.message)}`)
  try {
    for await (const { path } of extraEntries(context, comparison, onUnread)) {
      if (last !== undefined && startsWith(path, last)) continue
      last = path
      if (count++ < LISTED_MAX) listed.push(safe(path.join('/')))
    }
  } catch (error) {
    if (!isUnreadable(error)) throw error
    reporter.warn(`could not check whether the target has further files: ${safe(error.message)}`)
  }
  if (count === 0) return
  const more = count > listed.length ? [`and ${count - listed.length} more`] : []
  const title = `the target also has ${counted(count, 'entry', 'entries')} that the state lacks:`
  reporter.warn([title, ...listed, ...more, 'To delete them, restore again with --delete.'].join('\n  '))
}
