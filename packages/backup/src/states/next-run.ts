/** The file selection of a backup's next run: its exclusions, and an estimate of what it would read. */
import { realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { pathBelow } from '@cairn/blocks/node'
import type { Context } from '../api/context.ts'
import { selectFiles } from '../files/file-selection.ts'
import { exclusionArguments, exclusionLines, withMovedFolders } from '../files/folder-exclusions.ts'
import { checkedSources, checkNotEmpty } from '../files/source-checks.ts'
import { isDirectoryAt } from '../files/sources.ts'
import { measure } from '../files/tree-size.ts'
import { pathsOf, readRecord, unappliedSettings } from '../policy/schedules.ts'
import type { BackupSettings } from '../policy/settings.ts'
import { sourcePathsOf } from './description.ts'
import { descriptionIfReadable } from './descriptions.ts'
import { recordOf } from './record.ts'

/** The most symlinks that an estimate names. */
const LINKS_MAX = 5

interface Selection {
  settings: BackupSettings
  /** The folders to which its exclusions refer. */
  paths: string[]
}

/** The remembered settings, and those of a schedule that has not run yet. */
export async function nextSelection(context: Context, name: string): Promise<Selection> {
  const { ref, settings: remembered, sources } = await recordOf(context, name)
  // A record that would be too long lacks the paths, and then the patterns.
  const root = sources === undefined ? ref?.root : undefined
  const description = root && (await descriptionIfReadable(context, name, root))
  const earlier = sources ?? (description && sourcePathsOf(description)) ?? []
  const schedule = await readRecord(context.home, 'schedule', name, () => {})
  const settings = { ...description?.selection, ...remembered, ...unappliedSettings(schedule, remembered) }
  const paths = schedule === undefined ? earlier : pathsOf(schedule)
  if (settings.exclude !== undefined) settings.exclude = withMovedFolders(settings.exclude, earlier, paths)
  return { settings, paths }
}

/** The exclusions as the web UI shows them, once the backup has these folders. */
export async function exclusionsOf(context: Context, name: string, folders: readonly string[]) {
  const { settings, paths } = await nextSelection(context, name)
  return exclusionLines(settings.exclude ?? [], paths, folders)
}

export interface PlannedRun {
  name?: string | undefined
  /** Absolute. */
  paths: string[]
  /** The lines of the web UI. If absent, the remembered patterns apply. */
  exclude?: string[] | undefined
}

/** Like `estimate`, for a plan that the user can still correct. @throws CairnError BAD_REQUEST */
export async function checkedEstimate(context: Context, plan: PlannedRun) {
  const { paths, exclude = [] } = plan
  await checkedSources(paths, context.home)
  await checkNotEmpty(paths, exclusionArguments(exclude, paths), context.home)
  return await estimate(context, plan)
}

/** The bytes that a run would read, and the symlinks to folders outside the backup. */
export async function estimate(context: Context, { name, paths, exclude }: PlannedRun) {
  const { home, signal } = context
  const sources = await checkedSources(paths, home)
  const settings = {
    hidden: true,
    ...(name !== undefined && (await nextSelection(context, name)).settings),
    ...(exclude !== undefined && { exclude: exclusionArguments(exclude, paths) })
  }
  const realPaths = await Promise.all(paths.map((path) => realpath(path)))
  const links: { path: string; leadsTo: string }[] = []
  let linkCount = 0
  const onSymlink = async (names: readonly string[]): Promise<void> => {
    if (names.some((one) => one.startsWith('.'))) return // programs keep many links there
    const path = join(sources.root, ...names)
    if (!(await isDirectoryAt(path))) return
    const leadsTo = await realpath(path)
    if (realPaths.some((real) => pathBelow(real, leadsTo) !== undefined)) return
    if (linkCount++ < LINKS_MAX) links.push({ path, leadsTo })
  }
  const { how } = selectFiles(settings, { home, root: sources.root })
  const bytes = await measure(sources, how, { signal, onSymlink })
  return { bytes, links, linkCount }
}
