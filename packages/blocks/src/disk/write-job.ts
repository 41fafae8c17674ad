/** The options and the state of one extraction (`write-tree.ts`), and its handling of entries that fail. */

import type { Stats } from 'node:fs'
import { CairnError } from '@cairn/core'
import { leftOut } from '../bucket/paths.ts'
import type { Attributes } from '../dag/attributes.ts'
import type { GetBlock } from '../dag/cid.ts'
import { TREE_ENTRIES_MAX, type WalkEntry, type WalkOptions } from '../tree/walk.ts'
import { type DeferredEntries, type DeferredEntry, deferredEntries } from './deferred.ts'
import { type DirectoryCalls, directoryCalls } from './directory-calls.ts'
import { isEntryError } from './error.ts'
import { type aliasTest, type FileWrite, POSTPONED_MAX, type Postponed } from './postponed.ts'
import { inodeClaims } from './shared-inodes.ts'
import { createSync, type Sync } from './syncs.ts'
import { createSmallWriter, type SmallWriter } from './write-small.ts'

export interface WriteProgress {
  /** The path on disk. */
  readonly path: string
  readonly type: 'file' | 'directory' | 'symlink'
  /** The number of the file's bytes that are in place since the last report. */
  readonly bytes: number
  /** How many of these bytes were there before. */
  readonly kept: number
  /** True once the file, directory or symlink is complete. */
  readonly done: boolean
}

export interface WriteTreeOptions extends WalkOptions {
  /** Replace files and symlinks that differ. Directories are never replaced. */
  overwrite?: boolean
  /** Called before `overwrite` replaces an entry. If it rejects, the entry stays, and is unwritable. */
  beforeReplace?: (path: string, existing: Stats) => Promise<void>
  /** Turn existing hard links within the tree into separate files, even if their attributes are equal. */
  separateLinks?: boolean
  /** The same as `fileAttributes`, for a target that is an existing directory. */
  targetAttributes?: (stored: Attributes | undefined) => Attributes | undefined
  /** Returns the attributes to apply to a file, in place of the stored ones. */
  fileAttributes?: (entry: WalkEntry) => Attributes | undefined
  /**
   * Write small files in batches, and use calls that block the event loop. For otherwise idle processes: ten
   * thousand small files take a quarter of the time.
   */
  atOnce?: boolean
  onProgress?: (progress: WriteProgress) => void
  /**
   * Called for each entry below the target that cannot be written, because another is in the way or the file
   * system refuses it. The extraction then continues without it. By default such an entry ends it.
   */
  onUnwritable?: (path: string, error: CairnError) => void
  /** Called with each chunk that is no longer needed, as in `ReadOptions`. */
  done?: (bytes: Uint8Array) => void
  /**
   * Called when all that is left has failed with NO_PROVIDER, with the error of each entry. Resolve with true
   * to read those entries again, or with false to report them as unreadable.
   */
  retry?: (errors: readonly CairnError[]) => Promise<boolean>
}

export interface Written {
  readonly files: number
  readonly directories: number
  readonly symlinks: number
  readonly bytes: number
  readonly kept: number
}

/** @throws the error unless it concerns only this entry, and the caller takes such reports */
export function skipUnwritable({ options, target }: Job, path: string, error: unknown): void {
  if (options.onUnwritable === undefined || path === target || !isEntryError(error)) throw error
  options.onUnwritable(path, error)
}

export function postpone(job: Job, postponed: Postponed): void {
  const mayWait = job.options.retry !== undefined && postponed.error.code === 'NO_PROVIDER'
  if (mayWait && job.postponed.length < POSTPONED_MAX) job.postponed.push(postponed)
  else reportUnreadable(job, postponed)
}

/** @throws the error if the caller takes no such reports, or if the tree is this one file */
export function reportUnreadable(
  { options }: Job,
  { part, error, type }: Pick<Postponed, 'part' | 'error'> & { type?: Postponed['type'] }
): void {
  if (options.onUnreadable === undefined || (type === 'file' && part.path === '')) throw error
  options.onUnreadable(part, error)
}

/** Leaves out an entry whose name can't be written, with everything below it. */
export function leaveOut({ skipped }: Job, { path }: WalkEntry, why: Error): void {
  skipped.add(path.join('/'), why.message)
}

export type FileEntry = FileWrite['entry']

export interface Job {
  readonly getBlock: GetBlock
  readonly target: string
  readonly options: WriteTreeOptions
  readonly calls: DirectoryCalls
  readonly sync: Sync
  readonly small: SmallWriter
  readonly running: Set<Promise<void>>
  /** The running writes that are not in a batch. */
  runningLarge: number
  runningBytes: number
  /** Called when a running write ends. */
  onWriteEnd: () => void
  readonly deferred: DeferredEntries
  /** The symlinks that were not made. Whatever is in their place keeps its attributes. */
  readonly failedLinks: Set<string>
  /** Existing read-only directories with their original modes, which a failure must leave unchanged. */
  readonly unlocked: DeferredEntry[]
  readonly claimInode: ReturnType<typeof inodeClaims>
  /** Case-folded names in each directory on the current path. */
  readonly names: Map<string, string>[]
  readonly written: { -readonly [K in keyof Written]: Written[K] }
  readonly skipped: ReturnType<typeof leftOut>
  readonly postponed: Postponed[]
  /** The limit on the entries of the tree, less those of earlier walks. */
  entriesLeft: number
  /** Set after the first round. */
  isAlias: ReturnType<typeof aliasTest> | undefined
  /** The error of the first file that could not be written. It ends the others. */
  failure: { error: unknown } | undefined
}

export function startJob(getBlock: GetBlock, target: string, options: WriteTreeOptions): Job {
  return {
    getBlock,
    target,
    options,
    calls: directoryCalls(options.atOnce),
    sync: createSync(options.atOnce),
    small: createSmallWriter(),
    running: new Set(),
    runningLarge: 0,
    runningBytes: 0,
    onWriteEnd() {},
    deferred: deferredEntries(),
    failedLinks: new Set(),
    unlocked: [],
    claimInode: inodeClaims(options.separateLinks === true),
    names: [],
    written: { files: 0, directories: 0, symlinks: 0, bytes: 0, kept: 0 },
    skipped: leftOut(),
    postponed: [],
    entriesLeft: options.entriesMax ?? TREE_ENTRIES_MAX,
    isAlias: undefined,
    failure: undefined
  }
}

export function conflictError(code: 'UNSAFE_PATH' | 'FILE_EXISTS', path: string, what: string): CairnError {
  return new CairnError(code, `${path}: ${what} is in the way`, {
    hint: 'move it away, or choose another target'
  })
}
