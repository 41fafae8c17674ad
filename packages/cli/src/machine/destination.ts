/** The target of a browser's restore: its default, the files that it would overwrite, and its one limit. */
import { lstat, realpath } from 'node:fs/promises'
import { homedir } from 'node:os'
import { basename, dirname, extname, join } from 'node:path'
import { type Context, commonParent, find, originOf, pathBelow, restoreChanges } from '@cairn/backup/internal'
import { ifExists } from '@cairn/blocks/internal/node'
import { CairnError, isUnreadable } from '@cairn/core'
import type { BackupPlan, Conflicts, Destination, Source } from '@cairn/gateway/internal/local'
import { absolutePath, isFolder } from './folders.ts'
import { parseSource, recordOf } from './states.ts'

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
  return (await originOf(context, parseSource(source).name, state))?.paths ?? []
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

/** The schedule of the machine that made the backup, for the folders as they lie below `target`. */
export async function formerPlan(context: Context, source: Source, target: string) {
  const { name } = parseSource(source)
  const [{ interval }, sources] = [await recordOf(context, name), await pathsOfState(context, source)]
  if (interval === undefined || sources.length === 0) return undefined
  const paths = sources.map((path) => join(target, ...(pathBelow(commonParent(sources), path) ?? [])))
  return { name, paths, ...interval } satisfies BackupPlan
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
export async function checkOutsideHome(context: Context, what: string, path: string): Promise<void> {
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
  const { what, name } = parseSource(source)
  const target = targetOf(destination)
  if ((await ifExists(lstat(target))) === undefined) return undefined
  const paths: string[] = []
  const timeout = AbortSignal.timeout(limitMs)
  const limited = { ...context, signal: AbortSignal.any([context.signal, timeout]) }
  let hasMore = false
  try {
    for await (const change of restoreChanges(limited, what, { target })) {
      hasMore = change.what === 'changed' && paths.length === CONFLICTS_MAX
      if (hasMore) break
      if (change.what === 'changed') paths.push(join(target, change.path))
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

/** `letter (restored).txt`, and then `letter (restored 2).txt`. */
async function unusedName(folder: string, name: string, isDirectory: boolean): Promise<string> {
  const extension = isDirectory ? '' : extname(name)
  for (let count = 1; ; count++) {
    const candidate = `${basename(name, extension)} (restored${count > 1 ? ` ${count}` : ''})${extension}`
    if ((await ifExists(lstat(join(folder, candidate)))) === undefined) return candidate
  }
}
