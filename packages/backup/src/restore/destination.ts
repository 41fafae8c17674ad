/** The target of a browser's restore: its default, its parts, the files that it overwrites, and its limit. */
import { lstat, mkdir, realpath } from 'node:fs/promises'
import { homedir } from 'node:os'
import { basename, dirname, extname, join } from 'node:path'
import { ifExists, pathBelow, syncPaths } from '@cairn/blocks/node'
import { CairnError, isUnreadable } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { undefinedOn } from '../api/errors.ts'
import { withMovedFolders } from '../files/folder-exclusions.ts'
import { commonParent, isDirectoryAt } from '../files/sources.ts'
import { pathsOf, readRecord } from '../policy/schedules.ts'
import { find } from '../states/dag.ts'
import { knownOriginOf } from '../states/descriptions.ts'
import { nextSelection } from '../states/next-run.ts'
import { recordOf } from '../states/record.ts'
import { restoreChanges } from './dry-run.ts'

/** The most conflicts that a question names. */
const CONFLICTS_MAX = 5
/** How long a user waits for the comparison, ms. It reads every file, which can take hours. */
const COMPARE_MS = 10_000

/** A file or folder in one state of a backup. */
export interface Source {
  name: string
  /** The state's title. */
  state: string
  path: string[]
}

/** An absolute folder, and the name of the restored entry in it. Without one, the folder is the target. */
export interface Destination {
  folder: string
  leaf?: string | undefined
}

/** The path may be that of another system. */
const lastName = (path: string): string | undefined =>
  path.split(/[/\\]/).findLast((name) => !/^\.{0,2}$/.test(name))

/** The folders that this very state was made from. Another state of its backup may have others. */
async function pathsOfState(context: Context, source: Source): Promise<string[]> {
  const state = await find(source.state, await context.client(), context.signal)
  return (await knownOriginOf(context, source.name, state))?.paths ?? []
}

export async function defaultDestination(context: Context, source: Source): Promise<Destination> {
  const sources = await pathsOfState(context, source)
  // Several folders go side by side into the destination, as they lay in their common parent.
  const leaf = source.path.at(-1) ?? (sources.length > 1 ? undefined : lastName(sources[0] ?? source.name))
  if (sources.length === 0) return { folder: homedir(), leaf }
  const original = join(commonParent(sources), ...source.path)
  const folder = leaf === undefined ? original : dirname(original)
  return { folder: (await isDirectoryAt(folder)) ? folder : homedir(), leaf }
}

/**
 * The schedule of the machine that made the backup, for the folders as they lie below `target`. Undefined on
 * a machine that runs the backup itself, where the restored folders are only a copy.
 */
async function formerPlan(context: Context, source: Source, target: string) {
  const { name } = source
  if ((await readRecord(context.home, 'schedule', name, context.reporter.warn)) !== undefined)
    return undefined
  const [{ interval }, sources] = [await recordOf(context, name), await pathsOfState(context, source)]
  if (interval === undefined || sources.length === 0) return undefined
  const top = commonParent(sources)
  const restored = (path: string): string => {
    const names = pathBelow(top, path)
    return names === undefined ? path : join(target, ...names)
  }
  const { settings, paths: latest } = await nextSelection(context, name)
  const moves = new Map(latest.map((path) => [path, restored(path)]))
  const exclude = settings.exclude && withMovedFolders(settings.exclude, latest, [...moves.values()], moves)
  return { name, paths: sources.map(restored), exclude, ...interval }
}

export interface RestoreRequest extends Destination {
  replace?: boolean | undefined
  /** Whether an earlier restore of this source to this target was stopped. */
  wasStopped(target: string): boolean
  compareMs?: number
}

/**
 * Returns the files that a restore would overwrite, unless it is meant to. Without such conflicts, it creates
 * the folders above the target, and returns the parts to restore.
 * @throws CairnError BAD_REQUEST
 */
export async function prepareRestore(
  context: Context,
  source: Source,
  { folder, leaf, replace = false, wasStopped, compareMs = COMPARE_MS }: RestoreRequest
) {
  const target = join(folder, leaf ?? '')
  const parts = await partsOf(context, source, target)
  for (const part of parts) await checkOutsideHome(context, part)
  const mayConflict = !replace && (await ifExists(lstat(target))) !== undefined
  const conflicts = mayConflict ? await conflictsOf(context, parts, compareMs) : undefined
  // A stopped restore has left more files than can be compared in time. It overwrites none unasked.
  if (conflicts !== undefined && (conflicts.paths.length > 0 || !wasStopped(target))) {
    const taken = leaf ?? lastName(source.name) ?? 'backup'
    const freeLeaf = await unusedName(folder, taken, await isDirectoryAt(target))
    return { conflicts: { ...conflicts, freeLeaf } }
  }
  const former = source.path.length === 0 ? await formerPlan(context, source, target) : undefined
  context.signal.throwIfAborted()
  for (const part of parts) await makeFolders(dirname(part.target))
  return { target, parts, formerPlan: former }
}

/** Durably, because the restore syncs only from its target's parent down. */
async function makeFolders(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true })
  if (first === undefined) return
  const names = pathBelow(dirname(first), path) ?? []
  await syncPaths(names.map((_, depth) => join(dirname(first), ...names.slice(0, depth))))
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
async function partsOf(context: Context, source: Source, target: string): Promise<Part[]> {
  const { name } = source
  const what = [source.state, ...source.path].join('/')
  const sources = await pathsOfState(context, source)
  const top = join(commonParent(sources), ...source.path)
  const realTop = await realTarget(target)
  const parts: Part[] = []
  const linked: string[] = []
  for (const names of sources.map((path) => pathBelow(top, path) ?? []).filter(({ length }) => length > 0)) {
    const path = join(target, ...names)
    parts.push({ what: [what, ...names].join('/'), target: path })
    if ((await isDirectoryAt(path)) && (await realpath(path)) !== join(realTop, ...names)) linked.push(path)
  }
  if (linked.length === 0) return [{ what, target }]
  // Another person's unencrypted backup could name a link that its earlier state has put there.
  const client = await context.client()
  const { root } = await find(source.state, client, context.signal)
  const schedule = await readRecord(context.home, 'schedule', name, () => {})
  const isScheduled = schedule !== undefined && linked.every((path) => pathsOf(schedule).includes(path))
  return isScheduled || (await client.content.isEncrypted(root, { signal: context.signal }))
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
async function checkOutsideHome(context: Context, { what, target: path }: Part): Promise<void> {
  const [home, target] = [await realpath(context.home), await realTarget(path)]
  const toHome = pathBelow(target, home)
  const hasHome = async (names: string[]): Promise<boolean> => {
    const finding = find([what, ...names].join('/'), await context.client(), context.signal)
    return (await finding.catch(undefinedOn('NOT_FOUND'))) !== undefined
  }
  if (pathBelow(home, target) === undefined && (toHome === undefined || !(await hasHome(toHome)))) return
  throw new CairnError(
    'BAD_REQUEST',
    `this would write into ${home}, which Cairn uses; choose another folder`
  )
}

/** Undefined if no file differs. Without paths, the comparison was cut short, and some files may differ. */
async function conflictsOf(context: Context, parts: readonly Part[], limitMs: number) {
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
  return paths.length === 0 && !hasMore ? undefined : { paths, hasMore }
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
