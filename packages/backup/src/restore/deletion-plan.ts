/**
 * The plan of `restore --delete`. It is made before anything is written, because the restore changes the
 * files that the plan depends on, such as `.cairnignore`. The dry run prints it, and the restore deletes
 * nothing else, and replaces no file that has changed since.
 */
import { type BigIntStats, lstatSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { diskPath } from '@cairn/blocks/fs'
import { CairnError, counted, grouped, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { type Coverage, startsWith } from '../states/coverage.ts'
import { type Comparison, type ExtraEntry, extraEntries } from './extra-entries.ts'

/** The most entries in a plan, at about 200 bytes each in memory. */
const DELETIONS_MAX = 2_000_000
/** The most entries that a question names. */
const NAMED_MAX = 20

export interface Deletion {
  /** Relative to the target, joined by slashes. */
  path: string
  /** That of a file when it was planned. Undefined for a folder, which is deleted only if it is empty. */
  stamp: string | undefined
}

export interface DeletionPlan {
  /** The wall clock when the planning began. */
  madeAtMs: number
  /** Each folder follows its content. */
  deletions: Deletion[]
  /** Why the state cannot vouch for the plan. The user must then confirm it. */
  doubt: string | undefined
}

export const stampOf = ({ ino, size, mtimeNs }: BigIntStats): string => `${ino} ${size} ${mtimeNs}`

const refusal = (why: string, hint = 'restore into an empty folder instead, or omit --delete') =>
  new CairnError('BAD_REQUEST', `nothing was restored or deleted: ${why}`, { hint })

/** @throws CairnError BAD_REQUEST unless every entry that the state lacks is accounted for */
export function checkMayDelete(coverage: Coverage | undefined): asserts coverage is Coverage {
  if (coverage?.sources === undefined)
    throw refusal('--delete needs a complete state of a backup whose paths and settings are known')
  if (coverage.hasUnknownGaps)
    throw refusal('the state is incomplete, so it may lack files that were never deleted')
}

/**
 * A folder that has entries outside the coverage stays.
 * @throws CairnError BAD_REQUEST, also if the state has a file at the path of such a folder
 */
export async function planDeletions(
  context: Context,
  comparison: Comparison,
  onUnread: (path: string, error: CairnError) => void
): Promise<DeletionPlan> {
  const madeAtMs = Date.now()
  const deletions: Deletion[] = []
  /** The number of planned entries in each folder that is not finished. */
  const counts = new Map<string, number>()
  for await (const entry of contentFirst(extraEntries(context, comparison, onUnread))) {
    const { path, isDirectory, isInTheWay } = entry
    const [own, parent] = [path.join('/'), path.slice(0, -1).join('/')]
    const onDisk = diskPath(join(comparison.target, ...path))
    const planned = counts.get(own) ?? 0
    counts.delete(own)
    const stats = lstatSync(onDisk, { bigint: true, throwIfNoEntry: false })
    if (stats === undefined) continue
    const stays = isDirectory && (await readdir(onDisk)).length > planned
    if (stays && isInTheWay) {
      const why = `the state has a file at ${safe(own)}, but the folder there has entries that must stay`
      throw refusal(why, 'move that folder away, and run the command again')
    }
    if (stays || isInTheWay) continue
    counts.set(parent, (counts.get(parent) ?? 0) + 1)
    if (deletions.push({ path: own, stamp: isDirectory ? undefined : stampOf(stats) }) > DELETIONS_MAX)
      throw refusal(`the target has more than ${grouped(DELETIONS_MAX)} entries that the state lacks`)
  }
  return { madeAtMs, deletions, doubt: await doubtOf(comparison) }
}

async function doubtOf({ coverage, disks, target }: Comparison): Promise<string | undefined> {
  const { description, part } = coverage
  if ((await readdir(diskPath(target))).length === 0) return undefined
  if (description?.omissions === undefined)
    return 'the state does not record what it has left out, so the target may have files that no state has'
  if (disks.isOrigin) return undefined
  const origin = join(description.folder, ...part)
  return origin === target
    ? `${safe(target)} is another folder or disk than the one that was backed up at that path`
    : `the state was made from ${safe(origin)}, not from ${safe(target)}`
}

/** What the user must confirm of a plan that is in doubt. */
export function consequenceOf({ deletions, doubt }: DeletionPlan): string {
  const named = deletions.slice(0, NAMED_MAX).map(({ path }) => safe(path))
  const more = deletions.length - named.length
  const entries = counted(deletions.length, 'entry', 'entries')
  const title = `The restore overwrites all files that differ (see --dry-run), and deletes ${entries}`
  const rest = more > 0 ? [`and ${grouped(more)} more`] : []
  return `${doubt}.\n${[title + (named.length > 0 ? ':' : '.'), ...named, ...rest].join('\n  ')}`
}

/** Moves each folder behind its content. */
async function* contentFirst(entries: AsyncIterable<ExtraEntry>): AsyncGenerator<ExtraEntry, void> {
  const folders: ExtraEntry[] = []
  for await (const entry of entries) {
    while (!startsWith(entry.path, folders.at(-1)?.path ?? [])) yield folders.pop() as ExtraEntry
    if (entry.isDirectory) folders.push(entry)
    else yield entry
  }
  yield* folders.reverse()
}
