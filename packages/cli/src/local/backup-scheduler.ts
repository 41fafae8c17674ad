/**
 * Backup scheduler of a running node. It polls the schedules, so it catches up after a reboot or sleep, and
 * runs one backup at a time in a child process, so that a large tree does not use the node's memory.
 * A schedule that is damaged, fails or hangs does not stop the others.
 */
import type { Readable } from 'node:stream'
import { setTimeout as wait } from 'node:timers/promises'
import type { RetentionRules } from '@cairn/backup/internal'
import {
  hiddenText,
  isDue,
  isSettingArg,
  type OnDamaged,
  pathsOf,
  prunedText,
  type Runs,
  readRecord,
  readRecords,
  type Schedule,
  type Skipped,
  settingsText,
  writeRecord
} from '@cairn/backup/internal'
import { createLru } from '@cairn/core'
import type { NodeClock } from '@cairn/node'
import { EXIT, SAVED } from '../output/failure.ts'
import { safe, safeProse } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { ownCommand } from './own-command.ts'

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
/** Longer lines of a child process are skipped. Only a put's list of all unreadable entries is that long. */
const LINE_CHARS_MAX = 256 * 1024

/** The fields of a command's JSON lines that the scheduler uses. */
interface OutputLine {
  error?: { message: string }
  warning?: string
  skipped?: Skipped
  pruned?: string
  retention?: RetentionRules
}

export interface SchedulerOptions {
  home: string
  url: string
  out: Pick<Output, 'info' | 'warn'>
  signal: AbortSignal
  /** A due backup waits while this clock is implausible. */
  clock?: Pick<NodeClock, 'problem'>
  exclusiveMs?: number
}

interface Scheduler extends SchedulerOptions {
  /** The backups in progress, by name. None rejects. */
  running: Map<string, Promise<unknown>>
  /** The monotonic times before which backups whose outcome could not be recorded are not repeated. */
  retryAtMs: Map<string, number>
  onDamaged: OnDamaged
}

/** Runs until the signal, which also stops a backup in progress. Never rejects. */
export async function runScheduler(options: SchedulerOptions): Promise<void> {
  const { out, signal } = options
  const reported = createLru<string, true>({ max: REPORTED_MAX })
  const onDamaged: OnDamaged = (message, file) => {
    if (!reported.get(file)) out.warn(message)
    reported.set(file, true)
  }
  const scheduler: Scheduler = { ...options, running: new Map(), retryAtMs: new Map(), onDamaged }
  let publishAtMs = 0
  while (!signal.aborted) {
    let pauseMs = POLL_MS
    try {
      await runDue(scheduler)
      if (performance.now() >= publishAtMs && (await publishPending(scheduler))) {
        publishAtMs = performance.now() + RETRY_MS
      }
    } catch (error) {
      if (!signal.aborted) out.warn(`cannot run scheduled backups: ${(error as Error).message}`)
      pauseMs = RETRY_MS
    }
    await wait(pauseMs, undefined, { signal, ref: false }).catch(() => {}) // the abort ends the loop
  }
  await Promise.all(scheduler.running.values())
}

async function runDue(scheduler: Scheduler): Promise<void> {
  const { home, out, signal, running, retryAtMs, onDamaged, exclusiveMs = EXCLUSIVE_MS } = scheduler
  for (const name of (await readRecords(home, 'schedule', onDamaged)).keys()) {
    if (running.size >= RUNNING_MAX) await Promise.race(running.values())
    if (running.has(name) || performance.now() < (retryAtMs.get(name) ?? 0)) continue
    // Read again: it may have been changed or removed while an earlier backup ran.
    const schedule = await readRecord(home, 'schedule', name, onDamaged)
    const before = await readRecord(home, 'runs', name, onDamaged)
    if (signal.aborted || schedule === undefined || !isDue(schedule, before, Date.now())) continue
    if ((await scheduler.clock?.problem()) !== undefined) return // the node has logged it
    const next = Promise.withResolvers<void>()
    const timer = setTimeout(next.resolve, exclusiveMs)
    const run = runBackup(scheduler, schedule, before)
      .catch(({ message }: Error) => {
        retryAtMs.set(name, performance.now() + RETRY_MS)
        if (!signal.aborted) out.warn(`cannot run the backup ${safe(name)}: ${message}`)
      })
      .finally(() => running.delete(name))
    running.set(name, run)
    await Promise.race([run, next.promise])
    clearTimeout(timer)
  }
}

