/** The files of an extraction: a bounded number of concurrent writes, each resumable from its part. */

import { type FileHandle, unlink } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { CairnError, isUnreadable, sleepingBlockOf } from '@cairn/core'
import { bytesAt, CODECS, isInlined } from '../dag/cid.ts'
import { type FilePart, readParts } from '../dag/read-file.ts'
import { onDisk } from './error.ts'
import { partName } from './file-names.ts'
import { diskPath } from './path.ts'
import type { FileWrite } from './postponed.ts'
import { SMALL_BYTES } from './read-file.ts'
import { renameWithRetry } from './rename.ts'
import { localPart, openPart, PART_MODE, READ_AHEAD_PER_FILE, sameContent, statOf } from './resume.ts'
import { isZeros, setAttributes, writeAll } from './write-file.ts'
import { conflictError, type FileEntry, type Job, leaveOut, postpone, skipUnwritable } from './write-job.ts'
import { isFree } from './write-small.ts'

/** Concurrent file writes: enough to hide network latency and to batch requests. */
const CONCURRENT_FILES = 64
/**
 * Limit on the total size of these files. Each counts for at most its read-ahead, so two large files fit.
 * Both numbers are estimates.
 */
const CONCURRENT_BYTES = 32 * 1024 * 1024
const FILE_BYTES_COUNTED = 16 * 1024 * 1024
/** The limit for small files, which hold no descriptor while they wait. */
const CONCURRENT_SMALL_FILES = 512

/** Waits for a free write slot, then writes in the background. */
export async function startFile(job: Job, file: FileWrite): Promise<void> {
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

/** Whether the file is a single small leaf, to be written in a batch. */
function isSmall({ options }: Job, { cid, leaf = cid, size }: FileEntry): boolean {
  return options.atOnce === true && leaf.code === CODECS.raw && size <= SMALL_BYTES
}

/** Returns false if the file, or a partial download of it, already exists. */
async function writeInBatch(job: Job, write: FileWrite): Promise<boolean> {
  const { path, entry } = write
  const { cid, leaf = cid, size, attributes } = entry
  if (!isFree(path)) return false
  const bytes = await bytesAt(leaf, job.getBlock)
  if (leaf !== cid && bytes.length !== size) return false // the general path reports that
  if (job.failure !== undefined) throw job.failure.error
  const part = partOf(write)
  const step = await job.small.write({ path, part, partMode: partModeOf(entry), bytes, attributes })
  if (step === 'none') return false
  const { length } = bytes
  if (!isInlined(leaf)) job.options.done?.(bytes)
  if (step !== 'renamed') await finishPart(job, write, part, step === 'synced')
  job.written.files++
  report(job, path, length, 0, true)
  return true
}

async function writeFile(job: Job, write: FileWrite): Promise<void> {
  const { path, entry } = write
  if (isSmall(job, entry) && (await writeInBatch(job, write))) return
  const { cid, attributes } = entry
  const existing = await statOf(path)
  if (existing?.isSymbolicLink() && job.options.overwrite !== true)
    throw conflictError('UNSAFE_PATH', path, 'a symlink')
  if (existing?.isDirectory()) throw conflictError('FILE_EXISTS', path, 'a directory')
  const isSame = existing?.isFile() === true && (await sameContent(write, path, cid, existing.size))
  if (isSame && job.claimInode(existing, attributes)) {
    // Whatever wrote the file may not have synced it.
    await job.sync({ path, change: () => setAttributes(path, attributes, job.calls) })
    job.written.files++
    report(job, path, existing.size, existing.size, true)
    return
  }
  if (existing !== undefined && !isSame && job.options.overwrite !== true) {
    throw new CairnError('FILE_EXISTS', `${path} exists and has different content`, {
      hint: 'move it away, choose another target (-o), or replace it with --force'
    })
  }
  if (existing !== undefined && !isSame) await job.options.beforeReplace?.(path, existing)
  const part = partOf(write)
  const file = await onDisk(path, () => openPart(part, partModeOf(entry)))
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
  await finishPart(job, write, part)
  job.written.files++
  report(job, path, 0, 0, true)
}

const partOf = ({ path, entry }: FileWrite): string =>
  join(dirname(path), partName(entry.cid, basename(path)))

const partModeOf = ({ attributes }: FileEntry): number => (attributes?.mode === undefined ? 0o666 : PART_MODE)

/** Syncs a complete part and renames it. Succeeds if another process has put the same content there first. */
async function finishPart(job: Job, write: FileWrite, part: string, isSynced = false): Promise<void> {
  const { path, entry } = write
  const change = () => setAttributes(part, entry.attributes, job.calls)
  try {
    if (!isSynced) await job.sync({ path, part, change })
    await onDisk(path, () => renameWithRetry(diskPath(part), diskPath(path)))
  } catch (error) {
    const existing = CairnError.is(error, 'NOT_FOUND') ? await statOf(path) : undefined
    if (existing?.isFile() !== true || !(await sameContent(write, path, entry.cid, existing.size)))
      throw error
  }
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
