/**
 * Packaging: the published package installs and works without a clone, and each workspace package ships the
 * right files.
 */
// limit: 500 s
// beside others
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { manifestOf, none, PACKAGES, ROOT } from '../structure/tree.ts'
import { envOf, finished, installWithNpm, whileNodeRuns } from '../support/installed.ts'
import { packOnce, REPOSITORY } from '../support/packed.ts'

const run = promisify(execFile)
/** Buffer size for a package's file list, with headroom. */
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024
const SHIPPED =
  /^(?:dist\/.+\.(?:js|d\.ts|js\.map)|bin\/cairn\.mjs|package\.json|README\.md|LICENSE(?:-\w+)?)$/
/** Assets that the code reads at run time. */
const SHIPPED_ASSET = /^dist\/.+\.(?:html|css|svg|js)$/

let compiled: Promise<void> | undefined

function build(): Promise<void> {
  compiled ??= compile()
  return compiled
}

async function compile(): Promise<void> {
  const tsc = join(ROOT, 'node_modules', '.bin', 'tsc')
  await run(tsc, ['-b', '--pretty', 'false'], { cwd: ROOT }).catch(({ stdout }: { stdout: string }) => {
    const [first = ''] = stdout.split('\n')
    assert.unreachable(`tsc -b failed, so there is nothing to ship; its first error: ${first}`)
  })
}

/** The paths that `npm pack` would include, by package. npm's own files go to a temporary directory. */
async function packed(): Promise<Map<string, string[]>> {
  const cache = mkdtempSync(join(tmpdir(), 'npm-'))
  try {
    const env = { ...process.env, npm_config_cache: cache, npm_config_update_notifier: 'false' }
    const options = { cwd: cache, env, maxBuffer: OUTPUT_BYTES_MAX }
    const folders = PACKAGES.map((name) => join(ROOT, 'packages', name))
    const { stdout } = await run(
      'npm',
      ['pack', ...folders, '--dry-run', '--json', '--ignore-scripts'],
      options
    )
    const found = JSON.parse(stdout) as { name: string; files: { path: string }[] }[]
    return new Map(found.map(({ name, files }) => [name, files.map(({ path }) => path)]))
  } finally {
    rmSync(cache, { recursive: true, force: true })
  }
}

/** The files that a manifest refers to, without the leading `./`, and the program that each bin starts. */
function targetsOf(name: string): string[] {
  const { exports = {}, bin = {} } = manifestOf(`packages/${name}`)
  const targets = Object.values(exports).flatMap(({ types, default: main }) => [types, main])
  const programs = Object.values(bin).flatMap((path) => [path, './dist/main.js'])
  return [...targets, ...programs]
    .filter((target): target is string => target !== undefined)
    .map((target) => target.replace(/^\.\//, ''))
}

const packaging = suite('packaging')

packaging('each package ships what its exports name, and no source, test or scratch file', async () => {
  await build()
  const shipped = await packed()
  for (const name of PACKAGES) {
    const files = shipped.get(`@cairn/${name}`) ?? []
    assert.ok(files.includes('package.json'), `${name}: npm pack listed nothing`)
    none(
      files.filter((path) => !SHIPPED.test(path) && !SHIPPED_ASSET.test(path)),
      `@cairn/${name} would ship these: "files" in its package.json names dist (and bin) alone`
    )
    none(
      targetsOf(name).filter((path) => !files.includes(path)),
      `@cairn/${name} names these in "exports" or "bin" but would not ship them`
    )
  }
})

packaging('the compiled packages load by name, as they do once installed', async () => {
  await build()
  const names = PACKAGES.map((name) => `@cairn/${name}`)
  const load = 'console.log(import.meta.resolve(name), typeof (await import(name)))'
  const script = `for (const name of ${JSON.stringify(names)}) ${load}`
  const { stdout } = await run(process.execPath, ['--input-type=module', '-e', script], { cwd: ROOT })
  const lines = stdout.trim().split('\n')
  assert.is(lines.length, names.length)
  for (const line of lines) assert.match(line, /\/dist\/index\.js object$/)
})

packaging('the compiled CLI runs', async () => {
  await build()
  const main = join(ROOT, 'packages', 'cli', 'dist', 'main.js')
  const { stdout } = await run(process.execPath, [main, 'version'], { cwd: tmpdir() })
  assert.match(stdout, /\d+\.\d+\.\d+/)
})

/** A user's program that depends only on the published package. */
const HELLO = `import { readFileSync } from 'node:fs'
import { type CairnNode, createClient, createNode } from 'cairn-store'

const [url = '', home = ''] = process.argv.slice(2)
const cairn = createClient({ url, token: readFileSync(\`\${home}/token\`, 'utf8').trim() })
const { cid } = await cairn.put('hello')
const said: string = await (await cairn.get(cid)).text()

const node: CairnNode = await createNode({ home: \`\${home}-2\`, create: { open: false, replicas: 1 } })
console.log(said, node.network.replicas)
await node.stop()
`

/** A preload that makes this Node look like an old version. */
const AS_NODE_18 = `data:text/javascript,${encodeURIComponent(`
  delete process.getBuiltinModule
  Object.defineProperty(process, 'versions', { value: { node: '18.19.0' } })`)}`

/** The same for a slightly too old version, for which the CLI fetches a newer Node through npm. */
const AS_NODE_20 = `data:text/javascript,${encodeURIComponent(`
  Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '20.19.0' } })`)}`

