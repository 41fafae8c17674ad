/**
 * Runs a backup or a restore for the node, in a child process, so that a large tree does not use the node's
 * memory.
 */
import type { Readable } from 'node:stream'
import { hiddenText, type RetentionRules, type Skipped } from '@cairn/backup'
import type { TransferLine } from '../machine/restores.ts'
import { PROGRESS_VARIABLE } from '../output/backup-events.ts'
import { prunedText } from '../output/backup-texts.ts'
import { EXIT } from '../output/failure.ts'
import { safe, safeProse } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { ownCommand } from './own-command.ts'

/**
 * The time that an interrupted backup has to save its partial state, before its node stops, ms. On a slow
 * line, its batches in flight alone take eight seconds or more. Service managers allow the node 30 s in all.
 */
export const BACKUP_STOP_MS = 20_000
/** Longer lines of a child process are skipped. Only a put's list of all unreadable entries is that long. */
const LINE_CHARS_MAX = 256 * 1024

/** The fields of a command's JSON lines that the scheduler uses. */
interface OutputLine extends TransferLine {
  error?: { message: string }
  warning?: string
  skipped?: Skipped
  pruned?: string
  retention?: RetentionRules
}

export interface BackupRunner {
  home: string
  url: string
  out: Pick<Output, 'info' | 'warn'>
  signal: AbortSignal
  /** With it, the command also prints its progress. */
  onLine?(line: TransferLine): void
}

/** Runs a command for one backup, and logs its warnings, what it left out and what it removed. */
export async function runCommand(
  options: BackupRunner,
  name: string,
  args: readonly string[]
): Promise<{ exit: number; error: string | undefined }> {
  const { home, url, signal } = options
  const { spawn } = await import('node:child_process')
  signal.throwIfAborted()
  const own = ownCommand()
  // The node's own variables, such as CAIRN_NAME or CAIRN_JOIN, are not meant for the child.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([key]) => !/^CAIRN_(?!CACHE$)/.test(key))
  )
  const child = spawn(own.command, [...own.args, '--home', home, '--node', url, '--json', ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...env, ...(options.onLine && { [PROGRESS_VARIABLE]: '1' }) }
  })
  let error: string | undefined
  for (const stream of [child.stdout, child.stderr]) {
    onJsonLines(stream, (line) => {
      error ??= line.error?.message
      log(options, name, line)
      options.onLine?.(line)
    })
  }
  let timer: NodeJS.Timeout | undefined
  const stop = (): void => {
    child.kill()
    timer = setTimeout(() => child.kill('SIGKILL'), BACKUP_STOP_MS)
  }
  signal.addEventListener('abort', stop)
  const exit = await new Promise<number | null>((resolve, reject) => {
    child.once('error', reject).once('close', resolve)
  }).finally(() => {
    clearTimeout(timer)
    signal.removeEventListener('abort', stop)
  })
  signal.throwIfAborted()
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

function log({ out }: BackupRunner, name: string, line: OutputLine): void {
  const { warning, skipped, pruned, retention = {} } = line
  if (warning !== undefined) out.warn(`backup ${safe(name)}: ${safeProse(warning)}`)
  if (skipped !== undefined && skipped.hidden.count > 0) out.info(hiddenText(name, skipped.hidden))
  if (pruned !== undefined) out.info(prunedText(pruned, retention))
}
