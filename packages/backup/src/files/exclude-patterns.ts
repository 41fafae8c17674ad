/**
 * Conversion of an `--exclude` argument to a gitignore line. It does not depend on the current folder,
 * because later and scheduled backups use the same argument.
 */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve, sep } from 'node:path'
import { pathBelow } from './sources.ts'

const segmentsOf = (path: string): string[] => resolve(path).normalize('NFC').replace(/\/$/, '').split(sep)

/** For the folder `~/in`, `./cache`, `in/cache`, `~/in/cache` and its full path become `/cache`. */
export function gitignoreLine(argument: string, root: string): string {
  const negation = argument.startsWith('!') ? '!' : ''
  const pattern = argument.slice(negation.length).normalize('NFC')
  const line = pattern.replace(/^\.\//, '/').replace(/^#/, '\\#')
  const [first = ''] = pattern.replace(/^\.?\//, '').split('/')
  // Git's reading comes first: `app/cache` means `app/app/cache` if the folder has such a subfolder.
  if (first !== '..' && existsSync(join(root, first))) return negation + line
  const path = pattern.replace(/^(\.\.?\/)+/, '').replace(/^~(?=\/)/, () => segmentsOf(homedir()).join('/'))
  const prefix = segmentsOf(root)
    .map((_, i, all) => `${all.slice(i).join('/')}/`)
    .find((tail) => path.startsWith(tail) && path !== tail)
  return negation + (prefix === undefined ? line : `/${path.slice(prefix.length)}`)
}

/**
 * Gitignore lines for a tree whose top has moved up or down, because a path was added to its backup or taken
 * from it. A line for a path outside the new tree stays as it is.
 */
export function withMovedTop(lines: readonly string[], from: string, to: string): string[] {
  const literal = (names: string[]) => names.map((name) => `/${name.replace(/[\\*?[]/g, '\\$&')}`).join('')
  const [added, removed] = [literal(pathBelow(to, from) ?? []), literal(pathBelow(from, to) ?? [])]
  return lines.map((line) => {
    const [, negation = '', pattern = ''] = /^(!?)(.*)$/s.exec(line) ?? []
    const matchesAnywhere = !/\/./.test(pattern) || pattern.startsWith('**/')
    if (matchesAnywhere || added + removed === '') return line
    const path = added + pattern.replace(/^\/?/, '/')
    return negation + (path.startsWith(`${removed}/`) ? path.slice(removed.length) : path)
  })
}
