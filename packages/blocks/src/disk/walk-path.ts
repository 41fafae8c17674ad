/**
 * Deterministic directory walk for `treeBlocks`: depth first, in byte order of names, so equal trees give
 * equal blocks. Files are opened one at a time, on demand, unless they are read ahead (`read-ahead.ts`).
 */
import { type BigIntStats, constants, type Dirent, lstatSync } from 'node:fs'
import { lstat, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { type Attributes, DIRECTORY_MODE_BITS, PERMISSIONS } from '../dag/attributes.ts'
import { compareBytes } from '../dag/hamt.ts'
import type { DigestName } from '../digests/digests.ts'
import { textOfName } from '../text/raw-names.ts'
import type { TreeEntry } from '../tree/directory.ts'
import type { Root } from '../tree/file.ts'
import { type DirectoryCalls, directoryCalls } from './directory-calls.ts'
import { diskError, onDisk } from './error.ts'
import { diskPath } from './path.ts'
import { ReadAhead, type WalkedEntry } from './read-ahead.ts'
import { contentOf, contentSync, doubleBuffer, type Memory, type ReadFileOptions } from './read-file.ts'

export interface LeftOut {
  readonly path: string
  readonly why: 'hidden' | 'not a file, directory or symlink'
}

/** Whether to ignore an entry of one directory. */
export type Ignores = (name: string, isDirectory: boolean) => boolean

export interface WalkPathOptions {
  /** Also take names that begin with a dot. The argument itself is always taken. */
  hidden?: boolean
  /** Called for each directory, with its tree path and disk path. Returns its ignore rule. */
  ignores?: (path: readonly string[], onDisk: string) => Promise<Ignores>
  /** Called for each directory once it is listed, also for the argument. False leaves the directory out. */
  enters?: (directory: {
    readonly path: readonly string[]
    readonly onDisk: string
    /** All its entries, before any is ignored. */
    readonly names: readonly string[]
    readonly stats: BigIntStats
    readonly ignores: Ignores | undefined
  }) => Promise<boolean>
  /** Keep the mode and the time of each entry. */
  preserve?: boolean
  /**
   * Reuse two buffers for all file chunks: a chunk is valid only until the next is requested. For callers
   * that copy them, since fresh memory costs as much as the read.
   */
  reuse?: boolean
  /**
   * Read directories and small files synchronously. Six times cheaper, for otherwise idle processes.
   */
  atOnce?: boolean
  /**
   * Read small files ahead, and compute these digests of them. The walk then calls `ignores`, `enters` and
   * `known` up to a thousand entries early. A file's content must be read before the next entry is requested.
   */
  readAhead?: readonly DigestName[]
  /** Called for each skipped entry: hidden files, sockets, pipes and devices. */
  onLeftOut?: (leftOut: LeftOut) => void
  /**
   * Called for each entry that vanished, changed or is unreadable; the walk then continues without it. By
   * default such an entry ends the walk.
   */
  onUnread?: (path: string, cause: CairnError) => void
  /**
   * Cache lookup, called before each file is read. If it returns a root for these stats, the file is not
   * read.
   */
  known?: (path: readonly string[], stats: BigIntStats) => Root | undefined
  /** Whether to write a file's dirty pages to the disk before it is read. */
  shouldFlush?: (stats: BigIntStats, openedMs: number) => boolean
  /**
   * Called after each file was read. The stats are those that its attributes come from, or else as of open,
   * so a file that has changed in between does not match them.
   */
  onRead?: (path: readonly string[], stats: BigIntStats, openedMs: number, wasFlushed?: boolean) => void
}

const BIGINT = { bigint: true } as const

type Walk = WalkPathOptions & { memory: Memory; calls: DirectoryCalls }

/**
 * Walks the tree at `path`, whose own entry has an empty path. `path` itself is followed if it is a symlink;
 * symlinks inside are preserved. Names that are not UTF-8 are mapped by `textOfName`.
 * @throws CairnError NOT_FOUND; FILE_CHANGED while content is read
 */
export async function* walkPath(
  path: string,
  options: WalkPathOptions = {}
): AsyncGenerator<WalkedEntry, void> {
  const memory = options.reuse === true ? doubleBuffer() : Buffer.allocUnsafeSlow
  const walk = { ...options, memory, calls: directoryCalls(options.atOnce) }
  const root = textOfName(Buffer.from(path))
  const stats = await onDisk(path, () => stat(diskPath(root), { bigint: true }))
  if (stats.isFile()) return yield withStats(fileAt(root, [], 0, walk).entry, stats, options)
  if (!stats.isDirectory()) {
    throw new CairnError('BAD_NAME', `${path} is neither a file nor a directory`, {
      hint: 'pipe its content instead: cat FILE | cairn put -'
    })
  }
  await using queue = new ReadAhead(options.readAhead)
  // A stack, because each entry would pass through every level of nested generators.
  const open: Listed[] = []
  const enter = (directory: Listed | undefined): void => {
    if (directory === undefined) return
    open.push(directory)
    queue.add(directory.entry)
  }
  enter(await onDisk(path, () => list(root, [], walk)))
  for (let directory = open.at(-1); directory !== undefined; directory = open.at(-1)) {
    while (queue.isDue) yield queue.take()
    const child = directory.children.pop()
    if (child === undefined) {
      open.pop()
      continue
    }
    const { name, dirent } = child
    const [below, fullPath] = [[...directory.entry.path, name], directory.prefix + name]
    if (directory.ignores?.(name, dirent.isDirectory()) === true) continue
    try {
      if (name.startsWith('.') && walk.hidden !== true) walk.onLeftOut?.({ path: fullPath, why: 'hidden' })
      else if (dirent.isDirectory()) enter(await list(fullPath, below, walk))
      else if (dirent.isSymbolicLink()) queue.add(await linkAt(fullPath, below, walk))
      else if (dirent.isFile()) {
        const { entry, read } = fileAt(fullPath, below, constants.O_NOFOLLOW, walk)
        if (!needsStats(walk)) queue.add(entry)
        else if (walk.atOnce === true) queue.add(withStats(entry, lstatSync(read.fsPath, BIGINT), walk), read)
        else queue.add(withStats(entry, await lstat(read.fsPath, BIGINT), walk), read)
      } else walk.onLeftOut?.({ path: fullPath, why: 'not a file, directory or symlink' })
    } catch (error) {
      // The caller may put another entry in the place of this one, so all before it must come first.
      while (!queue.isEmpty) yield queue.take()
      const cause = diskError(error, fullPath)
      if (!isLeftOut(fullPath, cause, walk)) throw cause
    }
  }
  while (!queue.isEmpty) yield queue.take()
  await checkStillMounted(root, stats, options)
}

/** Detects an unmount during the walk, which would otherwise look like removed files. */
async function checkStillMounted(
  root: string,
  before: BigIntStats,
  { onUnread }: WalkPathOptions
): Promise<void> {
  if (onUnread === undefined) return
  const after = await onDisk(root, () => stat(diskPath(root), { bigint: true }))
  if (after.dev === before.dev && after.ino === before.ino) return
  throw new CairnError('FILE_CHANGED', `${root} was replaced while it was read`, {
    hint: 'check that it is still mounted, and run the command again'
  })
}

interface Listed {
  readonly entry: TreeEntry
  /** Its path on disk, with a separator at the end. */
  readonly prefix: string
  /** Those that are still to visit, the next one last. */
  readonly children: { name: string; dirent: Dirent<Buffer> }[]
  readonly ignores: Ignores | undefined
}

/** Sorts a directory's entries by the bytes of their names. Undefined if it is not entered. */
async function list(directory: string, path: readonly string[], options: Walk): Promise<Listed | undefined> {
  const fsPath = diskPath(directory)
  const dirents = await options.calls.readdir(fsPath, { encoding: 'buffer', withFileTypes: true })
  dirents.sort((a, b) => compareBytes(a.name, b.name))
  const ignores = await options.ignores?.(path, directory)
  const children = dirents.map((dirent) => ({ name: textOfName(dirent.name), dirent }))
  const names = children.map(({ name }) => name)
  const { enters, preserve = false } = options
  const stats = preserve || enters !== undefined ? await options.calls.stat(fsPath, BIGINT) : undefined
  if (stats && (await enters?.({ path, onDisk: directory, names, stats, ignores })) === false)
    return undefined
  const entry: TreeEntry = {
    type: 'directory',
    path,
    ...(stats && preserve && { attributes: attributesOf(stats) })
  }
  return { entry, prefix: join(directory, '_').slice(0, -1), children: children.reverse(), ignores }
}

/** Reports a failure that concerns only this path to `onUnread`. Returns whether it did. */
function isLeftOut(path: string, cause: unknown, { onUnread }: WalkPathOptions): boolean {
  if (onUnread === undefined || !CairnError.is(cause) || cause.code === 'TOO_MANY_FILES') return false
  onUnread(path, cause)
  return true
}

async function linkAt(
  fullPath: string,
  path: readonly string[],
  { preserve, calls }: Walk
): Promise<TreeEntry> {
  const fsPath = diskPath(fullPath)
  const target = await calls.readlink(fsPath, 'buffer')
  if (preserve !== true) return { type: 'symlink', path, target }
  const { mtime } = attributesOf(await calls.lstat(fsPath, BIGINT))
  return { type: 'symlink', path, target, attributes: { mtime } }
}

type Writable<T> = { -readonly [K in keyof T]: T[K] }
type FileEntry = Writable<Extract<WalkedEntry, { type: 'file' }>>

function fileAt(fullPath: string, path: readonly string[], flags: number, options: Walk) {
  const { shouldFlush, onRead, onUnread, memory, atOnce } = options
  const fsPath = diskPath(fullPath)
  const read: ReadFileOptions = {
    fsPath,
    flags,
    memory,
    shouldFlush,
    onRead(stats, ...opened) {
      // A known file is read only to rewrite its page, and keeps its root whatever that read finds.
      if (entry.known === undefined) onRead?.(path, entry.stats ?? stats, ...opened)
    }
  }
  const content = atOnce === true ? contentSync(fullPath, read) : contentOf(fullPath, read)
  const entry: FileEntry = { type: 'file', path, content }
  if (onUnread !== undefined && path.length > 0) entry.skip = (cause) => isLeftOut(fullPath, cause, options)
  return { entry, read }
}

function needsStats({ known, preserve, readAhead }: WalkPathOptions): boolean {
  return known !== undefined || readAhead !== undefined || preserve === true
}

/** Adds the file's stats and attributes, and its cached root if there is one. */
function withStats(entry: FileEntry, stats: BigIntStats, { known, preserve }: WalkPathOptions): FileEntry {
  const root = stats.isFile() ? known?.(entry.path, stats) : undefined
  entry.stats = stats
  entry.size = Number(stats.size)
  if (root !== undefined) entry.known = root
  if (preserve === true) entry.attributes = attributesOf(stats)
  return entry
}

function attributesOf(stats: BigIntStats): Required<Attributes> {
  const { mtimeNs } = stats
  const mode = Number(stats.mode) & (stats.isDirectory() ? DIRECTORY_MODE_BITS : PERMISSIONS)
  const seconds = mtimeNs / NS_PER_S - (mtimeNs % NS_PER_S < 0n ? 1n : 0n)
  const nanoseconds = Number(mtimeNs - seconds * NS_PER_S)
  return { mode, mtime: { seconds: Number(seconds), nanoseconds } }
}

const NS_PER_S = 1_000_000_000n
