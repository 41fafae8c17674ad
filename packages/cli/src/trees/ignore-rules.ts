/**
 * Ignore rules from `--exclude` and `.cairnignore` files, with git's semantics: the last matching pattern
 * wins, deeper files override shallower ones, and the command line overrides all.
 */
import { join } from 'node:path'
import type { WalkPathOptions } from '@cairn/blocks/fs'
import type { Ignore } from 'ignore'
import { ifExists, readText } from '../session/text-file.ts'

export const IGNORE_FILE = '.cairnignore'

/** Patterns, and the depth of the directory that they are relative to. */
interface Rules {
  readonly depth: number
  readonly patterns: Ignore
}

/** The ignore test for one walk, which must visit directories depth first. */
export function ignoring(exclude: readonly string[]): NonNullable<WalkPathOptions['ignores']> {
  let above: Rules[] = []
  return async (path, onDisk) => {
    const text = await ifExists(readText(join(onDisk, IGNORE_FILE)))
    above = above.filter(({ depth }) => depth < path.length)
    if (text !== undefined) above.push({ depth: path.length, patterns: await patternsOf(text) })
    const first = exclude.length === 0 ? [] : [{ depth: 0, patterns: await patternsOf(exclude) }]
    const rules = [...above, ...first].reverse()
    return (name, isDirectory) => isIgnored(rules, [...path, name], isDirectory)
  }
}

/** Patterns and names are compared in NFC, because macOS decomposes accents in file names. */
async function patternsOf(rules: string | readonly string[]): Promise<Ignore> {
  const { default: ignore } = await import('ignore') // lazy: most commands do not need it
  const composed =
    typeof rules === 'string' ? rules.normalize('NFC') : rules.map((rule) => rule.normalize('NFC'))
  return ignore({ ignorecase: false, allowRelativePaths: true }).add(composed)
}

function isIgnored(rules: readonly Rules[], path: readonly string[], isDirectory: boolean): boolean {
  for (const { depth, patterns } of rules) {
    const below = path.slice(depth).join('/').normalize('NFC')
    const { ignored, unignored } = patterns.test(below + (isDirectory ? '/' : ''))
    if (ignored || unignored) return ignored
  }
  return false
}
