/** The entry points of the packages, and the names that each exports. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { read, type Source } from './source.ts'
import { manifestOf, PACKAGES, ROOT, textOf } from './tree.ts'

const IMPORT = /\b(import|export)\b([^"'`;()]*?)\bfrom\s*"#(\d+)"|\bimport\s*\(?\s*"#(\d+)"/g
const DECLARED =
  /\bexport\s+(?:(?:declare|abstract|async)\s+)*(?:function\*?|class|const|let|interface|type)\s+(\w+)/g
/** `export { a }` without a module, and `export * as a`. */
const OWN_LIST = /\bexport\s+(?:type\s+)?(?:\{([^}]*)\}(?!\s*from\b)|(\*\s*as\s+\w+))/g

/** The source file of each entry point, such as `@cairn/blocks/fs`. */
export const ENTRY_POINTS: ReadonlyMap<string, string> = new Map(
  PACKAGES.flatMap((name) =>
    Object.entries(manifestOf(`packages/${name}`).exports ?? {}).map(
      ([subpath, targets]) =>
        [`@cairn/${name}${subpath.slice(1)}`, `packages/${name}${targets['cairn-src']?.slice(1)}`] as const
    )
  )
)

/** `name as alias`. The two are equal where there is no `as`. */
export interface Binding {
  name: string
  alias: string
}

export interface NamedImport {
  from: string
  isExport: boolean
  /** Undefined for the whole module. */
  bindings: readonly Binding[] | undefined
  /** True for `* as name`. */
  isNamespace: boolean
}

/** The imports and re-exports of a source, with the names that each takes. */
export function namedImportsOf({ code, strings }: Source): NamedImport[] {
  return [...code.matchAll(IMPORT)].map(([, word, clause = '', named, bare]) => {
    const list = /\{([^}]*)\}\s*$/.exec(clause)?.[1]
    return {
      from: strings[Number(named ?? bare)] as string,
      isExport: word === 'export',
      bindings: list === undefined ? undefined : bindingsIn(list),
      isNamespace: /\*\s*as\b/.test(clause)
    }
  })
}

function bindingsIn(list: string): Binding[] {
  const entries = list.split(',').map((entry) => entry.trim().replace(/^type\s+/, ''))
  return entries
    .filter((entry) => entry !== '')
    .map((entry) => {
      const [name = '', alias = name] = entry.split(/\s+as\s+/)
      return { name, alias }
    })
}

/** The file that `path` means by `from`. Undefined for libraries, built-in modules and `#` imports. */
export function resolved(path: string, from: string): string | undefined {
  return from.startsWith('.') ? join(dirname(path), from).replaceAll('\\', '/') : ENTRY_POINTS.get(from)
}

const known = new Map<string, Map<string, string>>()

/** Maps each name that a file exports to the file that declares it. */
export function exportsOf(path: string): ReadonlyMap<string, string> {
  const before = known.get(path)
  if (before !== undefined) return before
  const found = new Map<string, string>()
  known.set(path, found)
  if (!existsSync(join(ROOT, path))) return found
  const source = read(textOf(path))
  for (const [, name = ''] of source.code.matchAll(DECLARED)) found.set(name, path)
  for (const [, list, namespace = ''] of source.code.matchAll(OWN_LIST)) {
    for (const { alias } of bindingsIn(list ?? namespace)) found.set(alias, path)
  }
  for (const { from, isExport, bindings, isNamespace } of namedImportsOf(source)) {
    if (!isExport || isNamespace) continue
    const target = resolved(path, from)
    const all = target === undefined ? new Map<string, string>() : exportsOf(target)
    if (bindings === undefined) for (const [name, file] of all) found.set(name, file)
    else for (const { name, alias } of bindings) found.set(alias, all.get(name) ?? target ?? path)
  }
  return found
}
