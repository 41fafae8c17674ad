/**
 * Ignore rules from `--exclude` and `.cairnignore` files, with git's semantics: the last matching pattern
 * wins, deeper files override shallower ones, and the command line overrides all.
 */

import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { Ignores, WalkPathOptions } from '@cairn/blocks/fs'
import { ifExists, readText } from '@cairn/blocks/node'
import { gitignoreLine } from './exclude-patterns.ts'
import { bytesOf, type Pattern, parsePattern } from './glob.ts'

export const IGNORE_FILE = '.cairnignore'

/** Patterns, and the depth of the directory that they are relative to. */
interface Rules {
  readonly depth: number
  readonly patterns: readonly Pattern[]
}

/** The lines that a walk has applied to one folder and all below it. */
export interface RecordedRules {
  /** Its path in the tree, joined by slashes. */
  folder: string
  lines: string[]
  /** True for those of `--exclude`, and absent for a `.cairnignore` file. */
  isExclusion?: true
}

export interface RuleObserver {
  /** Ends up with the arguments that excluded nothing, and the files' lines that never can. */
  unmatched?: Set<string>
  onRules?(onDisk: string, rules: Omit<RecordedRules, 'folder'>): void
}

/** The `.cairnignore` of a folder, with those of its lines that are patterns. */
export async function readIgnoreFile(folder: string): Promise<{ text: string; lines: string[] } | undefined> {
  const file = join(folder, IGNORE_FILE)
  // Few directories have one, and a failed open costs a trip to the thread pool and an error.
  const text = statSync(file, { throwIfNoEntry: false }) && (await ifExists(readText(file)))
  if (text === undefined) return undefined
  return { text, lines: linesOf(text).filter((line) => parsePattern(line) !== undefined) }
}

/** The ignore test for one walk, which must visit directories depth first. */
export function ignoring(
  exclude: readonly string[],
  { unmatched = new Set(), onRules }: RuleObserver = {}
): NonNullable<WalkPathOptions['ignores']> {
  let above: Rules[] = []
  let lines: string[] = []
  for (const argument of exclude) if (!argument.startsWith('!')) unmatched.add(argument)
  return async (path, onDisk) => {
    const file = await readIgnoreFile(onDisk)
    above = above.filter(({ depth }) => depth < path.length)
    if (file === undefined && above.length + exclude.length === 0) return () => false
    if (file !== undefined) {
      above.push({ depth: path.length, patterns: patternsOf(file.lines) })
      onRules?.(onDisk, { lines: file.lines })
      for (const line of file.text.match(/^\.\.?\/.*/gm) ?? []) unmatched.add(line)
    }
    if (path.length === 0 && exclude.length > 0) {
      lines = exclude.map((argument) => gitignoreLine(argument, onDisk))
      onRules?.(onDisk, { lines, isExclusion: true })
    }
    const rulesOf = (some: string[]) => (some.length === 0 ? [] : [{ depth: 0, patterns: patternsOf(some) }])
    const rules = [...above, ...rulesOf(lines)].reverse()
    const single: Rules[][] = []
    const directory = path.map(bytesOf)
    return (name, isDirectory) => {
      const entry = [...directory, bytesOf(name)]
      if (!isIgnored(rules, entry, isDirectory)) return false
      for (const [i, argument] of exclude.entries()) {
        if (!unmatched.has(argument)) continue
        single[i] ??= rulesOf(lines.slice(i, i + 1))
        if (isIgnored(single[i], entry, isDirectory)) unmatched.delete(argument)
      }
      return true
    }
  }
}

/** The ignore test of an earlier walk, for each folder of its tree. It reads nothing from the disk. */
export function ignoringAsRecorded(
  recorded: readonly RecordedRules[]
): (folder: readonly string[]) => Ignores {
  const byFolder = Map.groupBy(recorded, ({ folder }) => folder)
  return (folder) => {
    const [exclusions, files]: [Rules[], Rules[]] = [[], []]
    for (let depth = folder.length; depth >= 0; depth--) {
      for (const { lines, isExclusion } of byFolder.get(folder.slice(0, depth).join('/')) ?? [])
        (isExclusion === true ? exclusions : files).push({ depth, patterns: patternsOf(lines) })
    }
    const [rules, directory] = [[...exclusions, ...files], folder.map(bytesOf)]
    return (name, isDirectory) => isIgnored(rules, [...directory, bytesOf(name)], isDirectory)
  }
}

/** The same arguments as a test of stored paths. It is true also for all that is below an excluded folder. */
export function excludingPaths(exclude: readonly string[], root: string) {
  const rules = [{ depth: 0, patterns: patternsOf(exclude.map((argument) => gitignoreLine(argument, root))) }]
  return (path: readonly string[], isDirectory: boolean): boolean => {
    const names = path.map(bytesOf)
    return names.some((_, i) => isIgnored(rules, names.slice(0, i + 1), isDirectory || i < names.length - 1))
  }
}

/** A lone CR ends a line only in a file without LF, because macOS has files called `Icon\r`. */
const linesOf = (text: string): string[] => text.split(text.includes('\n') ? /\r?\n/ : '\r')

const patternsOf = (lines: readonly string[]): Pattern[] => lines.flatMap((line) => parsePattern(line) ?? [])

/** The directories above the entry are not tested, because the walk has entered them. */
function isIgnored(rules: readonly Rules[], path: readonly string[], isDirectory: boolean): boolean {
  for (const { depth, patterns } of rules) {
    const below = path.slice(depth)
    const last = patterns.findLast((pattern) => pattern.matches(below, isDirectory))
    if (last !== undefined) return !last.isNegated
  }
  return false
}
