/** The schedules that commands save and remove, with a preview of what their runs will leave out. */
import { pathBelow } from '@cairn/blocks/node'
import { CairnError, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { selectFiles } from '../files/file-selection.ts'
import { checkedSources } from '../files/source-checks.ts'
import { type Sources, walkSources } from '../files/sources.ts'
import {
  firstRunMs,
  pathsOf,
  readRecord,
  removeRecord,
  type Schedule,
  savesCommand,
  writeRecord
} from '../policy/schedules.ts'
import { type BackupSettings, settingsOfArgs } from '../policy/settings.ts'
import { machineTimeZone } from '../policy/time-zone.ts'
import { mayGainHiddenFiles } from '../run/plan.ts'
import { backupRef, readBackupRecord } from '../states/record.ts'
import { statesOf } from '../states/states.ts'
import { keptArgs } from './plans.ts'

/** The most entries that a new schedule searches for hidden ones, so that it returns at once. */
const PREVIEW_ENTRIES_MAX = 10_000

export interface ScheduleRequest extends Pick<Schedule, 'everyMs' | 'before' | 'after' | 'ping' | 'args'> {
  /** Absolute paths, or the words of a command. */
  paths: string[]
  isCommand: boolean
  /** The time of day. */
  minutes: number | undefined
  /** Its zone. By default that of the backup, or else of this machine. */
  timeZone: string | undefined
  /** Whether the node runs. Otherwise the settings that the backup remembers are unknown. */
  isRunning: boolean
  /** Called before anything is written. */
  prepareEncryption(choice: { encrypt: boolean | undefined; isNew: boolean }): Promise<void>
}

export interface SavedSchedule {
  schedule: Schedule
  earlier: Schedule | undefined
  /** Those of its next run. */
  settings: BackupSettings
  /** The first hidden entries that a run leaves out. */
  hidden: string[]
  hasStates: boolean
  /** The time until its first run. */
  waitMs: number
  /** Set if it no longer saves all that the earlier schedule did. */
  warning: string | undefined
}

/** Gets the name's schedule so far, if it has one. */
export type ScheduleChange = (earlier: Schedule | undefined) => Promise<ScheduleRequest>

/** The schedule of this name, without the settings that its backup remembers by now. */
async function earlierSchedule({ home, reporter }: Context, name: string): Promise<Schedule | undefined> {
  const earlier = await readRecord(home, 'schedule', name, reporter.warn)
  return (
    earlier && { ...earlier, args: keptArgs(earlier, await readRecord(home, 'runs', name, reporter.warn)) }
  )
}

export async function changeSchedule(
  context: Context,
  name: string,
  change: ScheduleChange
): Promise<SavedSchedule> {
  const { home, reporter, signal } = context
  const earlier = await earlierSchedule(context, name)
  const { isCommand, minutes, timeZone, isRunning, prepareEncryption, ...fields } = await change(earlier)
  const { paths, before, args } = fields
  // The command before the backup may create its folder, such as a snapshot.
  const sources = isCommand || before !== undefined ? undefined : await checkedSources(paths, home)
  const ref = isRunning ? await backupRef(await context.client(), name, signal) : undefined
  const encrypt = args.includes('--no-encrypt') ? false : args.includes('--encrypt') || undefined
  await prepareEncryption({ encrypt, isNew: ref === undefined })
  const remembered = (await readBackupRecord(ref?.metadata, await context.secret())).settings
  const states = isRunning ? await statesOf(await context.client(), name, signal) : []
  const hasHidden = await mayGainHiddenFiles(context, states, encrypt)
  const settings = { hidden: hasHidden, ...remembered, ...settingsOfArgs(args) }
  const hidden = await previewHidden(sources, settings, home).catch((error: unknown) => {
    if (!CairnError.is(error)) throw error
    reporter.warn(`${safe(error.message)}; the node must be able to read it`) // it may run as another user
    return []
  })
  const at =
    minutes === undefined
      ? undefined
      : { minutes, timeZone: timeZone ?? settings.timeZone ?? machineTimeZone() }
  const schedule = { ...fields, name, path: paths[0] as string, at, createdMs: Date.now() }
  await writeRecord(home, 'schedule', schedule)
  const waitMs = firstRunMs(schedule) - schedule.createdMs
  const warning = earlier && droppedText(earlier, schedule)
  return { schedule, earlier, settings, hidden, hasStates: states.length > 0, waitMs, warning }
}

/** The paths replace the earlier ones, although the user may have meant to add a folder. */
function droppedText(earlier: Schedule, changed: Schedule): string | undefined {
  const [before, after] = [pathsOf(earlier), pathsOf(changed)]
  if (savesCommand(earlier)) {
    if (JSON.stringify(before) === JSON.stringify(after)) return undefined
    return `${safe(changed.name)} no longer saves the output of its earlier command`
  }
  const isInside = (path: string): boolean => after.some((one) => pathBelow(one, path) !== undefined)
  const dropped = before.filter((path) => savesCommand(changed) || !isInside(path))
  if (dropped.length === 0) return undefined
  return (
    `${safe(changed.name)} no longer backs up ${safe(dropped.join(', '))}.\n` +
    '  If that is a mistake, repeat the command with all paths.'
  )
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

/** The states stay. @throws CairnError NOT_FOUND */
export async function removeSchedule(home: string, name: string): Promise<void> {
  if (!(await removeRecord(home, 'schedule', name))) {
    throw new CairnError('NOT_FOUND', `${name} is not scheduled on this node`, { hint: 'cairn backup ls' })
  }
  await removeRecord(home, 'runs', name)
}
