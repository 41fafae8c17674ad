/** `cairn backup schedule|unschedule|publish`: the work that a node does for backups in the background. */

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { putFacts } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { firstRunMs, readRecord, removeRecord, writeRecord } from '../local/backup-schedule.ts'
import { type BackupSettings, settingsOf, settingsText } from '../local/backup-settings.ts'
import { isInFuture } from '../local/retention.ts'
import { machineTimeZone } from '../local/time-zone.ts'
import { scheduleText } from '../output/backups.ts'
import { duration, safe } from '../output/format.ts'
import { encryptionFor } from '../session/encryption-choice.ts'
import { hasNode, readRunning } from '../session/home.ts'
import { readSecret } from '../session/secret.ts'
import type { Session } from '../session/session.ts'
import { keyOf } from '../session/settings.ts'
import { backupRef, readBackupRecord, withBackupRecord } from '../trees/backup-record.ts'
import { latestState, statesOf } from '../trees/backup-states.ts'
import { selectFiles } from '../trees/file-selection.ts'
import { checkNotOwn } from '../trees/own-directories.ts'
import { isForeignPlainName, nameTakenError } from '../trees/plain-backup-name.ts'
import { type Sources, sourcesOf, walkSources } from '../trees/sources.ts'
import { confirmPhrase } from './backup-phrase.ts'
import { type BackupFlags, flagsOf } from './backup-plan.ts'

/** The most entries that a new schedule searches for hidden ones, so that it returns at once. */
const PREVIEW_ENTRIES_MAX = 10_000
const DAY_MS = 86_400_000

export async function schedule(session: Session, inputs: string[], command: Command): Promise<void> {
  const { home, out } = session
  const { every, at: minutes, ...flags } = flagsOf(command)
  const everyMs = intervalOf(every, minutes !== undefined)
  if (!(await hasNode(home))) {
    throw new CairnError('BAD_REQUEST', `a schedule needs a node, and ${home} has none`, {
      hint: "start one with cairn start, or give a node's data directory with --home"
    })
  }
  const paths = inputs.map((input) => resolve(input))
  const sources = sourcesOf(paths)
  for (const path of paths) await stat(path)
  await checkNotOwn(sources, home)
  // Create the key now, while the user can see the warning about its recovery phrase.
  const isRunning = (await readRunning(home)) !== undefined
  const encrypt = flags.encrypt ?? session.settings.encrypt
  const isKnown = isRunning || encrypt !== undefined
  if (isKnown && (await encryptionFor(session, { encrypt })).encrypt) await confirmPhrase(session)
  const { name } = flags
  const ref = isRunning ? await backupRef(await session.client(), name, session.signal) : undefined
  const remembered = (await readBackupRecord(ref?.metadata, await readSecret(home))).settings
  const settings = { ...remembered, ...settingsOf(flags) }
  const hidden = await previewHidden(sources, settings, home).catch((error: unknown) => {
    if (!CairnError.is(error)) throw error
    out.warn(`${safe(error.message)}; the node must be able to read it`) // it may run as another user
    return []
  })
  const at = minutes === undefined ? undefined : { minutes, timeZone: settings.timeZone ?? machineTimeZone() }
  const plan = { name, path: paths[0] as string, paths, everyMs, at }
  const record = { ...plan, args: argsOf(flags), createdMs: Date.now() }
  await writeRecord(home, 'schedule', record)
  const what = `${paths.map(safe).join(', ')} ${scheduleText(plan)}`
  out.result({ ...plan, hidden }, () => `scheduled ${safe(name)}: ${what}`)
  if (settingsText(settings) !== '') out.info(`It uses: ${settingsText(settings)}`)
  if (flags.cache === false) out.info('Each scheduled run reads all files (--no-cache).')
  if (settings.hidden !== true) {
    const examples = hidden.length === 0 ? '' : `, such as ${hidden.map(safe).join(', ')}`
    out[hidden.length === 0 ? 'info' : 'warn'](`hidden files are left out${examples}; --hidden includes them`)
  }
  const soonest = isRunning ? 'now' : 'when the node starts'
  const start = at === undefined ? soonest : `in ${duration(firstRunMs(record) - record.createdMs)}`
  out.info(
    `The first backup begins ${start}; see cairn backup ls.\n` +
      'Backups run only while the node does. To start it at boot: cairn service install'
  )
}

