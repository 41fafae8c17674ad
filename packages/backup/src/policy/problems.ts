/** The scheduled backups that need attention, as `cairn status`, the web UI and the alerts report them. */
import { safe } from '@cairn/core'
import { isOverdue, type OnDamaged, type Runs, readRecords, type Schedule } from './schedules.ts'

export interface ScheduleProblem {
  problem: 'overdue' | 'failed' | 'unrestorable'
  name: string
  message: string
}

const ONLY_HERE = 'its latest state is not on another machine yet'

/** The problems of one schedule. A backup that is overdue because it fails has both. */
function problemsOf(schedule: Schedule, runs: Runs | undefined, nowMs: number): ScheduleProblem[] {
  const { name } = schedule
  const { error, unconfirmedMs, sampleError } = runs ?? {}
  const problems: ScheduleProblem[] = []
  const reason = error ?? (unconfirmedMs === undefined ? undefined : ONLY_HERE)
  if (isOverdue(schedule, runs, nowMs))
    problems.push(overdue(name, schedule.isPaused === true ? 'it is paused' : reason))
  if (error !== undefined)
    problems.push({ problem: 'failed', name, message: `the backup ${safe(name)} has failed: ${safe(error)}` })
  if (sampleError !== undefined) {
    const message = `a test restore of the backup ${safe(name)} has failed: ${safe(sampleError)}`
    problems.push({ problem: 'unrestorable', name, message })
  }
  return problems
}

function overdue(name: string, reason: string | undefined): ScheduleProblem {
  const message = `the backup ${safe(name)} is overdue${reason === undefined ? '' : `: ${safe(reason)}`}`
  return { problem: 'overdue', name, message }
}

async function readSchedules(home: string) {
  const damaged: ScheduleProblem[] = []
  const onDamaged: OnDamaged = (error, file) => damaged.push(overdue(file, error))
  const runs = await readRecords(home, 'runs', onDamaged)
  const schedules = [...(await readRecords(home, 'schedule', onDamaged)).values()]
  return { schedules: schedules.map((schedule) => ({ schedule, runs: runs.get(schedule.name) })), damaged }
}

/** The problems of a data directory's schedules, for alerts. A damaged file counts as an overdue backup. */
export async function scheduleProblems(home: string, nowMs: number): Promise<ScheduleProblem[]> {
  try {
    const { schedules, damaged } = await readSchedules(home)
    return [...schedules.flatMap(({ schedule, runs }) => problemsOf(schedule, runs, nowMs)), ...damaged]
  } catch (error) {
    // An unreadable folder of schedules stops backups, and must not stop the other alerts.
    return [overdue('schedule', (error as Error).message)]
  }
}

interface ScheduleReport {
  schedule: Schedule
  runs: Runs | undefined
  isOverdue: boolean
  /** Without a failure that the message of an overdue backup repeats. */
  problems: ScheduleProblem[]
}

/** The state of a data directory's schedules, and its damaged files. */
export async function scheduleReports(
  home: string,
  nowMs: number
): Promise<{ reports: ScheduleReport[]; damaged: ScheduleProblem[] }> {
  const { schedules, damaged } = await readSchedules(home)
  const reports = schedules.map(({ schedule, runs }) => {
    const isLate = isOverdue(schedule, runs, nowMs)
    const problems = problemsOf(schedule, runs, nowMs).filter(
      ({ problem }) => problem !== 'failed' || !isLate
    )
    return { schedule, runs, isOverdue: isLate, problems }
  })
  return { reports, damaged }
}
