/** `cairn backup schedule|unschedule`: the backups that a node runs in the background. */

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import {
  type BackupSettings,
  backupRef,
  checkNotOwn,
  firstRunMs,
  machineTimeZone,
  readBackupRecord,
  removeRecord,
  type Sources,
  scheduleText,
  selectFiles,
  settingsOf,
  settingsText,
  sourcesOf,
  walkSources,
  writeRecord
} from '@cairn/backup/internal'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { duration, safe } from '../output/format.ts'
import { hasNode, readRunning } from '../session/home.ts'
import { readSecret } from '../session/secret.ts'
import type { Session } from '../session/session.ts'
import { keyOf } from '../session/settings.ts'
import { prepareEncryption } from './backup-phrase.ts'
import { type BackupFlags, flagsOf } from './backup-run.ts'

/** The most entries that a new schedule searches for hidden ones, so that it returns at once. */
const PREVIEW_ENTRIES_MAX = 10_000
const DAY_MS = 86_400_000

export async function schedule(session: Session, inputs: string[], command: Command): Promise<void> {
  const { home, out } = session
  const { every, at: minutes, before, after, ping, ...flags } = flagsOf(command)
  const everyMs = intervalOf(every, minutes !== undefined)
  if (!(await hasNode(home))) {
    throw new CairnError('BAD_REQUEST', `a schedule needs a node, and ${home} has none`, {
      hint: "start one with cairn start, or give a node's data directory with --home"
    })
  }
  const isCommand = flags.stdinFromCommand === true
  const paths = isCommand ? inputs : inputs.map((input) => resolve(input))
  // The command before the backup may create its folder, such as a snapshot.
  const sources = isCommand || before !== undefined ? undefined : await checkedSources(paths, home)
  const isRunning = (await readRunning(home)) !== undefined
  const { name } = flags
  const ref = isRunning ? await backupRef(await session.client(), name, session.signal) : undefined
  await prepareEncryption(session, { encrypt: flags.encrypt, isRunning, isNew: ref === undefined })
  const remembered = (await readBackupRecord(ref?.metadata, await readSecret(home))).settings
  // Only an unencrypted backup of an earlier release leaves out hidden files by default.
  const hasHidden = ref?.root === undefined || (flags.encrypt ?? ref.hiddenAs !== undefined)
  const settings = { hidden: hasHidden, ...remembered, ...settingsOf(flags) }
  const hidden = await previewHidden(sources, settings, home).catch((error: unknown) => {
    if (!CairnError.is(error)) throw error
    out.warn(`${safe(error.message)}; the node must be able to read it`) // it may run as another user
    return []
  })
  const at = minutes === undefined ? undefined : { minutes, timeZone: settings.timeZone ?? machineTimeZone() }
  const plan = { name, path: paths[0] as string, paths, everyMs, at }
  const record = { ...plan, before, after, ping, args: argsOf(flags), createdMs: Date.now() }
  await writeRecord(home, 'schedule', record)
  const what = `${paths.map(safe).join(isCommand ? ' ' : ', ')} ${scheduleText(plan)}`
  out.result({ ...plan, hidden }, () => `scheduled ${safe(name)}: ${what}`)
  if (settingsText(settings) !== '') out.info(`It uses: ${settingsText(settings)}`)
  if (flags.cache === false) out.info('Each scheduled run reads all files (--no-cache).')
  if (settings.hidden !== true && !isCommand) {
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

async function checkedSources(paths: readonly string[], home: string): Promise<Sources> {
  const sources = sourcesOf(paths)
  for (const path of paths) await stat(path)
  await checkNotOwn(sources, home)
  return sources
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
async function previewHidden(
  sources: Sources | undefined,
  settings: BackupSettings,
  home: string
): Promise<string[]> {
  if (sources === undefined) return []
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
