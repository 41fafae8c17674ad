/** Bundles a clone's CLI in the format that the argument names. Run by `../cli-bundle.mjs`. */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { folder, source, stampOf } from '../cli-bundle.mjs'
import { forNode, INDEXES } from './bundle.ts'
import { indexesOf } from './direct.ts'
import { type Bundle, bundleScript } from './script.ts'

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
  ...['bundle.ts', 'command.ts', 'direct.ts', 'script.ts', 'script-loader.cjs'].map(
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
  const built = await build({ ...options, entryNames: 'launch-[hash]', write: false, metafile: true })
  const files = built.outputFiles.map(({ path, contents }) => ({ name: basename(path), contents }))
  const entry = files.find(({ name }) => name.startsWith('launch-'))?.name ?? ''
  return { entry, files, metafile: built.metafile }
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
const { entry, files, metafile } =
  format === 'script'
    ? await bundleScript({ ...options, entryPoints: [source] })
    : await bundleModules({ ...options, entryPoints: [join(dirname(source), 'launch.ts')] })
mkdirSync(code, { recursive: true })
for (const { name, contents } of files) write(join(code, name), contents)
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
if (format === 'modules') write(join(code, 'command.js'), `import './${entry}'\n`)
const imports = { '#command': './dist/code/command.js' }
write(join(folder, 'package.json'), JSON.stringify({ type: 'module', version, imports }))
const inside = Object.keys(metafile.inputs).filter((path) => path.startsWith('packages/'))
const sources = [...new Set([...CONTEXT, ...inside])].filter((path) => !path.includes(':'))
const stamps = Object.fromEntries(sources.map((path) => [path, stampOf(path)]))
const isOld = sources.some((path) => statOf(join(root, path)).mtimeMs > startedMs)
const made = { entry: relative(folder, join(code, entry)), sources: stamps }
if (!isOld) write(join(folder, `${format}.json`), JSON.stringify(made))
removeOld()
