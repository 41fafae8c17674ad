/** The plan of one backup run: its paths, and the settings that result from options, schedule and record. */

import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import { ifExists } from '@cairn/blocks/node'
import type { Ref } from '@cairn/client'
import { backupReportOf, CairnError, isUnreadable, omitUndefined, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { BackupOptions } from '../api/options.ts'
import { withMovedFolders } from '../files/folder-exclusions.ts'
import { checkNotOwn } from '../files/own-directories.ts'
import { hasFiles } from '../files/source-checks.ts'
import { includesPath, type Sources, sourcesOf } from '../files/sources.ts'
import { implausibleGapMs } from '../policy/retention.ts'
import { readRecord, unappliedSettings } from '../policy/schedules.ts'
import type { BackupSettings, Interval } from '../policy/settings.ts'
import { sourcePathsOf } from '../states/description.ts'
import { partialOf } from '../states/partial.ts'
import { absolutePaths, hasEncryptedStates, isNameTaken, nameTakenError } from '../states/plain-name.ts'
import { type BackupRecord, backupRef, readBackupRecord } from '../states/record.ts'
import { rivalBackup, rivalError } from '../states/rivals.ts'
import { type BackupState, statesOf } from '../states/states.ts'
import type { UploadOptions } from '../upload/upload.ts'
import { type Predecessors, predecessorsOf } from './earlier-states.ts'
import { changesOf } from './options.ts'
import { impliedMetadata, rememberedSelection } from './selection.ts'

/** The retention when no rule was ever given: the last states, and fewer and fewer of them for a year. */
export const DEFAULT_RETENTION = { last: 30, daily: 30, weekly: 13, monthly: 12 } as const

export interface RunOptions extends BackupOptions {
  /** Stores again what `backup rewrite` has removed. An empty `exclude` is too easily given by habit. */
  liftsPurged?: boolean
}

/** One run, before it stores anything. */
export interface Plan {
  sources: Sources
  /** False for a single file or a stream. */
  isFolder: boolean
  options: BackupOptions
  /** The name as it was at the start. */
  ref: Ref | undefined
  /** The partial state of an earlier run. */
  partial: Ref | undefined
  predecessors: Predecessors
  record: BackupRecord
  /** The settings in effect, and those of them that this run changes. */
  settings: BackupSettings
  changes: BackupSettings
  put: UploadOptions
  /** That of this machine's schedule, if there is one. */
  interval: Interval | undefined
}

/** The options come first, then those of a schedule that has not run yet, then the remembered settings. */
export async function planRun(
  context: Context,
  paths: readonly string[],
  options: RunOptions
): Promise<Plan> {
  const { home, reporter, signal } = context
  const { name, cache } = options
  const requested = changesOf(options)
  if (paths.length === 0) throw new CairnError('BAD_REQUEST', 'a backup needs at least one path')
  const sources = sourcesOf(paths)
  await checkNotOwn(sources, home)
  const client = await context.client()
  const [ref, partial] = await Promise.all([backupRef(client, name, signal), partialOf(client, name, signal)])
  // A backup stays encrypted after the removal of its name.
  const isContinued = ref === undefined && options.encrypt === undefined
  const wasEncrypted = async () =>
    partial?.hiddenAs !== undefined || (await hasEncryptedStates(context, name))
  const encrypt = isContinued && (await wasEncrypted()) ? true : options.encrypt
  const intended = { name, ref, paths: absolutePaths(sources), encrypt: encrypt ?? context.defaults.encrypt }
  if (await isNameTaken(context, intended)) throw nameTakenError(name)
  if (ref === undefined) await checkNoRival(context, name)
  const replicas = options.replicas ?? context.defaults.replicas ?? (await replicasOf(context, ref))
  const record = await readBackupRecord(ref?.metadata, await context.secret())
  const { settings: remembered } = record
  const omitted = record.sources?.filter((path) => !includesPath(sources, path)) ?? []
  // The only path is elsewhere now, as on a replacement machine.
  const hasMoved = record.sources?.length === 1 && !omitted.some(existsSync)
  if (omitted.length > 0 && !hasMoved) {
    reporter.warn(
      `the previous run of ${safe(name)} also had ${safe(omitted.join(', '))}, which this one leaves out.\n` +
        '  A state has only the paths of its own run. If you forgot one, run the backup again with all paths.'
    )
  }
  if (record.isUnreadable === true) {
    reporter.warn(
      `the settings of ${safe(name)} need another encryption key or a newer version, and are not used`
    )
  }
  const schedule = await readRecord(home, 'schedule', name)
  const states = await statesOf(client, name, signal)
  const lastRun = (ref && backupReportOf(ref)) ?? states[0]
  const gapMs = lastRun && implausibleGapMs(lastRun.atMs, Date.now())
  const isFolder = sources.root !== '-' && (await ifExists(stat(sources.root)))?.isFile() !== true
  const predecessors = isFolder ? await predecessorsOf(context, name, { states, partial }) : NO_PREDECESSORS
  const described = predecessors.all.filter(({ description }) => description !== undefined)
  const previous = described.find(({ state }) => state !== undefined) ?? described[0]
  const changes: BackupSettings = {
    ...(await unpublishedRun(context, { options, ref }))?.run?.changes,
    ...rememberedSelection({ ref, recorded: remembered, previous }, sources),
    ...unappliedSettings(schedule, remembered),
    ...requested,
    ...(options.liftsPurged === true && { purged: [] }),
    ...omitUndefined({ gapMs })
  }
  const { exclude = [] } = { ...remembered, ...changes }
  const earlierPaths = record.sources ?? (previous?.description && sourcePathsOf(previous.description))
  const moved = withMovedFolders(exclude, earlierPaths ?? [], absolutePaths(sources) ?? [])
  if (requested.exclude === undefined && !isDeepStrictEqual(moved, exclude)) changes.exclude = moved
  const isUndecided = isFolder && (changes.hidden ?? remembered.hidden) === undefined
  if (isUndecided && (await mayGainHiddenFiles(context, states, encrypt))) changes.hidden = true
  const settings = { ...remembered, ...changes }
  const { retention, scheduleMs, timeZone, gapMs: _, ...selection } = settings
  const put = {
    preserve: true,
    chunker: 'cdc',
    ...selection,
    impliedMetadata: impliedMetadata(settings),
    ...omitUndefined({ encrypt, replicas, cache }),
    ack: 'all',
    isBackup: true
  } as const
  const interval = schedule && { everyMs: schedule.everyMs, at: schedule.at }
  return { sources, isFolder, options, ref, partial, predecessors, record, settings, changes, put, interval }
}

/** A single file or a stream has no entries that could be missing. */
const NO_PREDECESSORS: Predecessors = { all: [], failure: undefined }

/** An unencrypted backup that has left out hidden files must not disclose `.ssh` after an upgrade. */
export async function mayGainHiddenFiles(
  context: Context,
  [latest]: readonly BackupState[],
  encrypt: boolean | undefined
): Promise<boolean> {
  return latest === undefined || (encrypt ?? (await isKnownEncrypted(context, latest)))
}

/** False also if the state's root is only on sleeping machines, which must not prevent a new backup. */
export async function isKnownEncrypted(context: Context, { hiddenAs, root }: BackupState): Promise<boolean> {
  if (hiddenAs !== undefined) return true
  try {
    return await (await context.client()).content.isEncrypted(root, { signal: context.signal })
  } catch (error) {
    if (!isUnreadable(error)) throw error
    return false
  }
}

/** @throws CairnError BAD_REQUEST if a new backup would share its states with that of another key */
async function checkNoRival(context: Context, name: string): Promise<void> {
  const rival = await rivalBackup(context, name, await statesOf(await context.client(), name, context.signal))
  if (rival !== undefined) throw rivalError(rival, 'choose another --name')
}

/** The record of the last run, if it was saved without a quorum and the name has no later state. */
async function unpublishedRun({ home }: Context, { options, ref }: Pick<Plan, 'options' | 'ref'>) {
  const pending = await readRecord(home, 'pending', options.name, () => {})
  const publishedMs = (ref && backupReportOf(ref))?.atMs ?? 0
  return pending !== undefined && pending.savedMs > publishedMs ? pending : undefined
}

/** The state of that run, unless it was removed. */
export async function unpublishedState(context: Context, plan: Plan): Promise<BackupState | undefined> {
  const run = await unpublishedRun(context, plan)
  if (run === undefined) return undefined
  const states = await statesOf(await context.client(), plan.options.name, context.signal)
  return states.find(({ name }) => name === run.title)
}

/** A backup has the network's replication factor, or a higher one that it was given. */
async function replicasOf(context: Context, ref: Ref | undefined): Promise<number | undefined> {
  if (ref?.root === undefined) return undefined
  return Math.max(ref.replicas, (await (await context.client()).node()).network.replicas)
}

/** More states than the default keeps were made with a retention that was not recorded. */
export async function defaultRetention(context: Context, plan: Plan): Promise<BackupSettings['retention']> {
  if (plan.settings.retention !== undefined) return undefined
  const states = await statesOf(await context.client(), plan.options.name, context.signal)
  return states.length <= DEFAULT_RETENTION.last ? DEFAULT_RETENTION : undefined
}

/** A path without files is usually an unmounted drive. @throws CairnError NOT_FOUND */
export async function checkHasFiles({ home }: Context, { sources, put, options }: Plan): Promise<void> {
  if (options.allowShrink === true || sources.root === '-') return
  for (const { onDisk } of sources.paths) {
    if (await hasFiles(onDisk, put, home)) continue
    throw new CairnError('NOT_FOUND', `${safe(onDisk)} contains no files`, {
      hint: 'check the exclusions and that the drive is mounted; for an empty folder, add --allow-shrink'
    })
  }
}

/** Empty input usually comes from a program that has failed. @throws CairnError NOT_FOUND at its end */
export async function* nonEmpty(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  let isEmpty = true
  for await (const piece of input) {
    isEmpty &&= piece.length === 0
    yield piece
  }
  if (!isEmpty) return
  throw new CairnError('NOT_FOUND', 'the input is empty', {
    hint: 'check the program that writes it; to store empty input, add --allow-shrink'
  })
}
