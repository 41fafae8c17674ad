/** The paths that a rewrite removes from one tree, and what that changes in its description. */
import { gitignoreLine, withMovedTop } from '../files/exclude-patterns.ts'
import { excludingPaths } from '../files/ignore-rules.ts'
import { selectionOf } from '../policy/settings.ts'
import type { StateDescription } from './description.ts'

export interface Purge {
  /** Gitignore lines, from the top of the tree. */
  lines: string[]
  /** True also for all that is below a removed folder. */
  removes(path: readonly string[], isDirectory: boolean): boolean
}

/**
 * A pattern also matches what it would match in the latest state, whose top may be above or below this one's.
 * @param folders the absolute paths for which the tops of the two trees stand
 */
export function purgeOf(patterns: readonly string[], folders: { own: string; latest: string }): Purge {
  const { own, latest } = folders
  const linesAt = (folder: string) => patterns.map((pattern) => gitignoreLine(pattern, folder))
  const lines = withPurged(linesAt(own), withMovedTop(linesAt(latest), latest, own))
  return { lines, removes: excludingPaths(lines, own) }
}

/** The last line that matches wins, so a repeated one moves to the end. */
export function withPurged(purged: readonly string[] | undefined, lines: readonly string[]): string[] {
  return [...(purged ?? []).filter((line) => !lines.includes(line)), ...lines]
}

export function descriptionAfter(description: StateDescription, { lines, removes }: Purge): StateDescription {
  const { sources, selection, mounts, unread, omissions } = description
  const stays = (path: string, isDirectory = true): boolean =>
    path === '' || !removes(path.split('/'), isDirectory)
  // An entry of unknown type stays named, or a restore would take it for covered.
  const paths = unread.paths.filter((path) => stays(path, false))
  const remaining = sources.filter(({ path }) => stays(path, false))
  return {
    ...description,
    sources: remaining.length > 0 ? remaining : sources,
    selection: selectionOf({ ...selection, purged: withPurged(selection.purged, lines) }),
    mounts: mounts.filter(({ path }) => stays(path)),
    unread: { count: unread.count - (unread.paths.length - paths.length), paths },
    ...(omissions && {
      omissions: {
        rules: omissions.rules.filter(({ folder }) => stays(folder)),
        folders: omissions.folders.filter((folder) => stays(folder))
      }
    })
  }
}
