/**
 * Hard links, numeric owners and extended attributes, which UnixFS cannot express. A backup records them in
 * one JSON file at the root of its tree, and `get` applies that on request. The file is untrusted: applying
 * it never follows a symlink, leaves the target, or replaces a file by one with other content.
 */

import { createHash } from 'node:crypto'
import { type BigIntStats, createReadStream, lstatSync } from 'node:fs'
import { lchown, link, lstat, lutimes, readdir, readFile, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { TreeEntry } from '@cairn/blocks'
import {
  diskPath,
  setMode,
  unlockDirectory,
  type WriteProgress,
  type WriteTreeOptions
} from '@cairn/blocks/fs'
import { ifExists } from '@cairn/blocks/internal/node'
import { CairnError, counted } from '@cairn/core'
import type { Reporter } from '../api/context.ts'
import type { MetadataOptions } from '../api/options.ts'
import { readXattrs, writeXattrs, type Xattrs } from './xattrs.ts'

export const METADATA_FILE = '.cairn-metadata.json'
const VERSION = 1
/** The file lists names and attributes from private folders too, so only its owner may read it. */
const PRIVATE = { mode: 0o600 }
/** The most entries in a tree whose metadata is recorded, at about 200 bytes each in memory. */
const ENTRIES_MAX = 2_000_000
/** Limit on all extended attributes of a tree, as JSON. */
const XATTR_BYTES_MAX = 128 * 1024 * 1024
const PATHS_PER_PIECE = 1_024
const FLAGS = '--hard-links, --owners and --xattrs'

/** The flags that are set, as they are typed. */
export function metadataOptions({ hardLinks, owners, xattrs }: MetadataOptions): string[] {
  const options = { '--hard-links': hardLinks, '--owners': owners, '--xattrs': xattrs }
  return Object.entries(options).flatMap(([option, isSet]) => (isSet === true ? [option] : []))
}

export function wantsMetadata(flags: MetadataOptions): boolean {
  return metadataOptions(flags).length > 0
}

/** Paths are relative to the root, which is the empty path. */
interface Metadata {
  v: number
  /** Groups of paths that share an inode. */
  links: string[][]
  /** Paths by `uid:gid`. */
  owners: Record<string, string[]>
  /** Extended attributes by path. */
  xattrs?: Record<string, Xattrs>
}

/** `earlierPath` is set if the entry comes from an earlier state, and is its path there. */
export type InheritedEntry = TreeEntry & { readonly earlierPath?: string | undefined }

/**
 * Passes a walk of `root` through, and appends the metadata file if the root is a directory.
 * @param warn reports, once, the entries whose extended attributes could not be read
 * @param earlier returns the metadata file that describes the inherited entries
 */
export async function* withMetadata(
  walk: AsyncIterable<InheritedEntry>,
  root: string,
  flags: MetadataOptions,
  warn: (text: string) => void,
  earlier?: () => Promise<string | undefined>
): AsyncGenerator<TreeEntry, void> {
  const [inodes, owners] = [new Map<string, string[]>(), new Map<string, string[]>()]
  const add = (groups: Map<string, string[]>, key: string, path: string) =>
    groups.get(key)?.push(path) ?? groups.set(key, [path])
  const xattrs = new Map<string, Xattrs>()
  let [entries, xattrBytes, unread] = [0, 0, 0]
  const inherited = new Map<string, string>()
  let lastPath: string | undefined
  for await (const entry of walk) {
    const path = entry.path.join('/')
    if (path === '' && entry.type !== 'directory') {
      throw new CairnError('BAD_REQUEST', `${FLAGS} need a folder, and ${root} is a file`)
    }
    if (path === METADATA_FILE) continue // left by an earlier restore
    if (++entries > ENTRIES_MAX) {
      throw new CairnError('BAD_REQUEST', `${FLAGS} support at most ${ENTRIES_MAX} entries`)
    }
    const isReplacement = path === lastPath // the file on disk was recorded before its read failed
    lastPath = path
    if (entry.earlierPath !== undefined) {
      if (!isReplacement) inherited.set(entry.earlierPath, path)
      yield entry
      continue
    }
    // The trailing slash follows a root that is a symlink, as the walk does.
    const stats = statsIfExists(`${root}/${path}`)
    if (flags.owners === true && stats !== undefined) add(owners, `${stats.uid}:${stats.gid}`, path)
    if (flags.hardLinks === true && stats?.isFile() === true && stats.nlink > 1n) {
      add(inodes, `${stats.dev} ${stats.ino}`, path)
    }
    if (flags.xattrs === true && stats !== undefined && !stats.isSymbolicLink()) {
      const found = readXattrs(`${root}/${path}`)
      if (found === undefined) unread++
      else if (Object.keys(found).length > 0) {
        xattrs.set(path, found)
        xattrBytes += JSON.stringify(found).length
      }
      if (xattrBytes > XATTR_BYTES_MAX) {
        throw new CairnError(
          'TOO_LARGE',
          `the extended attributes exceed ${XATTR_BYTES_MAX} bytes in total`,
          {
            hint: 'back up the subfolders separately'
          }
        )
      }
    }
    yield entry
  }
  if (unread > 0) warn(`could not read the extended attributes of ${counted(unread, 'entry', 'entries')}`)
  const text = inherited.size === 0 ? undefined : await earlier?.()
  const before = text === undefined ? undefined : parseMetadata(text)
  if (text !== undefined && before === undefined)
    warn(`the earlier ${METADATA_FILE} is damaged, and is not used`)
  const pathsOf = (group: string[]) => group.flatMap((path) => inherited.get(path) ?? [])
  for (const [i, group] of (flags.hardLinks === true ? (before?.links ?? []) : []).entries())
    inodes.set(`earlier ${i}`, pathsOf(group))
  for (const [owner, group] of Object.entries(flags.owners === true ? (before?.owners ?? {}) : {}))
    for (const path of pathsOf(group)) add(owners, owner, path)
  for (const [earlierPath, values] of Object.entries(before?.xattrs ?? {}))
    for (const path of pathsOf([earlierPath])) xattrs.set(path, values)
  const links = [...inodes.values()].filter((group) => group.length > 1)
  const metadata: Metadata = { v: VERSION, links, owners: Object.fromEntries(owners) }
  if (flags.xattrs === true) metadata.xattrs = Object.fromEntries(xattrs)
  yield { type: 'file', path: [METADATA_FILE], content: encodeMetadata(metadata), attributes: PRIVATE }
}

/** Synchronous like the walk, because a call in the thread pool costs several times as much. */
const statsIfExists = (path: string): BigIntStats | undefined =>
  lstatSync(diskPath(path), { bigint: true, throwIfNoEntry: false })

/** A line of JSON. The owners list every path, and as one string would take several times their bytes. */
function encodeMetadata({ v, links, owners, xattrs }: Metadata): Buffer[] {
  const pieces = [Buffer.from(`${JSON.stringify({ v, links }).slice(0, -1)},"owners":{`)]
  for (const [i, [owner, paths]] of Object.entries(owners).entries()) {
    pieces.push(Buffer.from(`${i === 0 ? '' : ','}${JSON.stringify(owner)}:[`))
    for (let at = 0; at < paths.length; at += PATHS_PER_PIECE) {
      const some = JSON.stringify(paths.slice(at, at + PATHS_PER_PIECE)).slice(1, -1)
      pieces.push(Buffer.from(at === 0 ? some : `,${some}`))
    }
    pieces.push(Buffer.from(']'))
  }
  return [...pieces, Buffer.from(`}${xattrs === undefined ? '' : `,"xattrs":${JSON.stringify(xattrs)}`}}\n`)]
}

/** A stored metadata file, without these paths. It does not say which of them are folders. */
export async function metadataWithout(
  content: AsyncIterable<Uint8Array>,
  isRemoved: (path: readonly string[], isDirectory: boolean) => boolean
): Promise<Uint8Array> {
  const bytes = await buffer(content)
  const before = parseMetadata(bytes.toString())
  if (before === undefined) return bytes
  const stays = (path: string): boolean => path === '' || !isRemoved(path.split('/'), true)
  const metadata: Metadata = {
    ...before,
    links: before.links.map((group) => group.filter(stays)).filter((group) => group.length > 1),
    owners: Object.fromEntries(
      Object.entries(before.owners).map(([owner, paths]) => [owner, paths.filter(stays)])
    ),
    ...(before.xattrs && {
      xattrs: Object.fromEntries(Object.entries(before.xattrs).filter(([path]) => stays(path)))
    })
  }
  return Buffer.from(`${JSON.stringify(metadata)}\n`)
}

export interface MetadataRestore {
  readonly options: WriteTreeOptions
  record(progress: WriteProgress): void
  /** Call it once the tree is written. @throws CairnError NOT_FOUND if it lacks the requested metadata */
  finish(reporter: Reporter): Promise<void>
}

/** Uses only a metadata file of the tree that is being written, never one that an earlier restore left. */
export function metadataRestore(target: string, flags: MetadataOptions): MetadataRestore {
  let isInTree = false
  let topEntries = 0
  return {
    options: {
      separateLinks: flags.hardLinks === true,
      fileAttributes({ path }) {
        if (path.length !== 1 || path[0] !== METADATA_FILE) return undefined
        isInTree = true
        return PRIVATE // version 0.2.0 stored no mode
      }
    },
    record({ path, done }) {
      if (done && path !== target && dirname(path) === target) topEntries++
    },
    async finish(reporter) {
      if (!wantsMetadata(flags)) {
        if (isInTree)
          reporter.info(
            'This backup has more metadata. To restore it, add --hard-links, --owners or --xattrs.'
          )
        return
      }
      if (!isInTree) {
        throw new CairnError('NOT_FOUND', 'the files were restored, but the backup has no further metadata', {
          hint: `${FLAGS} need a whole backup that was made with them`
        })
      }
      const isShared = (await readdir(diskPath(target))).length > topEntries
      if (isShared && (flags.owners || flags.xattrs))
        reporter.info('The target has other files too, so it keeps its owner and extended attributes.')
      const skipped = await applyMetadata(target, flags, isShared)
      if (skipped > 0)
        reporter.warn(
          `could not restore the link, owner or attributes of ${counted(skipped, 'entry', 'entries')}`
        )
    }
  }
}

/**
 * Applies the metadata file of a restored folder. Returns the number of entries that were skipped because
 * they are missing, differ from their link partner, or refuse an extended attribute.
 * @throws CairnError BAD_DAG for an invalid file; EPERM from `chown`
 */
export async function applyMetadata(
  target: string,
  flags: MetadataOptions,
  skipsRoot = false
): Promise<number> {
  const { links, owners, xattrs = {} } = await readMetadata(target)
  let skipped = 0
  for (const [first = '', ...others] of flags.hardLinks === true ? links : []) {
    const digest = await digestWithin(target, first)
    for (const other of others) {
      if (digest === undefined || digest !== (await digestWithin(target, other))) skipped++
      else await replaceByLink(join(target, first), join(target, other))
    }
  }
  for (const [owner, paths] of Object.entries(flags.owners === true ? owners : {})) {
    const [uid = -1, gid = -1] = owner.split(':').map(Number)
    for (const path of paths) {
      if (skipsRoot && path === '') continue
      if ((await statsWithin(target, path)) === undefined) skipped++
      else await lchown(diskPath(join(target, path)), uid, gid)
    }
  }
  // After the owners, because a change of owner clears capabilities.
  for (const [path, values] of Object.entries(flags.xattrs === true ? xattrs : {})) {
    if (skipsRoot && path === '') continue
    const isPlain = (await statsWithin(target, path))?.isSymbolicLink() === false
    if (!isPlain || !(await writeXattrs(join(target, path), values))) skipped++
  }
  return skipped
}

async function readMetadata(target: string): Promise<Metadata> {
  const path = join(target, METADATA_FILE)
  const metadata = parseMetadata(await readFile(diskPath(path), 'utf8'))
  if (metadata === undefined) throw new CairnError('BAD_DAG', `${path} is damaged or from a newer version`)
  return metadata
}

/** Undefined for invalid text, or another version. */
function parseMetadata(text: string): Metadata | undefined {
  try {
    const metadata = JSON.parse(text) as Metadata
    const groups = [
      ...metadata.links,
      ...Object.values(metadata.owners),
      ...Object.values(metadata.xattrs ?? {}).map(Object.values)
    ]
    const hasPaths = groups.every((group) => group.every((one) => typeof one === 'string'))
    const hasIds = Object.keys(metadata.owners).every((owner) => /^\d{1,10}:\d{1,10}$/.test(owner))
    return metadata.v === VERSION && hasPaths && hasIds ? metadata : undefined
  } catch {
    return undefined
  }
}

/** Undefined if the path is missing, leaves the target, or passes through anything but directories. */
async function statsWithin(target: string, path: string) {
  let at = target
  let stats = await lstat(diskPath(at))
  for (const name of path === '' ? [] : path.split('/')) {
    const isUnsafe = /^\.{0,2}$/.test(name) || (process.platform === 'win32' && /[\\:]/.test(name))
    if (isUnsafe || !stats.isDirectory()) return undefined
    at = join(at, name)
    const next = await ifExists(lstat(diskPath(at)))
    if (next === undefined) return undefined
    stats = next
  }
  return stats
}

async function digestWithin(target: string, path: string): Promise<string | undefined> {
  if ((await statsWithin(target, path))?.isFile() !== true) return undefined
  const hash = createHash('sha256')
  for await (const piece of createReadStream(diskPath(join(target, path)))) hash.update(piece)
  return hash.digest('hex')
}

/** Atomic, and keeps the times and the mode of the parent directory. */
async function replaceByLink(source: string, path: string): Promise<void> {
  const folder = diskPath(dirname(path))
  const stats = await lstat(folder)
  const partial = diskPath(join(dirname(path), `.cairn-link-${process.pid}`))
  const mode = await unlockDirectory(dirname(path), stats)
  try {
    await link(diskPath(source), partial)
    await rename(partial, diskPath(path))
    await rm(partial, { force: true }) // rename does nothing if both already share an inode
  } finally {
    if (mode !== undefined) await setMode(folder, mode)
  }
  await lutimes(folder, `${stats.atimeMs / 1_000}`, `${stats.mtimeMs / 1_000}`)
}