packaging('the published package installs outside the clone, and works as CLI and library', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'installed-'))
  try {
    const { store } = await packOnce(folder)
    const command = await installWithNpm(folder, store.tarball)
    const position = { cwd: folder, env: envOf(folder) }

    const options = JSON.parse(readFileSync(join(store.folder, 'package.json'), 'utf8'))
    assert.is(options.repository.url, `git+${REPOSITORY}`)
    assert.is(options.homepage, 'https://example.org/us/cairn#readme')
    assert.not.match(JSON.stringify(options), /workspace:|@cairn/)

    const old = await finished(process.execPath, ['--import', AS_NODE_18, command, 'version'], position)
    assert.is(old.code, 1)
    assert.match(old.stderr, /^error: cairn needs Node [\d.]+ or newer, and this is 18\.19\.0$/m)

    if (process.platform === 'linux') {
      await Promise.all((['refusing', 'silent'] as const).map((kind) => mustGiveUp(command, folder, kind)))
      const helped = await finished(process.execPath, ['--import', AS_NODE_20, command, 'version'], position)
      assert.match(helped.stdout, /^cairn .*node 26\./, helped.stderr)
      assert.match(helped.stderr, /^fetching Node 26\S+ for cairn, since this is 20\.19\.0/)
    }

    await whileNodeRuns(command, position, async (url) => {
      const seen = await finished(command, ['status'], position)
      assert.is(seen.code, 0, seen.stderr)
      assert.match(seen.stdout, /^HEALTHY/)
      const page = await fetch(url, { headers: { accept: 'text/html' } })
      assert.match(await page.text(), /<script[^>]+main\.js/)
      writeFileSync(join(folder, 'hello.ts'), HELLO)
      await mustCompile(folder)
      const hello = await finished(process.execPath, ['hello.js', url, join(folder, 'home')], position)
      assert.is(hello.stdout, 'hello 1\n', hello.stderr)
    })

    rmSync(join(folder, 'node_modules', '@napi-rs'), { recursive: true })
    await whileNodeRuns(command, position, async () => {}) // BLAKE3 has a fallback

    rmSync(join(folder, 'node_modules', 'classic-level', 'prebuilds'), { recursive: true })
    const bare = await finished(command, ['start'], position)
    assert.is(bare.code, 1)
    assert.match(bare.stderr, /^error: this installation has no LevelDB for \w+-\w+/)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})

/** On Node 20, with a registry that never answers. npm's own timeout would exceed this file's limit. */
async function mustGiveUp(command: string, folder: string, kind: 'refusing' | 'silent'): Promise<void> {
  let connections = 0
  const registry = createServer((socket) => {
    connections++
    socket.on('error', () => {}).resume() // npm is killed
    if (kind === 'refusing') socket.resetAndDestroy()
  }).listen(0, '127.0.0.1')
  try {
    await once(registry, 'listening')
    const env = {
      ...envOf(join(folder, kind)),
      npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
      npm_config_cache: join(folder, kind, 'npm'),
      npm_config_noproxy: '127.0.0.1'
    }
    const args = ['--import', AS_NODE_20, command, 'version']
    const { code, stderr } = await finished(process.execPath, args, { cwd: folder, env })
    assert.is(code, 1)
    assert.match(stderr, /registry does not answer\nerror: cairn needs Node .*\nhint: upgrade Node/)
    assert.ok(connections <= 1, `${connections} attempts`)
  } finally {
    registry.close()
  }
}

/** Compiles with the strictest settings, which also check the package's declarations. */
async function mustCompile(folder: string): Promise<void> {
  const tsc = join(ROOT, 'node_modules', '.bin', 'tsc')
  const types = ['--types', 'node', '--typeRoots', join(ROOT, 'node_modules', '@types')]
  const how = [
    '--strict',
    '--module',
    'nodenext',
    '--target',
    'es2024',
    '--lib',
    'es2024,dom,dom.asynciterable'
  ]
  const { code, stdout } = await finished(tsc, ['hello.ts', '--ignoreConfig', ...how, ...types], {
    cwd: folder
  })
  assert.is(code, 0, stdout)
}

packaging.run()
