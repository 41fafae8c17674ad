/** A restore over an existing folder: it deletes the entries that the state lacks, or names them. */
import type { WriteTreeOptions, Written } from '@cairn/blocks/fs'
import { type CairnError, counted, isUnreadable } from '@cairn/core'
import { safe } from '@cairn/core/internal'
import type { Context } from '../api/context.ts'
import { startsWith } from '../states/coverage.ts'
import { type Comparison, deleteExtraEntries, extraEntries, removeEntry } from './extra-entries.ts'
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
  context: Context,
  comparison: Comparison,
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
  const onFailure = (_: string, error: CairnError): void => failed.add(error, 'not deleted')
  const deleted = await deleteExtraEntries(context, comparison, onFailure)
  for (const path of conflicts) await removeEntry(path, onFailure)
  if (conflicts.length > 0) return { ...(await write((_, error) => failed.add(error))), deleted }
  for (const error of others) failed.add(error)
  return { ...written, deleted }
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
