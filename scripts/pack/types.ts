/** Type declarations of the published package, selected from the output of `tsc -b`. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'

const IMPORT = /((?:\bfrom|\bimport)\s*\(?\s*)(['"])([^'"]+)\2/g

interface Manifest {
  imports?: Record<string, { node: { default: string } }>
  exports: Record<string, { types: string }>
}

/** The declarations use `PromiseWithResolvers`, also in programs that target an earlier edition. */
const NEEDED_LIB = '/// <reference lib="es2024.promise" />\n'

/** Copies the declarations of an entry point below `packages` and of the adapters, with their imports. */
export function copyTypes(root: string, folder: string, entry: string): void {
  const packages = join(root, 'packages')
  const partitionOf = (path: string): string => relative(packages, path).replace('/dist/', '/')
  const seen = new Set<string>()
  const copy = (path: string): void => {
    if (seen.has(path)) return
    seen.add(path)
    const text = readFileSync(path, 'utf8').replace(IMPORT, (all, before, quote, name) => {
      const target = targetOf(packages, path, name)
      if (target === undefined) return all
      copy(target)
      const way = relative(dirname(partitionOf(path)), partitionOf(target)).replace(/\.d\.ts$/, '.js')
      return `${before}${quote}${way.startsWith('.') ? way : `./${way}`}${quote}`
    })
    const to = join(folder, 'dist', 'types', partitionOf(path))
    mkdirSync(dirname(to), { recursive: true })
    const lib = text.includes('PromiseWithResolvers') ? NEEDED_LIB : ''
    writeFileSync(to, lib + text.replace(/^\/\/# sourceMappingURL=.*$/m, ''))
  }
  for (const store of ['unstorage', 'keyv', 'blockstore'])
    copy(join(packages, 'client', 'dist', `${store}.d.ts`))
  copy(join(packages, 'backup', 'dist', 'fs.d.ts'))
  copy(join(packages, entry))
}

/** Resolves an import to its declaration file, or to undefined for Node's modules and libraries. */
function targetOf(packages: string, path: string, name: string): string | undefined {
  if (name.startsWith('.')) return join(dirname(path), name.replace(/\.[jt]s$/, '.d.ts'))
  const [, own, below] = /^@cairn\/([^/]+)(?:\/(.+))?$/.exec(name) ?? []
  if (own !== undefined) {
    const types = manifestOf(join(packages, own)).exports[below === undefined ? '.' : `./${below}`]?.types
    return types === undefined ? undefined : join(packages, own, types)
  }
  if (!name.startsWith('#')) return undefined
  const folder = join(packages, relative(packages, path).split('/')[0] as string)
  const file = manifestOf(folder).imports?.[name]?.node.default
  return file === undefined ? undefined : join(folder, file.replace(/\.js$/, '.d.ts'))
}

function manifestOf(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest
}
