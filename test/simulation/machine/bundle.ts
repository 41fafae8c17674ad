/**
 * The shipped sources and their libraries, compiled into one function whose parameters shadow Node's
 * globals. Each call is a fresh instance with module state of its own, around the modules that
 * `shared-modules.ts` evaluates once. No real global is patched.
 */
import { hash } from 'node:crypto'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { compileFunction } from 'node:vm'
import type { Backups } from '@cairn/backup'
import type * as client from '@cairn/client'
import type { CairnNode, NodeOptions } from '@cairn/node'
import { type BuildOptions, type BuildResult, build, type Plugin, stop } from 'esbuild'
import { MAIN_PATH } from './machine.ts'
import { SIMULATED_PACKAGES } from './modules.ts'
import { sharedGlobals } from './shared-globals.ts'
import { splitScopes } from './shared-modules.ts'
import { tuneV8 } from './v8-flags.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))

const GLOBALS = `AbortSignal BroadcastChannel clearImmediate clearInterval clearTimeout console crypto Date
  fetch global globalThis performance process RangeError require setImmediate setInterval setTimeout
  simulatedRandom WeakRef`.split(/\s+/)

/** Modules are evaluated when an entry point is first called. */
const ENTRY = `Object.assign(entryPoints, {
  cli: () => import('./packages/cli/src/main.ts'),
  library: () => import('./packages/cli/src/library.ts')
})`

const PROCESS_START = `return function (entryPoints, ${GLOBALS.join(', ')}) {`

export type Library = typeof client & {
  createNode(options: NodeOptions): Promise<CairnNode>
  openBackups(): Promise<Backups>
}

export interface EntryPoints {
  /** Runs the command in `process.argv`, which ends with `process.exit`. */
  cli(): Promise<unknown>
  library(): Promise<Library>
}

export type Program = (globals: Record<string, unknown>) => EntryPoints

/**
 * A seam as an ES module with a constant for each export. esbuild's own conversion would copy all exports in
 * every process, and read each through two getters.
 */
function importedSeam(path: string): string {
  const names = path === '#built' ? ['builtPage'] : Object.keys(process.getBuiltinModule(path) ?? {})
  return [
    `const seam = require('${path}')`,
    'const exportOf = (name) => seam[name]',
    'export default seam',
    ...names.map((name) => `export const ${name} = /* @__PURE__ */ exportOf('${name}')`)
  ].join('\n')
}

const seams: Plugin = {
  name: 'seams',
  setup({ onResolve, onLoad }) {
    // The web UI is left out: it runs in a browser.
    onResolve({ filter: /^(?:node:|#built$|[a-z_/-]+$)/ }, ({ path, namespace, kind }) => {
      if (namespace === 'seam') return { path, external: true }
      const isSeam = isBuiltin(path) || SIMULATED_PACKAGES.includes(path) || path === '#built'
      if (!isSeam) return undefined
      const isImported = kind === 'import-statement' && namespace !== 'imported-seam'
      return { path, namespace: isImported ? 'imported-seam' : 'seam' }
    })
    onLoad({ filter: /^/, namespace: 'imported-seam' }, ({ path }) => ({ contents: importedSeam(path) }))
    onLoad({ filter: /^/, namespace: 'seam' }, ({ path }) => ({
      contents:
        path === '#built' ? 'exports.builtPage = async () => []' : `module.exports = require('${path}')`
    }))
  }
}

/** Replaces one passage of a source file. */
export interface Edit {
  /** Below `packages/`. */
  readonly file: string
  readonly find: string
  readonly put: string
}

/** @throws RangeError unless the passage occurs exactly once */
export function editedSource({ file, find, put }: Edit, source = sourceOf(file)): string {
  const parts = source.split(find)
  if (parts.length !== 2) throw new RangeError(`${file} has ${parts.length - 1} times: ${find}`)
  return parts.join(put)
}

function sourceOf(file: string): string {
  return readFileSync(join(ROOT, 'packages', file), 'utf8')
}

function editing(edits: readonly Edit[]): Plugin {
  return {
    name: 'edits',
    setup({ onLoad }) {
      if (edits.length === 0) return
      onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const own = edits.filter(({ file }) => path === join(ROOT, 'packages', file))
        if (own.length === 0) return undefined
        const contents = own.reduce((source, edit) => editedSource(edit, source), sourceOf(own[0]!.file))
        return { contents, loader: 'ts' }
      })
    }
  }
}

