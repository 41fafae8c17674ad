/**
 * Minimal container root file system: the executable, its unpacked files, and the shared libraries that it
 * and its addons load. It works read-only, and for any user.
 */
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync
} from 'node:fs'
import { basename, dirname, join } from 'node:path'

/** Where the executable looks for its files before it unpacks them (`unpack.ts` of the CLI). */
export const PREINSTALLED = '/usr/lib/cairn'
/** World-writable with the sticky bit. */
const SHARED = 0o1777
/** Before version 2.34, glibc loads these at the first lookup of a name, so `ldd` does not list them. */
const RESOLVERS = ['libnss_dns.so.2', 'libnss_files.so.2']

export function layRoot(program: string, root: string): void {
  rmSync(root, { recursive: true, force: true })
  copy(program, join(root, 'cairn'))
  const addons = unpack(program, join(root, PREINSTALLED)).filter((path) => path.endsWith('.node'))
  const libc = librariesOf(program).find((path) => basename(path).startsWith('libc.so'))
  if (libc === undefined) throw new Error(`${program} does not link to glibc`)
  const resolvers = RESOLVERS.map((name) => join(dirname(libc), name)).filter((path) => existsSync(path))
  const libraries = [program, ...addons, ...resolvers].flatMap(librariesOf)
  // Without this machine's `ld.so.cache`, the loader searches only the standard folders, such as libc's.
  for (const path of new Set([...resolvers, ...libraries])) {
    const isLoader = basename(path).startsWith('ld-')
    copy(path, join(root, isLoader ? dirname(path) : dirname(libc), basename(path)))
  }
  mkdirSync(join(root, 'etc'), { recursive: true })
  // By default, older versions of glibc ask DNS first, and then ignore /etc/hosts.
  writeFileSync(join(root, 'etc', 'nsswitch.conf'), 'hosts: files dns\n')
  for (const path of [root, ...pathsBelow(root)]) makeReadable(path)
  mkdirSync(join(root, 'data'), { mode: 0o700 })
  mkdirSync(join(root, 'tmp'))
  chmodSync(join(root, 'tmp'), SHARED)
}

/** Lets the executable unpack itself. Returns the paths of its files. */
function unpack(program: string, folder: string): string[] {
  execFileSync(program, ['--version'], { env: { CAIRN_CACHE: folder } })
  rmSync(join(folder, 'compiled'), { recursive: true, force: true }) // the compile cache of that run
  return pathsBelow(folder)
}

/** The libraries that a binary links to, directly or not. @throws if this machine lacks one */
function librariesOf(binary: string): string[] {
  const listing = execFileSync('ldd', [binary], { encoding: 'utf8' })
  if (listing.includes('not found')) throw new Error(`${binary} needs a missing library:\n${listing}`)
  return listing.match(/\/\S+/g) ?? []
}

function copy(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true })
  copyFileSync(from, to)
}

function pathsBelow(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((path) => join(folder, path))
}

/** Makes a file or folder readable by all users, whatever the umask of the build. */
function makeReadable(path: string): void {
  chmodSync(path, statSync(path).mode & 0o100 ? 0o755 : 0o644)
}
