/**
 * Backup scheduler of a running node. It polls the schedules, so it catches up after a reboot or sleep, and
 * runs one backup at a time in a child process, so that a large tree does not use the node's memory.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { EXIT, SAVED } from '../output/failure.ts'
import { safe, safeProse } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { isDue, readRecords, writeRecord } from './backup-schedule.ts'
import { ownCommand } from './own-command.ts'

/** The interval between reads of the schedules, ms. */
const POLL_MS = 5_000
/** The interval between attempts to update the name of a pending state, and after an error, ms. */
const RETRY_MS = 30_000
/** The most output kept of a child process: its error is the last line. */
const OUTPUT_CHARS_MAX = 16_384

export interface SchedulerOptions {
  home: string
  url: string
  out: Pick<Output, 'note' | 'warn'>
  signal: AbortSignal
}

/** Runs until the signal, which also stops a backup in progress. Never rejects. */
export async function runScheduler(options: SchedulerOptions): Promise<void> {
  const { out, signal } = options
  let publishAtMs = 0
  while (!signal.aborted) {
    let pauseMs = POLL_MS
    try {
      await runDue(options)
      if (performance.now() >= publishAtMs && (await publishPending(options))) {
        publishAtMs = performance.now() + RETRY_MS
      }
    } catch (error) {
      if (!signal.aborted) out.warn(`cannot run scheduled backups: ${(error as Error).message}`)
      pauseMs = RETRY_MS
    }
    await wait(pauseMs, undefined, { signal, ref: false }).catch(() => {}) // the abort ends the loop
  }
}

async function runDue(options: SchedulerOptions): Promise<void> {
  const { home, out } = options
  for (const name of (await readRecords(home, 'schedule')).keys()) {
    // Read again: it may have been changed or removed while an earlier backup ran.
    const schedule = (await readRecords(home, 'schedule')).get(name)
    const before = (await readRecords(home, 'runs')).get(name)
    const startedMs = Date.now()
    if (schedule === undefined || !isDue(schedule, before, startedMs)) continue
    const { exit, error } = await runCommand(options, [
      'backup',
      'run',
      ...schedule.args,
      '--',
      schedule.path
    ])
    if (SAVED.includes(exit) && error === undefined) {
      await writeRecord(home, 'runs', { name, attemptMs: startedMs, successMs: startedMs, failures: 0 })
      if (exit === EXIT.incomplete) out.warn(`backup ${safe(name)} was saved without some unreadable files`)
      else out.note(`  backup ${safe(name)} saved`)
    } else {
      const failed = { failures: (before?.failures ?? 0) + 1, error: error ?? `exit code ${exit}` }
      await writeRecord(home, 'runs', {
        name,
        attemptMs: Date.now(),
        successMs: before?.successMs,
        ...failed
      })
      out.warn(`${safe(name)}: ${safeProse(failed.error)}`)
    }
  }
}

/** Returns true if there was a pending state. */
async function publishPending(options: SchedulerOptions): Promise<boolean> {
  const pending = await readRecords(options.home, 'pending')
  for (const { name, key } of pending.values()) {
    const signer = key === undefined ? [] : [`--key=${key}`]
    const { exit, error } = await runCommand(options, [...signer, 'backup', 'publish', '--', name])
    if (exit === EXIT.ok || exit === EXIT.underReplicated) continue // done, or still no quorum
    options.out.warn(`cannot update the name ${safe(name)}: ${safeProse(error ?? `exit code ${exit}`)}`)
  }
  return pending.size > 0
}

async function runCommand(
  { home, url, signal }: SchedulerOptions,
  args: readonly string[]
): Promise<{ exit: number; error: string | undefined }> {
  const { spawn } = await import('node:child_process')
  const own = ownCommand()
  // The node's own variables, such as CAIRN_NAME or CAIRN_JOIN, are not meant for the child.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([key]) => !/^CAIRN_(?!CACHE$)/.test(key))
  )
  const child = spawn(own.command, [...own.args, '--home', home, '--node', url, '--json', ...args], {
    stdio: ['ignore', 'pipe', 'ignore'],
    env,
    signal
  })
  let output = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output = (output + text).slice(-OUTPUT_CHARS_MAX)
  })
  const exit = await new Promise<number | null>((resolve, reject) => {
    child.once('error', reject).once('close', resolve)
  })
  const last = output.trimEnd().split('\n').at(-1) ?? ''
  const error = /^\{"v":\d+,"error":/.test(last) ? String(JSON.parse(last).error.message) : undefined
  return { exit: exit ?? EXIT.failure, error }
}
