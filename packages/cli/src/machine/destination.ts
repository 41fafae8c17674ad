/** The target of a browser's restore: its default, its parts, the files that it overwrites, and its limit. */

import { lstat, realpath } from 'node:fs/promises'
import { homedir } from 'node:os'
import { basename, dirname, extname, join } from 'node:path'
import {
  type Context,
  commonParent,
  find,
  knownOriginOf,
  pathBelow,
  pathsOf,
  readRecord,
  recordOf,
  restoreChanges,
  withMovedFolders
} from '@cairn/backup'
import { ifExists } from '@cairn/blocks/node'
import { CairnError, isUnreadable } from '@cairn/core'
import type { BackupPlan, Conflicts, Destination, Source } from '@cairn/gateway/local'
import { absolutePath, isFolder } from './folders.ts'
import { selectionOf } from './selection.ts'
import { parseSource } from './states.ts'

/** The most conflicts that a question names. */
const CONFLICTS_MAX = 5
/** How long a user waits for the comparison, ms. It reads every file, which can take hours. */
const COMPARE_MS = 10_000

/** The path may be that of another system. */
const lastName = (path: string): string | undefined =>
  path.split(/[/\\]/).findLast((name) => !/^\.{0,2}$/.test(name))

export const targetOf = ({ folder, leaf = '' }: Destination): string => join(absolutePath(folder), leaf)

/** The folders that this very state was made from. Another state of its backup may have others. */
async function pathsOfState(context: Context, source: Source): Promise<string[]> {
  const state = await find(source.state, await context.client(), context.signal)
  return (await knownOriginOf(context, parseSource(source).name, state))?.paths ?? []
}

export async function defaultDestination(context: Context, source: Source): Promise<Destination> {
  const { name } = parseSource(source)
  const sources = await pathsOfState(context, source)
  // Several folders go side by side into the destination, as they lay in their common parent.
  const leaf = source.path.at(-1) ?? (sources.length > 1 ? undefined : lastName(sources[0] ?? name))
  if (sources.length === 0) return { folder: homedir(), leaf }
  const original = join(commonParent(sources), ...source.path)
  const folder = leaf === undefined ? original : dirname(original)
  return { folder: (await isFolder(folder)) ? folder : homedir(), leaf }
}

/**
 * The schedule of the machine that made the backup, for the folders as they lie below `target`. Undefined on
 * a machine that runs the backup itself, where the restored folders are only a copy.
 */
export async function formerPlan(context: Context, source: Source, target: string) {
  const { name } = parseSource(source)
  if ((await readRecord(context.home, 'schedule', name, context.reporter.warn)) !== undefined)
    return undefined
  const [{ interval }, sources] = [await recordOf(context, name), await pathsOfState(context, source)]
  if (interval === undefined || sources.length === 0) return undefined
  const top = commonParent(sources)
  const restored = (path: string): string => {
    const names = pathBelow(top, path)
    return names === undefined ? path : join(target, ...names)
  }
  const { settings, paths: latest } = await selectionOf(context, name)
  const moves = new Map(latest.map((path) => [path, restored(path)]))
  const exclude = settings.exclude && withMovedFolders(settings.exclude, latest, [...moves.values()], moves)
  return { name, paths: sources.map(restored), exclude, ...interval } satisfies BackupPlan
}

/** What one `cairn restore` writes: the state with a path, and the place for it. */
export interface Part {
  what: string
  target: string
}

/**
 * A run follows a folder of its backup that is a symlink, but a restore follows only its target. So where
 * such a link is in a folder's place, each folder is restored on its own.
 */
