/**
 * The schedules that a browser saves. The arguments of a run are built here from checked fields, and a
 * schedule's commands are only copied from its file, so no request can set one.
 */
import { CairnError, toRefName } from '@cairn/core'
import { exclusionArguments } from '../files/folder-exclusions.ts'
import { checkedSources, checkNotEmpty } from '../files/source-checks.ts'
import {
  type Runs,
  readRecord,
  readRecords,
  type Schedule,
  savesCommand,
  writeRecord
} from '../policy/schedules.ts'
import { type Interval, isSettingArg } from '../policy/settings.ts'
import { parseTimeZone } from '../policy/time-zone.ts'

const DAY_MS = 86_400_000
/** The most schedules that browsers may create. The scheduler reads all of them every few seconds. */
const SCHEDULES_MAX = 100

export interface BrowserPlan extends Interval {
  name: string
  /** Absolute. */
  paths: string[]
  /** The lines of the web UI. If absent, the remembered patterns stay. */
  exclude?: string[] | undefined
  isNew: boolean
}

/** @throws CairnError BAD_REQUEST, BAD_NAME, NOT_FOUND */
export async function savePlan(home: string, plan: BrowserPlan): Promise<void> {
  const { name, paths, everyMs, isNew } = plan
  if (isNew) await checkNewName(home, name)
  if (plan.at !== undefined && everyMs % DAY_MS !== 0)
    throw new CairnError('BAD_REQUEST', 'a time of day needs an interval of one or more days')
  const at = plan.at && { ...plan.at, timeZone: parseTimeZone(plan.at.timeZone) }
  const earlier = isNew ? undefined : await scheduleOf(home, name)
  if (earlier !== undefined && savesCommand(earlier))
    throw new CairnError('BAD_REQUEST', `${name} saves the output of a command, so only the CLI changes it`)
  await checkedSources(paths, home)
  const kept =
    earlier === undefined
      ? [`--name=${name}`, '--encrypt', '--hidden']
      : keptArgs(earlier, await readRecord(home, 'runs', name, () => {}))
  const exclude = plan.exclude && exclusionArguments(plan.exclude, paths)
  const args = exclude === undefined ? kept : withExclusions(kept, exclude)
  if (!args.includes('--allow-shrink')) await checkNotEmpty(paths, exclude ?? [], home)
  const { before, after, ping } = earlier ?? {}
  const fields = { name, path: paths[0] as string, paths, everyMs, at, args, before, after, ping }
  await writeRecord(home, 'schedule', { ...fields, createdMs: Date.now() })
}

async function checkNewName(home: string, name: string): Promise<void> {
  toRefName(name)
  if (name.includes('@')) throw new CairnError('BAD_NAME', "a backup's name must not contain @")
  const schedules = await readRecords(home, 'schedule', () => {})
  if (schedules.has(name))
    throw new CairnError('BAD_REQUEST', `this machine has a backup named ${name}; choose another name`)
  if (schedules.size < SCHEDULES_MAX) return
  throw new CairnError('TOO_LARGE', `this machine has ${SCHEDULES_MAX} schedules; add the folder to one`)
}

const isExclusion = (arg: string): boolean => /^--(exclude=|no-exclude$)/.test(arg)

/** A changed schedule applies its settings anew, so it must not repeat a retention that has changed since. */
export function keptArgs({ args, createdMs }: Schedule, runs: Runs | undefined): string[] {
  const isApplied = (runs?.unconfirmedMs ?? runs?.successMs ?? 0) >= createdMs
  return args.filter((arg) => !isApplied || !isSettingArg(arg) || isExclusion(arg))
}

function withExclusions(args: readonly string[], patterns: readonly string[]): string[] {
  const added = patterns.length === 0 ? ['--no-exclude'] : patterns.map((one) => `--exclude=${one}`)
  return [...args.filter((arg) => !isExclusion(arg)), ...added]
}

export async function scheduleOf(home: string, name: string): Promise<Schedule> {
  const schedule = await readRecord(home, 'schedule', name)
  if (schedule !== undefined) return schedule
  throw new CairnError('NOT_FOUND', `${name} is not scheduled on this machine`)
}
