/** The plan of one backup run: its paths, and the settings that result from flags, schedule and record. */
import { existsSync } from 'node:fs'
import { walkPath } from '@cairn/blocks/fs'
import type { Ref } from '@cairn/client'
import { backupReportOf, CairnError, omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { readRecord } from '../local/backup-schedule.ts'
import {
  type BackupSettings,
  type SettingFlags,
  settingsOf,
  settingsOfArgs
} from '../local/backup-settings.ts'
import { implausibleGapMs } from '../local/retention.ts'
import { safe } from '../output/format.ts'
import { readSecret } from '../session/secret.ts'
import type { GlobalOptions, Session } from '../session/session.ts'
import { type BackupRecord, backupRef, isIncomplete, readBackupRecord } from '../trees/backup-record.ts'
import { type BackupState, latestState, statesOf } from '../trees/backup-states.ts'
import { blocksOf } from '../trees/dag.ts'
import { selectFiles } from '../trees/file-selection.ts'
import { type LastVersions, lastVersions } from '../trees/last-versions.ts'
import { systemMounts } from '../trees/mount-tables.ts'
import { checkNotOwn } from '../trees/own-directories.ts'
import { absolutePaths, hasEncryptedStates, isNameTaken, nameTakenError } from '../trees/plain-backup-name.ts'
import { rivalBackup, rivalError } from '../trees/rival-backups.ts'
import { commonParent, includesPath, type Sources, sourcesOf } from '../trees/sources.ts'
import type { PutFlags } from './put.ts'

/** States kept when no retention option was ever given: a month of daily backups. */
export const RETAINED_DEFAULT = 30

export interface BackupFlags extends SettingFlags {
  name: string
  encrypt?: boolean
  replicas?: number
  allowShrink?: boolean
  /** False after `--no-cache`. */
  cache?: boolean
  dryRun?: boolean
  /** The signing key, from the global option. */
  key?: string
}

/** One run, before it stores anything. */
export interface Plan {
  sources: Sources
  flags: BackupFlags
  /** The name as it was at the start. */
  ref: Ref | undefined
  record: BackupRecord
  /** The settings in effect, and those of them that this run changes. */
  settings: BackupSettings
  changes: BackupSettings
  put: PutFlags
}

export function flagsOf(command: Command): BackupFlags & { every?: number; at?: number } {
  const key = command.optsWithGlobals<GlobalOptions>().key ?? process.env.CAIRN_KEY
  // Commander sets `cache` by default, but there is no `--cache` that a schedule could repeat.
  const { cache, ...flags } = command.opts<BackupFlags>()
  return { ...flags, ...(cache === false ? { cache } : {}), ...(key ? { key } : {}) }
}

/** Flags come first, then the options of a schedule that has not run yet, then the remembered settings. */
export async function planRun(session: Session, paths: readonly string[], flags: BackupFlags): Promise<Plan> {
  const { home, out, signal } = session
  const { name, cache } = flags
  const sources = sourcesOf(paths)
  await checkNotOwn(sources, home)
  const ref = await backupRef(await session.client(), name, signal)
  // A backup stays encrypted after the removal of its name.
  const isContinued = ref === undefined && flags.encrypt === undefined
  const encrypt = isContinued && (await hasEncryptedStates(session, name)) ? true : flags.encrypt
  const intended = { name, ref, paths: absolutePaths(sources), encrypt: encrypt ?? session.settings.encrypt }
  if (await isNameTaken(session, intended)) throw nameTakenError(name)
  if (ref === undefined) await checkNoRival(session, name)
  const replicas = flags.replicas ?? session.settings.replicas ?? (await replicasOf(session, ref))
  const record = await readBackupRecord(ref?.metadata, await readSecret(home))
  const { settings: remembered, isUnreadable } = record
  const omitted = record.sources?.filter((path) => !includesPath(sources, path)) ?? []
  // The only path is elsewhere now, as on a replacement machine.
  const hasMoved = record.sources?.length === 1 && !omitted.some(existsSync)
  if (omitted.length > 0 && !hasMoved) {
    out.warn(
      `the previous run of ${safe(name)} also had ${safe(omitted.join(', '))}, which this one leaves out.\n` +
        '  A state has only the paths of its own run. If you forgot one, run the backup again with all paths.'
    )
  }
  if (isUnreadable === true) {
    out.warn(`the settings of ${safe(name)} need another encryption key or a newer version, and are not used`)
  }
  const schedule = await readRecord(home, 'schedule', name)
  const isNew = schedule !== undefined && schedule.createdMs !== remembered.scheduleMs
  const scheduled = isNew && { ...settingsOfArgs(schedule.args), scheduleMs: schedule.createdMs }
  const previous = (ref && backupReportOf(ref)) ?? (await statesOf(await session.client(), name, signal))[0]
  const gapMs = previous && implausibleGapMs(previous.atMs, Date.now())
  const changes = { ...scheduled, ...settingsOf(flags), ...omitUndefined({ gapMs }) }
  const settings = { ...remembered, ...changes }
  const { retention, scheduleMs, timeZone, gapMs: _, ...selection } = settings
  const put = {
    preserve: true,
    chunker: 'cdc',
    ...selection,
    ...omitUndefined({ encrypt, replicas, cache }),
    ack: 'all',
    isBackup: true
  } as const
  return { sources, flags, ref, record, settings, changes, put }
}

/** @throws CairnError BAD_REQUEST if a new backup would share its states with that of another key */
async function checkNoRival(session: Session, name: string): Promise<void> {
  const rival = await rivalBackup(session, name, await statesOf(await session.client(), name, session.signal))
  if (rival !== undefined) throw rivalError(rival, 'choose another --name')
}

/** The record of the last run, if it was saved without a quorum and the name has no later state. */
async function unpublishedRun({ home }: Session, { flags, ref }: Plan) {
  const pending = await readRecord(home, 'pending', flags.name, () => {})
  const publishedMs = (ref && backupReportOf(ref))?.atMs ?? 0
  return pending !== undefined && pending.savedMs > publishedMs ? pending : undefined
}

/** The state of that run, unless it was removed. */
export async function unpublishedState(session: Session, plan: Plan): Promise<BackupState | undefined> {
  const run = await unpublishedRun(session, plan)
  if (run === undefined) return undefined
  const states = await statesOf(await session.client(), plan.flags.name, session.signal)
  return states.find(({ name }) => name === run.title)
}

/** For one walk. The latest state has every last version, unless its run could not or did not store them. */
export async function lastVersionsFor(session: Session, plan: Plan): Promise<LastVersions> {
  const { sources, flags, ref } = plan
  const client = await session.client()
  const unpublished = await unpublishedRun(session, plan)
  const { sources: paths = [], mounts, hasLastVersions = false } = unpublished?.run ?? plan.record
  const mayLackEntries = ({ name, root }: BackupState): boolean =>
    !hasLastVersions && (name === unpublished?.title || isIncomplete(root, ref?.metadata))
  const roots = async () => {
    const all = await statesOf(client, flags.name, session.signal)
    const latest = latestState(all, Date.now())
    const states = latest === undefined ? all : all.slice(all.indexOf(latest))
    const last = states.findIndex((state) => !mayLackEntries(state))
    return (last === -1 ? states : states.slice(0, last + 1)).map(({ root }) => root)
  }
  // If no path is as before, the folder itself has moved, as a snapshot does.
  const folder = paths.some((path) => includesPath(sources, path)) ? commonParent(paths) : sources.root
  const system = await systemMounts(sources, mounts !== undefined)
  const [recorded, absent] = flags.allowShrink === true ? [[], []] : [mounts ?? [], system.absent]
  const earlier = { roots, folder, mounts: recorded }
  return lastVersions({ ...sources, ...system, absent }, earlier, blocksOf(client, session.signal))
}

/** A backup has the network's replication factor, or a higher one that it was given. */
async function replicasOf(session: Session, ref: Ref | undefined): Promise<number | undefined> {
  if (ref?.root === undefined) return undefined
  return Math.max(ref.replicas, (await (await session.client()).node()).network.replicas)
}

/** More states than the default keeps were made with a retention that version 0.2.0 did not record. */
export async function defaultRetention(session: Session, plan: Plan): Promise<BackupSettings['retention']> {
  if (plan.settings.retention !== undefined) return undefined
  const states = await statesOf(await session.client(), plan.flags.name, session.signal)
  return states.length <= RETAINED_DEFAULT ? { last: RETAINED_DEFAULT } : undefined
}

/** A path without files is usually an unmounted drive. @throws CairnError NOT_FOUND */
export async function checkHasFiles({ home }: Session, { sources, put, flags }: Plan): Promise<void> {
  if (flags.allowShrink === true || sources.root === '-') return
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

async function hasFiles(path: string, put: PutFlags, home: string): Promise<boolean> {
  for await (const { type } of walkPath(path, selectFiles(put, { home }).how)) {
    if (type !== 'directory') return true
  }
  return false
}
