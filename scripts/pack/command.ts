/** Bundles a clone's CLI in the format that the argument names. Run by `../cli-bundle.mjs`. */
import { hash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild'
import { folder, source, stampOf } from '../cli-bundle.mjs'
import { forNode, INDEXES } from './bundle.ts'
import { indexesOf } from './direct.ts'
import { bundleLauncher } from './launcher.ts'
import { bundleDataScript, bundleScript, DATA_SCRIPT } from './script.ts'

interface Bundle {
  entry: string
  files: { name: string; contents: string | Uint8Array }[]
  metafiles: Metafile[]
}

/**
 * Size limit of the whole cache: type-stripped sources, Node's compile cache, and earlier bundles (20 MB
 * each), which running nodes may still need.
 */
const KEPT_BYTES = 300_000_000

const root = fileURLToPath(new URL('../..', import.meta.url))
const code = join(folder, 'dist', 'code')
/** Build inputs other than the bundled sources. */
const CONTEXT = [
  'package.json',
  'node_modules/.pnpm/lock.yaml',
  ...INDEXES.map((name) => `packages/${name}/package.json`),
  ...indexesOf(root, INDEXES).values(),
  ...['bundle.ts', 'command.ts', 'direct.ts', 'launcher.ts', 'script.ts', 'script-loader.ts'].map(
    (name) => `scripts/pack/${name}`
  )
]

/** The web UI is not bundled: it is built from source on the first request. */
const page: Plugin = {
  name: 'page',
  setup({ onResolve, onLoad }) {
    const builder = join(root, 'packages', 'page', 'src', 'built.source.ts')
    onResolve({ filter: /^#built$/ }, ({ path }) => ({ path, namespace: 'page' }))
    onResolve({ filter: /^/, namespace: 'page' }, ({ path }) => ({ path, external: true }))
    onLoad({ filter: /^/, namespace: 'page' }, () => ({
      contents: `export const builtPage = () => require(${JSON.stringify(builder)}).builtPage()`
    }))
  }
}

/** Writes a file atomically. */
function write(path: string, text: string | Uint8Array): void {
  const part = `${path}.${process.pid}`
  writeFileSync(part, text)
  renameSync(part, path)
}

/** Evicts the oldest files above the size limit. */
function removeOld(): void {
  const entries = readdirSync(dirname(folder), { recursive: true, withFileTypes: true })
  const paths = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
  const newestFirst = paths.map((path) => ({ path, ...statOf(path) })).sort((a, b) => b.mtimeMs - a.mtimeMs)
  let bytes = 0
  for (const { path, size } of newestFirst) {
    bytes += size
    if (bytes > KEPT_BYTES) rmSync(path, { force: true })
  }
}

function statOf(path: string): { mtimeMs: number; size: number } {
  return statSync(path, { throwIfNoEntry: false }) ?? { mtimeMs: 0, size: 0 }
}

async function bundleModules(options: BuildOptions): Promise<Bundle> {
  const [built, data] = await Promise.all([
    build({ ...options, entryPoints: [source], entryNames: 'entry-[hash]', write: false, metafile: true }),
    bundleDataScript(options)
  ])
  const modules = built.outputFiles.map(({ path, contents }) => ({ name: basename(path), contents }))
  const [main = ''] = modules.map(({ name }) => name).filter((name) => name.startsWith('entry-'))
  const launcher = await bundleLauncher(options, main)
  const entry = fileOf(launcher.text, 'js')
  const files = [...modules, { name: DATA_SCRIPT, contents: data.text }, entry]
  return { entry: entry.name, files, metafiles: [built.metafile, launcher.metafile] }
}

async function bundleScripts(options: BuildOptions): Promise<Bundle> {
  const [all, data] = await Promise.all([bundleScript(options), bundleDataScript(options)])
  const scripts = { all: fileOf(all.text, 'js'), data: fileOf(data.text, 'js') }
  const built = await build({
    absWorkingDir: root,
    entryPoints: ['scripts/pack/script-loader.ts'],
    define: { SCRIPTS: JSON.stringify({ all: scripts.all.name, data: scripts.data.name }) },
    bundle: true,
    platform: 'node',
    conditions: ['cairn-src'],
    write: false,
    metafile: true
  })
  const loader = fileOf(built.outputFiles[0]?.text ?? '', 'cjs')
  return {
    entry: loader.name,
    files: [scripts.all, scripts.data, loader],
    metafiles: [all.metafile, built.metafile]
  }
}

/** Named by its content, so that a process of an earlier build still finds its own. */
function fileOf(contents: string, extension: string) {
  return { name: `main-${hash('sha256', contents).slice(0, 16)}.${extension}`, contents }
}

const [, , format = 'script'] = process.argv
const node = forNode(root)
const options: BuildOptions = {
  ...node,
  minifyWhitespace: false, // for readable stack traces
  outdir: code,
  logLevel: 'silent', // on failure the sources run instead and report the error
  plugins: [page, ...(node.plugins ?? [])]
}
// A source that changes during the build makes the bundle stale.
const startedMs = Date.now()
const { entry, files, metafiles } = await (format === 'script' ? bundleScripts : bundleModules)(options)
mkdirSync(code, { recursive: true })
for (const { name, contents } of files) write(join(code, name), contents)
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
if (format === 'modules') write(join(code, 'command.js'), `import './${entry}'\n`)
const imports = { '#command': './dist/code/command.js' }
write(join(folder, 'package.json'), JSON.stringify({ type: 'module', version, imports }))
const inside = metafiles
  .flatMap(({ inputs }) => Object.keys(inputs))
  .filter((path) => path.startsWith('packages/'))
const sources = [...new Set([...CONTEXT, ...inside])].filter((path) => !path.includes(':'))
const stamps = Object.fromEntries(sources.map((path) => [path, stampOf(path)]))
const isOld = sources.some((path) => statOf(join(root, path)).mtimeMs > startedMs)
const made = { entry: relative(folder, join(code, entry)), sources: stamps }
if (!isOld) write(join(folder, `${format}.json`), JSON.stringify(made))
removeOld()
