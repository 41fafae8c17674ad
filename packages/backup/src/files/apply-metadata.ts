/**
 * Applies the metadata file (`posix-metadata.ts`) of a restored tree, on request. The file is untrusted:
 * applying it never follows a symlink, leaves the target, or replaces a file by one with other content.
 */
import { createHash } from 'node:crypto'
import { createReadStream, lchownSync, lstatSync, type Stats } from 'node:fs'
import { link, lstat, lutimes, readdir, readFile, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setImmediate as nextTick } from 'node:timers/promises'
import {
  diskPath,
  setMode,
  unlockDirectory,
  type WriteProgress,
  type WriteTreeOptions
} from '@cairn/blocks/fs'
import { syncPaths } from '@cairn/blocks/node'
import { CairnError, counted } from '@cairn/core'
import type { Reporter } from '../api/context.ts'
import type { MetadataOptions } from '../api/options.ts'
import {
  METADATA_ATTRIBUTES,
  METADATA_FILE,
  METADATA_FLAGS,
  type Metadata,
  parseMetadata,
  SPECIAL_BITS,
  wantsMetadata
} from './posix-metadata.ts'
import { writeXattrs } from './xattrs.ts'

const PERMISSION_BITS = 0o777
/** Owners are set synchronously, which is several times cheaper. After this many, signals get a turn. */
const OWNERS_PER_TICK = 256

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
        return METADATA_ATTRIBUTES // an old backup has no mode for it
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
          hint: `${METADATA_FLAGS} need a whole backup that was made with them`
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
  const { links, owners, xattrs = {}, specialBits = {} } = await readMetadata(target)
  let skipped = 0
  const changed = new Set<string>()
  for (const [first = '', ...others] of flags.hardLinks === true ? links : []) {
    const digest = await digestWithin(target, first)
    for (const other of others) {
      if (digest === undefined || digest !== (await digestWithin(target, other))) skipped++
      else {
        await replaceByLink(join(target, first), join(target, other))
        changed.add(dirname(join(target, other)))
      }
    }
  }
  const checked: string[] = []
  for (const [owner, paths] of Object.entries(flags.owners === true ? owners : {})) {
    const [uid = -1, gid = -1] = owner.split(':').map(Number)
    for (const [i, path] of paths.entries()) {
      if (i % OWNERS_PER_TICK === 0) await nextTick()
      if (skipsRoot && path === '') continue
      const stats = statsWithin(target, path, checked)
      if (stats === undefined) skipped++
      else if (stats.uid !== uid || stats.gid !== gid) {
        lchownSync(diskPath(join(target, path)), uid, gid)
        // A symlink cannot be opened, and is synced with its folder.
        changed.add(stats.isSymbolicLink() ? dirname(join(target, path)) : join(target, path))
      }
    }
  }
  // After the owners, because a change of owner clears these bits, and capabilities.
  for (const [path, bits] of Object.entries(flags.owners === true ? specialBits : {})) {
    const stats = statsWithin(target, path)
    const mode = stats?.isFile() === true && (stats.mode & PERMISSION_BITS) | (bits & SPECIAL_BITS)
    if (mode === false || !(await setMode(diskPath(join(target, path)), mode))) skipped++
    else changed.add(join(target, path))
  }
  for (const [path, values] of Object.entries(flags.xattrs === true ? xattrs : {})) {
    if (skipsRoot && path === '') continue
    const isPlain = statsWithin(target, path)?.isSymbolicLink() === false
    if (!isPlain || !(await writeXattrs(join(target, path), values))) skipped++
    else changed.add(join(target, path))
  }
  await syncPaths(changed)
  return skipped
}

async function readMetadata(target: string): Promise<Metadata> {
  const path = join(target, METADATA_FILE)
  const metadata = parseMetadata(await readFile(diskPath(path), 'utf8'))
  if (metadata === undefined) throw new CairnError('BAD_DAG', `${path} is damaged or from a newer version`)
  return metadata
}

/**
 * Undefined if the path is missing, leaves the target, or passes through anything but directories.
 * @param checked the directories that the previous call has passed, which are not examined again
 */
function statsWithin(target: string, path: string, checked: string[] = []): Stats | undefined {
  const names = path === '' ? [] : path.split('/')
  const isUnsafe = (name: string): boolean =>
    /^\.{0,2}$/.test(name) || (process.platform === 'win32' && /[\\:]/.test(name))
  if (names.some(isUnsafe)) return undefined
  let at = target
  for (const [depth, name] of names.entries()) {
    if (checked[depth] !== at && statsIfExists(at)?.isDirectory() !== true) return undefined
    checked[depth] = at
    at = join(at, name)
  }
  return statsIfExists(at)
}

const statsIfExists = (path: string): Stats | undefined =>
  lstatSync(diskPath(path), { throwIfNoEntry: false })

async function digestWithin(target: string, path: string): Promise<string | undefined> {
  if (statsWithin(target, path)?.isFile() !== true) return undefined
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
