/**
 * Fallback for an old Node: npm fetches a tested version once, for Cairn's use only. Imports nothing that
 * an old Node lacks.
 */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { cacheFolder } from './caches.ts'

/** The preferred versions of scripts/runtimes.mjs. The first is faster, but needs libatomic. */
export const VERSIONS = ['26.15.1', '24.21.0']
/** Timeout of the registry check, ms. npm by itself retries for minutes. */
const PING_MS = 8_000

/** Undefined if no build starts on this machine, or npm cannot fetch one. */
export function newerNode(): string | undefined {
  // Before 20.16, Node lacks `getBuiltinModule`, which the published code needs.
  if (process.platform !== 'linux' || process.getBuiltinModule === undefined) return undefined
  const cache = cacheFolder()
  if (cache === undefined) return undefined
  let reason = `this is ${process.versions.node}`
  for (const version of VERSIONS) {
    const node = installedNode(cache, version, reason)
    if (node === undefined || spawnSync(node, ['--version'], { stdio: 'ignore' }).status === 0) return node
    reason = `Node ${version} does not start here, probably for lack of libatomic`
  }
  return undefined
}

/** Fetches this version unless the cache has it. Undefined if npm cannot. */
function installedNode(cache: string, version: string, reason: string): string | undefined {
  const folder = join(cache, `node-${version}`)
  const name = `node-linux-${process.arch}`
  const node = join(folder, 'node_modules', name, 'bin', 'node')
  if (existsSync(node)) return node
  process.stderr.write(`fetching Node ${version} for cairn, since ${reason} (once)\n`)
  const flags = ['--no-audit', '--no-fund', '--no-update-notifier', '--loglevel=error', '--prefix', folder]
  const isOnline = registryAnswers()
  // Without a registry, npm's cache may still have the package.
  const args = ['install', ...flags, ...(isOnline ? [] : ['--offline']), `${name}@${version}`]
  spawnSync('npm', args, { stdio: isOnline ? ['ignore', 2, 2] : 'ignore' })
  if (existsSync(node)) return node
  if (!isOnline) process.stderr.write('could not fetch it: npm is missing, or its registry does not answer\n')
  return undefined
}

/** An HTTP error counts as an answer, because some mirrors do not support `npm ping`. */
function registryAnswers(): boolean {
  const options = { encoding: 'utf8', timeout: PING_MS, killSignal: 'SIGKILL' } as const
  const { status, stdout } = spawnSync(
    'npm',
    ['ping', '--json', '--fetch-retries=0', '--no-update-notifier'],
    options
  )
  return status === 0 || /"E\d{3}"/.test(stdout)
}

/** Reruns this command on another Node and exits with its exit code. */
export function runOn(node: string): void {
  const child = spawn(node, process.argv.slice(1), { stdio: 'inherit' })
  process.on('SIGINT', () => {}) // the terminal signals the child too, which decides when to exit
  for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal))
  child.once('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal ?? 'SIGKILL']))
}
