/** The work of the node's scheduler, as child processes: commands of the CLI, and the user's around them. */
import type { Jobs, Schedule } from '@cairn/backup'
import { EXIT, SAVED } from '../output/failure.ts'
import { safe, safeProse } from '../output/format.ts'
import { type BackupRunner, runCommand } from './backup-child.ts'
import { runProgram } from './run-program.ts'
import { callWebhook } from './webhook.ts'

/** The time limit of a command before or after a backup, ms. It suffices for the dump of a large database. */
const HOOK_MS = 12 * 3_600_000
/** The time that the command after a backup still gets when the node or the run is stopped, ms. */
const AFTER_GRACE_MS = 3_000

export function backupJobs(node: Pick<BackupRunner, 'home' | 'url' | 'out'>): Jobs {
  const check = (command: string, { name, args }: Pick<Schedule, 'name' | 'args'>, signal: AbortSignal) => {
    const signer = args.filter((arg) => arg.startsWith('--key='))
    return runCommand({ ...node, signal }, name, [...signer, 'backup', command, '--', name])
  }
  return {
    async backUp(schedule, { signal, onProgress }) {
      const onLine: BackupRunner['onLine'] = ({ progress }) => progress && onProgress?.(progress)
      const outcome = await runWithHooks({ ...node, signal, onLine }, schedule)
      const { exit, error } = outcome
      if (!SAVED.includes(exit) || error !== undefined) return { error: reasonOf(outcome) }
      return { isIncomplete: exit === EXIT.incomplete, hasAllCopies: exit === EXIT.ok }
    },
    isLatestSafe: async (schedule, signal) => (await check('confirm', schedule, signal)).exit === EXIT.ok,
    async restoreSample(schedule, signal) {
      const outcome = await check('sample', schedule, signal)
      if (outcome.exit === EXIT.underReplicated || outcome.exit === EXIT.noQuorum) return undefined
      return { error: outcome.exit === EXIT.ok ? undefined : reasonOf(outcome) }
    },
    async publish({ name, key }, signal) {
      const outcome = await check(
        'publish',
        { name, args: key === undefined ? [] : [`--key=${key}`] },
        signal
      )
      return outcome.exit === EXIT.ok || outcome.exit === EXIT.noQuorum ? undefined : reasonOf(outcome)
    },
    ping: (url) => callWebhook(url, { method: 'GET' })
  }
}

type Outcome = Awaited<ReturnType<typeof runCommand>>

const reasonOf = ({ exit, error }: Outcome): string => error ?? `exit code ${exit}`

/** The command after the backup runs whatever has failed, because it may have to undo the one before. */
async function runWithHooks(runner: BackupRunner, schedule: Parameters<Jobs['backUp']>[0]): Promise<Outcome> {
  const { signal } = runner
  const { name, args, paths, before, after } = schedule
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
    if (outcome.error === undefined)
      outcome = await runCommand(runner, name, ['backup', 'run', ...args, '--', ...paths])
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
