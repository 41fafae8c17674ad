/**
 * Makes the command of a clone in one piece: see `../made.mjs`. `makeCommand` there runs this.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build, type Plugin } from 'esbuild'
import { folder, source, stampOf } from '../made.mjs'
import { forNode, INDEXES } from './bundle.ts'

/**
 * Of all that is kept beside it: earlier ones, whose nodes may still load what they need later, sources
 * without their types, and what Node compiled. One has 5 MB.
 */
const KEPT_BYTES = 300_000_000

const root = fileURLToPath(new URL('../..', import.meta.url))
const code = join(folder, 'dist', 'code')
/** What it is made of beside the sources that are in it. */
const ABOUT = [
  'package.json',
  'node_modules/.pnpm/lock.yaml',
  ...INDEXES.flatMap((name) => [`packages/${name}/package.json`, `packages/${name}/src/index.ts`]),
  ...['bundle', 'command', 'direct'].map((name) => `scripts/pack/${name}.ts`)
]

/** The page stays a source: it is made when a browser asks, from the files beside it. */
const page: Plugin = {
  name: 'page',
  setup({ onResolve }) {
    const path = pathToFileURL(join(root, 'packages', 'page', 'src', 'built.source.ts')).href
    onResolve({ filter: /^#built$/ }, () => ({ path, external: true }))
  }
}

/** Others see a file whole or not at all. */
function write(path: string, text: string | Uint8Array): void {
  const part = `${path}.${process.pid}`
  writeFileSync(part, text)
  renameSync(part, path)
}

/** The oldest go. */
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

const node = forNode(root)
// a source that changes while it is read makes all of this old
const startedMs = Date.now()
const { outputFiles, metafile } = await build({
  ...node,
  entryPoints: { main: source },
  entryNames: '[name]-[hash]',
  minifyWhitespace: false, // stack traces are read
  outdir: code,
  write: false,
  metafile: true,
  logLevel: 'silent', // the sources run in its place, and say what is wrong with them
  plugins: [page, ...(node.plugins ?? [])]
})
mkdirSync(code, { recursive: true })
for (const { path, contents } of outputFiles) write(path, contents)
const nameOf = (entry: string): string => {
  const found = outputFiles.find(({ path }) => basename(path).startsWith(`${entry}-`))
  return relative(folder, found?.path ?? '')
}
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
write(join(folder, 'package.json'), JSON.stringify({ type: 'module', version }))
const inside = Object.keys(metafile.inputs).filter((path) => path.startsWith('packages/'))
const sources = [...new Set([...ABOUT, ...inside])].filter((path) => !path.includes(':'))
const stamps = Object.fromEntries(sources.map((path) => [path, stampOf(path)]))
const isOld = sources.some((path) => statOf(join(root, path)).mtimeMs > startedMs)
if (!isOld) write(join(folder, 'made.json'), JSON.stringify({ start: nameOf('main'), sources: stamps }))
removeOld()
