/**
 * Fallback for an old Node: npm fetches the tested version once, for Cairn's use only. Imports nothing that
 * an old Node lacks.
 */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { cacheFolder } from './caches.ts'

/** As in scripts/package.json. */
const VERSION = '22.23.3'

/** Undefined if there is no build for this platform or npm cannot fetch it. */
export function newerNode(): string | undefined {
  // Before 20.16, Node lacks `getBuiltinModule`, which the published code needs.
  if (process.platform !== 'linux' || process.getBuiltinModule === undefined) return undefined
  const cache = cacheFolder()
  if (cache === undefined) return undefined
  const folder = join(cache, `node-${VERSION}`)
  const name = `node-linux-${process.arch}`
  const node = join(folder, 'node_modules', name, 'bin', 'node')
  if (existsSync(node)) return node
  process.stderr.write(`fetching Node ${VERSION} for cairn, since this is ${process.versions.node} (once)\n`)
  const flags = ['--no-audit', '--no-fund', '--no-update-notifier', '--loglevel=error', '--prefix', folder]
  spawnSync('npm', ['install', ...flags, `${name}@${VERSION}`], { stdio: ['ignore', 2, 2] })
  return existsSync(node) ? node : undefined
}

/** Reruns this command on another Node and exits with its exit code. */
export function runOn(node: string): void {
  const child = spawn(node, process.argv.slice(1), { stdio: 'inherit' })
  process.on('SIGINT', () => {}) // the terminal signals the child too, which decides when to exit
  for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal))
  child.once('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal ?? 'SIGKILL']))
}
