/** The scheduler of a running node: its loop, and a browser's view and changes of the schedules. */
import { type BackupHost, contextOf } from '../api/context.ts'
import {
  isOverdue,
  nextRunMs,
  pathsOf,
  readRecords,
  removeDamagedRecords,
  removeRecord,
  type Schedule,
  savesCommand,
  writeRecord
} from '../policy/schedules.ts'
import { estimate } from '../states/next-run.ts'
import type { Progress } from './jobs.ts'
import { type LoopOptions, runLoop } from './loop.ts'
import { type BrowserPlan, savePlan, scheduleOf } from './plans.ts'
import { type ActiveRun, createRunControl, type RunControl, type RunOption } from './run-control.ts'

export type Scheduler = ReturnType<typeof createScheduler>

type OpenHost = () => Promise<BackupHost>

export function createScheduler(home: string) {
  const control = createRunControl()
  return {
    /** Runs until the signal, which also stops a backup in progress. Never rejects. */
    run: (options: Omit<LoopOptions, 'home' | 'control'>) => runLoop({ ...options, home, control }),
    isRunning: (name: string): boolean => control.active(name) !== undefined,
    list: (openHost: OpenHost) => listSchedules(home, control, openHost),
    /** The first run begins at once. @throws CairnError BAD_REQUEST, BAD_NAME, NOT_FOUND */
    async save(plan: BrowserPlan): Promise<void> {
      await savePlan(home, plan)
      await control.stop(plan.name, 'suspended')
      control.request(plan.name)
    },
    async runNow(name: string, option?: RunOption): Promise<void> {
      const { isPaused, ...schedule } = await scheduleOf(home, name)
      if (isPaused === true) await writeRecord(home, 'schedule', schedule)
      // A run that is under way, such as a retry, would take the request without its option.
      if (option !== undefined) await control.stop(name, 'suspended')
      control.request(name, option)
    },
    async pause(name: string): Promise<void> {
      await writeRecord(home, 'schedule', { ...(await scheduleOf(home, name)), isPaused: true })
      await control.stop(name, 'suspended')
    },
    cancel: (name: string) => control.stop(name, 'cancelled'),
    /** The states stay. */
    async unschedule(name: string): Promise<void> {
      await removeRecord(home, 'schedule', name)
      await control.stop(name, 'suspended')
      await removeRecord(home, 'runs', name)
    },
    removeDamaged: () => removeDamagedRecords(home)
  }
}

async function listSchedules(home: string, control: RunControl, openHost: OpenHost) {
  const damaged: string[] = []
  const records = await readRecords(home, 'schedule', (text) => damaged.push(text))
  const allRuns = await readRecords(home, 'runs', (text) => damaged.push(text))
  const schedules = [...records.values()].map((schedule) => {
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
        active === undefined
          ? queued
          : { type: 'running' as const, progress: progressOf(schedule, active, openHost) },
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
function progressOf(schedule: Schedule, run: ActiveRun, openHost: OpenHost): Progress | undefined {
  if (run.progress === undefined || run.progress.totalBytes !== undefined) return run.progress
  if (run.estimate === undefined && !savesCommand(schedule)) {
    run.estimate = {}
    openHost()
      .then((host) =>
        estimate(contextOf(host, { signal: run.signal }), { name: schedule.name, paths: pathsOf(schedule) })
      )
      .then(
        ({ bytes }) => Object.assign(run, { estimate: { bytes } }),
        () => {} // the run has finished, or reports the same error
      )
  }
  return { ...run.progress, totalBytes: run.estimate?.bytes }
}
