/**
 * The scheduler's loop. It polls the schedules, so it catches up after a reboot or sleep, and runs one
 * backup at a time. A schedule that is damaged, fails or hangs does not stop the others.
 */
import { createLru, safe, safeProse } from '@cairn/core'
import {
  isDue,
  type OnDamaged,
  type Runs,
  readRecord,
  readRecords,
  type Schedule,
  writeRecord
} from '../policy/schedules.ts'
import type { Progress, Runner } from './jobs.ts'
import type { RunControl } from './run-control.ts'
import { confirmState, runBackup } from './scheduled-run.ts'

/** The interval between reads of the schedules, ms. */
const POLL_MS = 5_000
/** The interval between attempts to update the name of a pending state, and after an error, ms. */
const RETRY_MS = 30_000
/** After this time, ms, a backup no longer delays the next. It may hang on a dead network drive. */
const EXCLUSIVE_MS = 30 * 60_000
/** The most backups at once, which bounds their memory. */
const RUNNING_MAX = 4
/** Damaged files that are remembered, so that each is logged once. */
const REPORTED_MAX = 100
/** The longest interval between two counts of a state that has not left this machine, ms. */
const CONFIRM_MS_MAX = 10 * 60_000

export interface LoopOptions extends Runner {
  /** A due backup waits while this clock is implausible. */
  clock?: { problem(): Promise<unknown> }
  exclusiveMs?: number
  /** The web UI's requests, and its view of the runs. */
  control: RunControl
}

interface Loop extends LoopOptions {
  /** The backups in progress, by name. None rejects. */
  running: Map<string, Promise<unknown>>
  /** The monotonic times before which backups whose outcome could not be recorded are not repeated. */
  retryAtMs: Map<string, number>
  /** The monotonic times before which the copies of an unconfirmed state are not counted again. */
  confirmAtMs: Map<string, number>
  onDamaged: OnDamaged
}

export async function runLoop(options: LoopOptions): Promise<void> {
  const { out, signal, control } = options
  const reported = createLru<string, true>({ max: REPORTED_MAX })
  const onDamaged: OnDamaged = (message, file) => {
    if (!reported.get(file)) out.warn(message)
    reported.set(file, true)
  }
  const scheduler: Loop = {
    ...options,
    running: new Map(),
    retryAtMs: new Map(),
    confirmAtMs: new Map(),
    onDamaged
  }
  let publishAtMs = 0
  while (!signal.aborted) {
    let pauseMs = POLL_MS
    const requested = control.nextRequest()
    try {
      await runDue(scheduler)
      await confirmStates(scheduler)
      if (performance.now() >= publishAtMs && (await publishPending(scheduler))) {
        publishAtMs = performance.now() + RETRY_MS
      }
    } catch (error) {
      if (!signal.aborted) out.warn(`cannot run scheduled backups: ${(error as Error).message}`)
      pauseMs = RETRY_MS
    }
    await pause(pauseMs, [signal, requested])
  }
  await Promise.all(scheduler.running.values())
}

/** Ends early if a signal aborts. */
async function pause(ms: number, signals: readonly AbortSignal[]): Promise<void> {
  if (signals.some(({ aborted }) => aborted)) return
  const { promise, resolve } = Promise.withResolvers<void>()
  const end = (): void => resolve()
  const timer = setTimeout(end, ms).unref()
  for (const signal of signals) signal.addEventListener('abort', end)
  await promise
  clearTimeout(timer)
  for (const signal of signals) signal.removeEventListener('abort', end)
}

/** A run that the user requests does not wait for another. */
async function runDue(scheduler: Loop): Promise<void> {
  const { home, signal, control, running, retryAtMs, onDamaged, exclusiveMs = EXCLUSIVE_MS } = scheduler
  const requested = control.nextRequest()
  for (const name of (await readRecords(home, 'schedule', onDamaged)).keys()) {
    if (running.size >= RUNNING_MAX) await Promise.race(running.values())
    if (running.has(name) || performance.now() < (retryAtMs.get(name) ?? 0)) continue
    // Read again: it may have been changed or removed while an earlier backup ran.
    const schedule = await readRecord(home, 'schedule', name, onDamaged)
    const before = await readRecord(home, 'runs', name, onDamaged)
    if (signal.aborted || schedule === undefined || schedule.isPaused === true) continue
    if (!control.isRequested(name) && !isDue(schedule, before, Date.now())) continue
    if ((await scheduler.clock?.problem()) !== undefined) return // the node has logged it
    const finished = new AbortController()
    running.set(
      name,
      runOne(scheduler, schedule, before).finally(() => finished.abort())
    )
    await pause(exclusiveMs, [finished.signal, requested])
  }
}

/** Never rejects. */
async function runOne(scheduler: Loop, schedule: Schedule, before: Runs | undefined): Promise<void> {
  const { home, out, control, running, retryAtMs, onDamaged } = scheduler
  const { name } = schedule
  const run = control.begin(name)
  const signal = AbortSignal.any([scheduler.signal, run.signal])
  const onProgress = (progress: Progress): void => {
    run.progress = progress
  }
  const onStopped = async (): Promise<void> => {
    const how = run.signal.aborted
      ? run.signal.reason
      : 'interrupted; it continues when the node starts again'
    out.info(`backup ${safe(name)}: ${how}`)
    if (run.signal.reason !== 'cancelled') return
    const runs = await readRecord(home, 'runs', name, onDamaged)
    await writeRecord(home, 'runs', { failures: 0, ...runs, name, attemptMs: Date.now() })
  }
  const args = run.option === undefined ? schedule.args : [...schedule.args, `--${run.option}`]
  try {
    await runBackup({ ...scheduler, signal, onProgress }, { ...schedule, args }, before).catch(
      (error: unknown) => {
        if (!signal.aborted) throw error
        return onStopped()
      }
    )
  } catch (error) {
    retryAtMs.set(name, performance.now() + RETRY_MS)
    out.warn(`cannot run the backup ${safe(name)}: ${(error as Error).message}`)
  } finally {
    running.delete(name)
    run.end()
  }
}

/** The wait grows with the age of the state, because each count reads its folders. */
async function confirmStates(scheduler: Loop): Promise<void> {
  const { home, running, confirmAtMs, onDamaged } = scheduler
  for (const runs of (await readRecords(home, 'runs', onDamaged)).values()) {
    const { name, unconfirmedMs } = runs
    if (unconfirmedMs === undefined || running.has(name)) continue
    if (performance.now() < (confirmAtMs.get(name) ?? 0)) continue
    const schedule = await readRecord(home, 'schedule', name, onDamaged)
    if (schedule !== undefined) await confirmState(scheduler, schedule, runs)
    const waitMs = Math.min(CONFIRM_MS_MAX, Math.max(RETRY_MS, Date.now() - unconfirmedMs))
    confirmAtMs.set(name, performance.now() + waitMs)
  }
}

/** Returns true if there was a pending state. */
async function publishPending(options: Loop): Promise<boolean> {
  const pending = await readRecords(options.home, 'pending', options.onDamaged)
  for (const state of pending.values()) {
    if (options.running.has(state.name)) continue
    const error = await options.jobs.publish(state, options.signal)
    if (error !== undefined)
      options.out.warn(`cannot update the name ${safe(state.name)}: ${safeProse(error)}`)
  }
  return pending.size > 0
}
