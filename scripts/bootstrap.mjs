/**
 * Runs one of the project's scripts from an empty clone with nothing but Node 20 and npm: installs what
 * the lockfile names if that is not yet there, then starts the script on the pinned Node from its source.
 * Plain JavaScript without imports from packages, because it runs before any is installed.
 */
import { spawn } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { constants } from 'node:os'
import { delimiter, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { makeCommand } from './made.mjs'

/** pnpm 11 does not run on Node 20; 12 is a native binary and needs no Node at all. */
const PNPM = 'pnpm@12.21.0'
/** How much of what an install said is shown if it fails: its end. */
const SAID_CHARS = 8_000
/** The first Node that runs TypeScript without a flag. Asked of the user's own Node only. */
const NODE_LEAST = [22, 18]

const root = fileURLToPath(new URL('..', import.meta.url))
const bin = join(root, 'node_modules', '.bin')
const pinned = join(root, 'node_modules', `node-${process.platform}-${process.arch}`, 'bin', 'node')
/**
 * `npx cairn` reads every package that it finds below the root, for a second of processor time, before it
 * runs the root's own command. It passes over a folder that it can't list: one with a file named as a scope.
 */
const unlisted = join(root, 'node_modules', '@npx')

/**
 * What starts nodes, which is quicker with the command in one piece. Of tests only some do: `test.ts` knows.
 */
const START_NODES = ['packages/cli/src/main.ts', 'scripts/testnet.ts', 'scripts/bench.ts']

function fail(message, next) {
  process.stderr.write(`error: ${message}\nhint: ${next}\n`)
  process.exit(1)
}

function bytesOf(path) {
  return existsSync(path) ? readFileSync(path) : undefined
}

/** pnpm leaves a copy of the lockfile that it installed. Asking pnpm itself takes a minute offline. */
function isInstalled() {
  const installed = bytesOf(join(root, 'node_modules', '.pnpm', 'lock.yaml'))
  return installed?.equals(readFileSync(join(root, 'pnpm-lock.yaml'))) === true
}

/** Starts a child that gets this process's signals, and resolves to the exit code to pass on. */
function run(command, args, { onOutput, ...options }) {
  const child = spawn(command, args, { cwd: root, ...options })
  if (onOutput !== undefined) for (const stream of [child.stdout, child.stderr]) stream.on('data', onOutput)
  const forward = (signal) => child.kill(signal)
  const ignore = () => {} // the terminal gives SIGINT to the child too; it decides when to end
  process.on('SIGINT', ignore).on('SIGTERM', forward).on('SIGHUP', forward)
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once(onOutput === undefined ? 'exit' : 'close', (code, signal) => {
      process.off('SIGINT', ignore).off('SIGTERM', forward).off('SIGHUP', forward)
      resolve(code ?? 128 + constants.signals[signal])
    })
  })
}

async function install() {
  const args = ['--yes', PNPM, 'install', '--frozen-lockfile', '--reporter=append-only']
  process.stderr.write('installing what pnpm-lock.yaml names (once; later starts need no network)\n')
  const shell = process.platform === 'win32'
  let said = ''
  // stdout is the script's own; what pnpm says beside its progress is shown if it fails
  const onOutput = (piece) => {
    said = (said + piece).slice(-SAID_CHARS)
    const [counts] = `${piece}`.match(/resolved \d+.*added \d+/g)?.slice(-1) ?? []
    if (counts !== undefined) process.stderr.write(`  packages: ${counts}\n`)
  }
  const code = await run('npx', args, { stdio: ['ignore', 'pipe', 'pipe'], shell, onOutput }).catch((cause) =>
    fail(`npx could not be started: ${cause.message}`, 'install npm, which brings npx, and try again')
  )
  if (code > 128) process.exit(code)
  if (code !== 0) {
    process.stderr.write(said)
    fail(
      `the install ended with code ${code}`,
      'the first run needs the network: check it and run the same command again; what was fetched is kept'
    )
  }
}

/** See `unlisted`. */
function spareNpx() {
  if (existsSync(unlisted)) return
  try {
    writeFileSync(unlisted, '')
  } catch {
    // in a clone that can't be written to, `npx cairn` starts slower
  }
}

function nodeToUse() {
  if (existsSync(pinned)) return pinned
  const [major, minor] = process.versions.node.split('.').map(Number)
  const enough = major > NODE_LEAST[0] || (major === NODE_LEAST[0] && minor >= NODE_LEAST[1])
  if (enough) return process.execPath
  return fail(
    `no pinned Node for ${process.platform}-${process.arch}, and this is Node ${process.versions.node}`,
    `run it with Node ${NODE_LEAST.join('.')} or newer`
  )
}

const [entry, ...args] = process.argv.slice(2)
// An invite contains the network secret, and this process lives as long as the node.
if (args.some((arg) => /^(?:join|--join(?:=.*)?)$/s.test(arg))) process.title = 'cairn join'
if (entry === undefined) fail('no script named', 'node scripts/bootstrap.mjs SCRIPT [ARGUMENTS]')
if (!isInstalled()) await install()
spareNpx()
const env = { ...process.env, PATH: [bin, process.env.PATH].join(delimiter) }
// what runs from source starts others with the same flags
const stripped = pathToFileURL(join(root, 'scripts', 'stripped.mjs')).href
const together = pathToFileURL(join(root, 'scripts', 'together.mjs')).href
const imports = ['--import', stripped, '--import', together]
const flags = ['--disable-warning=ExperimentalWarning', ...imports, '--conditions=cairn-src']
const node = nodeToUse()
if (START_NODES.includes(entry)) makeCommand(node, flags)
process.exitCode = await run(node, [...flags, join(root, entry), ...args], {
  stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
  env,
  cwd: process.cwd()
})
