/** Resumable, verified download of a file or directory, for a restore and for `cairn get`. */

import { lstat, realpath } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { folderOf, type GetBlock, stat } from '@cairn/blocks'
import { type WriteProgress, type Written, writeTree } from '@cairn/blocks/fs'
import type { Client } from '@cairn/client'
import { CairnError, quoted, rateWindow, sleepingBlockOf } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { RestoreOptions } from '../api/options.ts'
import type { RestoreResult } from '../api/results.ts'
import { metadataRestore } from '../files/apply-metadata.ts'
import { isDirectoryAt } from '../files/sources.ts'
import { coverageOf } from '../states/coverage.ts'
import { blocksOf, find, withRetainedNodes, withRoot } from '../states/dag.ts'
import { checkFiles } from './check.ts'
import { checkMayDelete, consequenceOf, planDeletions } from './deletion-plan.ts'
import { existingTarget } from './existing-target.ts'
import { type Comparison, compareTarget } from './extra-entries.ts'
import { type Obstacles, obstacles } from './obstacles.ts'
import { type WriteHooks, warnOfExtraEntries, writeExactly } from './overwrite.ts'
import { type SleeperWait, sleeperWait } from './sleeper-wait.ts'
import { createSleepers, type Sleepers } from './sleepers.ts'
import { resolveSource } from './source.ts'
import { unreadableParts } from './unreadable-parts.ts'

/** Without a target, the content goes into the current folder. `wait` is absent for `cairn get`. */
export type DownloadOptions = Omit<RestoreOptions, 'target'> & {
  target?: string | undefined
  /** Asks the user whether to carry out a plan that is in doubt, and rejects unless they agree. */
  confirm?(consequence: string): Promise<void>
}

interface Job {
  client: Client
  /** The name or CID with its path. */
  what: string
  options: DownloadOptions
  sleepers: Sleepers
  /** Set with `--wait`. */
  waiting: SleeperWait | undefined
}

type Top = Awaited<ReturnType<typeof readTop>>

export async function download(
  context: Context,
  text: string,
  options: DownloadOptions
): Promise<RestoreResult> {
  const { signal } = context
  const startedMs = performance.now()
  const { client, what, name: called } = await resolveSource(context, text)
  const sleepers = createSleepers()
  const waiting = options.wait
    ? sleeperWait(context, sleepers, (cid) => client.getBlock(cid, { signal }))
    : undefined
  const until = waiting?.until ?? ((task) => task())
  const job = { client, what, options, sleepers, waiting }
  const retaining = waiting === undefined ? client : withRetainedNodes(client)
  const top = await until(() => readTop(context, { ...job, client: retaining })).catch((error: unknown) => {
    throw options.wait === false ? withWaitHint(error) : error
  })
  const target = await targetOf(options.target, called ?? top.name, top.type)
  const failed = obstacles(context.reporter)
  const write = (hooks: WriteHooks) => until(() => writeAll(context, job, top, { target, hooks }))
  // The folders that a plan compares may be on machines that are never online together.
  const planning = { ...job, client: retaining }
  const comparison = await until(() => comparisonOf(context, planning, top, target))
  let written: Written
  if (comparison !== undefined && options.delete === true) {
    const plan = await until(() => confirmedPlan(context, comparison, options, failed))
    written = await writeExactly(context, { comparison, plan }, write, failed)
  } else {
    const beforeReplace = async (path: string) => await comparison?.replacedRules.record(path)
    written = await write({ onUnwritable: (_, error) => failed.add(error), beforeReplace })
    if (comparison !== undefined) await warnOfExtraEntries(context, comparison)
  }
  failed.check(target, written.files)
  const elapsedMs = performance.now() - startedMs
  const checked = options.check ? await checkFiles(context, client, { what, target }) : undefined
  return { cid: top.cid, path: target, ...written, ...checked, tookMs: Math.round(elapsedMs) }
}

function withWaitHint(error: unknown): unknown {
  if (!CairnError.is(error) || sleepingBlockOf(error) === undefined) return error
  const hint = 'switch on one of those machines, and run the command again, or add --wait'
  return new CairnError(error.code, error.message, { hint, cause: error })
}

/** Reads the top file or folder, without which nothing can be written. */
async function readTop({ signal }: Context, { client, what, options }: Job) {
  const found = await find(what, client, signal)
  const { cid } = found
  if (options.check === true && folderOf(cid)?.past !== undefined) {
    throw new CairnError('BAD_REQUEST', '--check cannot be used with an earlier state of a bucket', {
      hint: 'omit it: every block is verified anyway'
    })
  }
  const getTop = withRoot(cid, blocksOf(client, signal, what))
  const { dagSize, type } = await stat(cid, getTop)
  return { ...found, getTop, dagSize, type }
}

