/**
 * One scheduled backup: the user's commands around it, its outcome, the ping, and the monthly test restore.
 */
import { isSampleDue, isSettingArg, pathsOf, type Runs, type Schedule, writeRecord } from '@cairn/backup'
import { EXIT, SAVED } from '../output/failure.ts'
import { safe, safeProse } from '../output/format.ts'
import { type BackupRunner, runCommand } from './backup-child.ts'
import { runProgram } from './run-program.ts'
import { callWebhook } from './webhook.ts'

/** The time limit of a command before or after a backup, ms. It suffices for the dump of a large database. */
const HOOK_MS = 12 * 3_600_000
/** The time that the command after a backup still gets when the node or the run is stopped, ms. */
const AFTER_GRACE_MS = 3_000

export async function runBackup(
  runner: BackupRunner,
  schedule: Schedule,
  before: Runs | undefined
): Promise<void> {
  const { home, out } = runner
  const { name } = schedule
  const startedMs = Date.now()
  const { exit, error } = await runWithHooks(runner, schedule)
  if (!SAVED.includes(exit) || error !== undefined) {
    const failed = { failures: (before?.failures ?? 0) + 1, error: error ?? `exit code ${exit}` }
    await writeRecord(home, 'runs', { ...before, name, attemptMs: Date.now(), ...failed })
    return out.warn(`${safe(name)}: ${safeProse(failed.error)}`)
  }
  const saved = {
    ...before,
    name,
    attemptMs: startedMs,
    unconfirmedMs: startedMs,
    isIncomplete: exit === EXIT.incomplete,
    failures: 0,
    error: undefined
  }
  const runs = await confirmState(runner, schedule, saved, exit === EXIT.ok)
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
  runner: BackupRunner,
  schedule: Schedule,
  saved: Runs,
  hasAllCopies = false
): Promise<Runs> {
  const { name, ping } = schedule
  const isSafe = hasAllCopies || (await check(runner, schedule, 'confirm')).exit === EXIT.ok
  const runs = isSafe ? { ...saved, successMs: saved.unconfirmedMs, unconfirmedMs: undefined } : saved
  await writeRecord(runner.home, 'runs', runs)
  if (isSafe && runs.isIncomplete !== true && ping !== undefined) {
    await callWebhook(ping, { method: 'GET' }).catch(({ message }: Error) =>
      runner.out.warn(`backup ${safe(name)}: the ping has failed: ${safeProse(message)}`)
    )
  }
  return runs
}

/** A test whose machines are all asleep is inconclusive, and is repeated after the next backup. */
async function testRestore(runner: BackupRunner, schedule: Schedule, runs: Runs): Promise<void> {
  const { home, out } = runner
  const { exit, error = `exit code ${exit}` } = await check(runner, schedule, 'sample')
  if (exit === EXIT.underReplicated || exit === EXIT.noQuorum) return
  const sampleError = exit === EXIT.ok ? undefined : error
  await writeRecord(home, 'runs', { ...runs, sampledMs: Date.now(), sampleError })
  if (sampleError === undefined) out.info(`backup ${safe(runs.name)}: a test restore has passed`)
  else out.warn(`backup ${safe(runs.name)}: a test restore has failed: ${safeProse(sampleError)}`)
}

function check(runner: BackupRunner, { name, args }: Schedule, command: 'confirm' | 'sample') {
  const signer = args.filter((arg) => arg.startsWith('--key='))
  return runCommand(runner, name, [...signer, 'backup', command, '--', name])
}

type Outcome = Awaited<ReturnType<typeof runCommand>>

/** The command after the backup runs whatever has failed, because it may have to undo the one before. */
async function runWithHooks(runner: BackupRunner, schedule: Schedule): Promise<Outcome> {
  const { signal } = runner
  const { name, before, after } = schedule
  const errorOf = async (
    when: 'before' | 'after',
    command: string | undefined,
    env: Record<string, string> = {}
  ) => {
    if (command === undefined) return undefined
    return await runProgram(command, [], {
      limitMs: HOOK_MS,
      signal,
      graceMs: when === 'after' ? AFTER_GRACE_MS : 0,
      shell: true,
      env: { CAIRN_BACKUP_NAME: name, ...env }
    }).then(
      () => undefined,
      ({ message }: Error) => `the command ${when} the backup: ${message}`
    )
  }
  let outcome: Outcome = { exit: EXIT.failure, error: await errorOf('before', before) }
  try {
    // The run reads the settings from the schedule itself, unless its backup has them already.
    const args = schedule.args.filter((arg) => !isSettingArg(arg))
    if (outcome.error === undefined)
      outcome = await runCommand(runner, name, ['backup', 'run', ...args, '--', ...pathsOf(schedule)])
  } finally {
    const error = await errorOf('after', after, {
      CAIRN_BACKUP_EXIT: `${signal.aborted ? EXIT.terminated : outcome.exit}`
    })
    // An interrupted run records no failure, but what the first command has stopped may still be stopped.
    if (signal.aborted && error !== undefined) runner.out.warn(`backup ${safe(name)}: ${safeProse(error)}`)
    outcome.error ??= error
  }
  signal.throwIfAborted() // an interrupted run has not failed, and is due again at the next start
  return outcome
}
