/** One scheduled backup: its outcome, the ping, and the monthly test restore. */
import { safe, safeProse } from '@cairn/core'
import { isSampleDue, pathsOf, type Runs, type Schedule, writeRecord } from '../policy/schedules.ts'
import { isSettingArg } from '../policy/settings.ts'
import type { Runner } from './jobs.ts'

export async function runBackup(runner: Runner, schedule: Schedule, before: Runs | undefined): Promise<void> {
  const { home, out } = runner
  const { name } = schedule
  const startedMs = Date.now()
  // The run reads the settings from the schedule itself, unless its backup has them already.
  const args = schedule.args.filter((arg) => !isSettingArg(arg))
  const outcome = await runner.jobs.backUp({ ...schedule, paths: pathsOf(schedule), args }, runner)
  if ('error' in outcome) {
    const failed = { failures: (before?.failures ?? 0) + 1, error: outcome.error }
    await writeRecord(home, 'runs', { ...before, name, attemptMs: Date.now(), ...failed })
    return out.warn(`${safe(name)}: ${safeProse(failed.error)}`)
  }
  const saved = {
    ...before,
    name,
    attemptMs: startedMs,
    unconfirmedMs: startedMs,
    isIncomplete: outcome.isIncomplete,
    failures: 0,
    error: undefined
  }
  const runs = await confirmState(runner, schedule, saved, outcome.hasAllCopies)
  const remarks = [
    ...(saved.isIncomplete ? ['incomplete'] : []),
    ...(runs.unconfirmedMs === undefined ? [] : ['not on another machine yet'])
  ]
  out.info(`backup ${safe(name)} saved${remarks.length === 0 ? '' : `, but ${remarks.join(', and ')}`}`)
  if (runs.unconfirmedMs === undefined && isSampleDue(schedule, runs, Date.now()))
    await testRestore(runner, schedule, runs)
}

/**
 * Records a saved run, as a success if its state would survive the loss of this machine. Only a complete
 * success pings, so that the monitor reports files that stay unread.
 */
export async function confirmState(
  runner: Runner,
  schedule: Schedule,
  saved: Runs,
  hasAllCopies = false
): Promise<Runs> {
  const { name, ping } = schedule
  const isSafe = hasAllCopies || (await runner.jobs.isLatestSafe(schedule, runner.signal))
  const runs = isSafe ? { ...saved, successMs: saved.unconfirmedMs, unconfirmedMs: undefined } : saved
  await writeRecord(runner.home, 'runs', runs)
  if (isSafe && runs.isIncomplete !== true && ping !== undefined) {
    await runner.jobs
      .ping(ping)
      .catch(({ message }: Error) =>
        runner.out.warn(`backup ${safe(name)}: the ping has failed: ${safeProse(message)}`)
      )
  }
  return runs
}

/** A test whose machines are all asleep is inconclusive, and is repeated after the next backup. */
async function testRestore(runner: Runner, schedule: Schedule, runs: Runs): Promise<void> {
  const { home, out } = runner
  const test = await runner.jobs.restoreSample(schedule, runner.signal)
  if (test === undefined) return
  const sampleError = test.error
  await writeRecord(home, 'runs', { ...runs, sampledMs: Date.now(), sampleError })
  if (sampleError === undefined) out.info(`backup ${safe(runs.name)}: a test restore has passed`)
  else out.warn(`backup ${safe(runs.name)}: a test restore has failed: ${safeProse(sampleError)}`)
}
