/** The merge of `cairn backup schedule` with the earlier schedule of its name. What it omits stays. */
import type { Schedule } from '@cairn/backup'
import { CairnError } from '@cairn/core'
import { keyOf } from '../session/settings.ts'
import type { BackupFlags, flagsOf } from './backup-run.ts'

const DAY_MS = 86_400_000
export const COMMAND_ARG = '--stdin-from-command'

/** The options that belong to a schedule. Retention and file selection belong to its backup. */
const UNSETTABLE = 'at before after ping allow-shrink no-cache replicas key encrypt no-encrypt'.split(' ')

export interface ScheduleOptions extends Pick<Schedule, 'everyMs' | 'before' | 'after' | 'ping' | 'args'> {
  /** The time of day. */
  minutes: number | undefined
  isCommand: boolean
  /** The options that come from the earlier schedule, without their values. A URL may be a secret. */
  kept: string[]
}

/** @throws CairnError BAD_REQUEST */
export function collectUnset(text: string, earlier: readonly string[] = []): string[] {
  const option = text.replace(/^--/, '')
  if (UNSETTABLE.includes(option)) return [...earlier, option]
  throw new CairnError('BAD_REQUEST', `--unset cannot drop '${text}'`, {
    hint: `it drops ${UNSETTABLE.join(', ')}; give any other option a new value, or use its --no- form`
  })
}

/** @throws CairnError BAD_REQUEST */
export function mergeOptions(
  earlier: Schedule | undefined,
  operands: readonly string[],
  { every, at, before, after, ping, unset = [], ...flags }: ReturnType<typeof flagsOf> & { unset?: string[] }
): ScheduleOptions {
  const newArgs = argsOf(flags)
  const ownFlags = Object.entries({ at, before, after, ping })
  const named = [
    ...newArgs.map(subjectOf),
    ...ownFlags.flatMap(([key, value]) => (value === undefined ? [] : key))
  ]
  const conflict = unset.find((option) => named.includes(subjectOf(option)))
  if (conflict !== undefined)
    throw new CairnError('BAD_REQUEST', `--${conflict} is both given and unset`, { hint: 'omit one of them' })
  const replaced = new Set([...named, ...unset.map(subjectOf)])
  // That flag describes the operands, so it stays only as long as they do.
  if (JSON.stringify(operands) !== JSON.stringify(earlier?.paths)) replaced.add(subjectOf(COMMAND_ARG))
  if (every !== undefined && every % DAY_MS !== 0) replaced.add('at')

  const earlierArgs = earlier?.args.filter((arg) => !replaced.has(subjectOf(arg))) ?? []
  const keptOf = <K extends 'at' | 'before' | 'after' | 'ping'>(key: K) =>
    replaced.has(key) ? undefined : earlier?.[key]
  const keptKeys = (['at', 'before', 'after', 'ping'] as const).filter((key) => keptOf(key) !== undefined)
  const minutes = at ?? keptOf('at')?.minutes
  const args = [...newArgs, ...earlierArgs]
  return {
    everyMs: intervalOf(every, minutes !== undefined, earlier?.everyMs),
    minutes,
    before: before ?? keptOf('before'),
    after: after ?? keptOf('after'),
    ping: ping ?? keptOf('ping'),
    args,
    isCommand: args.includes(COMMAND_ARG),
    kept: [
      ...new Set([...keptKeys.map((key) => `--${key}`), ...earlierArgs.map((arg) => arg.replace(/=.*/s, ''))])
    ]
  }
}

/** Options of one subject replace each other: a flag and its negation, and all rules of retention. */
function subjectOf(option: string): string {
  return option.replace(/^(--)?(no-)?|=.*/gs, '').replace(/^keep-.*/, 'keep')
}

/** A time of day replaces an earlier interval that is no whole number of days. */
function intervalOf(
  everyMs: number | undefined,
  hasTimeOfDay: boolean,
  earlierMs: number | undefined
): number {
  const fits = (ms: number | undefined): ms is number =>
    ms !== undefined && (!hasTimeOfDay || ms % DAY_MS === 0)
  if (fits(everyMs)) return everyMs
  if (everyMs === undefined && fits(earlierMs)) return earlierMs
  if (everyMs === undefined && hasTimeOfDay) return DAY_MS
  const message = hasTimeOfDay
    ? '--at needs an interval of one or more days'
    : 'a schedule needs --every or --at'
  throw new CairnError('BAD_REQUEST', message, {
    hint: 'for example --every 6h, --at 03:00, or --every 7d --at 03:00'
  })
}

/** Converts parsed options back to arguments. */
function argsOf(flags: BackupFlags): string[] {
  return Object.entries(flags).flatMap(([field, value]) => {
    const key = keyOf(field)
    if (typeof value === 'boolean') return [value ? `--${key}` : `--no-${key}`]
    return [value].flat().map((one) => `--${key}=${one}`)
  })
}
