/**
 * Safe, resumable extraction of a tree to disk.
 * Containment: names are validated, each directory is checked not to be a symlink before use, files are
 * opened without following symlinks, and symlinks are created last.
 * Resumption: a file is written as `.cairn-….part` and renamed when complete, so a process crash never leaves
 * a partial file under its final name (a power failure can: nothing is synced). The part's name derives from
 * the CID and file name, so a rerun fetches only the missing blocks. An existing file is kept if it is
 * identical; otherwise it is FILE_EXISTS, unless `overwrite` is set. With `retry`, the entries that no node
 * provides are postponed, and written in later rounds.
 */

import { type FileHandle, readdir, readlink, symlink, unlink } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { CairnError, isUnreadable } from '@cairn/core'
import { sleepingBlockOf } from '@cairn/core/internal'
import type { CID } from 'multiformats/cid'
import { leftOut } from '../bucket/paths.ts'
import { type Attributes, PERMISSIONS } from '../dag/attributes.ts'
import { bytesAt, CODECS, type GetBlock, isInlined } from '../dag/cid.ts'
import { type FilePart, readParts } from '../dag/read-file.ts'
import {
  type ResumableWalkOptions,
  resumableWalk,
  TREE_ENTRIES_MAX,
  type WalkEntry,
  type WalkOptions
} from '../tree/walk.ts'
import { type DeferredEntries, type DeferredEntry, deferredEntries } from './deferred.ts'
import { type DirectoryCalls, directoryCalls } from './directory-calls.ts'
import { diskError, isEntryError, onDisk } from './error.ts'
import { partName, unsafeName } from './file-names.ts'
import { diskPath } from './path.ts'
import {
  aliasTest,
  byFolder,
  type FileWrite,
  POSTPONED_MAX,
  type Postponed,
  retainingNodes
} from './postponed.ts'
import { finishPart, localPart, openPart, READ_AHEAD_PER_FILE, sameContent, statOf } from './resume.ts'
import { inodeClaims } from './shared-inodes.ts'
import { OWNER_ACCESS, unlockDirectory } from './unlock.ts'
import { isZeros, setAttributes, writeAll } from './write-file.ts'
import { isFree, SMALL_BYTES, writeSmall } from './write-small.ts'

/** Concurrent file writes: enough to hide network latency and to batch requests. */
const CONCURRENT_FILES = 64
/**
 * Limit on the total size of these files. Each counts for at most its read-ahead, so two large files fit.
 * Both numbers are estimates.
 */
const CONCURRENT_BYTES = 32 * 1024 * 1024
const FILE_BYTES_COUNTED = 16 * 1024 * 1024
/** The limit for small files written synchronously, which hold no descriptor while they wait. */
const CONCURRENT_SMALL_FILES = 512
/** Postponed steps that one walk resumes, and its read-ahead, which batches their requests. Estimates. */
const RESUMED_STEPS_MAX = 4_096
const RESUMED_READ_AHEAD = 64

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
  /** Turn existing hard links within the tree into separate files, even if their attributes are equal. */
  separateLinks?: boolean
  /** The same as `fileAttributes`, for a target that is an existing directory. */
  targetAttributes?: (stored: Attributes | undefined) => Attributes | undefined
  /** Returns the attributes to apply to a file, in place of the stored ones. */
  fileAttributes?: (entry: WalkEntry) => Attributes | undefined
  /**
   * Write small files synchronously, blocking the event loop. For otherwise idle processes: ten thousand
   * small files take a quarter of the time.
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

/**
 * Extracts `cid` to `target`, as a file or a directory tree. The parent directory must exist, and `target`
 * must not be a symlink.
 * @throws CairnError UNSAFE_PATH (for unwritable names, after all others are written), FILE_EXISTS, BAD_DAG;
 * errors of `getBlock`
 */
