/**
 * The settings that belong to a backup rather than to one run: retention and file selection. Flags and
 * schedules only change them. The retention flags replace the whole policy, and `--exclude` the whole list.
 */
import { omitUndefined, quoted, safe } from '@cairn/core'
import type { RememberedOptions, RetentionRules } from '../api/options.ts'
import type { Skipped } from '../api/results.ts'

export interface BackupSettings extends RememberedOptions {
  /**
   * The patterns that `backup rewrite` has removed from the states, as gitignore lines for the top of the
   * tree. Every run applies them after `exclude`, until `--no-exclude` lifts them.
   */
  purged?: string[]
  /** The `createdMs` of the schedule whose options were applied. They apply once, so later flags stay. */
  scheduleMs?: number
  /** An implausible time between two runs. It pauses retention until `cairn backup redate` removes it. */
  gapMs?: number | undefined
}

/** The settings that decide which entries a state has, and which it therefore records. */
const SELECTION = ['hidden', 'exclude', 'purged', 'oneFileSystem', 'excludeCaches'] as const

export type RememberedSelection = Pick<BackupSettings, (typeof SELECTION)[number]>

export function selectionOf(settings: BackupSettings): RememberedSelection {
  return omitUndefined(Object.fromEntries(SELECTION.map((field) => [field, settings[field]])))
}

/** The settings as the command line and a schedule's arguments have them. */
export interface SettingFlags extends Omit<RememberedOptions, 'exclude' | 'retention'> {
  /** False after `--no-exclude`. */
  exclude?: string[] | false
  keep?: number
  keepLast?: number
  keepDaily?: number
  keepWeekly?: number
  keepMonthly?: number
  keepYearly?: number
}

/** When a schedule runs. The backup's record has it, so that a replacement machine can offer it again. */
export interface Interval {
  everyMs: number
  at?: { minutes: number; timeZone: string } | undefined
}

/** What one run adds to the record of its backup. */
export interface BackupRun {
  changes: BackupSettings
  /** Applies if neither the record nor the changes have a retention. */
  defaultRetention?: RetentionRules | undefined
  skipped: Skipped
  /** The absolute paths. Undefined for stdin. */
  sources?: string[] | undefined
  /** Absent if this machine has no schedule for the backup. The record's value then stays. */
  interval?: Interval | undefined
  allowShrink: boolean
  atMs: number
}

/** The settings that are on or off, with their flags. */
const SWITCHES = {
  hidden: 'hidden',
  preserve: 'preserve',
  hardLinks: 'hard-links',
  owners: 'owners',
  xattrs: 'xattrs',
  oneFileSystem: 'one-file-system',
  excludeCaches: 'exclude-caches',
  ignoreInode: 'ignore-inode'
} as const

type Switches = Pick<RememberedOptions, keyof typeof SWITCHES>

/** The switches that have a value. */
export function switchesOf(options: Switches): Switches {
  const fields = Object.keys(SWITCHES) as (keyof Switches)[]
  return omitUndefined(Object.fromEntries(fields.map((field) => [field, options[field]])))
}

const SETTING_ARG = new RegExp(
  `^--(no-)?(keep(?:-\\w+)?|time-zone|exclude|${Object.values(SWITCHES).join('|')})(?:=(.*))?$`,
  's'
)

export const isSettingArg = (arg: string): boolean => SETTING_ARG.test(arg)

/** The settings that these flags change. */
export function settingsOf(flags: SettingFlags): RememberedOptions {
  const { keepDaily: daily, keepWeekly: weekly, keepMonthly: monthly, keepYearly: yearly } = flags
  const rules = omitUndefined({ last: flags.keepLast ?? flags.keep, daily, weekly, monthly, yearly })
  const retention = Object.keys(rules).length > 0 ? rules : undefined
  const exclude = flags.exclude === false ? [] : flags.exclude
  return { ...omitUndefined({ retention, timeZone: flags.timeZone, exclude }), ...switchesOf(flags) }
}

/** The settings that a schedule's arguments change. */
export function settingsOfArgs(args: readonly string[]): BackupSettings {
  const flags: Record<string, unknown> = {}
  for (const arg of args) {
    const [, negated, key, value] = SETTING_ARG.exec(arg) ?? []
    if (key === undefined) continue
    const field = key.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase())
    if (value === undefined) flags[field] = negated === undefined
    else if (field === 'exclude') flags.exclude = [...((flags.exclude || []) as string[]), value]
    else flags[field] = field === 'timeZone' ? value : Number(value)
  }
  return settingsOf(flags)
}

/** The settings as flags, without those that have their default. */
export function settingsText({
  retention = {},
  timeZone,
  exclude = [],
  purged = [],
  ...selection
}: BackupSettings): string {
  const switches = Object.entries(SWITCHES).flatMap(([field, flag]) => {
    const value = selection[field as keyof Switches]
    if (field === 'preserve' || field === 'hidden') return value === false ? `--no-${flag}` : []
    return value === true ? `--${flag}` : []
  })
  return [
    ...Object.entries(retention).map(([rule, count]) => `--keep-${rule} ${count}`),
    ...(timeZone === undefined ? [] : [`--time-zone ${safe(timeZone)}`]),
    ...switches,
    ...[...exclude, ...purged].map((pattern) => `--exclude ${safe(quoted(pattern))}`)
  ].join(' ')
}