/** Set if a restore overwrites an existing folder with a backup. @throws CairnError BAD_REQUEST */
async function comparisonOf(context: Context, { client, what, options }: Job, top: Top, target: string) {
  const isRestore = options.wait !== undefined
  if (!isRestore || top.type !== 'directory' || !(options.force || options.delete)) return undefined
  const getBlock = blocksOf(client, context.signal, what)
  const coverage = await coverageOf(context, what, top, getBlock)
  if (options.delete === true) checkMayDelete(coverage)
  return coverage && (await compareTarget(context, { cid: top.cid, getBlock, target, coverage }))
}

/** @throws CairnError BAD_REQUEST if the plan is in doubt, and is not confirmed */
async function confirmedPlan(
  context: Context,
  comparison: Comparison,
  { yes, confirm }: DownloadOptions,
  failed: Obstacles
) {
  const plan = await planDeletions(context, comparison, (_, error) => failed.add(error, 'not deleted'))
  if (plan.doubt === undefined || yes === true) return plan
  if (confirm === undefined) {
    throw new CairnError('BAD_REQUEST', `nothing was restored or deleted: ${plan.doubt}`, {
      hint: 'check the target; to delete there all the same, set the option yes'
    })
  }
  await confirm(consequenceOf(plan))
  return plan
}

/** Writes all that can be read, and then fails if anything could not. */
async function writeAll(
  context: Context,
  job: Job,
  top: Top,
  { target, hooks }: { target: string; hooks: WriteHooks }
): Promise<Written> {
  const { reporter, signal } = context
  const { client, what, options, sleepers, waiting } = job
  const { cid, type, getTop } = top
  const overwrite = options.force === true || options.delete === true
  const getBelow = blocksOf(client, signal, what)
  // A file reports only its first error, but its other blocks may be on other machines.
  const getBlock: GetBlock = (of) =>
    (of.equals(cid) ? getTop : getBelow)(of).catch((error: unknown) => {
      sleepers.add(error)
      throw error
    })
  const metadata = metadataRestore(target, options)
  const unreadable = unreadableParts(
    reporter,
    sleepers,
    `run the command again${options.wait === false ? ', or add --wait' : ''}`
  )
  const showProgress = progressOf(context, top.dagSize)
  const existing = await existingTarget(
    target,
    type === 'symlink' || (type === 'file' && overwrite),
    reporter
  )
  const written = await writeTree(cid, getBlock, target, {
    ...metadata.options,
    ...existing,
    ...hooks,
    ...(waiting && { retry: (errors) => waiting.round(errors, errors.length) }),
    overwrite,
    atOnce: true,
    done: client.content.release,
    onProgress(progress) {
      metadata.record(progress)
      showProgress(progress)
    },
    onUnreadable: unreadable.add
  }).catch((error: unknown) => {
    throw sleepingBlockOf(error) === undefined ? error : unreadable.ofSingleFile(target, error)
  })
  const isResumed = existing.targetAttributes !== undefined
  await metadata.finish(reporter).finally(() => unreadable.check({ target, files: written.files, isResumed }))
  return written
}

/**
 * Resolves the target path. As with `cp`, a file goes into an existing directory; a directory becomes the
 * target itself. A link to a folder is followed only if the user named it.
 * @throws CairnError NOT_FOUND if the parent folder does not exist
 */
export async function targetOf(output: string | undefined, name: string, type: string): Promise<string> {
  if (output === undefined) return resolve(name)
  const isInto = type !== 'directory' && (/\/$/.test(output) || (await isDirectoryAt(output)))
  const target = isInto ? resolve(output, name) : resolve(output)
  if (!isInto && (await isDirectoryAt(target)) && (await lstat(target)).isSymbolicLink())
    return realpath(target)
  const folder = dirname(target)
  if (await isDirectoryAt(folder)) return target
  throw new CairnError('NOT_FOUND', `there is no folder ${folder} to write to`, {
    hint: `create it first: mkdir -p ${quoted(folder)}`
  })
}

export function progressOf({ reporter }: Context, total: number): (progress: WriteProgress) => void {
  const speed = rateWindow()
  let done = 0
  let resumed = 0
  return ({ bytes, kept }) => {
    done += bytes
    resumed += kept
    speed.add(done - resumed, performance.now())
    reporter.emit({
      type: 'downloading',
      doneBytes: done,
      resumedBytes: resumed,
      totalBytes: total,
      bytesPerSecond: speed.perSecond()
    })
  }
}