export async function writeTree(
  cid: CID,
  getBlock: GetBlock,
  target: string,
  options: WriteTreeOptions = {}
): Promise<Written> {
  const job = startJob(getBlock, resolve(target), options)
  try {
    await writeEntries(job, cid)
  } catch (error) {
    for (const { path, attributes } of job.unlocked.reverse()) await setAttributes(path, attributes)
    throw error
  }
  // the deepest first: a change inside a directory changes its time, and its mode may forbid changes
  for (const { path, attributes } of job.deferred.reversed()) {
    if (job.failedLinks.has(path)) continue
    await setAttributes(path, attributes, job.calls).catch((error: unknown) =>
      skipUnwritable(job, path, error)
    )
  }
  job.skipped.check()
  return job.written
}

async function writeEntries(job: Job, cid: CID): Promise<void> {
  await finishRound(job, startWalk(job, cid))
  while (job.postponed.length > 0 && (await job.options.retry?.(job.postponed.map(({ error }) => error))))
    await finishRound(job, startPostponed(job, cid))
  for (const postponed of job.postponed) reportUnreadable(job, postponed)
  for (const { path, target } of job.deferred.inOrder()) {
    if (target === undefined) continue
    await makeSymlink(job, path, Buffer.from(target, 'latin1')).catch((error: unknown) => {
      skipUnwritable(job, path, error)
      job.failedLinks.add(path)
    })
  }
}

async function finishRound(job: Job, started: Promise<void>): Promise<void> {
  await started.finally(() => Promise.allSettled(job.running))
  if (job.failure !== undefined) throw job.failure.error
}

async function startWalk(job: Job, cid: CID, resumed?: ResumableWalkOptions): Promise<void> {
  const { onUnreadable, retry } = job.options
  const options: ResumableWalkOptions = {
    ...job.options,
    ...resumed,
    withLeaves: true,
    onLeftOut: job.skipped.add
  }
  if (onUnreadable !== undefined || retry !== undefined) {
    options.onUnreadable = (part, error, step) =>
      step === undefined
        ? reportUnreadable(job, { part, error })
        : postpone(job, { type: 'step', part, error, step })
  }
  let skipped: readonly string[] | undefined
  for await (const entry of resumableWalk(cid, job.getBlock, options)) {
    job.entriesLeft--
    if (skipped?.every((name, i) => entry.path[i] === name)) continue
    if (!(await startOrSkip(job, entry, startEntry(job, entry)))) skipped = entry.path
  }
}

async function startPostponed(job: Job, cid: CID): Promise<void> {
  const all = byFolder(job.postponed.splice(0))
  job.isAlias = aliasTest()
  for (const { file } of all.filter((one) => one.type === 'file')) {
    const started = targetPathOf(job, file.entry).then(() => startFile(job, file))
    await startOrSkip(job, file.entry, started)
  }
  const steps = all.flatMap((one) => (one.type === 'step' ? one.step : []))
  for (let at = 0; at < steps.length; at += RESUMED_STEPS_MAX) {
    const from = steps.slice(at, at + RESUMED_STEPS_MAX)
    await startWalk(job, cid, { from, readAhead: RESUMED_READ_AHEAD, entriesMax: job.entriesLeft })
  }
}

/** Returns false if the entry is left out. */
async function startOrSkip(job: Job, entry: WalkEntry, started: Promise<void>): Promise<boolean> {
  try {
    await started
    return true
  } catch (error) {
    if (entry.path.length === 0 || error === job.failure?.error) throw error
    if (CairnError.is(error, 'BAD_NAME')) leaveOut(job, entry, error)
    else skipUnwritable(job, join(job.target, ...entry.path), error)
    return false
  }
}

/** @throws the error unless it concerns only this entry, and the caller takes such reports */
function skipUnwritable({ options, target }: Job, path: string, error: unknown): void {
  if (options.onUnwritable === undefined || path === target || !isEntryError(error)) throw error
  options.onUnwritable(path, error)
}

function postpone(job: Job, postponed: Postponed): void {
  const mayWait = job.options.retry !== undefined && postponed.error.code === 'NO_PROVIDER'
  if (mayWait && job.postponed.length < POSTPONED_MAX) job.postponed.push(postponed)
  else reportUnreadable(job, postponed)
}

