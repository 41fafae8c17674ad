/** `cairn backup schedule|unschedule`: the backups that a node runs in the background. */

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import {
  type BackupSettings,
  backupRef,
  checkNotOwn,
  firstRunMs,
  machineTimeZone,
  mayGainHiddenFiles,
  pathBelow,
  pathsOf,
  readBackupRecord,
  removeRecord,
  type Schedule,
  type Sources,
  scheduleText,
  selectFiles,
  settingsOfArgs,
  settingsText,
  sourcesOf,
  statesOf,
  walkSources,
  writeRecord
} from '@cairn/backup/internal'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { savesCommand } from '../machine/schedules.ts'
import { duration, quoted, safe } from '../output/format.ts'
import { clusterHomes, hasNode, readRunning } from '../session/home.ts'
import { readSecret } from '../session/secret.ts'
import type { Session } from '../session/session.ts'
import { prepareEncryption } from './backup-phrase.ts'
import { flagsOf } from './backup-run.ts'
import { earlierSchedule, mergeOptions } from './schedule-change.ts'

/** The most entries that a new schedule searches for hidden ones, so that it returns at once. */
const PREVIEW_ENTRIES_MAX = 10_000

export async function schedule(session: Session, inputs: string[], command: Command): Promise<void> {
  const { home, out } = session
  const flags = flagsOf(command)
  const { name } = flags
  const earlier = await earlierSchedule(session, name)
  const { everyMs, minutes, isCommand, kept, ...options } = mergeOptions(earlier, inputs, flags)
  const { before, args } = options
  await checkHasNode(home)
  const paths = isCommand ? inputs : inputs.map((input) => resolve(input))
  // The command before the backup may create its folder, such as a snapshot.
  const sources = isCommand || before !== undefined ? undefined : await checkedSources(paths, home)
  const isRunning = (await readRunning(home)) !== undefined
  const ref = isRunning ? await backupRef(await session.client(), name, session.signal) : undefined
  const encrypt = args.includes('--no-encrypt') ? false : args.includes('--encrypt') || undefined
  await prepareEncryption(session, { encrypt, isRunning, isNew: ref === undefined })
  const remembered = (await readBackupRecord(ref?.metadata, await readSecret(home))).settings
  const states = isRunning ? await statesOf(await session.client(), name, session.signal) : []
  const hasHidden = await mayGainHiddenFiles(session, states, encrypt)
  const settings = { hidden: hasHidden, ...remembered, ...settingsOfArgs(args) }
  const hidden = await previewHidden(sources, settings, home).catch((error: unknown) => {
    if (!CairnError.is(error)) throw error
    out.warn(`${safe(error.message)}; the node must be able to read it`) // it may run as another user
    return []
  })
  const keptZone = flags.at === undefined ? earlier?.at?.timeZone : undefined
  const timeZone = flags.timeZone ?? keptZone ?? settings.timeZone
  const at = minutes === undefined ? undefined : { minutes, timeZone: timeZone ?? machineTimeZone() }
  const plan = { name, path: paths[0] as string, paths, everyMs, at }
  const record = { ...plan, ...options, createdMs: Date.now() }
  await writeRecord(home, 'schedule', record)
  const what = `${paths.map(safe).join(isCommand ? ' ' : ', ')} ${scheduleText(plan)}`
  out.result({ ...plan, hidden }, () => `scheduled ${safe(name)}: ${what}`)
  if (earlier !== undefined) reportChangedPaths(out, earlier, record)
  if (kept.length > 0) out.info(`It keeps from the earlier schedule: ${kept.join(' ')}`)
  if (earlier?.at !== undefined && at === undefined) out.info('It no longer has a time of day (--at).')
  if (settingsText(settings) !== '') out.info(`It uses: ${settingsText(settings)}`)
  if (args.includes('--no-cache')) out.info('Each scheduled run reads all files (--no-cache).')
  if (settings.hidden !== true && !isCommand) {
    const examples = hidden.length === 0 ? '' : `, such as ${hidden.map(safe).join(', ')}`
    out[hidden.length === 0 ? 'info' : 'warn'](`hidden files are left out${examples}; --hidden includes them`)
  }
  const soonest = isRunning ? 'now' : 'when the node starts'
  const start = at === undefined ? soonest : `in ${duration(firstRunMs(record) - record.createdMs)}`
  const which = earlier === undefined && states.length === 0 ? 'first' : 'next'
  out.info(
    `The ${which} backup begins ${start}; see cairn backup ls.\n` +
      'Backups run only while the node does. To start it at boot: cairn service install'
  )
}

/** @throws CairnError BAD_REQUEST */
async function checkHasNode(home: string): Promise<void> {
  if (await hasNode(home)) return
  const [first] = await clusterHomes(home)
  if (first !== undefined) {
    throw new CairnError('BAD_REQUEST', `a schedule belongs to one node, and ${home} has a local cluster`, {
      hint: `add --home ${quoted(first.home)} to this command, and to the others for this backup`
    })
  }
  throw new CairnError('BAD_REQUEST', `a schedule needs a node, and ${home} has none`, {
    hint: "start one with cairn start, or give a node's data directory with --home"
  })
}

/** The paths replace the earlier ones, although the user may have meant to add a folder. */
function reportChangedPaths(out: Session['out'], earlier: Schedule, changed: Schedule): void {
  const [before, after] = [pathsOf(earlier), pathsOf(changed)]
  if (savesCommand(earlier)) {
    if (JSON.stringify(before) !== JSON.stringify(after))
      out.warn(`${safe(changed.name)} no longer saves the output of its earlier command`)
    return
  }
  const isInside = (path: string): boolean => after.some((one) => pathBelow(one, path) !== undefined)
  const dropped = before.filter((path) => savesCommand(changed) || !isInside(path))
  if (dropped.length === 0) return
  out.warn(
    `${safe(changed.name)} no longer backs up ${safe(dropped.join(', '))}.\n` +
      '  If that is a mistake, repeat the command with all paths.'
  )
}

async function checkedSources(paths: readonly string[], home: string): Promise<Sources> {
  const sources = sourcesOf(paths)
  for (const path of paths) await stat(path)
  await checkNotOwn(sources, home)
  return sources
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

export async function unschedule({ home, out }: Session, name: string): Promise<void> {
  if (!(await removeRecord(home, 'schedule', name))) {
    throw new CairnError('NOT_FOUND', `${name} is not scheduled on this node`, { hint: 'cairn backup ls' })
  }
  await removeRecord(home, 'runs', name)
  out.result({ name, scheduled: false }, () => `unscheduled ${safe(name)}; its states are kept`)
}