/** A shared module must not draw from the first process that loads it, as this library's self-test would. */
const withoutRandomProbe: Plugin = {
  name: 'without random probe',
  setup({ onLoad }) {
    onLoad({ filter: /@noble.curves.abstract.curve\.js$/ }, ({ path }) => {
      const edit = { file: path, find: 'probe = randomBytes(length)', put: 'probe = new Uint8Array(length)' }
      return { contents: editedSource(edit, readFileSync(path, 'utf8')) }
    })
  }
}

/** `npm run coverage` maps the counts of the program to the sources through this file. */
function coverageFileOfProgram(): string | undefined {
  const { TEST_COVERAGE: samples } = process.env
  return samples === undefined ? undefined : join(samples, '..', 'simulated-cairn.js')
}

interface BundleOptions {
  sharesModules: boolean
  coverageFile?: string | undefined
}

let builds = 0

/** Ends esbuild's process after the last build, because the test runner reuses no worker that has a child. */
async function buildAndStop(options: BuildOptions): Promise<BuildResult> {
  builds++
  try {
    return await build(options)
  } finally {
    if (--builds === 0) await stop()
  }
}

/** The body of a function of the shared globals. It returns the function that starts a process. */
async function bundle(
  edits: readonly Edit[],
  { sharesModules, coverageFile }: BundleOptions
): Promise<string> {
  const { outputFiles = [], metafile } = await buildAndStop({
    ...(coverageFile && { outfile: coverageFile, sourcemap: 'inline', treeShaking: false }),
    ...(!sharesModules && { banner: { js: `'use strict'; ${PROCESS_START}` }, footer: { js: '}' } }),
    metafile: sharesModules,
    stdin: { contents: ENTRY, resolveDir: ROOT },
    absWorkingDir: ROOT,
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    conditions: ['cairn-src'],
    logLevel: 'error',
    plugins: [seams, withoutRandomProbe, editing(edits)],
    define: {
      'Math.random': 'simulatedRandom',
      'import.meta.url': JSON.stringify(`file://${MAIN_PATH}`),
      'import.meta.resolve': 'require.resolve'
    }
  })
  const { text } = outputFiles[0]!
  if (metafile === undefined) return text
  const { shared, perProcess } = splitScopes(text, metafile)
  return ["'use strict';", shared, PROCESS_START, perProcess, '}'].join('\n')
}

/** Bundling takes two CPU seconds, so the processes of a test run share the result. */
async function bundleOnce(edits: readonly Edit[]): Promise<string> {
  const { TEST_RUN_FOLDER: shared } = process.env
  if (shared === undefined) return await bundle(edits, { sharesModules: true })
  const path = join(shared, `simulated-${hash('sha256', JSON.stringify(edits))}.js`)
  if (!existsSync(path)) {
    writeFileSync(`${path}.${process.pid}`, await bundle(edits, { sharesModules: true }))
    renameSync(`${path}.${process.pid}`, path)
  }
  return readFileSync(path, 'utf8')
}

/**
 * The program, with these edits of its sources. Coverage shares no modules, since the split would displace
 * the source map.
 */
export async function compile(edits: readonly Edit[] = [], { sharesModules = true } = {}): Promise<Program> {
  tuneV8()
  const coverageFile = edits.length === 0 ? coverageFileOfProgram() : undefined
  const isPlain = !sharesModules || coverageFile !== undefined
  const source = await (isPlain ? bundle(edits, { sharesModules: false, coverageFile }) : bundleOnce(edits))
  if (coverageFile !== undefined) writeFileSync(coverageFile, source)
  const filename = coverageFile === undefined ? 'simulated-cairn.js' : pathToFileURL(coverageFile).href
  const shared = sharedGlobals()
  const run = compileFunction(source, GLOBALS, { filename })(...GLOBALS.map((name) => shared[name]))
  return (globals) => {
    const entryPoints = {} as EntryPoints
    run(entryPoints, ...GLOBALS.map((name) => globals[name]))
    return entryPoints
  }
}

let compiled: Promise<Program> | undefined

export function shippedProgram(): Promise<Program> {
  compiled ??= compile()
  return compiled
}
