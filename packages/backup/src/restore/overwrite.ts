/** A restore over an existing folder: it deletes the entries that its plan lists, or names the extra ones. */
import type { BigIntStats, Stats } from 'node:fs'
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
import { syncPaths } from '@cairn/blocks/node'
import { CairnError, counted, isUnreadable, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { startsWith } from '../states/coverage.ts'
import { type DeletionPlan, stampOf } from './deletion-plan.ts'
import { type Comparison, extraEntries } from './extra-entries.ts'
import type { Obstacles } from './obstacles.ts'

/** The most extra entries that a warning names. */
const LISTED_MAX = 20
/** The most entries of another type that one restore replaces. It reports further ones as failed. */
const CONFLICTS_MAX = 100_000

export type WriteHooks = Required<Pick<WriteTreeOptions, 'onUnwritable' | 'beforeReplace'>>

/**
 * Deletes nothing until all that can be written is in place, so a state that cannot be read costs no file.
 * Entries of another type are then removed, and a second pass writes the stored ones.
 */
export async function writeExactly(
  { reporter, signal }: Context,
  { comparison, plan }: { comparison: Comparison; plan: DeletionPlan },
  writeTree: (hooks: WriteHooks) => Promise<Written>,
  failed: Obstacles
): Promise<Written & { deleted: number }> {
  const { target, replacedRules } = comparison
  const beforeReplace = async (path: string, existing: Stats | BigIntStats): Promise<void> => {
    if (isModifiedSince(existing, plan.madeAtMs)) throw changedError(path)
    await replacedRules.record(path)
  }
  const write = (onUnwritable: WriteHooks['onUnwritable']) => writeTree({ onUnwritable, beforeReplace })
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
  for (const { path, stamp } of plan.deletions) {
    signal.throwIfAborted()
    const check: Check = async (onDisk, stats) => {
      if (stamp !== (stats.isDirectory() ? undefined : stampOf(stats))) throw changedError(onDisk)
      if (stamp !== undefined) await replacedRules.record(onDisk)
    }
    if (!(await removeEntry(join(target, path), failed, check))) continue
    deleted++
    changed.delete(join(target, path))
    changed.add(dirname(join(target, path)))
    reporter.emit({ type: 'deleted', path })
  }
  await syncPaths(changed)
  const checkConflict: Check = async (path, stats) => {
    if (!stats.isDirectory()) await beforeReplace(path, stats)
  }
  for (const path of conflicts) await removeEntry(path, failed, checkConflict)
  // The second pass also keeps what the first has written.
  const { kept } = written
  if (conflicts.length > 0) return { ...(await write((_, error) => failed.add(error))), kept, deleted }
  for (const error of others) failed.add(error)
  return { ...written, deleted }
}

/** A restore may wait for hours after it has made its plan. */
const changedError = (path: string) =>
  new CairnError('FILE_CHANGED', `${path} has changed during the restore`, {
    hint: 'check it, and run the command again'
  })

/** A time in the future is that of another clock, and a new link changes only the second of these times. */
const isModifiedSince = ({ mtimeMs, ctimeMs }: Stats | BigIntStats, sinceMs: number): boolean =>
  [mtimeMs, ctimeMs]
    .map(Number)
    .map(Math.floor)
    .every((ms) => ms > sinceMs && ms <= Date.now())

/** Rejects if the entry must stay. */
type Check = (path: string, stats: BigIntStats) => Promise<void>

/** Removes a file, a symlink or an empty folder, and leaves the mode and time of its parent as they are. */
async function removeEntry(path: string, failed: Obstacles, check: Check): Promise<boolean> {
  const parent = dirname(path)
  try {
    const stats = await lstat(diskPath(path), { bigint: true })
    await check(path, stats)
    const before = await lstat(diskPath(parent))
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
    for await (const { path, isInTheWay } of extraEntries(context, comparison, onUnread)) {
      if (isInTheWay) continue // the restore has reported it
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
