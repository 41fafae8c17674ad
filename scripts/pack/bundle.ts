/**
 * esbuild bundle of Cairn's packages and all pure JavaScript libraries, at their locked versions. Native
 * addons remain dependencies, because they differ by platform, and so does `multiformats`.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { builtPage } from '@cairn/page'
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild'
import { direct } from './direct.ts'
import { bundleLauncher } from './launcher.ts'
import { ALL_OF_MULTIFORMATS, bundleCid, externalCid } from './multiformats.ts'
import { bundleDataScript, DATA_SCRIPT } from './script.ts'

/** Native addons, left out of the bundle. The second is optional and has a JavaScript fallback. */
const NATIVE = ['classic-level/binding.js', '@napi-rs/blake-hash']

const LICENCE = /^(?:licen[cs]e|copying|notice)/i
/** The packages that the CLI uses. */
export const INDEXES = ['core', 'blocks', 'client', 'backup', 'store', 'node', 'gateway']
/** CommonJS libraries load Node's built-in modules with `require`. */
const REQUIRE = "const require = process.getBuiltinModule?.('node:module').createRequire(import.meta.url);"

/** For an uncaught error, Node prints the whole line that threw it. */
const LINE_CHARS = 200

const common: BuildOptions = {
  bundle: true,
  format: 'esm',
  conditions: ['cairn-src'],
  minifySyntax: true,
  minifyWhitespace: true, // identifiers are kept, for readable stack traces
  legalComments: 'none', // the licences ship in a separate file
  metafile: true,
  logLevel: 'warning'
}

/**
 * Loads Node's built-in modules the CommonJS way. `import` evaluates every export and so triggers lazy loads:
 * `node:http` pulls in all of `fetch`, 70 ms of CPU per start. On a Node without `getBuiltinModule` the
 * exports are undefined, and the version check exits with a message before any is used.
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

/** Build options for Node. The web UI is excluded: the package and a clone each supply it differently. */
export const forNode = (root: string): BuildOptions => ({
  ...common,
  absWorkingDir: root,
  splitting: true,
  platform: 'node',
  target: 'node26',
  external: NATIVE,
  plugins: [builtins, level, direct({ root, indexes: INDEXES, forPages: false })],
  banner: { js: REQUIRE }
})

/** Resolves LevelDB's native addon through its own package. */
const level: Plugin = {
  name: 'level',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/binding$/ }, () => ({ path: 'classic-level/binding.js', external: true }))
  }
}

/** Embeds the built web UI. A clone builds it on the first request instead. */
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
 * Writes `dist/code` (Node) and `dist/web` (the client for browsers) below a folder, and returns the licences
 * of the bundled libraries. `package.json` is two levels above the code, as it is for each package's sources.
 */
export async function bundle(root: string, folder: string): Promise<string> {
  const source = (path: string) => join(root, 'packages', path)
  const node = forNode(root)
  const code = join(folder, 'dist', 'code')
  const options = { ...node, lineLimit: LINE_CHARS, outdir: code, plugins: [page, ...(node.plugins ?? [])] }
  const [launcher, script] = await Promise.all([
    bundleLauncher(options, 'main.js'),
    bundleDataScript(options)
  ])
  const built = await Promise.all([
    build({
      ...options,
      entryPoints: {
        main: source('cli/src/main.ts'),
        index: source('cli/src/library.ts'),
        fs: source('backup/src/fs.ts'),
        'refuse-old': source('cli/src/refuse-old.ts')
      },
      plugins: [externalCid, ...options.plugins]
    }),
    bundleCid(root, code),
    bundleForWeb(root, folder),
    // The web UI is embedded as text. This build only lists its inputs, for their licences.
    build({
      ...common,
      entryPoints: [source('page/src/main.tsx'), source('page/src/thumbnail-worker.ts')],
      external: ['node:*'],
      loader: { '.wasm': 'empty' },
      outdir: folder,
      absWorkingDir: root,
      write: false,
      platform: 'browser',
      jsx: 'automatic',
      jsxImportSource: 'preact'
    })
  ])
  writeFileSync(join(code, 'cairn.js'), launcher.text)
  writeFileSync(join(code, DATA_SCRIPT), script.text)
  // The version check must run first, but the bundler puts imports of shared chunks before it.
  const index = join(code, 'index.js')
  writeFileSync(index, `import './refuse-old.js'\n${readFileSync(index, 'utf8')}`)
  return licencesOf(
    root,
    [...built, script].map(({ metafile }) => metafile as Metafile)
  )
}

function bundleForWeb(root: string, folder: string) {
  return build({
    ...common,
    // Separate entry points, so that a web page need not load the recovery phrase word list.
    entryPoints: Object.fromEntries(
      [
        'index',
        'unstorage',
        'keyv',
        'blockstore',
        'client',
        'encryption/phrase',
        'encryption/link',
        'names/keys'
      ].map((name) => [name, join(root, 'packages/client/src', `${name}.ts`)])
    ),
    splitting: true,
    external: ALL_OF_MULTIFORMATS,
    plugins: [direct({ root, indexes: ['core', 'blocks'], forPages: true })],
    outdir: join(folder, 'dist', 'web'),
    absWorkingDir: root,
    platform: 'browser',
    target: 'es2022'
  })
}

/** Like `bundle`, for the client alone. */
export async function bundleClient(root: string, folder: string): Promise<string> {
  const built = await Promise.all([
    build({
      ...common,
      absWorkingDir: root,
      entryPoints: {
        index: join(root, 'packages/client/src/index.ts'),
        fs: join(root, 'packages/backup/src/fs.ts')
      },
      // Both need the same modules: the keys of encrypted blocks are module state.
      splitting: true,
      outdir: join(folder, 'dist', 'code'),
      platform: 'node',
      target: 'node26',
      external: ALL_OF_MULTIFORMATS,
      lineLimit: LINE_CHARS
    }),
    bundleForWeb(root, folder)
  ])
  return licencesOf(
    root,
    built.map(({ metafile }) => metafile as Metafile)
  )
}

/** The licence notices that must be distributed with the bundled libraries. */
function licencesOf(root: string, metafiles: readonly Metafile[]): string {
  const inputs = metafiles.flatMap(({ inputs }) => Object.keys(inputs))
  const folders = new Set(
    inputs.flatMap((path) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(path)?.[0] ?? [])
  )
  const parts = [...folders].map((folder) => licenceOf(resolve(root, folder)))
  return `${[...new Set(parts)].sort().join(`\n${'-'.repeat(80)}\n`)}\n`
}

function licenceOf(folder: string): string {
  const options = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Record<string, string>
  // The image libraries ship the licences of their WebAssembly codecs beside these.
  const texts = [folder, join(folder, 'codec')]
    .filter((one) => existsSync(one))
    .flatMap((one) => readdirSync(one).flatMap((name) => (LICENCE.test(name) ? [join(one, name)] : [])))
    .map((path) => readFileSync(path, 'utf8').trim())
  return [`${options.name} ${options.version} (${options.license})`, ...texts].join('\n\n')
}