/** @throws the error if the caller takes no such reports, or if the tree is this one file */
function reportUnreadable(
  { options }: Job,
  { part, error, type }: Pick<Postponed, 'part' | 'error'> & { type?: Postponed['type'] }
): void {
  if (options.onUnreadable === undefined || (type === 'file' && part.path === '')) throw error
  options.onUnreadable(part, error)
}

/** @throws CairnError BAD_NAME if the name cannot be created, UNSAFE_PATH, FILE_EXISTS */
async function startEntry(job: Job, entry: WalkEntry): Promise<void> {
  const path = await targetPathOf(job, entry)
  if (entry.type === 'directory') return await makeDirectory(job, path, entry.attributes)
  if (entry.type === 'symlink') return deferSymlink(job, path, entry)
  const attributes = job.options.fileAttributes?.(entry)
  const getBlock = job.options.retry === undefined ? job.getBlock : retainingNodes(job.getBlock)
  await startFile(job, {
    path,
    entry: attributes === undefined ? entry : { ...entry, attributes },
    getBlock,
    reportedBytes: 0
  })
}

/** Leaves out an entry whose name can't be written, with everything below it. */
function leaveOut({ skipped }: Job, { path }: WalkEntry, why: Error): void {
  skipped.add(path.join('/'), why.message)
}

type FileEntry = FileWrite['entry']

