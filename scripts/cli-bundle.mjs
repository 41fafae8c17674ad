/**
 * Cache of the bundled CLI in a clone: its location and staleness check. `pack/command.ts` builds it in two
 * formats. `script` starts fastest, and `modules` is that of the published CLI, which benchmarks measure.
 */
import { spawnSync } from 'node:child_process'
import { accessSync, constants, existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
export const source = join(root, 'packages', 'cli', 'src', 'main.ts')
export const folder = join(root, 'node_modules', '.cache', 'cairn', 'command')
const builder = join(root, 'scripts', 'pack', 'command.ts')
/** Build timeout. Bundling takes a second or two, and a minute on an overloaded machine. */
const BUILD_MS = 180_000

/** Returns a stamp that changes whenever the file is written, or undefined if the file is missing. */
export function stampOf(path) {
  const stats = statSync(root + path, { throwIfNoEntry: false }) // called 600 times per start
  return stats && `${stats.mtimeMs} ${stats.size}`
}

/** Returns the entry point of the bundle, or undefined if the bundle is missing or stale. */
export function currentBundle(format = 'script') {
  let manifest
  try {
    manifest = JSON.parse(readFileSync(join(folder, `${format}.json`), 'utf8'))
  } catch {
    return undefined
  }
  const isCurrent = Object.entries(manifest.sources).every(([path, stamp]) => stampOf(path) === stamp)
  return isCurrent ? join(folder, manifest.entry) : undefined
}

/**
 * Builds the bundle unless it is current. If the build fails, the sources run instead and report the error.
 */
export function ensureBundle(node, flags, format = 'script') {
  if (!existsSync(builder) || currentBundle(format) !== undefined || !canWrite()) return
  spawnSync(node, [...flags, builder, format], { stdio: 'ignore', timeout: BUILD_MS })
}

/** A clone may be read-only. */
function canWrite() {
  try {
    mkdirSync(folder, { recursive: true })
    accessSync(folder, constants.W_OK)
    return true
  } catch {
    return false
  }
}