async function runBackup(
  options: SchedulerOptions,
  schedule: Schedule,
  before: Runs | undefined
): Promise<void> {
  const { home, out } = options
  const { name } = schedule
  const startedMs = Date.now()
  // The run reads the settings from the schedule itself, unless its backup has them already.
  const args = schedule.args.filter((arg) => !isSettingArg(arg))
  const { exit, error } = await runCommand(options, name, [
    'backup',
    'run',
    ...args,
    '--',
    ...pathsOf(schedule)
  ])
  if (SAVED.includes(exit) && error === undefined) {
    await writeRecord(home, 'runs', { name, attemptMs: startedMs, successMs: startedMs, failures: 0 })
    out.info(`backup ${safe(name)} saved${exit === EXIT.incomplete ? ', but incomplete' : ''}`)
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

function log({ out }: SchedulerOptions, name: string, line: OutputLine): void {
  const { warning, skipped, pruned, retention = {} } = line
  if (warning !== undefined) out.warn(`backup ${safe(name)}: ${safeProse(warning)}`)
  if (skipped !== undefined && skipped.hidden.count > 0) out.info(hiddenText(name, skipped.hidden))
  if (pruned !== undefined) out.info(prunedText(pruned, settingsText({ retention })))
}

/** Returns true if there was a pending state. */
async function publishPending(options: Scheduler): Promise<boolean> {
  const pending = await readRecords(options.home, 'pending', options.onDamaged)
  for (const { name, key } of pending.values()) {
    if (options.running.has(name)) continue
    const signer = key === undefined ? [] : [`--key=${key}`]
    const { exit, error } = await runCommand(options, name, [...signer, 'backup', 'publish', '--', name])
    if (exit === EXIT.ok || exit === EXIT.underReplicated) continue // done, or still no quorum
    options.out.warn(`cannot update the name ${safe(name)}: ${safeProse(error ?? `exit code ${exit}`)}`)
  }
  return pending.size > 0
}

/** Runs a command for one backup, and logs its warnings, what it left out and what it removed. */
async function runCommand(
  options: SchedulerOptions,
  name: string,
  args: readonly string[]
): Promise<{ exit: number; error: string | undefined }> {
  const { home, url, signal } = options
  const { spawn } = await import('node:child_process')
  const own = ownCommand()
  // The node's own variables, such as CAIRN_NAME or CAIRN_JOIN, are not meant for the child.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([key]) => !/^CAIRN_(?!CACHE$)/.test(key))
  )
  const child = spawn(own.command, [...own.args, '--home', home, '--node', url, '--json', ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env,
    signal
  })
  let error: string | undefined
  for (const stream of [child.stdout, child.stderr]) {
    onJsonLines(stream, (line) => {
      error ??= line.error?.message
      log(options, name, line)
    })
  }
  const exit = await new Promise<number | null>((resolve, reject) => {
    child.once('error', reject).once('close', resolve)
  })
  return { exit: exit ?? EXIT.failure, error }
}

function onJsonLines(stream: Readable, onLine: (line: OutputLine) => void): void {
  let partial = ''
  stream.setEncoding('utf8').on('data', (text: string) => {
    const lines = (partial + text).split('\n')
    partial = (lines.pop() ?? '').slice(0, LINE_CHARS_MAX)
    for (const line of lines) {
      if (line.length < LINE_CHARS_MAX && line.startsWith('{"v":')) onLine(JSON.parse(line))
    }
  })
}
