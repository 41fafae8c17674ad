/**
 * Conversion of an `--exclude` argument to a gitignore line. It does not depend on the current folder,
 * because later and scheduled backups use the same argument.
 */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve, sep } from 'node:path'
import { pathBelow } from '@cairn/blocks/node'

export const segmentsOf = (path: string): string[] =>
  resolve(path).normalize('NFC').replace(/\/$/, '').split(sep)

/** A path as a pattern of one line. */
export const literal = (path: string): string => path.replace(/[\\*?[]/g, '\\$&').replace(/[\r\n]/g, '?')

export function splitNegation(argument: string): [negation: string, pattern: string] {
  const negation = argument.startsWith('!') ? '!' : ''
  return [negation, argument.slice(negation.length).normalize('NFC')]
}

/** Otherwise it starts at the top of its folder. */
export const matchesAnywhere = (pattern: string): boolean => !/\/./.test(pattern) || pattern.startsWith('**/')

/** Whether the first name of a pattern is an entry of the folder. */
export function startsIn(pattern: string, root: string): boolean {
  const [first = ''] = pattern.replace(/^\.?\//, '').split('/')
  return first !== '..' && existsSync(join(root, first))
}

/** The rest of a pattern that starts with the folder's path, or with the last names of that path. */
export function belowNamedFolder(pattern: string, root: string): string | undefined {
  // Git's reading comes first: `app/cache` means `app/app/cache` if the folder has such a subfolder.
  if (startsIn(pattern, root)) return undefined
  const path = pattern.replace(/^(\.\.?\/)+/, '').replace(/^~(?=\/)/, () => segmentsOf(homedir()).join('/'))
  const prefix = segmentsOf(root)
    .map((_, i, all) => `${all.slice(i).join('/')}/`)
    .find((tail) => path.startsWith(tail) && path !== tail)
  return prefix === undefined ? undefined : `/${path.slice(prefix.length)}`
}

/** For the folder `~/in`, `./cache`, `in/cache`, `~/in/cache` and its full path become `/cache`. */
export function gitignoreLine(argument: string, root: string): string {
  const [negation, pattern] = splitNegation(argument)
  return negation + (belowNamedFolder(pattern, root) ?? pattern.replace(/^\.\//, '/').replace(/^#/, '\\#'))
}

/**
 * Gitignore lines for a tree whose top has moved up or down, because a path was added to its backup or taken
 * from it. A line for a path outside the new tree stays as it is.
 */
export function withMovedTop(lines: readonly string[], from: string, to: string): string[] {
  const prefixOf = (names: string[] = []) => names.map((name) => `/${literal(name)}`).join('')
  const [added, removed] = [prefixOf(pathBelow(to, from)), prefixOf(pathBelow(from, to))]
  return lines.map((line) => {
    const [negation, pattern] = splitNegation(line)
    if (matchesAnywhere(pattern) || added + removed === '') return line
    const path = added + pattern.replace(/^\/?/, '/')
    return negation + (path.startsWith(`${removed}/`) ? path.slice(removed.length) : path)
  })
}
