/** Listings of backups, and of the states of one. */
import { dirname, join } from 'node:path'
import type { Ref } from '@cairn/client'
import { putFacts } from '@cairn/client/internal'
import { backupReportOf, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { Skipped } from '../api/results.ts'
import { commonParent } from '../files/sources.ts'
import { warnOfExposedKeys } from '../migrations/exposed-keys.ts'
import { isListedIncomplete } from '../migrations/undescribed.ts'
import { incompleteText, shrunkText } from '../policy/messages.ts'
import { applyRetention, isInFuture, isMisdated, shrunkFrom } from '../policy/retention.ts'
import { isOverdue, pathsOf, readRecord, readRecords } from '../policy/schedules.ts'
import type { StateDescription } from '../states/description.ts'
import { descriptionIfReadable } from '../states/descriptions.ts'
import { isLocked, removedLockedStates } from '../states/locks.ts'
import { leaseStatus, lostRootTest } from '../states/losses.ts'
import { ownLocks } from '../states/own-locks.ts'
import { backupOfPartial, partialOf, partialText } from '../states/partial.ts'
import { backupRef, readBackupRecord, recordOf } from '../states/record.ts'
import {
  allBackups,
  type BackupState,
  latestState,
  savedMsOf,
  statesToRead,
  withFileBytes
} from '../states/states.ts'
import { lastSurvivor } from '../states/survival.ts'
import { gapText, misdatedText } from './prune.ts'

/** The most unreadable entries that a listing names. */
const NAMED_MAX = 5
/** The states whose descriptions are read at once. An estimate: one client batch. */
const READS_AT_ONCE = 32

type BackupDetails = Awaited<ReturnType<typeof detailsOf>>

const lostText = (name: string): string =>
  `${safe(name)} has lost data. Run the backup again, which heals the states whose files you still have. ` +
  'Then list the states again, and remove those that are still marked with cairn rm STATE --permanent'

const unsafeText = (latest: BackupState, survivor: BackupState | undefined): string =>
  `${safe(latest.name)} is no success yet: some of its blocks are only on the machine that saved it.\n` +
  '  They are copied when other machines are online.' +
  (survivor === undefined ? '' : ` The last safe state is ${safe(survivor.name)}.`)

/** The check that follows an expired lease may take longer than a listing waits, so its state is shown. */
async function lostStateTest({ reporter, signal, ...context }: Context) {
  const client = await context.client()
  const status = await leaseStatus(client)
  if (status?.verdict === 'at-risk') reporter.warn(`data may be missing: ${safe(status.reason)}`)
  return await lostRootTest(client, signal, status)
}

/** What the latest state lacks. The name's report has only numbers, and may be an earlier run's. */
function skippedOf(description: StateDescription | undefined, ref: Ref | undefined): Skipped | undefined {
  const report = ref && backupReportOf(ref)
  if (description === undefined && report === undefined) return undefined
  const { count, paths } = description?.unread ?? { count: report?.unread ?? 0, paths: [] }
  return {
    unread: { count, paths: paths.slice(0, NAMED_MAX) },
    hidden: { count: report?.hidden ?? 0, paths: [] }
  }
}

/** The settings of a backup, and what its last run left out or warned of. */
async function detailsOf(
  context: Context,
  name: string,
  states: readonly BackupState[],
  ref: Ref | undefined
) {
  const nowMs = Date.now()
  const record = await readBackupRecord(ref?.metadata, await context.secret())
  const damaged: string[] = []
  const pending = (await readRecord(context.home, 'pending', name, (text) => damaged.push(text)))?.run
  const latest = latestState(states, nowMs)
  const skipped = skippedOf(latest && (await descriptionIfReadable(context, name, latest.root)), ref)
  const dated = states.filter(({ atMs }) => !isInFuture(atMs, nowMs))
  const larger =
    (pending ?? (ref && backupReportOf(ref)))?.allowShrink === true ? undefined : shrunkFrom(dated)
  const incomplete = skipped !== undefined && skipped.unread.count > 0
  const warnings = [
    ...damaged,
    record.settings.gapMs === undefined ? undefined : gapText(name, record.settings.gapMs),
    incomplete ? incompleteText(name, skipped.unread) : undefined,
    larger && `${safe(name)}: ${shrunkText(dated[0]?.bytes ?? 0, larger)}`,
    misdatedText(name, states, nowMs)
  ].filter((warning) => warning !== undefined)
  const { scheduleMs: _, gapMs: __, ...settings } = record.settings
  return { settings, incomplete, skipped, warnings }
}

/** The backups that have a state or a schedule, by name. */
export async function listBackups(context: Context) {
  const { home, reporter, signal } = context
  const client = await context.client()
  const refs = Map.groupBy(await client.refs.list({ signal }), ({ name }) => name)
  const stored = await allBackups(client, signal)
  const [schedules, runs] = [
    await readRecords(home, 'schedule', reporter.warn),
    await readRecords(home, 'runs', reporter.warn)
  ]
  const isLost = await lostStateTest(context)
  const backups = []
  const partials = new Set([...refs.values()].flat().flatMap((ref) => backupOfPartial(ref) ?? []))
  for (const name of [...new Set([...stored.keys(), ...schedules.keys(), ...partials])].sort()) {
    const states = await withFileBytes(context, stored.get(name) ?? [])
    const latest = latestState(states, Date.now()) ?? states[0]
    // A run that finds no change adds no state, but it renews the time of the name's last put.
    const current = refs.get(name)?.find(({ root }) => root?.equals(latest?.root))
    const dated = latest === undefined ? [] : states.slice(states.indexOf(latest))
    const survivor = await lastSurvivor(client, { states: dated, ref: current }, signal)
    const renewedMs =
      survivor === latest && current ? (backupReportOf(current)?.atMs ?? putFacts(current)?.putMs) : 0
    const lastSuccessMs = survivor && Math.max(savedMsOf(survivor), renewedMs ?? 0)
    const schedule = schedules.get(name)
    const plan = schedule && {
      path: schedule.path,
      paths: pathsOf(schedule),
      everyMs: schedule.everyMs,
      at: schedule.at,
      ...(schedule.isPaused === true && { paused: true }),
      overdue: isOverdue(schedule, runs.get(name), Date.now()),
      error: runs.get(name)?.error,
      sampleError: runs.get(name)?.sampleError
    }
    const details = await detailsOf(context, name, states, current ?? refs.get(name)?.[0])
    const summary = { states: states.length, bytes: latest?.bytes, lastSuccessMs, latest: latest?.name }
    const lost = latest !== undefined && (await isLost(latest.root))
    if (lost) details.warnings.push(lostText(name))
    else if (latest !== undefined && survivor !== latest) details.warnings.push(unsafeText(latest, survivor))
    const hasPartial = partials.has(name)
    if (hasPartial) details.warnings.push(partialText(name))
    backups.push({ name, ...summary, schedule: plan, ...details, lost, hasPartial })
  }
  return backups
}

/** The backups that have a state, as the cards of the web UI describe them. Paths are absolute. */
export async function listStored(context: Context) {
  const backups = []
  for (const [name, states] of await allBackups(await context.client(), context.signal)) {
    const { ref, settings, sources = [], interval } = await recordOf(context, name)
    const latest = latestState(states, Date.now())
    const description = latest && (await descriptionIfReadable(context, name, latest.root))
    const { count = 0, paths = [] } = skippedOf(description, ref)?.unread ?? {}
    const onDisk = (path: string): string => join(description?.folder ?? '', path)
    const mounts = new Set(description?.mounts.map(({ path }) => path))
    const absentDisks = description?.unread.paths.filter((path) => mounts.has(path)) ?? []
    const { retention, timeZone, gapMs } = settings
    const mayHold = retention !== undefined && (ref && backupReportOf(ref))?.allowShrink !== true
    const [sized] = await withFileBytes(context, latest === undefined ? states.slice(0, 1) : [latest])
    backups.push({
      name,
      states: states.map(({ name: title, atMs }) => ({ title, atMs })),
      root: sized?.root.toString(),
      bytes: sized?.bytes ?? 0,
      paths: sources,
      timing: interval,
      unread: { count, paths: paths.map(onDisk) },
      absentDisks: absentDisks.slice(0, NAMED_MAX).map(onDisk),
      heldStates: mayHold ? applyRetention(states, { ...retention, timeZone }).held.length : 0,
      hasDoubtfulDates: gapMs !== undefined || states.some(({ atMs }) => isMisdated(atMs, Date.now()))
    })
  }
  return backups.sort((a, b) => a.name.localeCompare(b.name))
}

export interface ListedState extends BackupState {
  incomplete: boolean
  lost: boolean
}

/** A backup without a state has no details. */
type StateListing =
  | { states: ListedState[]; details: BackupDetails; folder: string; isBegun?: undefined }
  | { states: ListedState[]; details?: undefined; folder?: undefined; isBegun: boolean }

/** The states of a backup, newest first. */
export async function listStates(context: Context, name: string): Promise<StateListing> {
  const { home, signal } = context
  const client = await context.client()
  const [pins, ref] = await Promise.all([statesToRead(client, name, signal), backupRef(client, name, signal)])
  const sized = await withFileBytes(context, pins)
  const isLost = await lostStateTest(context)
  const states: ListedState[] = []
  const withFlags = async (state: BackupState) => {
    const { count = 0 } = (await descriptionIfReadable(context, name, state.root))?.unread ?? {}
    const incomplete = count > 0 || isListedIncomplete(state.root, ref?.metadata)
    return { ...state, incomplete, lost: await isLost(state.root) }
  }
  for (let at = 0; at < sized.length; at += READS_AT_ONCE)
    states.push(...(await Promise.all(sized.slice(at, at + READS_AT_ONCE).map(withFlags))))
  const hasPartial = (await partialOf(client, name, signal)) !== undefined
  if (hasPartial) context.reporter.warn(partialText(name))
  if (states.length === 0)
    return {
      states,
      isBegun: hasPartial || (await readRecord(home, 'schedule', name, () => {})) !== undefined
    }
  const details = await detailsOf(context, name, states, ref)
  if (states.some(({ lost }) => lost)) details.warnings.push(lostText(name))
  const { sources = [] } = await readBackupRecord(ref?.metadata, await context.secret())
  // Old Cairn versions recorded no single path, and then the likely one is the folder above the data
  // directory.
  return { states, details, folder: sources.length > 0 ? commonParent(sources) : dirname(home) }
}

/** Like `listStates`, with the removed states that a lock still retains among its rows. */
export async function listAllStates(context: Context, name: string) {
  const { states, details, folder, isBegun } = await listStates(context, name)
  const removed = (await removedLockedStates(await context.client(), context.signal)).get(name) ?? []
  // The original of a rewritten state is not listed beside it.
  const unlisted = removed.filter((state) => !states.some((other) => other.name === state.name))
  const sized = await withFileBytes(context, unlisted)
  const removedRows = sized.map((state) => ({ ...state, incomplete: false, lost: false, removed: true }))
  const rows = [...states, ...removedRows].sort((a, b) => b.atMs - a.atMs)
  if (details === undefined) return { rows, isBegun }
  return { rows, details, review: () => reviewStates(context, states, folder) }
}

/** The checks that a table of states need not wait for. `example` is the best state to restore. */
async function reviewStates(context: Context, states: readonly ListedState[], folder: string) {
  await warnOfExposedKeys(context, states, { root: folder })
  const locks = await ownLocks(await context.client(), context.signal)
  const intact = states.filter(({ lost }) => !lost)
  const example = latestState(intact, Date.now()) ?? latestState(states, Date.now()) ?? states[0]
  return { locked: states.filter((state) => isLocked(state, locks)), example: example as ListedState }
}
