/**
 * Exclusions that belong to one folder of a backup. A run applies every `--exclude` argument to each folder,
 * so such an exclusion is stored with its folder's name: `../Documents/cache/`. That matches in no other
 * folder, and holds under any home folder. The web UI shows and takes it as a *full pattern*,
 * which starts with the folder's absolute path.
 */
import { existsSync } from 'node:fs'
import { pathBelow } from '@cairn/blocks/node'
import {
  belowNamedFolder,
  gitignoreLine,
  literal,
  matchesAnywhere,
  segmentsOf,
  splitNegation,
  startsIn
} from './exclude-patterns.ts'

type Folders = readonly string[]
/** The new path of each folder that has moved. */
export type Moves = ReadonlyMap<string, string>

interface Exclusion {
  negation: string
  folder: string
  /** It starts with a slash, at the top of the folder. */
  line: string
}

const prefixOf = (folder: string): string => literal(segmentsOf(folder).join('/'))

const fullPattern = ({ negation, folder, line }: Exclusion): string => negation + prefixOf(folder) + line

/** Undefined unless the full pattern lies inside one of the folders. */
function parseFullPattern(text: string, folders: Folders): Exclusion | undefined {
  const [negation, pattern] = splitNegation(text)
  const folder = folders.find((one) => pattern.slice(0, -1).startsWith(`${prefixOf(one)}/`))
  return folder === undefined ? undefined : { negation, folder, line: pattern.slice(prefixOf(folder).length) }
}

/** The exclusions of an argument in the folders that it names. */
function namedBy(argument: string, folders: Folders): Exclusion[] {
  const [negation, pattern] = splitNegation(argument)
  return folders.flatMap((folder) => {
    const line = belowNamedFolder(pattern, folder)
    return line === undefined ? [] : { negation, folder, line }
  })
}

/** It has as few names of the folder's path as tell it from the other folders. */
function argumentOf(exclusion: Exclusion, folders: Folders): string {
  const { negation, folder, line } = exclusion
  const spellings = segmentsOf(folder).map(
    (_, i, names) => negation + '../'.repeat(i + 1) + names.slice(-i - 1).join('/') + line
  )
  const isExact = (argument: string): boolean =>
    namedBy(argument, folders).map(fullPattern).join('\n') === fullPattern(exclusion)
  return spellings.find(isExact) ?? (spellings.at(-1) as string)
}

/** The arguments for the lines of the web UI. Only full patterns change. */
export function exclusionArguments(lines: readonly string[], folders: Folders): string[] {
  return lines.map((line) => {
    const exclusion = parseFullPattern(line, folders)
    return exclusion === undefined ? line : argumentOf(exclusion, folders)
  })
}

const overlap = (a: string, b: string): boolean => (pathBelow(a, b) ?? pathBelow(b, a)) !== undefined

function commonLastNames(a: string, b: string): number {
  const [one, other] = [a, b].map((path) => segmentsOf(path).reverse()) as [string[], string[]]
  const count = one.findIndex((name, i) => name !== other[i])
  return count === -1 ? one.length : count
}

/**
 * A folder that has left the backup has moved to the new one whose path ends most like its own. It was
 * renamed if it no longer exists, and one new folder has replaced only this one.
 */
function movesOf(from: Folders, to: Folders): Moves {
  const gone = from.filter((old) => !to.some((folder) => overlap(old, folder)))
  const added = to.filter((folder) => !from.some((old) => overlap(old, folder)))
  const isRenamed = gone.length === 1 && added.length === 1 && !gone.some(existsSync)
  const pairs = gone
    .flatMap((old) => added.map((folder) => ({ old, folder, names: commonLastNames(old, folder) })))
    .filter(({ names }) => names > 0 || isRenamed)
    .sort((a, b) => b.names - a.names)
  const moves = new Map<string, string>()
  for (const { old, folder } of pairs)
    if (!moves.has(old) && ![...moves.values()].includes(folder)) moves.set(old, folder)
  return moves
}

/** The same exclusion after the moves, in whichever folder now contains it. */
function follow(exclusion: Exclusion, to: Folders, moves: Moves): Exclusion | undefined {
  const folder = moves.get(exclusion.folder) ?? exclusion.folder
  return parseFullPattern(fullPattern({ ...exclusion, folder }), to)
}

/** The arguments for changed folders. One is rewritten only if it would name no folder any more. */
export function withMovedFolders(
  exclude: readonly string[],
  from: Folders,
  to: Folders,
  moves = movesOf(from, to)
): string[] {
  return exclude.flatMap((argument) => {
    const wanted = namedBy(argument, from).flatMap((exclusion) => follow(exclusion, to, moves) ?? [])
    const isIntact = wanted.length === 0 || namedBy(argument, to).length > 0
    return isIntact ? argument : wanted.map((exclusion) => argumentOf(exclusion, to))
  })
}

/**
 * The lines of the web UI for a backup whose folders change from `from` to `to`. An argument such as
 * `/cache/` becomes a full pattern for each earlier folder, and so does not spread to a new one.
 */
export function exclusionLines(exclude: readonly string[], from: Folders, to: Folders): string[] {
  const [old, folder] = [from[0] as string, to[0] as string]
  const isReplaced = from.length === 1 && to.length === 1 && !overlap(old, folder)
  const moves = isReplaced ? new Map([[old, folder]]) : movesOf(from, to)
  return exclude.flatMap((argument) => {
    const exclusions = exclusionsOf(argument, from, to, moves)
    if (exclusions.length === 0) return argument
    return exclusions.flatMap((one) => follow(one, to, moves) ?? []).map(fullPattern)
  })
}

/** Empty if the argument matches at any depth, or is the path of a folder that the backup does not have. */
function exclusionsOf(argument: string, from: Folders, to: Folders, moves: Moves): Exclusion[] {
  const [negation, pattern] = splitNegation(argument)
  if (matchesAnywhere(pattern)) return []
  const earlier = namedBy(argument, from)
  const named = earlier.length > 0 ? earlier : namedBy(argument, to)
  const others = from.filter((folder) => !named.some((one) => one.folder === folder))
  const matching = others.filter((folder) => startsIn(pattern, moves.get(folder) ?? folder))
  const isPath = /^(\.\.|~|[A-Za-z]:|\/[^/]+)\/./.test(pattern)
  const affected = named.length > 0 || (isPath && matching.length === 0) ? matching : others
  const lineIn = (folder: string): string => gitignoreLine(pattern, folder).replace(/^\/?/, '/')
  return [...named, ...affected.map((folder) => ({ negation, folder, line: lineIn(folder) }))]
}
