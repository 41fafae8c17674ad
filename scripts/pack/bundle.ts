/**
 * The program in a few files: all of Cairn's own packages and every library in plain JavaScript, by lockfile.
 * What has a native part stays a dependency, since each system needs another.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { builtPage } from '@cairn/page'
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild'
import { direct } from './direct.ts'

/** What is not in the bundle. Without the second, plain JavaScript does the same. */
const NATIVE = ['classic-level/binding.js', '@napi-rs/blake-hash']

const LICENCE = /^(?:licen[cs]e|copying|notice)/i
/** The packages that the command uses. */
export const INDEXES = ['core', 'blocks', 'client', 'store', 'node', 'gateway']
/** Libraries that are CommonJS ask for Node's modules by `require`. */
const REQUIRE = "const require = process.getBuiltinModule?.('node:module').createRequire(import.meta.url);"

const common: BuildOptions = {
  bundle: true,
  format: 'esm',
  conditions: ['cairn-src'],
  minifySyntax: true,
  minifyWhitespace: true, // names stay: stack traces are read
  legalComments: 'none', // the licences are shipped whole
  metafile: true,
  logLevel: 'warning'
}

/**
 * Node's own modules as they are given to CommonJS. `import` of one reads all that it exports, and with that
 * loads what nobody asked for: `node:http` the whole of `fetch`, 70 ms of processor at each start. A Node
 * that is too old for this gives none of them, and is refused in words before any is used.
 */
const builtins: Plugin = {
  name: 'builtins',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:/ }, ({ path, kind }) => {
      return kind === 'import-statement' ? { path, namespace: 'builtin', sideEffects: false } : undefined
    })
    onLoad({ filter: /^/, namespace: 'builtin' }, ({ path }) => ({ contents: contentsOf(path) }))
  }
}

function contentsOf(path: string): string {
  const names = Object.keys(process.getBuiltinModule(path) ?? {}).filter(
    (name) => /^[a-z_$][\w$]*$/i.test(name) && name !== 'default'
  )
  return [
    `const all = /* @__PURE__ */ process.getBuiltinModule?.('${path}') ?? {}`,
    'export default all',
    ...names.map((name) => `export const ${name} = /* @__PURE__ */ (() => all.${name})()`)
  ].join('\n')
}

/** All that Node runs, but for the page: the package and a clone have that from elsewhere. */
export const forNode = (root: string): BuildOptions => ({
  ...common,
  absWorkingDir: root,
  splitting: true,
  platform: 'node',
  target: 'node22.12',
  external: NATIVE,
  plugins: [builtins, level, direct({ root, indexes: INDEXES, forPages: false })],
  banner: { js: REQUIRE }
})

/** LevelDB's native part, which is found by the package that it came with. */
const level: Plugin = {
  name: 'level',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/binding$/ }, () => ({ path: 'classic-level/binding.js', external: true }))
  }
}

/** The page that nodes show: in a clone it is made when a browser asks, here now. */
const page: Plugin = {
  name: 'page',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^#built$/ }, ({ path }) => ({ path, namespace: 'page' }))
    onLoad({ filter: /^/, namespace: 'page' }, async () => ({
      contents: `export async function builtPage() { return ${JSON.stringify(await builtPage())} }`
    }))
  }
}

/**
 * Writes `dist/code` (Node) and `dist/web` (browsers, the client alone) below a folder; gives the licences of
 * what is in them. `package.json` lies two folders up from the code, as it does from each package's sources.
 */
export async function bundle(root: string, folder: string): Promise<string> {
  const source = (path: string) => join(root, 'packages', path)
  const node = forNode(root)
  const built = await Promise.all([
    build({
      ...node,
      entryPoints: {
        cairn: source('cli/src/launch.ts'),
        index: source('cli/src/library.ts'),
        'refuse-old': source('cli/src/refuse-old.ts')
      },
      outdir: join(folder, 'dist', 'code'),
      plugins: [page, ...(node.plugins ?? [])]
    }),
    build({
      ...common,
      // each by itself, so that a page need not load the words of recovery phrases
      entryPoints: Object.fromEntries(
        [
          'index',
          'unstorage',
          'keyv',
          'client',
          'encryption/phrase',
          'encryption/link',
          'names/keys',
          'copies'
        ].map((name) => [name, source(`client/src/${name}.ts`)])
      ),
      splitting: true,
      plugins: [direct({ root, indexes: ['core', 'blocks'], forPages: true })],
      outdir: join(folder, 'dist', 'web'),
      absWorkingDir: root,
      platform: 'browser',
      target: 'es2022'
    }),
    // the page is in the code as a text: this tells what that was made of
    build({
      ...common,
      entryPoints: [source('page/src/main.tsx')],
      outdir: folder,
      absWorkingDir: root,
      write: false,
      platform: 'browser',
      jsx: 'automatic',
      jsxImportSource: 'preact'
    })
  ])
  // imports run in their order, and bundlers put those of shared code first
  const index = join(folder, 'dist', 'code', 'index.js')
  writeFileSync(index, `import './refuse-old.js'\n${readFileSync(index, 'utf8')}`)
  return licencesOf(
    root,
    built.map(({ metafile }) => metafile as Metafile)
  )
}

/** The notices that each bundled library wants to be passed on with it. */
function licencesOf(root: string, metafiles: readonly Metafile[]): string {
  const inputs = metafiles.flatMap(({ inputs }) => Object.keys(inputs))
  const folders = new Set(
    inputs.flatMap((path) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(path)?.[0] ?? [])
  )
  const parts = [...folders].map((folder) => licenceOf(resolve(root, folder)))
  return `${[...new Set(parts)].sort().join(`\n${'-'.repeat(80)}\n`)}\n`
}

function licenceOf(folder: string): string {
  const about = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Record<string, string>
  const texts = readdirSync(folder)
    .filter((name) => LICENCE.test(name))
    .map((name) => readFileSync(join(folder, name), 'utf8').trim())
  return [`${about.name} ${about.version} (${about.license})`, ...texts].join('\n\n')
}
