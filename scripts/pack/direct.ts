/**
 * Code-splitting plugin. Rewrites imports from a package's index, public or internal, to imports from the
 * defining files; otherwise the first chunk would contain everything the index reaches, and `cairn status`
 * would load the node. For browsers, rarely used client code goes into a single lazy chunk, because code
 * shared between several chunks would be loaded eagerly.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Plugin } from 'esbuild'

const LATER = /(?<!typeof )\bimport\('(\.[^']+)'\)/g

/** The client's dynamic imports. Each becomes a namespace of the lazy chunk, named by its index. */
function laterFiles(root: string): string[] {
  const found = ['client', 'blocks'].flatMap((name) => {
    const folder = join(root, 'packages', name, 'src')
    const sources = readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts') && !path.endsWith('.node.ts'))
      .map((path) => join(folder, path))
    return sources.flatMap((source) =>
      [...readFileSync(source, 'utf8').matchAll(LATER)].map(([, path = '']) => join(dirname(source), path))
    )
  })
  return [...new Set(found)].sort()
}

/** Marks this plugin's own lookups, to prevent recursion. */
const OWN = Symbol('own')

const OF_INDEX = /^(import|export) \{([^}]*)\} from '(@cairn\/[a-z/]+)'$/gm
/** A dynamic import for one export: `const { name } = await import(…)`, or `(await import(…)).name`. */
const ONE_OF_INDEX = /(?<=(?:\{ (\w+) \} = )?await )import\('(@cairn\/[a-z/]+)'\)(?=(?:\)\.(\w+))?)/g
const NAMED = /^export \{([^}]*)\} from '([.#][^']+)'$/gm
const ALL = /^export \* from '(\.[^']+)'$/gm
const DECLARED = /^export (?:async )?(?:function\*?|const|class) (\w+)/gm

const valuesIn = (list: string): string[] =>
  list
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '' && !name.startsWith('type '))

/** Maps each value exported by an index to its source: a file, or an entry of the package's `imports`. */
function sourcesOf(index: string): ReadonlyMap<string, string> {
  const sources = new Map<string, string>()
  const text = readFileSync(index, 'utf8')
  for (const [, path = ''] of text.matchAll(ALL)) {
    const file = readFileSync(join(dirname(index), path), 'utf8')
    for (const [, name = ''] of file.matchAll(DECLARED)) sources.set(name, path)
  }
  // As in the language, a named export hides that of an `export *`.
  for (const [, list = '', path = ''] of text.matchAll(NAMED))
    for (const name of valuesIn(list)) sources.set(name, path)
  return sources
}

/** The public and internal indexes of these packages: `@cairn/core` -> `packages/core/src/index.ts`. */
export function indexesOf(root: string, names: readonly string[]): Map<string, string> {
  const indexes = new Map<string, string>()
  for (const name of names) {
    const manifest = readFileSync(join(root, 'packages', name, 'package.json'), 'utf8')
    const { exports } = JSON.parse(manifest) as { exports: Record<string, { 'cairn-src': string }> }
    for (const [subpath, { 'cairn-src': source }] of Object.entries(exports)) {
      if (subpath === '.' || subpath.startsWith('./internal'))
        indexes.set(`@cairn/${name}${subpath.slice(1)}`, `packages/${name}${source.slice(1)}`)
    }
  }
  return indexes
}

export interface Cut {
  root: string
  /** Packages whose indexes are bypassed. */
  indexes: readonly string[]
  /** Whether the client is built for browsers. */
  forPages: boolean
}

export function direct({ root, indexes: names, forPages }: Cut): Plugin {
  const later = forPages ? laterFiles(root) : []
  const paths = indexesOf(root, names)
  const indexes = new Map([...paths].map(([name, path]) => [name, sourcesOf(join(root, path))]))
  const specifierOf = (name: string, of: string): string => {
    const source = indexes.get(of)?.get(name.split(' ')[0] as string)
    // An export that the index takes from another package is imported from that package.
    return source === undefined ? of : `index ${of} ${source}`
  }
  const from = (verb: string, list: string, of: string): string =>
    valuesIn(list)
      .map((name) => `${verb} { ${name} } from '${specifierOf(name, of)}'`)
      .join('\n')
  return {
    name: 'direct',
    setup({ onLoad, onResolve, resolve }) {
      onResolve({ filter: /^index / }, ({ path, kind }) => {
        const [, name = '', source = ''] = path.split(' ')
        const importer = join(root, paths.get(name) as string)
        return resolve(source, { kind, resolveDir: dirname(importer), importer })
      })
      // SHA-512 shares a file with SHA-256, which is always loaded, so the lazy chunk gets its own copy.
      onResolve({ filter: /^@noble\/hashes\/sha2\.js$/ }, async ({ path, importer, ...how }) => {
        if (!forPages || how.pluginData === OWN || !/(hashes\.web|ed25519-fallback)\.ts$/.test(importer))
          return undefined
        const found = await resolve(path, { ...how, importer, pluginData: OWN })
        return { ...found, suffix: '?later' }
      })
      onResolve({ filter: /^later$/ }, ({ path }) => ({ path, namespace: 'later' }))
      onLoad({ filter: /^/, namespace: 'later' }, () => ({
        contents: later
          .map((path, index) => `export * as file${index} from ${JSON.stringify(path)}`)
          .join('\n'),
        resolveDir: join(root, 'packages')
      }))
      onLoad({ filter: /packages[\\/][a-z]+[\\/]src[\\/].*\.ts$/ }, ({ path }) => {
        const text = readFileSync(path, 'utf8')
          .replace(OF_INDEX, (complete, verb: string, list: string, of: string) =>
            indexes.has(of) ? from(verb, list, of) : complete
          )
          .replace(
            ONE_OF_INDEX,
            (_, field: string | undefined, of: string, member: string | undefined) =>
              `import('${specifierOf(field ?? member ?? '', of)}')`
          )
        // Bundle LevelDB's JavaScript, which saves loading thirty files at each start.
        const level = text.replace("load('classic-level')", "require('classic-level')")
        const lazily = (_: string, file: string): string =>
          `import('later').then((all) => all.file${later.indexOf(join(dirname(path), file))})`
        return { contents: forPages ? text.replace(LATER, lazily) : level, loader: 'ts' }
      })
    }
  }
}
