/**
 * Deterministic directory walk for `treeBlocks`: depth first, in byte order of names, so equal trees give
 * equal blocks. Files are opened one at a time, on demand.
 */
import { type BigIntStats, constants, type Dirent, lstatSync, statSync } from 'node:fs'
import { lstat, readlink, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { type Attributes, DIRECTORY_MODE_BITS, PERMISSIONS } from '../dag/attributes.ts'
import { compareBytes } from '../dag/hamt.ts'
import { textOfName } from '../text/raw-names.ts'
import type { TreeEntry } from '../tree/directory.ts'
import type { Root } from '../tree/file.ts'
import { type DirectoryCalls, directoryCalls } from './directory-calls.ts'
import { onDisk } from './error.ts'
import { diskPath } from './path.ts'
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
  /** Called after each file was read, with its stats as of open. */
  onRead?: (path: readonly string[], stats: BigIntStats, openedMs: number, wasFlushed?: boolean) => void
}

type Walk = WalkPathOptions & { memory: Memory; calls: DirectoryCalls }

/**
 * Walks the tree at `path`, whose own entry has an empty path. `path` itself is followed if it is a symlink;
 * symlinks inside are preserved. Names that are not UTF-8 are mapped by `textOfName`.
 * @throws CairnError NOT_FOUND; FILE_CHANGED while content is read
 */
export async function* walkPath(
  path: string,
  options: WalkPathOptions = {}
): AsyncGenerator<TreeEntry, void> {
  const memory = options.reuse === true ? doubleBuffer() : Buffer.allocUnsafeSlow
  const walk = { ...options, memory, calls: directoryCalls(options.atOnce) }
  const root = textOfName(Buffer.from(path))
  const stats = await onDisk(path, () => stat(diskPath(root), { bigint: true }))
  if (stats.isFile()) {
    const size = Number(stats.size)
    const file = fileAt(root, [], 0, walk)
    yield { size, ...(needsStats(options) ? await withStats(file, root, options) : file) }
  } else if (stats.isDirectory()) {
    const listed = await onDisk(path, () => list(root, [], walk))
    if (listed !== undefined) yield* walkDirectory(root, [], listed, walk)
    await checkStillMounted(root, stats, options)
  } else {
    throw new CairnError('BAD_NAME', `${path} is neither a file nor a directory`, {
      hint: 'pipe its content instead: cat FILE | cairn put -'
    })
  }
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
  readonly entries: readonly Dirent<Buffer>[]
  readonly names: readonly string[]
  readonly ignores: Ignores | undefined
  readonly attributes?: Attributes
}

/** A directory's entries, sorted by the bytes of their names. Undefined if it is not entered. */
async function list(directory: string, path: readonly string[], options: Walk): Promise<Listed | undefined> {
  const fsPath = diskPath(directory)
  const entries = await options.calls.readdir(fsPath, { encoding: 'buffer', withFileTypes: true })
  entries.sort((a, b) => compareBytes(a.name, b.name))
  const ignores = await options.ignores?.(path, directory)
  const names = entries.map(({ name }) => textOfName(name))
  const { enters, preserve = false } = options
  if (!preserve && enters === undefined) return { entries, names, ignores }
  const stats = await options.calls.stat(fsPath, { bigint: true })
  if ((await enters?.({ path, onDisk: directory, names, stats, ignores })) === false) return undefined
  return { entries, names, ignores, ...(preserve && { attributes: attributesOf(stats) }) }
}

async function* walkDirectory(
  root: string,
  path: readonly string[],
  { entries, names, ignores, ...attributes }: Listed,
  options: Walk
): AsyncGenerator<TreeEntry, void> {
  yield { type: 'directory', path, ...attributes }
  const prefix = join(root, ...path, '_').slice(0, -1) // joined once, because it normalizes the whole path
  for (const [i, entry] of entries.entries()) {
    const name = names[i] as string
    const [below, fullPath] = [[...path, name], prefix + name]
    if (ignores?.(name, entry.isDirectory()) === true) continue
    if (entry.name[0] === DOT && options.hidden !== true)
      options.onLeftOut?.({ path: fullPath, why: 'hidden' })
    else if (entry.isDirectory()) {
      const listed = await tryOrSkip(fullPath, options, () => list(fullPath, below, options))
      if (listed !== undefined) yield* walkDirectory(root, below, listed, options)
    } else if (entry.isSymbolicLink()) {
      const link = await tryOrSkip(fullPath, options, () => linkAt(fullPath, below, options))
      if (link !== undefined) yield link
    } else if (entry.isFile()) {
      const file = fileAt(fullPath, below, constants.O_NOFOLLOW, options)
      if (!needsStats(options)) yield file
      else {
        const entry = await tryOrSkip(fullPath, options, () => withStats(file, fullPath, options))
        if (entry !== undefined) yield entry
      }
    } else options.onLeftOut?.({ path: fullPath, why: 'not a file, directory or symlink' })
  }
}

