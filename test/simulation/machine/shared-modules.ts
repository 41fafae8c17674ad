/**
 * Splits the bundle into the modules that all processes share, and those that each process evaluates anew.
 * Every evaluation makes new classes and functions, for which V8 discards its optimized code. So `core` and
 * the libraries, whose modules have no state but pure caches, are evaluated once.
 */
import type { Metafile } from 'esbuild'

const SHAREABLE = /^(?:packages\/core|node_modules)\//
/** Libraries with locks in their modules, or that use the files or streams of their process. */
const STATEFUL = /\/node_modules\/(?:commander|debug|mortice)\//
/** A module of Node, or one that the simulation replaces. Both scopes get their own. */
const SEAM = /^(?:imported-)?seam:/

export interface Scopes {
  readonly shared: string
  readonly perProcess: string
}

/** The shareable modules that import only each other and seams. */
function sharedPaths({ inputs }: Metafile): Set<string> {
  const shared = new Set(Object.keys(inputs).filter((path) => SHAREABLE.test(path) && !STATEFUL.test(path)))
  const isUnshared = ({ path }: { path: string }) =>
    Object.hasOwn(inputs, path) && !shared.has(path) && !SEAM.test(path)
  for (let size = -1; size !== shared.size;) {
    size = shared.size
    for (const path of shared) if (inputs[path]!.imports.some(isUnshared)) shared.delete(path)
  }
  return shared
}

/** esbuild starts each module with a comment that has its path, and names all their variables apart. */
export function splitScopes(bundle: string, metafile: Metafile): Scopes {
  const paths = sharedPaths(metafile)
  const shared: string[] = []
  const perProcess: string[] = []
  let scopes = [shared, perProcess] // for esbuild's helpers
  for (const part of bundle.split(/^(?=\/\/ \S+$)/m)) {
    const path = part.slice('// '.length, part.indexOf('\n'))
    if (SEAM.test(path)) scopes = [shared, perProcess]
    else if (Object.hasOwn(metafile.inputs, path)) scopes = [paths.has(path) ? shared : perProcess]
    for (const scope of scopes) scope.push(part)
  }
  return { shared: shared.join(''), perProcess: perProcess.join('') }
}
