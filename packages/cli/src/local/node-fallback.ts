/**
 * Where the Node at hand is too old, npm fetches the one that Cairn is tested with, once, for this command
 * alone. Imports nothing that an old Node lacks.
 */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { cacheFolder } from './caches.ts'

/** As in scripts/package.json. */
const VERSION = '22.23.3'

/** Undefined where there is none for this system, or npm can't fetch it. */
export function newerNode(): string | undefined {
  // older than 20.16, a Node has none of its own modules for the published code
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

/** Starts this same command on another Node, and ends as that does. */
export function runOn(node: string): void {
  const child = spawn(node, process.argv.slice(1), { stdio: 'inherit' })
  process.on('SIGINT', () => {}) // the terminal gives it to the child too; the child decides when to end
  for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal))
  child.once('exit', (code, signal) => process.exit(code ?? 128 + constants.signals[signal ?? 'SIGKILL']))
}
