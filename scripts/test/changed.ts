/**
 * Test selection for `--changed`: the transitive importers of the changed files. Package exports are followed
 * by name, because otherwise any change in core would select every test.
 */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { read, type Source } from '../../test/structure/source.ts'
import { filesBelow, manifestOf, PACKAGES, textOf } from '../../test/structure/tree.ts'

const FOLDERS = ['packages', 'scripts', 'test']
const IMPORT = /\b(import|export)\b([^"'`;()]*?)\bfrom\s*"#(\d+)"|\bimport\s*\(?\s*"#(\d+)"/g
const DECLARED =
  /\bexport\s+(?:(?:declare|abstract|async)\s+)*(?:function\*?|class|const|let|interface|type)\s+(\w+)/g

interface Import {
  from: string
  isExport: boolean
  /** The names as exported by the imported module, or undefined for all exports. */
  names: readonly string[] | undefined
}

/** Files that differ from `base`, and untracked files. */
export function changedSince(base: string, root: string): string[] {
  const git = (...args: string[]) => execFileSync('git', args, { cwd: root, encoding: 'utf8' })
  const listed = git('diff', '--name-only', base) + git('ls-files', '--others', '--exclude-standard')
  return listed.split('\n').filter((path) => /\.tsx?$/.test(path))
}

/** The changed files and all their transitive importers. */
export function seers(changed: readonly string[]): Set<string> {
  const importers = new Map<string, string[]>()
  for (const path of FOLDERS.flatMap((folder) => filesBelow(folder, '.ts'))) {
    for (const target of targetsOf(path)) importers.set(target, [...(importers.get(target) ?? []), path])
  }
  const seen = new Set(changed)
  for (const path of seen) for (const importer of importers.get(path) ?? []) seen.add(importer)
  return seen
}

function targetsOf(path: string): string[] {
  return importsIn(read(textOf(path))).flatMap(({ from, names }) => {
    if (from.startsWith('.')) return [join(dirname(path), from).replaceAll('\\', '/')]
    const entry = entryOf(from)
    if (entry === undefined) return []
    const known = exportsOf(entry)
    return names === undefined ? [entry] : names.map((name) => known.get(name) ?? entry)
  })
}

function importsIn({ code, strings }: Source): Import[] {
  return [...code.matchAll(IMPORT)].map(([, word, clause = '', named, bare]) => {
    const list = /\{([^}]*)\}/.exec(clause)?.[1]
    const names = list
      ?.split(',')
      .map(
        (one) =>
          one
            .trim()
            .replace(/^type\s+/, '')
            .split(/\s+as\s+/)[0] as string
      )
      .filter((name) => name !== '')
    return { from: strings[Number(named ?? bare)] as string, isExport: word === 'export', names }
  })
}

/** The source file that `@cairn/NAME/SUBPATH` resolves to. */
function entryOf(from: string): string | undefined {
  const [, name = '', subpath = ''] = /^@cairn\/([^/]+)(\/.+)?$/.exec(from) ?? []
  if (!PACKAGES.includes(name)) return undefined
  const source = manifestOf(`packages/${name}`).exports?.[`.${subpath}`]?.['cairn-src']
  return source === undefined ? undefined : join('packages', name, source).replaceAll('\\', '/')
}

const known = new Map<string, Map<string, string>>()

/** Maps each name that a file exports to the file that declares it. */
function exportsOf(path: string): Map<string, string> {
  const before = known.get(path)
  if (before !== undefined) return before
  const found = new Map<string, string>()
  known.set(path, found)
  if (!existsSync(path)) return found
  const source = read(textOf(path))
  for (const [, name] of source.code.matchAll(DECLARED)) found.set(name as string, path)
  for (const { from, isExport, names } of importsIn(source)) {
    if (!isExport || !from.startsWith('.')) continue
    const there = join(dirname(path), from).replaceAll('\\', '/')
    const all = exportsOf(there)
    for (const name of names ?? all.keys()) found.set(name, all.get(name) ?? there)
  }
  return found
}
