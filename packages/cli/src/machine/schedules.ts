/**
 * A browser's view and changes of this machine's schedules. The arguments of a run are built here from
 * checked fields, and a schedule's commands are only copied from its file, so no request can set one.
 */
import {
  exclusionArguments,
  isOverdue,
  isSettingArg,
  nextRunMs,
  parseTimeZone,
  pathsOf,
  type Runs,
  readRecord,
  readRecords,
  removeRecord,
  type Schedule,
  writeRecord
} from '@cairn/backup'
import { CairnError, toRefName } from '@cairn/core'
import type { BackupPlan, Estimate, Progress, RunOption, ScheduledBackup } from '@cairn/gateway/local'
import { parseName } from '../session/parse.ts'
import type { ActiveRun, RunControl } from './run-control.ts'
import { checkedPaths, checkNotEmpty } from './selection.ts'

export interface Scheduling {
  home: string
  runs: RunControl
}

const DAY_MS = 86_400_000
/** The most schedules that browsers may create. The scheduler reads all of them every few seconds. */
const SCHEDULES_MAX = 100

export const savesCommand = ({ args }: Schedule): boolean => args.includes('--stdin-from-command')

type Measure = (plan: Pick<BackupPlan, 'name' | 'paths'>, signal: AbortSignal) => Promise<Estimate>

export async function listSchedules({ home, runs: control }: Scheduling, measure: Measure) {
  const damaged: string[] = []
  const records = await readRecords(home, 'schedule', (text) => damaged.push(text))
  const allRuns = await readRecords(home, 'runs', (text) => damaged.push(text))
  const schedules = [...records.values()].map((schedule): ScheduledBackup => {
    const { name, everyMs, at, createdMs } = schedule
    const [runs, active] = [allRuns.get(name), control.active(name)]
    const queued = control.isRequested(name) ? ({ type: 'queued' } as const) : undefined
    return {
      name,
      paths: savesCommand(schedule) ? [] : pathsOf(schedule),
      everyMs,
      at,
      isCommand: savesCommand(schedule),
      isPaused: schedule.isPaused === true,
      isOverdue: isOverdue(schedule, runs, Date.now()),
      isCancelled: control.isCancelled(name),
      run:
        active === undefined ? queued : { type: 'running', progress: progressOf(schedule, active, measure) },
      nextMs: nextRunMs(schedule, runs?.attemptMs ?? createdMs),
      savedMs: runs?.unconfirmedMs ?? runs?.successMs,
      isOnlyHere: runs?.unconfirmedMs !== undefined,
      error: runs?.error,
      sampleError: runs?.sampleError
    }
  })
  return { schedules: schedules.sort((a, b) => a.name.localeCompare(b.name)), damaged }
}

/** A total costs a second walk of the folders, so it is counted only once a browser asks for the progress. */
function progressOf(schedule: Schedule, run: ActiveRun, measure: Measure): Progress | undefined {
  if (run.progress === undefined || run.progress.totalBytes !== undefined) return run.progress
  if (run.estimate === undefined && !savesCommand(schedule)) {
    run.estimate = {}
    measure({ name: schedule.name, paths: pathsOf(schedule) }, run.signal).then(
      ({ bytes }) => Object.assign(run, { estimate: { bytes } }),
      () => {} // the run has finished, or reports the same error
    )
  }
  return { ...run.progress, totalBytes: run.estimate?.bytes }
}

/** @throws CairnError BAD_REQUEST, BAD_NAME, NOT_FOUND */
export async function saveSchedule(
  { home, runs }: Scheduling,
  { isNew, ...plan }: BackupPlan & { isNew: boolean }
): Promise<void> {
  const { everyMs, exclude } = plan
  const name = isNew ? await checkedNewName(home, plan.name) : plan.name
  if (plan.at !== undefined && everyMs % DAY_MS !== 0)
    throw new CairnError('BAD_REQUEST', 'a time of day needs an interval of one or more days')
  const at = plan.at && { ...plan.at, timeZone: parseTimeZone(plan.at.timeZone) }
  const earlier = isNew ? undefined : await scheduleOf(home, name)
  if (earlier !== undefined && savesCommand(earlier))
    throw new CairnError('BAD_REQUEST', `${name} saves the output of a command, so only the CLI changes it`)
  const paths = await checkedPaths(home, plan.paths)
  const kept =
    earlier === undefined
      ? [`--name=${name}`, '--encrypt', '--hidden']
      : keptArgs(earlier, await readRecord(home, 'runs', name, () => {}))
  const args = exclude === undefined ? kept : withExclusions(kept, exclusionArguments(exclude, paths))
  if (!args.includes('--allow-shrink')) await checkNotEmpty(home, plan)
  const { before, after, ping } = earlier ?? {}
  const fields = { name, path: paths[0] as string, paths, everyMs, at, args, before, after, ping }
  await writeRecord(home, 'schedule', { ...fields, createdMs: Date.now() })
  await runs.stop(name, 'suspended')
  runs.request(name)
}

async function checkedNewName(home: string, typed: string): Promise<string> {
  const name = parseName(typed.trim().normalize('NFC'))
  toRefName(name)
  if (name.includes('@')) throw new CairnError('BAD_NAME', "a backup's name must not contain @")
  const schedules = await readRecords(home, 'schedule', () => {})
  if (schedules.has(name))
    throw new CairnError('BAD_REQUEST', `this machine has a backup named ${name}; choose another name`)
  if (schedules.size < SCHEDULES_MAX) return name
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

async function scheduleOf(home: string, name: string): Promise<Schedule> {
  const schedule = await readRecord(home, 'schedule', name)
  if (schedule !== undefined) return schedule
  throw new CairnError('NOT_FOUND', `${name} is not scheduled on this machine`)
}

export async function runNow({ home, runs }: Scheduling, name: string, option?: RunOption): Promise<void> {
  const { isPaused, ...schedule } = await scheduleOf(home, name)
  if (isPaused === true) await writeRecord(home, 'schedule', schedule)
  // A run that is under way, such as a retry, would take the request without its option.
  if (option !== undefined) await runs.stop(name, 'suspended')
  runs.request(name, option)
}

export async function pause({ home, runs }: Scheduling, name: string): Promise<void> {
  await writeRecord(home, 'schedule', { ...(await scheduleOf(home, name)), isPaused: true })
  await runs.stop(name, 'suspended')
}

/** The states stay. */
export async function unschedule({ home, runs }: Scheduling, name: string): Promise<void> {
  await removeRecord(home, 'schedule', name)
  await runs.stop(name, 'suspended')
  await removeRecord(home, 'runs', name)
}