/** @throws CairnError BAD_REQUEST */
function intervalOf(everyMs: number | undefined, hasTimeOfDay: boolean): number {
  if (hasTimeOfDay && (everyMs ?? DAY_MS) % DAY_MS === 0) return everyMs ?? DAY_MS
  if (!hasTimeOfDay && everyMs !== undefined) return everyMs
  const message = hasTimeOfDay
    ? '--at needs an interval of one or more days'
    : 'a schedule needs --every or --at'
  throw new CairnError('BAD_REQUEST', message, {
    hint: 'for example --every 6h, --at 03:00, or --every 7d --at 03:00'
  })
}

/** The first hidden entries that a backup with these settings leaves out. */
async function previewHidden(sources: Sources, settings: BackupSettings, home: string): Promise<string[]> {
  const selection = selectFiles({ ...settings, preserve: false }, { home, root: sources.root })
  let entries = 0
  for await (const _ of walkSources(sources, selection.how)) if (++entries >= PREVIEW_ENTRIES_MAX) break
  return selection.skipped().hidden.paths
}

/** Converts parsed options back to arguments. */
function argsOf(flags: BackupFlags): string[] {
  return Object.entries(flags).flatMap(([field, value]) => {
    const key = keyOf(field)
    if (typeof value === 'boolean') return [value ? `--${key}` : `--no-${key}`]
    return [value].flat().map((one) => `--${key}=${one}`)
  })
}

export async function unschedule({ home, out }: Session, name: string): Promise<void> {
  if (!(await removeRecord(home, 'schedule', name))) {
    throw new CairnError('NOT_FOUND', `${name} is not scheduled on this node`, { hint: 'cairn backup ls' })
  }
  await removeRecord(home, 'runs', name)
  out.result({ name, scheduled: false }, () => `unscheduled ${safe(name)}; its states are kept`)
}

/** Points a name to its pending state, unless a later backup or put has superseded that. */
export async function publish(session: Session, name: string): Promise<void> {
  const { home, signal } = session
  const pending = await readRecord(home, 'pending', name)
  if (pending === undefined) return
  const client = await session.client()
  const latest = latestState(await statesOf(client, name, signal), Date.now())
  const ref = await client.refs.get(name, { latest: true, signal }).catch((error: unknown) => {
    if (!CairnError.is(error, 'NOT_FOUND')) throw error
    return undefined
  })
  const putMs = (ref && putFacts(ref)?.putMs) ?? 0
  const isDue = latest?.name === pending.title && (putMs <= pending.savedMs || isInFuture(putMs, Date.now()))
  const isHidden = isDue && latest.hiddenAs !== undefined
  if (isHidden && (await isForeignPlainName(session, { ref, paths: pending.run?.sources }))) {
    session.out.warn(`the name was not updated to ${safe(pending.title)}: ${nameTakenError(name).message}`)
  } else if (isDue) {
    const { root, replicas } = latest
    const { run } = pending
    const encrypt = await client.isEncrypted(root, { signal })
    const previous = ref?.root && ref.metadata
    const secret = await readSecret(home)
    const metadata = run && (await withBackupRecord(previous ?? {}, { previous, root, encrypt, secret, run }))
    const options = { keep: 0, hide: encrypt, replicas, ifSequence: ref?.sequence ?? 0, signal }
    await client.refs.set(name, root, { ...options, ...(metadata && { metadata }) })
  }
  // A newer pending state may have been recorded meanwhile.
  const isSame = (await readRecord(home, 'pending', name))?.title === pending.title
  if (isSame) await removeRecord(home, 'pending', name)
}
