/**
 * Backup schedules on disk, and the rules for when one is due or overdue. Each file in `HOME/backups` has one
 * writer and is replaced atomically: a command writes `ID.schedule` and `ID.pending`, the node `ID.runs`.
 * The node also writes `ID.schedule` for a browser with local authority.
 * Times are wall-clock times, because they must survive reboots and include sleep.
 */
import { createHash } from 'node:crypto'
import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { ifExists, replaceFile } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import { isInFuture } from './retention.ts'
import { type BackupRun, type BackupSettings, settingsOfArgs } from './settings.ts'
import { fromLocalMs, isTimeZone, toLocalMs } from './time-zone.ts'

const VERSION = 1
const DAY_MS = 86_400_000
/** The delay before the first retry of a failed backup, ms. It doubles up to the maximum. */
const RETRY_MIN_MS = 30_000
const RETRY_MAX_MS = 10 * 60_000
/** The least time that a due backup gets to finish before it is overdue, ms. */
const GRACE_MIN_MS = 3_600_000
/** The interval between test restores, ms. */
const SAMPLE_EVERY_MS = 30 * DAY_MS

export interface TimeOfDay {
  minutes: number
  timeZone: string
}

export interface Schedule {
  name: string
  /** The first of `paths`. An old schedule has only this. */
  path: string
  /** With `--stdin-from-command` among the arguments: the command. */
  paths?: string[]
  /** A multiple of a day if there is a time of day. */
  everyMs: number
  at?: TimeOfDay | undefined
  /** The options of `cairn backup run`. Those that the backup remembers are applied once. */
  args: string[]
  createdMs: number
  /** Shell commands that run around each backup. They exist only in this file, and no route sets them. */
  before?: string | undefined
  after?: string | undefined
  /** A URL that is requested after each complete success. */
  ping?: string | undefined
  /** The node starts no run until the user resumes it. It still becomes overdue. */
  isPaused?: boolean | undefined
}

export interface Runs {
  name: string
  /** The start of the last saved backup, or the end of the last failed one. */
  attemptMs: number
  /** The start of the last backup whose state would survive the loss of this machine. */
  successMs?: number | undefined
  /** The start of a later backup, whose state was not yet on other machines. */
  unconfirmedMs?: number | undefined
  /** The last saved backup could not read some files. */
  isIncomplete?: boolean | undefined
  /** The time of the last conclusive test restore, and why it failed. */
  sampledMs?: number | undefined
  sampleError?: string | undefined
  /** Consecutive failures, and the message of the last. */
  failures: number
  error?: string | undefined
}

/** A state that was saved while its name had no quorum. The node updates the name when it can. */
export interface Pending {
  name: string
  title: string
  savedMs: number
  /** The signing key that owns the name, if it is not the node's. */
  key?: string | undefined
  /** The update of the backup's record. An old file has none. */
  run?: BackupRun
}

interface Records {
  schedule: Schedule
  runs: Runs
  pending: Pending
}

const folderOf = (home: string): string => join(home, 'backups')
const fileOf = (home: string, kind: keyof Records, name: string): string =>
  join(folderOf(home), `${createHash('sha256').update(name).digest('hex').slice(0, 32)}.${kind}`)

export async function writeRecord<K extends keyof Records>(
  home: string,
  kind: K,
  record: Records[K]
): Promise<void> {
  await mkdir(folderOf(home), { recursive: true, mode: 0o700 })
  await replaceFile(fileOf(home, kind, record.name), JSON.stringify({ v: VERSION, ...record }), {
    flush: true
  })
}

/** Returns false if there was no such record. */
export async function removeRecord(home: string, kind: keyof Records, name: string): Promise<boolean> {
  return (await ifExists(rm(fileOf(home, kind, name)).then(() => true))) === true
}

/** Receives a file that cannot be used, which then counts as absent. */
export type OnDamaged = (message: string, file: string) => void

/** All intact records of one kind, by backup name. @throws as `readRecord` does */
export async function readRecords<K extends keyof Records>(
  home: string,
  kind: K,
  onDamaged?: OnDamaged
): Promise<Map<string, Records[K]>> {
  const records = new Map<string, Records[K]>()
  for (const file of (await ifExists(readdir(folderOf(home)))) ?? []) {
    const record = file.endsWith(`.${kind}`) && (await readJson(join(folderOf(home), file), kind, onDamaged))
    if (record) records.set(record.name, record)
  }
  return records
}

/** A damaged schedule counts too. */
export async function hasSchedules(home: string): Promise<boolean> {
  return ((await ifExists(readdir(folderOf(home)))) ?? []).some((file) => file.endsWith('.schedule'))
}

/** Removes the schedules and outcomes that cannot be used. */
export async function removeDamagedRecords(home: string): Promise<void> {
  const files: string[] = []
  for (const kind of ['schedule', 'runs'] as const)
    await readRecords(home, kind, (_, file) => files.push(file))
  for (const file of files) await rm(join(folderOf(home), file), { force: true })
}

/** @throws CairnError BAD_CONFIG for a damaged file, unless there is `onDamaged` */
export function readRecord<K extends keyof Records>(
  home: string,
  kind: K,
  name: string,
  onDamaged?: OnDamaged
): Promise<Records[K] | undefined> {
  return readJson(fileOf(home, kind, name), kind, onDamaged)
}

