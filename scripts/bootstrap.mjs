/**
 * Script launcher that works in a fresh clone with npm and any Node from 20 on. Installs the locked
 * dependencies if necessary, then runs the script from source on the pinned Node. Plain JavaScript with no
 * package imports, because it runs before any package is installed.
 */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { constants } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { ensureBundle } from './cli-bundle.mjs'
import { pinnedNode } from './runtimes.mjs'

/** Number of trailing characters of the installer's output that are shown if it fails. */
const SAID_CHARS = 8_000
/** Timeout of the registry check, ms. npm and pnpm by themselves retry for minutes. */
const PING_MS = 8_000
/** The oldest Node that Cairn runs on. It matters only where the pinned one does not start. */
const NODE_MIN = [26, 1]

const root = fileURLToPath(new URL('..', import.meta.url))
const bin = join(root, 'node_modules', '.bin')
/**
 * `npx cairn` spends a second of CPU time reading every package below the root before it runs the root's own
 * command. It skips a directory that it cannot list, such as one that contains a file named like a scope.
 */
const unlisted = join(root, 'node_modules', '@npx')

/** Scripts that start nodes. They get the bundled CLI. For tests, `test.ts` decides. */
const START_NODES = ['packages/cli/src/main.ts', 'scripts/demo.ts', 'scripts/bench.ts']

function fail(message, next) {
  process.stderr.write(`error: ${message}\nhint: ${next}\n`)
  process.exit(1)
}

/**
 * Compares with the copy of the lockfile that pnpm leaves behind. Asking pnpm takes a minute offline. The
 * copy lacks the first document, which pins pnpm itself.
 */
function isInstalled() {
  const copy = join(root, 'node_modules', '.pnpm', 'lock.yaml')
  const lockfile = readFileSync(join(root, 'pnpm-lock.yaml'), 'utf8')
  return existsSync(copy) && readFileSync(copy, 'utf8') === lockfile.split(/^---\r?\n/m).at(-1)
}

/** Runs a child process, forwards signals to it, and resolves to its exit code. */
function run(command, args, { onOutput, ...options }) {
  const child = spawn(command, args, { cwd: root, ...options })
  if (onOutput !== undefined) for (const stream of [child.stdout, child.stderr]) stream.on('data', onOutput)
  // On Windows, Ctrl-C reaches the child by itself, and `kill` would end it at once.
  const forward = (signal) => (signal === 'SIGINT' && process.platform === 'win32') || child.kill(signal)
  process.on('SIGINT', forward).on('SIGTERM', forward).on('SIGHUP', forward)
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once(onOutput === undefined ? 'exit' : 'close', (code, signal) => {
      process.off('SIGINT', forward).off('SIGTERM', forward).off('SIGHUP', forward)
      resolve(code ?? 128 + constants.signals[signal])
    })
  })
}

/** Like the check in `packages/cli/src/local/node-fallback.ts`, which Node 20 cannot import. */
function registryAnswers(shell) {
  const options = { encoding: 'utf8', timeout: PING_MS, killSignal: 'SIGKILL', shell }
  const { status, stdout } = spawnSync(
    'npm',
    ['ping', '--json', '--fetch-retries=0', '--no-update-notifier'],
    options
  )
  return status === 0 || /"E\d{3}"/.test(stdout)
}

async function install() {
  process.stderr.write('installing dependencies from pnpm-lock.yaml (once; later starts need no network)\n')
  const shell = process.platform === 'win32'
  // pnpm 11 does not run on Node 20; 12 is a native binary and needs no Node at all.
  const { packageManager } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  // Without a registry, the caches may still have everything.
  const offline = registryAnswers(shell) ? [] : ['--offline']
  const args = [
    ...offline,
    '--yes',
    packageManager,
    'install',
    '--frozen-lockfile',
    '--reporter=append-only',
    ...offline
  ]
  let said = ''
  // stdout belongs to the script. Only pnpm's progress is shown, unless the install fails.
  const onOutput = (piece) => {
    said = (said + piece).slice(-SAID_CHARS)
    const [counts] = `${piece}`.match(/resolved \d+.*added \d+/g)?.slice(-1) ?? []
    if (counts !== undefined) process.stderr.write(`  packages: ${counts}\n`)
  }
  const code = await run('npx', args, { stdio: ['ignore', 'pipe', 'pipe'], shell, onOutput }).catch((cause) =>
    fail(`npx could not be started: ${cause.message}`, 'install npm, which includes npx, and try again')
  )
  if (code > 128) process.exit(code)
  if (code !== 0) {
    process.stderr.write(said)
    fail(
      offline.length > 0 ? "npm's registry does not answer" : `the install failed with exit code ${code}`,
      'the first run needs the network: check it and run the same command again; downloads are cached'
    )
  }
}

/** See `unlisted`. */
function spareNpx() {
  if (existsSync(unlisted)) return
  try {
    writeFileSync(unlisted, '')
  } catch {
    // Read-only clone: `npx cairn` still works, but starts more slowly.
  }
}

function nodeToUse() {
  if (spawnSync(pinnedNode(), ['--version'], { stdio: 'ignore' }).status === 0) return pinnedNode()
  const { node } = process.versions
  const [major, minor] = node.split('.').map(Number)
  if (major > NODE_MIN[0] || (major === NODE_MIN[0] && minor >= NODE_MIN[1])) return process.execPath
  return fail(
    `the pinned Node does not start on ${process.platform}-${process.arch}, and this is Node ${node}`,
    `on Linux, install libatomic (libatomic1 on Debian); otherwise use Node ${NODE_MIN.join('.')} or newer`
  )
}

const [entry, ...input] = process.argv.slice(2)
// Unlike npm, pnpm passes on the `--` of `test -- ARGUMENTS`.
const separator = process.env.npm_config_user_agent?.startsWith('pnpm/') ? input.indexOf('--') : -1
const args = input.filter((_, i) => i !== separator)
// An invite contains the network secret, and this process lives as long as the node.
if (args.some((arg) => /^(?:join|--join(?:=.*)?)$/s.test(arg))) process.title = 'cairn join'
if (entry === undefined) fail('no script given', 'node scripts/bootstrap.mjs SCRIPT [ARGUMENTS]')
if (!isInstalled()) await install()
spareNpx()
const node = nodeToUse()
const env = { ...process.env, PATH: [dirname(node), bin, process.env.PATH].join(delimiter) }
// Child processes that run from source inherit these flags.
const loader = pathToFileURL(join(root, 'scripts', 'caching-loader.mjs')).href
const watchdog = pathToFileURL(join(root, 'scripts', 'exit-with-parent.mjs')).href
const imports = ['--import', loader, '--import', watchdog]
const flags = ['--disable-warning=ExperimentalWarning', ...imports, '--conditions=cairn-src']
if (START_NODES.includes(entry)) ensureBundle(node, flags)
process.exitCode = await run(node, [...flags, join(root, entry), ...args], {
  stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
  env,
  cwd: process.cwd()
})