export async function partsOf(context: Context, source: Source, target: string): Promise<Part[]> {
  const { name, what } = parseSource(source)
  const sources = await pathsOfState(context, source)
  const top = join(commonParent(sources), ...source.path)
  const realTop = await realTarget(target)
  const parts: Part[] = []
  const linked: string[] = []
  for (const names of sources.map((path) => pathBelow(top, path) ?? []).filter(({ length }) => length > 0)) {
    const path = join(target, ...names)
    parts.push({ what: [what, ...names].join('/'), target: path })
    if ((await isFolder(path)) && (await realpath(path)) !== join(realTop, ...names)) linked.push(path)
  }
  if (linked.length === 0) return [{ what, target }]
  // Another person's unencrypted backup could name a link that its earlier state has put there.
  const client = await context.client()
  const { root } = await find(source.state, client, context.signal)
  const schedule = await readRecord(context.home, 'schedule', name, () => {})
  const isScheduled = schedule !== undefined && linked.every((path) => pathsOf(schedule).includes(path))
  return isScheduled || (await client.isEncrypted(root, { signal: context.signal }))
    ? parts
    : [{ what, target }]
}

/** Resolves the links in the part of the path that exists. */
async function realTarget(path: string): Promise<string> {
  const real = await ifExists(realpath(path))
  return real ?? (dirname(path) === path ? path : join(await realTarget(dirname(path)), basename(path)))
}

/**
 * The data directory has the keys, and the schedules with their commands. No state may write them.
 * @throws CairnError BAD_REQUEST
 */
export async function checkOutsideHome(context: Context, { what, target: path }: Part): Promise<void> {
  const [home, target] = [await realpath(context.home), await realTarget(path)]
  const toHome = pathBelow(target, home)
  const hasHome = async (names: string[]): Promise<boolean> =>
    find([what, ...names].join('/'), await context.client(), context.signal).then(
      () => true,
      (error: unknown) => {
        if (!CairnError.is(error, 'NOT_FOUND')) throw error
        return false
      }
    )
  if (pathBelow(home, target) === undefined && (toHome === undefined || !(await hasHome(toHome)))) return
  throw new CairnError(
    'BAD_REQUEST',
    `this would write into ${home}, which Cairn uses; choose another folder`
  )
}

/** Undefined if no file differs. Without paths, the comparison was cut short, and some files may differ. */
export async function conflictsOf(
  context: Context,
  source: Source,
  destination: Destination,
  limitMs = COMPARE_MS
): Promise<Conflicts | undefined> {
  const { name } = parseSource(source)
  const target = targetOf(destination)
  if ((await ifExists(lstat(target))) === undefined) return undefined
  const parts = await partsOf(context, source, target)
  const paths: string[] = []
  const timeout = AbortSignal.timeout(limitMs)
  const limited = { ...context, signal: AbortSignal.any([context.signal, timeout]) }
  let hasMore = false
  try {
    for await (const path of differingFiles(limited, parts)) {
      hasMore = paths.length === CONFLICTS_MAX
      if (hasMore) break
      paths.push(path)
    }
  } catch (error) {
    if (!timeout.aborted && !isUnreadable(error)) throw error
    hasMore = true
  }
  if (paths.length === 0 && !hasMore) return undefined
  const leaf = destination.leaf ?? lastName(name) ?? 'backup'
  const freeLeaf = await unusedName(absolutePath(destination.folder), leaf, await isFolder(target))
  return { paths, hasMore, freeLeaf }
}

async function* differingFiles(context: Context, parts: readonly Part[]): AsyncGenerator<string, void> {
  for (const { what, target } of parts) {
    if ((await ifExists(lstat(target))) === undefined) continue
    for await (const change of restoreChanges(context, what, { target }))
      if (change.what === 'changed') yield join(target, change.path)
  }
}

/** `letter (restored).txt`, and then `letter (restored 2).txt`. */
async function unusedName(folder: string, name: string, isDirectory: boolean): Promise<string> {
  const extension = isDirectory ? '' : extname(name)
  for (let count = 1; ; count++) {
    const candidate = `${basename(name, extension)} (restored${count > 1 ? ` ${count}` : ''})${extension}`
    if ((await ifExists(lstat(join(folder, candidate)))) === undefined) return candidate
  }
}
