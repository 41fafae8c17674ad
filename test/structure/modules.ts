// beside others
/** Module layering within a package: a module imports only lower modules, and there are no import cycles. */
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { importsOf, read } from './source.ts'
import { filesBelow, MODULES, none, PACKAGES, textOf } from './tree.ts'

/** Each file with the files that it imports. */
type Imports = ReadonlyMap<string, readonly string[]>

function importsBelow(directory: string): Imports {
  return new Map(
    filesBelow(directory, '.ts').map((path) => [
      path,
      importsOf(read(textOf(path))).flatMap(({ from }) =>
        from?.startsWith('.') ? [join(dirname(path), from).replaceAll('\\', '/')] : []
      )
    ])
  )
}

/** `packages/core/src/refs/rules/ballot.ts` -> `refs/rules`; empty for a top-level file. */
function moduleOf(path: string): string {
  return path.split('/').slice(3, -1).join('/')
}

function againstOrder(imports: Imports, modules: readonly string[]): string[] {
  return [...imports].flatMap(([path, targets]) => {
    const own = moduleOf(path)
    if (own === '') return []
    const at = modules.indexOf(own)
    if (at < 0) return [`${path}: its module is not in MODULES`]
    return targets
      .filter((target) => moduleOf(target) !== own)
      .filter((target) => moduleOf(target) === '' || modules.indexOf(moduleOf(target)) > at)
      .map((target) => `${path} imports ${target}`)
  })
}

/** Each import cycle once, as a list of files. */
function circles(imports: Imports): string[] {
  const found: string[] = []
  const done = new Set<string>()
  const visit = (path: string, trail: readonly string[]): void => {
    const start = trail.indexOf(path)
    if (start >= 0) found.push([...trail.slice(start), path].join(' -> '))
    if (start >= 0 || done.has(path)) return
    for (const target of imports.get(path) ?? []) visit(target, [...trail, path])
    done.add(path)
  }
  for (const path of imports.keys()) visit(path, [])
  return found
}

const modules = suite('modules')

modules('the check finds upward imports, unknown modules and cycles', () => {
  const [low, high, top] = ['packages/x/src/low/a.ts', 'packages/x/src/high/b.ts', 'packages/x/src/c.ts']
  const order = ['low', 'high']
  assert.equal(
    againstOrder(
      new Map([
        [high, [low]],
        [top, [high]]
      ]),
      order
    ),
    []
  )
  assert.equal(againstOrder(new Map([[low, [high]]]), order), [`${low} imports ${high}`])
  assert.equal(againstOrder(new Map([[low, [top]]]), order), [`${low} imports ${top}`])
  assert.is(againstOrder(new Map([['packages/x/src/new/d.ts', []]]), order).length, 1)
  assert.equal(
    circles(
      new Map([
        [low, [high]],
        [high, [top]],
        [top, []]
      ])
    ),
    []
  )
  assert.equal(
    circles(
      new Map([
        [low, [high]],
        [high, [low]]
      ])
    ),
    [`${low} -> ${high} -> ${low}`]
  )
})

modules('each module imports only from lower modules', () => {
  const found = PACKAGES.flatMap((name) =>
    againstOrder(importsBelow(`packages/${name}/src`), MODULES[name] ?? [])
  )
  none(found, 'move shared code to the lower module, or pass it in (see MODULES in tree.ts)')
})

modules('the check covers the components of the web UI', () => {
  const page = 'packages/page/src'
  assert.ok(importsBelow(page).get(`${page}/sections/access.tsx`)?.includes(`${page}/controls/dialog.tsx`))
})

modules('there are no import cycles', () => {
  none(
    PACKAGES.flatMap((name) => circles(importsBelow(`packages/${name}/src`))),
    'files in a cycle cannot be read or tested separately: move the shared code to a third file'
  )
})

modules.run()