const isText = (value: unknown): boolean => typeof value === 'string'

/** Each is false, or throws, for a record that lacks a field or has one of another type. */
const IS_VALID: { [K in keyof Records]: (record: Records[K]) => boolean } = {
  schedule: ({ name, path, paths = [], args, everyMs, createdMs, at, before = '', after = '', ping = '' }) =>
    [name, path, before, after, ping].every(isText) &&
    paths.every(isText) &&
    args.every(isText) &&
    [everyMs, createdMs].every(Number.isFinite) &&
    everyMs > 0 &&
    (at === undefined || (Number.isFinite(at.minutes) && isText(at.timeZone) && isTimeZone(at.timeZone))),
  runs: ({ name, attemptMs, failures, error = '', sampleError = '', ...times }) =>
    [name, error, sampleError].every(isText) &&
    [attemptMs, failures].every(Number.isFinite) &&
    [times.successMs, times.unconfirmedMs, times.sampledMs].every((ms = 0) => Number.isFinite(ms)),
  pending: ({ name, title, savedMs }) => [name, title].every(isText) && Number.isFinite(savedMs)
}

async function readJson<K extends keyof Records>(
  path: string,
  kind: K,
  onDamaged: OnDamaged | undefined
): Promise<Records[K] | undefined> {
  try {
    const text = await ifExists(readFile(path, 'utf8'))
    if (text === undefined) return undefined
    const { v, ...record } = JSON.parse(text)
    if (v !== VERSION || !IS_VALID[kind](record)) throw new TypeError('unknown version or invalid field')
    return record
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    const message = `${path} ${code ? `cannot be read (${code})` : 'is damaged or from a newer version'}`
    const hint = `remove the file, and ${kind === 'schedule' ? 'schedule' : 'run'} that backup again`
    if (onDamaged === undefined) throw new CairnError('BAD_CONFIG', message, { cause, hint })
    onDamaged(`${message}; ${hint}`, basename(path))
    return undefined
  }
}

/** The time until the next attempt, after this many consecutive failures. */
export function delayAfter(failures: number, everyMs: number): number {
  return failures === 0 ? everyMs : Math.min(everyMs, RETRY_MAX_MS, RETRY_MIN_MS * 2 ** (failures - 1))
}

/**
 * The time of the run that follows one at `afterMs`. With a time of day, the days count from the first such
 * time after the schedule's creation, so a late run shifts no other.
 */
export function nextRunMs({ everyMs, at, createdMs }: Schedule, afterMs: number): number {
  if (at === undefined) return afterMs + everyMs
  const { minutes, timeZone } = at
  /** The first of the local times `baseMs + n * stepMs` that comes after an instant. */
  const firstAfter = (instantMs: number, baseMs: number, stepMs: number): number => {
    let localMs = baseMs + stepMs * Math.floor((toLocalMs(instantMs, timeZone) - baseMs) / stepMs)
    while (fromLocalMs(localMs, timeZone) <= instantMs) localMs += stepMs
    return localMs
  }
  return fromLocalMs(firstAfter(afterMs, firstAfter(createdMs, minutes * 60_000, DAY_MS), everyMs), timeZone)
}

export function firstRunMs(schedule: Schedule): number {
  return schedule.at === undefined ? schedule.createdMs : nextRunMs(schedule, schedule.createdMs)
}

/** A new or changed schedule is due at its first run. Any is due if the clock was set back since it ran. */
export function isDue(schedule: Schedule, runs: Runs | undefined, nowMs: number): boolean {
  const { everyMs, createdMs } = schedule
  if (runs === undefined ? createdMs > nowMs : runs.attemptMs > nowMs) return true
  if (runs === undefined || (runs.attemptMs < createdMs && createdMs <= nowMs))
    return nowMs >= firstRunMs(schedule)
  const { attemptMs, failures } = runs
  return (
    nowMs >= (failures === 0 ? nextRunMs(schedule, attemptMs) : attemptMs + delayAfter(failures, everyMs))
  )
}

/** True once a backup is late by half its interval, or by an hour if that is longer. */
export function isOverdue(schedule: Schedule, runs: Runs | undefined, nowMs: number): boolean {
  const { successMs } = runs ?? {}
  const isFirst = successMs === undefined || isInFuture(successMs, nowMs)
  const dueMs = isFirst ? firstRunMs(schedule) : nextRunMs(schedule, successMs)
  return nowMs - dueMs > Math.max(GRACE_MIN_MS, schedule.everyMs / 2)
}

/** A test restore that has failed is repeated after each backup. */
export function isSampleDue(
  { createdMs }: Schedule,
  { sampledMs, sampleError }: Runs,
  nowMs: number
): boolean {
  return sampleError !== undefined || Math.abs(nowMs - (sampledMs ?? createdMs)) >= SAMPLE_EVERY_MS
}

export const pathsOf = ({ path, paths = [path] }: Schedule): string[] => paths

/** The settings of a schedule, unless a run has applied them to its backup. */
export function unappliedSettings(
  schedule: Schedule | undefined,
  remembered: BackupSettings
): BackupSettings {
  if (schedule === undefined || schedule.createdMs === remembered.scheduleMs) return {}
  return { ...settingsOfArgs(schedule.args), scheduleMs: schedule.createdMs }
}

export const savesCommand = ({ args }: Schedule): boolean => args.includes('--stdin-from-command')
