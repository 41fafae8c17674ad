/** The exports of the published packages, as the TypeScript compiler sees them in the sources. */
import { fileURLToPath } from 'node:url'
import { isBlock, isExpressionWithTypeArguments, isTypeReferenceNode, type Node } from 'typescript/ast'
import { API, type Project, SymbolFlags, type Symbol as TypeSymbol } from 'typescript/sync'

const CONFIG = fileURLToPath(new URL('tsconfig.json', import.meta.url))
const PACKAGES = new URL('../../packages/', import.meta.url)

/** The source of each entry point. `tsconfig.json` beside this file lists them too. */
const ENTRY_POINTS = {
  'cairn-client': 'client/src/index.ts',
  'cairn-client/blockstore': 'client/src/blockstore.ts',
  'cairn-client/fs': 'backup/src/fs.ts',
  'cairn-client/keyv': 'client/src/keyv.ts',
  'cairn-client/unstorage': 'client/src/unstorage.ts',
  'cairn-store': 'cli/src/library.ts'
}

export interface Library {
  project: Project
  /** The exports of each entry point, by name. */
  exports: Map<string, TypeSymbol[]>
}

/** The symbols are valid only during `use`. */
export function withLibrary<T>(use: (library: Library) => T): T {
  const api = new API()
  try {
    const project = api.createSnapshot({ openProjects: [CONFIG] }).getConfiguredProject(CONFIG)
    if (project === undefined) throw new Error(`the compiler did not load ${CONFIG}`)
    const entries = Object.entries(ENTRY_POINTS)
    return use({ project, exports: new Map(entries.map(([name, path]) => [name, exportsOf(project, path)])) })
  } finally {
    api.close()
  }
}

function exportsOf(project: Project, path: string): TypeSymbol[] {
  const file = project.program.getSourceFile(fileURLToPath(new URL(path, PACKAGES)))
  const module = file && project.checker.getSymbolAtLocation(file)
  if (module === undefined) throw new Error(`${path} is not a module of ${CONFIG}`)
  return project.checker
    .getExportsOfModule(module)
    .map((symbol) => withoutAlias(project, symbol))
    .sort((a, b) => a.name.localeCompare(b.name, 'en'))
}

function withoutAlias({ checker }: Project, symbol: TypeSymbol): TypeSymbol {
  return symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
}

/** True for a function or class, and false for a type. */
export function isValue(symbol: TypeSymbol): boolean {
  return (symbol.flags & SymbolFlags.Value) !== 0
}

export function declarationsOf(symbol: TypeSymbol): Node[] {
  return symbol.declarations.flatMap((handle) => handle.resolve() ?? [])
}

/** These symbols, and all of Cairn's types that their signatures name, directly or through other types. */
export function withSignatureTypes(project: Project, symbols: readonly TypeSymbol[]): Set<TypeSymbol> {
  const found = new Set(symbols)
  for (const symbol of found) {
    for (const name of declarationsOf(symbol).flatMap(typeNamesIn)) {
      const named = project.checker.getSymbolAtLocation(name)
      if (named === undefined) throw new Error(`${symbol.name} names the unknown type ${name.getText()}`)
      const type = withoutAlias(project, named)
      if (isOwnType(type)) found.add(type)
    }
  }
  return found
}

function isOwnType({ flags, declarations }: TypeSymbol): boolean {
  const isParameter = (flags & SymbolFlags.TypeParameter) !== 0
  return !isParameter && declarations.some(({ path }) => /\/packages\/\w+\/src\//.test(path))
}

/** The bodies of functions are skipped. */
function typeNamesIn(node: Node): Node[] {
  const names: Node[] = []
  if (isTypeReferenceNode(node)) names.push(node.typeName)
  if (isExpressionWithTypeArguments(node)) names.push(node.expression)
  if (!isBlock(node)) node.forEachChild((child) => void names.push(...typeNamesIn(child)))
  return names
}
