/** The file selection of a backup for a browser: its exclusions, and an estimate of what a run would read. */

import { realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type BackupSettings,
  type Context,
  checkNotOwn,
  descriptionIfReadable,
  exclusionArguments,
  exclusionLines,
  measure,
  pathBelow,
  pathsOf,
  readRecord,
  recordOf,
  selectFiles,
  settingsOfArgs,
  sourcePathsOf,
  sourcesOf,
  withMovedFolders
} from '@cairn/backup'
import { walkPath } from '@cairn/blocks/fs'
import { CairnError } from '@cairn/core'
import type { BackupPlan, Estimate, LocalCalls } from '@cairn/gateway/local'
import { absolutePath, linkedFolder } from './folders.ts'

/** The most symlinks that an estimate names. */
const LINKS_MAX = 5

interface Selection {
  settings: BackupSettings
  /** The folders to which its exclusions refer. */
  paths: string[]
}

/** That of the next run: the remembered settings, and those of a schedule that has not run yet. */
export async function selectionOf(context: Context, name: string): Promise<Selection> {
  const { ref, settings: remembered, sources } = await recordOf(context, name)
  // A record that would be too long lacks the paths, and then the patterns.
  const root = sources === undefined ? ref?.root : undefined
  const description = root && (await descriptionIfReadable(context, name, root))
  const earlier = sources ?? (description && sourcePathsOf(description)) ?? []
  const schedule = await readRecord(context.home, 'schedule', name, () => {})
  const isNew = schedule !== undefined && schedule.createdMs !== remembered.scheduleMs
  const settings = { ...description?.selection, ...remembered, ...(isNew && settingsOfArgs(schedule.args)) }
  const paths = schedule === undefined ? earlier : pathsOf(schedule)
  if (settings.exclude !== undefined) settings.exclude = withMovedFolders(settings.exclude, earlier, paths)
  return { settings, paths }
}

export async function exclusionsOf(context: Context, name: string, typed: readonly string[]) {
  const { settings, paths } = await selectionOf(context, name)
  return exclusionLines(settings.exclude ?? [], paths, typed.map(absolutePath))
}

/** @throws CairnError BAD_REQUEST, or a system error, unless the paths exist and can form one backup */
export async function checkedPaths(home: string, typed: readonly string[]): Promise<string[]> {
  const paths = [...new Set(typed.map(absolutePath))]
  for (const path of paths) await stat(path)
  await checkNotOwn(sourcesOf(paths), home)
  return paths
}

/** A run fails on a folder without files. @throws CairnError BAD_REQUEST, or as `checkedPaths` does */
export async function checkNotEmpty(
  home: string,
  plan: Pick<BackupPlan, 'paths' | 'exclude'>
): Promise<void> {
  const paths = await checkedPaths(home, plan.paths)
  const exclude = exclusionArguments(plan.exclude ?? [], paths)
  const { how } = selectFiles({ hidden: true, exclude }, { home })
  const hasFiles = async (path: string): Promise<boolean> => {
    for await (const { type } of walkPath(path, how)) if (type !== 'directory') return true
    return false
  }
  for (const path of paths) {
    if (await hasFiles(path)) continue
    const problem = exclude.length === 0 ? 'has no files' : 'has no files that are not excluded'
    throw new CairnError('BAD_REQUEST', `${path} ${problem}; put a file into it, or choose another folder`)
  }
}

export async function estimate(
  context: Context,
  { name, exclude, paths: typed }: LocalCalls['measure']['request']
): Promise<Estimate> {
  const { home, signal } = context
  const paths = await checkedPaths(home, typed)
  const sources = sourcesOf(paths)
  const settings = {
    hidden: true,
    ...(name !== undefined && (await selectionOf(context, name)).settings),
    ...(exclude !== undefined && { exclude: exclusionArguments(exclude, paths) })
  }
  const realPaths = await Promise.all(paths.map((path) => realpath(path)))
  const links: Estimate['links'] = []
  let linkCount = 0
  const onSymlink = async (names: readonly string[]): Promise<void> => {
    if (names.some((one) => one.startsWith('.'))) return // programs keep many links there
    const path = join(sources.root, ...names)
    const leadsTo = await linkedFolder(path)
    if (leadsTo === undefined || realPaths.some((real) => pathBelow(real, leadsTo) !== undefined)) return
    if (linkCount++ < LINKS_MAX) links.push({ path, leadsTo })
  }
  const { how } = selectFiles(settings, { home, root: sources.root })
  const bytes = await measure(sources, how, { signal, onSymlink })
  return { bytes, links, linkCount }
}