interface Job {
  readonly getBlock: GetBlock
  readonly target: string
  readonly options: WriteTreeOptions
  readonly calls: DirectoryCalls
  readonly running: Set<Promise<void>>
  /** The running writes that are not synchronous. */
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

function startJob(getBlock: GetBlock, target: string, options: WriteTreeOptions): Job {
  return {
    getBlock,
    target,
    options,
    calls: directoryCalls(options.atOnce),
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

/** The path on disk where the entry goes. @throws CairnError BAD_NAME */
async function targetPathOf(job: Job, { path }: WalkEntry): Promise<string> {
  const name = path.at(-1)
  if (name === undefined) return job.target
  const unsafe = unsafeName(name, process.platform)
  if (unsafe !== undefined) {
    throw new CairnError('BAD_NAME', unsafe, { hint: 'fetch it under another name: cairn cat CID > FILE' })
  }
  const fsPath = join(job.target, ...path)
  job.names.length = Math.min(job.names.length, path.length) // the walk has left the deeper directories
  const names = job.names[path.length - 1] ?? new Map<string, string>()
  job.names[path.length - 1] = names
  const folded = name.normalize('NFC').toLowerCase()
  const other = names.get(folded)
  names.set(folded, name)
  if (other !== undefined && (other !== name || job.isAlias === undefined))
    await checkClash(job, fsPath, other)
  else if (job.isAlias !== undefined && (await job.isAlias(fsPath))) throw clashError(fsPath, 'another entry')
  return fsPath
}

/** Refuses two names that differ only in case or normalization, if the file system treats them as one. */
async function checkClash(job: Job, fsPath: string, other: string): Promise<void> {
  await Promise.all(job.running)
  if ((await statOf(fsPath)) === undefined) return
  if ((await onDisk(fsPath, () => readdir(diskPath(dirname(fsPath))))).includes(basename(fsPath))) return
  throw clashError(fsPath, other)
}

function clashError(fsPath: string, other: string): CairnError {
  return new CairnError('BAD_NAME', `${fsPath} and ${other} are the same name on this filesystem`, {
    hint: 'choose a target on a case-sensitive filesystem'
  })
}

async function makeDirectory(job: Job, path: string, stored: Attributes | undefined): Promise<void> {
  let attributes = stored
  try {
    // A private directory is private from the start, also if the restore fails.
    await job.calls.mkdir(diskPath(path), ((stored?.mode ?? PERMISSIONS) & PERMISSIONS) | OWNER_ACCESS)
  } catch (cause) {
    // This checks the target itself too: an earlier tree may have left a symlink there, which would lead
    // outside.
    const existing = await statOf(path)
    if (existing?.isSymbolicLink()) throw conflictError('UNSAFE_PATH', path, 'a symlink')
    if (existing !== undefined && !existing.isDirectory()) throw conflictError('FILE_EXISTS', path, 'a file')
    if (existing === undefined) throw diskError(cause, path)
    if (path === job.target && job.options.targetAttributes) attributes = job.options.targetAttributes(stored)
    const mode = await unlockDirectory(path, existing)
    if (mode !== undefined) {
      job.unlocked.push({ path, attributes: { mode } })
      attributes = { mode, ...attributes }
    }
  }
  if (attributes !== undefined) job.deferred.add({ path, attributes })
  job.written.directories++
  job.options.onProgress?.({ path, type: 'directory', bytes: 0, kept: 0, done: true })
}

function conflictError(code: 'UNSAFE_PATH' | 'FILE_EXISTS', path: string, what: string): CairnError {
  return new CairnError(code, `${path}: ${what} is in the way`, {
    hint: 'move it away, or choose another target'
  })
}

/** Waits for a free write slot, then writes in the background. */
async function startFile(job: Job, file: FileWrite): Promise<void> {
  const { entry } = file
  const bytes = Math.min(entry.size, FILE_BYTES_COUNTED)
  const { running } = job
  const large = isSmall(job, entry) ? 0 : 1
  const isFull = (share: number): boolean =>
    job.runningLarge + large > CONCURRENT_FILES ||
    running.size >= share * CONCURRENT_SMALL_FILES ||
    (running.size > 0 && job.runningBytes + bytes > share * CONCURRENT_BYTES)
  // At a limit, small files wait until half have ended, so that their blocks share requests.
  const share = large === 0 && isFull(1) ? 1 / 2 : 1
  while (isFull(share)) {
    await new Promise<void>((resolve) => {
      job.onWriteEnd = resolve
    })
  }
  if (job.failure !== undefined) throw job.failure.error
  job.runningBytes += bytes
  job.runningLarge += large
  const task: Promise<void> = writeFile(job, file)
    .catch((cause: unknown) => {
      if (entry.path.length > 0 && CairnError.is(cause, 'BAD_NAME')) leaveOut(job, entry, cause)
      else if (isUnreadable(cause))
        postpone(job, { type: 'file', part: { path: entry.path.join('/') }, error: cause, file })
      else skipUnwritable(job, file.path, cause)
    })
    .catch((error: unknown) => {
      job.failure ??= { error }
    })
    .finally(() => {
      running.delete(task)
      job.runningBytes -= bytes
      job.runningLarge -= large
      job.onWriteEnd()
    })
  running.add(task)
}

/** Whether the file is a single small leaf to be written synchronously. */
function isSmall({ options }: Job, { cid, leaf = cid, size }: FileEntry): boolean {
  return options.atOnce === true && leaf.code === CODECS.raw && size <= SMALL_BYTES
}

/** Returns false if the file, or a partial download of it, already exists. */
async function writeSmallSync(job: Job, path: string, entry: FileEntry): Promise<boolean> {
  const { cid, leaf = cid, size, attributes } = entry
  if (!isFree(path)) return false
  const bytes = await bytesAt(leaf, job.getBlock)
  if (leaf !== cid && bytes.length !== size) return false // the general path reports that
  if (job.failure !== undefined) throw job.failure.error
  if (!writeSmall(path, join(dirname(path), partName(cid, basename(path))), bytes, attributes)) return false
  job.written.files++
  report(job, path, bytes.length, 0, true)
  if (!isInlined(leaf)) job.options.done?.(bytes)
  return true
}

async function writeFile(job: Job, write: FileWrite): Promise<void> {
  const { path, entry } = write
  if (isSmall(job, entry) && (await writeSmallSync(job, path, entry))) return
  const { cid, attributes } = entry
  const existing = await statOf(path)
  if (existing?.isSymbolicLink() && job.options.overwrite !== true)
    throw conflictError('UNSAFE_PATH', path, 'a symlink')
  if (existing?.isDirectory()) throw conflictError('FILE_EXISTS', path, 'a directory')
  const isSame = existing?.isFile() === true && (await sameContent(write, path, cid, existing.size))
  if (isSame && job.claimInode(existing, attributes)) {
    await setAttributes(path, attributes)
    job.written.files++
    report(job, path, existing.size, existing.size, true)
    return
  }
  if (existing !== undefined && !isSame && job.options.overwrite !== true) {
    throw new CairnError('FILE_EXISTS', `${path} exists and has different content`, {
      hint: 'move it away, choose another target (-o), or replace it with --force'
    })
  }
  const part = join(dirname(path), partName(cid, basename(path)))
  const file = await onDisk(path, () => openPart(part, attributes?.mode === undefined ? 0o666 : 0o600))
  try {
    const end = await fill(job, write, file)
    await onDisk(path, () => file.truncate(end))
  } catch (error) {
    // A lost file cannot be resumed, and one that is wholly asleep has nothing to resume.
    const isEmpty = sleepingBlockOf(error) !== undefined && (await statOf(part))?.size === 0
    if (isEmpty || CairnError.is(error, 'DATA_LOST')) await onDisk(path, () => unlink(diskPath(part)))
    throw error
  } finally {
    await onDisk(path, () => file.close())
  }
  await finishPart(write, part, path, entry)
  job.written.files++
  report(job, path, 0, 0, true)
}

function report(job: Job, path: string, bytes: number, reused: number, done: boolean): void {
  job.written.bytes += bytes
  job.written.kept += reused
  job.options.onProgress?.({ path, type: 'file', bytes, kept: reused, done })
}

/**
 * Writes the blocks that `file` lacks. It continues past those that are asleep before it fails, so each
 * machine that comes online contributes all that it has.
 * @returns the file's full length
 */
async function fill(job: Job, write: FileWrite, file: FileHandle): Promise<number> {
  const { path, entry, getBlock } = write
  const { size: length } = await onDisk(path, () => file.stat())
  const reused = new Set<FilePart>()
  let asleep: unknown
  const getPart = async (part: FilePart): Promise<Uint8Array | undefined> => {
    const local = await onDisk(path, () => localPart(file, part, length))
    if (local !== undefined) {
      reused.add(part)
      return local
    }
    return await getBlock(part.cid).catch((error: unknown) => {
      if (sleepingBlockOf(error) === undefined) throw error
      asleep ??= error
      return undefined
    })
  }
  let end = 0
  let earlierBytes = write.reportedBytes
  const options = { readAhead: READ_AHEAD_PER_FILE, done: job.options.done }
  for await (const { start, bytes, part } of readParts(entry.cid, getPart, options)) {
    if (job.failure !== undefined) throw job.failure.error
    const isHole = start >= length && isZeros(bytes)
    const isReused = reused.delete(part)
    if (!isReused && !isHole) await onDisk(path, () => writeAll(file, bytes, start))
    end = start + bytes.length
    if ((isReused || isHole) && earlierBytes >= bytes.length) earlierBytes -= bytes.length
    else {
      write.reportedBytes += bytes.length
      report(job, path, bytes.length, isReused ? bytes.length : 0, false)
    }
  }
  if (asleep !== undefined) throw asleep
  return end
}

function deferSymlink(job: Job, path: string, { target, attributes }: WalkEntry & { type: 'symlink' }): void {
  if (target.length === 0 || target.includes(0)) {
    throw new CairnError('UNSAFE_PATH', `${path}: the symlink's target is empty or contains a NUL`)
  }
  job.deferred.add({ path, target: Buffer.from(target).toString('latin1'), attributes })
}

async function makeSymlink(job: Job, path: string, target: Buffer): Promise<void> {
  const existing = await statOf(path)
  const same =
    existing?.isSymbolicLink() &&
    (await onDisk(path, () => readlink(diskPath(path), 'buffer'))).equals(target)
  if (same !== true) {
    if (existing?.isDirectory()) throw conflictError('FILE_EXISTS', path, 'a directory')
    if (existing !== undefined && job.options.overwrite !== true)
      throw conflictError('FILE_EXISTS', path, 'another file')
    await onDisk(path, async () => {
      if (existing !== undefined) await unlink(diskPath(path))
      await symlink(target, diskPath(path))
    })
  }
  job.written.symlinks++
  job.options.onProgress?.({ path, type: 'symlink', bytes: 0, kept: 0, done: true })
}
