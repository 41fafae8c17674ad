/** The allowed dependencies between packages and modules, and file access for the structure tests. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** The packages that each package may import. Changing this changes the architecture. */
export const ARROWS: Readonly<Record<string, readonly string[]>> = {
  core: [],
  blocks: ['core'],
  store: ['core', 'blocks'],
  client: ['core', 'blocks'],
  backup: ['core', 'blocks', 'client'],
  node: ['core', 'blocks', 'store', 'client'],
  page: ['core', 'blocks', 'client'],
  gateway: ['core', 'blocks', 'store', 'node', 'page'],
  cli: ['core', 'blocks', 'store', 'node', 'gateway', 'client', 'backup'],
  simulator: ['core', 'blocks']
}
export const PACKAGES = Object.keys(ARROWS)

/**
 * The modules of each package: the directories in its src, lowest layer first. A module may import only
 * earlier modules. Top-level files in src may import any module, but no module may import them.
 */
export const MODULES: Readonly<Record<string, readonly string[]>> = {
  core: [
    'base',
    'claims',
    'collector',
    'membership',
    'placement',
    'seats',
    'refs/rules',
    'migrations',
    'uplink',
    'transfer',
    'anti-entropy',
    'mirrors',
    'refs',
    'admission',
    'buckets',
    'buckets/log',
    'audits',
    'locks',
    'gc',
    'safety',
    'sleep'
  ],
  blocks: [
    'memory',
    'zstd',
    'hashing',
    'compression',
    'text',
    'dag',
    'digests',
    'blockstore',
    'bucket',
    'tree',
    'encryption',
    'salvage',
    'trash',
    'disk'
  ],
  store: ['contract', 'segments', 'catalog', 'blocks', 'maintenance', 'migrations', 'disks'],
  node: [
    'api',
    'base',
    'channels',
    'home',
    'net',
    'shell',
    'blocks',
    'quota',
    'files',
    'health',
    'admin',
    'sleep',
    'claims',
    'names',
    'migrations',
    'locks',
    'fsck',
    'buckets',
    'access',
    'routes',
    'in-process'
  ],
  gateway: ['migrations', 'http', 's3', 'import', 'web', 'routes'],
  client: [
    'migrations',
    'nodes',
    'download',
    'encryption',
    'names',
    'upload',
    'blockstore',
    'history',
    'summary'
  ],
  page: [
    'text',
    'state',
    'writes',
    'controls',
    'browser',
    'first-start',
    'network',
    'names',
    'backups',
    'sections'
  ],
  backup: [
    'api',
    'policy',
    'caches',
    'files',
    'migrations',
    'states',
    'upload',
    'restore',
    'inspect',
    'run',
    'schedules',
    'recovery'
  ],
  cli: ['migrations', 'output', 'session', 'machine', 'local', 'commands'],
  simulator: ['engine', 'cluster', 'buckets', 'experiments', 'scenario', 'mutants']
}

const NOT_OURS = new Set(['node_modules', 'dist', '.git', '.cairn'])

export interface Manifest {
  name: string
  version: string
  exports?: Record<string, Record<string, string>>
  dependencies?: Record<string, string>
  devDependencies?: Record<string, string>
  optionalDependencies?: Record<string, string>
  files?: string[]
  bin?: Record<string, string>
}

export function textOf(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8')
}

export function manifestOf(directory: string): Manifest {
  return JSON.parse(textOf(join(directory, 'package.json'))) as Manifest
}

/** Files below a directory, relative to the root and sorted. The ending `.ts` also matches `.tsx`. */
export function filesBelow(directory: string, ending = ''): string[] {
  return walk(directory)
    .filter((path) => path.endsWith(ending) || (ending === '.ts' && path.endsWith('.tsx')))
    .sort()
}

function walk(directory: string): string[] {
  let entries: ReturnType<typeof list>
  try {
    entries = list(directory)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  }
  return entries.flatMap((entry) => {
    const path = directory === '' ? entry.name : `${directory}/${entry.name}`
    if (NOT_OURS.has(entry.name)) return []
    if (entry.isDirectory()) return walk(path)
    return entry.isFile() ? [path] : []
  })
}

function list(directory: string) {
  return readdirSync(join(ROOT, directory), { withFileTypes: true })
}

/** Asserts that nothing was found. Otherwise lists the findings with the reason and the fix. */
export function none(found: readonly string[], why: string): void {
  if (found.length === 0) return
  const error = new Error(`${why}\n      ${found.join('\n      ')}`)
  error.stack = why // the stack is useless here, and uvu would print the list twice
  throw error
}
