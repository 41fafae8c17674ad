/**
 * Cairn's own directories, which no put stores: a copy would disclose the keys, and store every block again.
 * The data directory in use is recognised by its inode, and all others by their files, so the spelling of a
 * path never matters.
 */
import { type BigIntStats, lstatSync, readFileSync, statSync } from 'node:fs'
import { readdir, realpath } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { SECRET_BYTES } from '@cairn/blocks'
import { diskPath } from '@cairn/blocks/fs'
import { CairnError, safe } from '@cairn/core'
import type { Sources } from './sources.ts'

export type OwnKind = 'data directory' | 'keys' | 'block store' | 'block index'

/** The size limit of a file that identifies a directory. `store.json` has about 200 bytes. */
export const MARKER_BYTES_MAX = 4096
const SECRET = new RegExp(`^[0-9a-f]{${2 * SECRET_BYTES}}\\s*$`)
const INDEX = /^index-[0-9a-f]{32}$/
/** The entries of a data directory in which no node has run. */
const CLIENT_ENTRY = /^(keys|cache|cluster|backups|runtime|tls|token|cairn\.toml|\.DS_Store|.*\.log)$/
/** The entries of a data directory that are refused even if they are named. */
const PRIVATE_ENTRY = /^(keys|siblings|tls|store|token|identity\.key|(network|access|admission)\.json)$/

/** A directory on disk or in a stored tree. */
export interface Candidate {
  name: string
  names: readonly string[]
  /** The text of a small file below it, if there is one. */
  textOf(path: readonly string[]): Promise<string | undefined> | string | undefined
}

/** Other programs use each of these file names too, so one name alone never decides. */
export async function kindByFiles({ name, names, textOf }: Candidate): Promise<OwnKind | undefined> {
  const has = (one: string): boolean => names.includes(one)
  if (has('identity.key') && has('token') && ['network.json', 'node.json', 'store'].some(has))
    return 'data directory'
  const mayBeClient = has('keys') && names.every((one) => CLIENT_ENTRY.test(one))
  if (mayBeClient && SECRET.test((await textOf(['keys', 'secret'])) ?? '')) return 'data directory'
  if (has('store.json')) {
    const text = (await textOf(['store.json'])) ?? ''
    if (['format', 'oldest', 'nonce'].every((field) => text.includes(`"${field}"`))) return 'block store'
  }
  return INDEX.test(name) && has('CURRENT') ? 'block index' : undefined
}

export interface OwnDirectories {
  kindOf(onDisk: string, names: readonly string[], stats: BigIntStats): Promise<OwnKind | undefined>
  /** Set only if the encryption key has a second name: a hard link, or the target of a symlink. */
  isKey: ((onDisk: string) => boolean) | undefined
}

/** @param home the data directory in use */
export function ownDirectories(home: string): OwnDirectories {
  const secretFile = join(home, 'keys', 'secret')
  const [own, keys, secret] = [home, dirname(secretFile), secretFile].map((path) => statsOf(path))
  const isLinked =
    secret !== undefined && (secret.nlink > 1n || !isSame(secret, statsOf(secretFile, lstatSync)))
  return {
    async kindOf(onDisk, names, stats) {
      if (isSame(stats, own)) return 'data directory'
      if (isSame(stats, keys)) return 'keys'
      return await kindByFiles({
        name: basename(onDisk),
        names,
        textOf: (path) => textAt(join(onDisk, ...path))
      })
    },
    isKey: isLinked ? (onDisk) => isSame(secret, statsOf(onDisk, lstatSync)) : undefined
  }
}

/** @throws CairnError BAD_REQUEST if a path is one of Cairn's directories, or a private part of one */
export async function checkNotOwn({ root, paths }: Sources, home: string): Promise<void> {
  if (root === '-') return
  const own = ownDirectories(home)
  for (const { onDisk } of paths) {
    const found = await enclosing(onDisk, own)
    if (found === undefined) continue
    const message = `${safe(onDisk)} is not stored: Cairn never stores its own keys or blocks (${found})`
    throw new CairnError('BAD_REQUEST', message, {
      hint: 'give another path; to protect the encryption key, write down its phrase: cairn key phrase'
    })
  }
}

async function enclosing(path: string, own: OwnDirectories): Promise<OwnKind | undefined> {
  let at = await realpath(path).catch(() => undefined) // the walk reports a path that cannot be read
  if (at === undefined) return undefined
  if (own.isKey?.(at) === true) return 'keys'
  for (let below: string | undefined; at !== below; [below, at] = [at, dirname(at)]) {
    const stats = statsOf(at)
    if (stats?.isDirectory() !== true) continue
    const kind = await own.kindOf(at, await readdir(at).catch(() => []), stats)
    const isHarmless =
      kind === 'data directory' && below !== undefined && !PRIVATE_ENTRY.test(basename(below))
    if (kind !== undefined && !isHarmless) return kind
  }
  return undefined
}

/** Some network file systems give every file the inode number 0. */
const isSame = (a: BigIntStats, b: BigIntStats | undefined): boolean =>
  a.ino !== 0n && a.ino === b?.ino && a.dev === b.dev

/** Undefined if the path cannot be read, in which case no put can store it either. */
function statsOf(path: string, stat = statSync): BigIntStats | undefined {
  try {
    return stat(diskPath(path), { bigint: true, throwIfNoEntry: false })
  } catch {
    return undefined
  }
}

function textAt(path: string): string | undefined {
  const stats = statsOf(path)
  if (stats?.isFile() !== true || stats.size > MARKER_BYTES_MAX) return undefined
  try {
    return readFileSync(diskPath(path), 'utf8')
  } catch {
    return undefined // the walk reports it
  }
}