const DOT = 0x2e

/** Runs `action` for a path. Returns undefined if it fails and the walk continues without that path. */
async function tryOrSkip<T>(path: string, options: Walk, action: () => Promise<T>): Promise<T | undefined> {
  try {
    return await onDisk(path, action)
  } catch (cause) {
    if (isLeftOut(path, cause, options)) return undefined
    throw cause
  }
}

/** Reports a failure that concerns only this path to `onUnread`. Returns whether it did. */
function isLeftOut(path: string, cause: unknown, { onUnread }: WalkPathOptions): boolean {
  if (onUnread === undefined || !CairnError.is(cause) || cause.code === 'TOO_MANY_FILES') return false
  onUnread(path, cause)
  return true
}

async function linkAt(fullPath: string, path: readonly string[], { preserve }: Walk): Promise<TreeEntry> {
  const fsPath = diskPath(fullPath)
  const target = await readlink(fsPath, 'buffer')
  if (preserve !== true) return { type: 'symlink', path, target }
  const { mtime } = attributesOf(await lstat(fsPath, { bigint: true }))
  return { type: 'symlink', path, target, attributes: { mtime } }
}

type FileEntry = TreeEntry & { type: 'file' }

function fileAt(fullPath: string, path: readonly string[], flags: number, options: Walk): FileEntry {
  const { shouldFlush, onRead, onUnread, memory, atOnce } = options
  const fsPath = diskPath(fullPath)
  const readOptions: ReadFileOptions = {
    fsPath,
    flags,
    memory,
    shouldFlush,
    onRead(...read) {
      // A known file is read only to rewrite its page, and keeps its root whatever that read finds.
      if (entry.known === undefined) onRead?.(path, ...read)
    }
  }
  const content = atOnce === true ? contentSync(fullPath, readOptions) : contentOf(fullPath, readOptions)
  const skip =
    onUnread === undefined || path.length === 0
      ? {}
      : { skip: (cause: unknown) => isLeftOut(fullPath, cause, options) }
  const entry: FileEntry = { type: 'file', path, content, ...skip }
  return entry
}

function needsStats({ known, preserve }: WalkPathOptions): boolean {
  return known !== undefined || preserve === true
}

/** Adds the file's attributes, and its cached root if there is one. */
async function withStats(
  entry: FileEntry,
  fullPath: string,
  { known, preserve, atOnce }: WalkPathOptions
): Promise<FileEntry> {
  const { path } = entry
  const [statNow, statAsync] = path.length === 0 ? [statSync, stat] : [lstatSync, lstat]
  const stats = await (atOnce === true ? statNow : statAsync)(diskPath(fullPath), { bigint: true })
  const root = stats.isFile() ? known?.(path, stats) : undefined
  const found = Object.assign(entry, { size: Number(stats.size) })
  if (root !== undefined) Object.assign(found, { known: root })
  return preserve === true ? Object.assign(found, { attributes: attributesOf(stats) }) : found
}

function attributesOf(stats: BigIntStats): Required<Attributes> {
  const { mtimeNs } = stats
  const mode = Number(stats.mode) & (stats.isDirectory() ? DIRECTORY_MODE_BITS : PERMISSIONS)
  const seconds = mtimeNs / NS_PER_S - (mtimeNs % NS_PER_S < 0n ? 1n : 0n)
  const nanoseconds = Number(mtimeNs - seconds * NS_PER_S)
  return { mode, mtime: { seconds: Number(seconds), nanoseconds } }
}

const NS_PER_S = 1_000_000_000n
