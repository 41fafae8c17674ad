/**
 * Test selection for `--changed`: the transitive importers of the changed files. Package exports are followed
 * by name, because otherwise any change in core would select every test.
 */
import { execFileSync } from 'node:child_process'
import { exportsOf, namedImportsOf, resolved } from '../../test/structure/entry-points.ts'
import { read } from '../../test/structure/source.ts'
import { filesBelow, textOf } from '../../test/structure/tree.ts'

const FOLDERS = ['packages', 'scripts', 'test']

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
  return namedImportsOf(read(textOf(path))).flatMap(({ from, bindings }) => {
    const target = resolved(path, from)
    if (target === undefined) return []
    if (from.startsWith('.') || bindings === undefined) return [target]
    return bindings.map(({ name }) => exportsOf(target).get(name) ?? target)
  })
}
