/**
 * Safe, resumable extraction of a tree to disk.
 * Containment: names are validated, each directory is checked not to be a symlink before use, files are
 * opened without following symlinks, and symlinks are created last.
 * Durability: a file is written as `.cairn-….part`, synced, and then renamed, so not even a power failure
 * leaves a partial file under its final name. Directories are synced last.
 * Resumption: the part's name derives from the CID and file name, so a rerun fetches only the missing blocks.
 * An existing file is kept if it is identical; otherwise it is FILE_EXISTS, unless `overwrite` is set. With
 * `retry`, the entries that no node provides are postponed, and written in later rounds.
 */
import { dirname, join, resolve } from 'node:path'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { GetBlock } from '../dag/cid.ts'
import { type ResumableWalkOptions, resumableWalk, type WalkEntry } from '../tree/walk.ts'
import type { DeferredEntry } from './deferred.ts'
import { deferSymlink, makeDirectory, makeSymlink } from './extract-entries.ts'
import { startFile } from './extract-file.ts'
import { aliasTest, byFolder, retainingNodes } from './postponed.ts'
import { inBatches } from './syncs.ts'
import { targetPathOf } from './target-path.ts'
import { setAttributes } from './write-file.ts'
import {
  type Job,
  leaveOut,
  postpone,
  reportUnreadable,
  skipUnwritable,
  startJob,
  type WriteTreeOptions,
  type Written
} from './write-job.ts'

/** Postponed steps that one walk resumes, and its read-ahead, which batches their requests. Estimates. */
const RESUMED_STEPS_MAX = 4_096
const RESUMED_READ_AHEAD = 64

/**
 * Extracts `cid` to `target`, as a file or a directory tree. The parent directory must exist, and `target`
 * must not be a symlink. Once it resolves, all that it has written is on the disk.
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
  } finally {
    await job.small.close()
  }
  await finishDirectories(job)
  job.skipped.check()
  return job.written
}

/** Sets the deferred attributes, and syncs every directory that may have a new entry. */
async function finishDirectories(job: Job): Promise<void> {
  const finish = async ({ path, target, attributes }: DeferredEntry): Promise<void> => {
    const change = () => setAttributes(path, attributes, job.calls)
    if (target === undefined) await job.sync({ path, change })
    else if (!job.failedLinks.has(path)) await job.sync({ path: dirname(path), change })
  }
  // the deepest first: a change inside a directory changes its time, and its mode may forbid changes
  await inBatches(job.deferred.reversed(), (entry) =>
    finish(entry).catch((error: unknown) => skipUnwritable(job, entry.path, error))
  )
  await job.sync({ path: dirname(job.target) })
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
