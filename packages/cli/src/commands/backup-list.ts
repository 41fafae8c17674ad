/** `cairn backup ls|versions|diff|rm`: list backups, states, file versions or changes; remove a backup. */
import { dirname } from 'node:path'
import { stat } from '@cairn/blocks'
import { putFacts, type Ref, splitOwner } from '@cairn/client'
import { backupReportOf, CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { isOverdue, pathsOf, readRecord, readRecords, removeRecord } from '../local/backup-schedule.ts'
import { settingsText } from '../local/backup-settings.ts'
import { isInFuture, shrunkFrom } from '../local/retention.ts'
import { hiddenText, incompleteText, scheduleText, shrunkText } from '../output/backups.ts'
import { EXIT } from '../output/failure.ts'
import { duration, plural, quoted, safe, size } from '../output/format.ts'
import { GC_DELAY_NOTICE } from '../output/refs.ts'
import { readSecret } from '../session/secret.ts'
import type { Session } from '../session/session.ts'
import { backupRef, isIncomplete, readBackupRecord, skippedOf } from '../trees/backup-record.ts'
import {
  allBackups,
  type BackupState,
  backupToRemove,
  latestState,
  parseNameAtState,
  readableAs,
  removeState,
  statesToRead,
  withFileBytes
} from '../trees/backup-states.ts'
import { blocksOf, find } from '../trees/dag.ts'
import { leaseStatus, lostRootTest } from '../trees/losses.ts'
import { rivalBackup, rivalError, rivalText } from '../trees/rival-backups.ts'
import { commonParent } from '../trees/sources.ts'
import { timeSpellingError } from '../trees/time-suffix.ts'
import { diffTrees, printChanges } from '../trees/tree-diff.ts'
import { gapText, misdatedText, plainStatesText } from './backup-prune.ts'
import { warnOfExposedKeys } from './exposed-keys.ts'
import { trashedText } from './rm-locked.ts'

const ago = (ms: number): string => `${duration(Math.max(0, Date.now() - ms))} ago`

const resultOf = ({ lost, incomplete }: { lost: boolean; incomplete: boolean }) =>
  lost ? 'DATA LOST' : incomplete ? 'INCOMPLETE' : undefined

const lostText = (name: string): string =>
  `${safe(name)} has lost data. Run the backup again, which heals the states whose files you still have. ` +
  'Then list the states again, and remove those that are still marked with cairn rm STATE'

/** The check that follows an expired lease may take longer than a listing waits, so its state is shown. */
async function lostStateTest({ out, signal, ...session }: Session) {
  const client = await session.client()
  const status = await leaseStatus(client)
  if (status?.verdict === 'at-risk') out.warn(`data may be missing: ${safe(status.reason)}`)
  return await lostRootTest(client, signal, status)
}

/** The settings of a backup, and what its last run left out or warned of. */
async function detailsOf(home: string, name: string, states: readonly BackupState[], ref: Ref | undefined) {
  const nowMs = Date.now()
  const record = await readBackupRecord(ref?.metadata, await readSecret(home))
  const damaged: string[] = []
  const pending = (await readRecord(home, 'pending', name, (text) => damaged.push(text)))?.run
  const skipped = pending?.skipped ?? (ref && skippedOf(ref, record))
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

function printDetails({ out }: Session, name: string, details: Awaited<ReturnType<typeof detailsOf>>): void {
  const { warnings, skipped } = details
  for (const warning of warnings) out.warn(warning)
  if (skipped !== undefined && skipped.hidden.count > 0) out.info(hiddenText(name, skipped.hidden))
}

export async function listBackups(session: Session): Promise<void> {
  const { home, out, signal } = session
  const client = await session.client()
  const refs = Map.groupBy(await client.refs.list({ signal }), ({ name }) => name)
  const stored = await allBackups(client, signal)
  const [schedules, runs] = [
    await readRecords(home, 'schedule', out.warn),
    await readRecords(home, 'runs', out.warn)
  ]
  const isLost = await lostStateTest(session)
  const backups = []
  for (const name of [...new Set([...stored.keys(), ...schedules.keys()])].sort()) {
    const states = await withFileBytes(session, stored.get(name) ?? [])
    const latest = latestState(states, Date.now()) ?? states[0]
    // A run that finds no change adds no state, but it renews the time of the name's last put.
    const current = refs.get(name)?.find(({ root }) => root?.equals(latest?.root))
    const lastSuccessMs = latest && Math.max(latest.createdMs, (current && putFacts(current)?.putMs) ?? 0)
    const schedule = schedules.get(name)
    const plan = schedule && {
      path: schedule.path,
      paths: pathsOf(schedule),
      everyMs: schedule.everyMs,
      at: schedule.at,
      overdue: isOverdue(schedule, runs.get(name), Date.now()),
      error: runs.get(name)?.error
    }
    const details = await detailsOf(home, name, states, current ?? refs.get(name)?.[0])
    const summary = { states: states.length, bytes: latest?.bytes, lastSuccessMs, latest: latest?.name }
    const lost = latest !== undefined && (await isLost(latest.root))
    if (lost) details.warnings.push(lostText(name))
    backups.push({ name, ...summary, schedule: plan, ...details, lost })
  }
  await out.list(
    backups,
    ['NAME', '>STATES', '>SIZE', '>LAST SUCCESS', 'SCHEDULE'],
    ({ schedule, ...one }) => [
      safe(one.name),
      `${one.states}`,
      one.bytes === undefined ? '-' : size(one.bytes),
      one.lastSuccessMs === undefined
        ? 'never'
        : [resultOf(one), ago(one.lastSuccessMs)].filter(Boolean).join(', '),
      schedule === undefined ? '-' : `${scheduleText(schedule)}${schedule.overdue ? ', OVERDUE' : ''}`
    ]
  )
  for (const { name, schedule, ...details } of backups) {
    if (schedule?.error !== undefined) out.warn(`${safe(name)}: ${safe(schedule.error)}`)
    printDetails(session, name, details)
  }
  if (backups.length === 0) out.info('No backups yet. Create one: cairn backup PATH --name NAME')
}

export async function listStates(session: Session, name: string): Promise<number> {
  const { home, out, signal } = session
  const client = await session.client()
  const [pins, ref] = await Promise.all([statesToRead(client, name, signal), backupRef(client, name, signal)])
  const states = await withFileBytes(session, pins)
  const isLost = await lostStateTest(session)
  const rows = []
  for (const state of states)
    rows.push({
      ...state,
      incomplete: isIncomplete(state.root, ref?.metadata),
      lost: await isLost(state.root)
    })
  const titles = ['STATE', '>SINCE', '>SIZE', ...(rows.some(resultOf) ? ['RESULT'] : [])]
  await out.list(rows, titles, (state) => {
    const cells = [safe(state.name), ago(state.createdMs), size(state.bytes), resultOf(state) ?? '-']
    return cells.slice(0, titles.length)
  })
  const latest = latestState(states, Date.now()) ?? states[0]
  if (latest === undefined) {
    out.info(`there is no backup of ${safe(name)}: cairn backup PATH --name ${quoted(name)}`)
    return EXIT.notFound
  }
  const details = await detailsOf(home, name, states, ref)
  if (rows.some(({ lost }) => lost)) details.warnings.push(lostText(name))
  printDetails(session, name, details)
  const { sources = [] } = await readBackupRecord(ref?.metadata, await readSecret(home))
  // Old releases recorded no single path, and then the likely one is the folder above the data directory.
  await warnOfExposedKeys(session, states, {
    root: sources.length > 0 ? commonParent(sources) : dirname(home)
  })
  if (settingsText(details.settings) !== '') out.info(`Settings: ${settingsText(details.settings)}`)
  const intact = rows.filter(({ lost }) => !lost)
  const example = latestState(intact, Date.now()) ?? latest
  out.info(`${plural(states.length, 'state')}. Restore a file: cairn get ${quoted(`${example.name}/FILE`)}`)
  return EXIT.ok
}

/** Lists each distinct version of a path once, with the newest state that contains it. */
export async function listVersions(session: Session, typed: string): Promise<void> {
  const { owner, name: where } = splitOwner(typed)
  const { out, signal } = session
  const client = await session.client()
  const backups = await allBackups(client, signal, owner)
  const [name] = [...backups.keys()]
    .filter((one) => where.startsWith(`${one}/`))
    .sort((a, b) => b.length - a.length)
  const versions = new Map<string, { path: string; size: number; states: number }>()
  for (const state of readableAs(owner, backups.get(name ?? '') ?? [])) {
    const path = state.name + where.slice(name?.length)
    const found = await find(`${state.root}${where.slice(name?.length)}`, client, signal).catch((error) => {
      if (!CairnError.is(error, 'NOT_FOUND')) throw error
    })
    if (found === undefined) continue
    const seen = versions.get(`${found.cid}`)
    if (seen !== undefined) seen.states++
    else {
      const { size = 0 } = await stat(found.cid, blocksOf(client, signal))
      versions.set(`${found.cid}`, { path, size, states: 1 })
    }
  }
  if (versions.size === 0) {
    throw new CairnError('NOT_FOUND', `no backup contains ${typed}`, {
      hint: 'give NAME/PATH; cairn backup ls lists the names'
    })
  }
  await out.list(versions.values(), ['VERSION', '>SIZE', '>STATES'], (one) => {
    return [safe(one.path), size(one.size), `${one.states}`]
  })
}

/** Compares a state with another or with the latest. A name alone compares its last two states. */
export async function diffStates(session: Session, first: string, second: string | undefined): Promise<void> {
  const { out, signal } = session
  const client = await session.client()
  const dated = parseNameAtState(first)
  const pair = second === undefined ? dated && [first, `${dated.name}@latest${dated.path}`] : [first, second]
  const [from = '', to = ''] = pair ?? (await lastTwoStates(session, first))
  const [before, after] = [await find(from, client, signal), await find(to, client, signal)]
  await printChanges(out, diffTrees(before.cid, after.cid, blocksOf(client, signal)))
}

async function lastTwoStates({ signal, ...session }: Session, name: string): Promise<string[]> {
  const states = await statesToRead(await session.client(), name, signal)
  const [latest, previous] = states.filter(({ atMs }) => !isInFuture(atMs, Date.now()))
  if (latest !== undefined && previous !== undefined) return [previous.name, latest.name]
  throw (
    timeSpellingError(name) ??
    new CairnError('NOT_FOUND', latest ? `${name} has only one state` : `there is no backup of ${name}`, {
      hint: latest ? 'to compare it with its folder, back up with --dry-run' : 'cairn backup ls'
    })
  )
}

export async function removeBackup(session: Session, name: string, command: Command): Promise<void> {
  const { out, signal } = session
  const client = await session.client()
  const { names, states: found, left } = await backupToRemove(session, name)
  if (found.length === 0) {
    throw new CairnError('NOT_FOUND', `there is no backup of ${name}`, {
      hint: 'list backups with cairn backup ls; remove other data with cairn rm NAME'
    })
  }
  const rival = await rivalBackup(session, name, found)
  if (rival !== undefined && names.length === 0)
    throw rivalError(rival, 'remove single states with cairn rm TITLE')
  const states = rival === undefined ? found : []
  const { owner } = (await client.node()).network
  const isTrashed =
    command.opts().permanent !== true && owner !== undefined && names.every((ref) => ref.owner === owner)
  const entry = isTrashed ? await client.trash.remove({ names, pins: states }, { signal }) : undefined
  for (const kind of ['schedule', 'runs', 'pending'] as const) await removeRecord(session.home, kind, name)
  if (entry === undefined) {
    // The states go last: as long as one is left, an interrupted removal can be repeated.
    if (names.length > 0) await client.refs.rm(name, { signal })
    for (const [done, state] of states.entries()) {
      out.live.show(() => `${done} of ${plural(states.length, 'state')} removed`)
      await removeState(client, state)
    }
  }
  out.result({ name, states: states.length }, () => {
    return `no longer kept: ${safe(name)}, and ${plural(states.length, 'state')} of it`
  })
  if (rival !== undefined)
    out.warn(`no states were removed: ${rivalText(rival)}.\n  To remove a state: cairn rm TITLE`)
  if (left > 0) out.info(plainStatesText(name, left))
  out.info(entry === undefined ? GC_DELAY_NOTICE : trashedText(entry))
}
