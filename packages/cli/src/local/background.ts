/** Background start for `-d`: reruns the command in a detached process that outlives the terminal. */
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { CairnError } from '@cairn/core'
import { codeOfNode, EXIT, lastFailureIn } from '../output/failure.ts'
import { readLogSince } from '../output/log-file.ts'
import { withoutTime } from '../output/log-time.ts'
import { makeHome, type Running, readRunning } from '../session/home.ts'
import { ownCommand } from './own-command.ts'
import { type Limits, until } from './processes.ts'

/** The log file of a node that runs in the background or as a service. */
export const nodeLogPath = (home: string): string => join(home, 'node.log')

/**
 * Startup timeout, ms. A node that rebuilds its index takes minutes, and keeps starting after the timeout.
 */
const READY_MS = 120_000
/** Log lines shown when the node fails to start. */
const TAIL_LINES = 6

/** Marks the detached process, whose arguments also include `-d`. */
const DETACHED_VARIABLE = 'CAIRN_DETACHED'

export const isDetached = (): boolean => process.env[DETACHED_VARIABLE] === '1'

export interface Started extends Running {
  log: string
  /** The warnings that the node logged while it started. */
  warnings: string[]
}

interface DetachOptions {
  signal: AbortSignal
  stdin?: string | undefined
  logFile?: string | undefined
}

/**
 * @param args the original command line
 * @throws CairnError with the node's last output and exit code; TIMEOUT
 */
export async function startDetached(
  home: string,
  args: readonly string[],
  { signal, stdin, logFile: path = nodeLogPath(home) }: DetachOptions
): Promise<Started> {
  const before = await readRunning(home)
  if (before !== undefined) {
    throw new CairnError('LOCKED', `a node is already running in ${home}: process ${before.pid}`, {
      hint: 'stop it with cairn stop'
    })
  }
  await makeHome(home)
  const log = await open(path, 'a', 0o600)
  const { size } = await log.stat()
  const logged = async () => withoutTime(stripVTControlCharacters(await readLogSince(path, size)))
  const own = ownCommand()
  const { spawn } = await import('node:child_process') // the node itself never needs it
  const child = spawn(own.command, [...own.args, ...args], {
    detached: true,
    stdio: [stdin === undefined ? 'ignore' : 'pipe', log.fd, log.fd],
    env: { ...process.env, [DETACHED_VARIABLE]: '1', CAIRN_LOG_FILE: path }
  })
  child.stdin?.on('error', () => {}) // an early exit is reported below
  child.stdin?.end(stdin)
  let end: string | undefined
  child.once('error', (error) => {
    end = error.message
  })
  child.once('exit', (code, by) => {
    // On a full disk the log is empty too.
    const why = code === EXIT.quota ? ': the disk of its data directory is full' : ''
    end = `it exited ${by === null ? `with code ${code}${why}` : `on ${by}`}`
  })
  await log.close()
  const limits = { limitMs: READY_MS, signal }
  const seen = await until(async () => {
    if (end !== undefined) return 'ended' as const
    const running = await readRunning(home)
    return running?.pid === child.pid ? running : undefined
  }, limits).catch((error) => {
    child.kill('SIGTERM')
    throw error
  })
  child.unref()
  if (seen === 'ended') {
    throw startFailure((await logged()).trim() || `${end}`, child.exitCode, path)
  }
  if (seen !== undefined) return { ...seen, log: path, warnings: warningsIn(await logged()) }
  throw new CairnError('TIMEOUT', 'the node is not ready yet; it is still starting in the background', {
    hint: `tail -f ${path}`
  })
}

/** Undefined if no node runs within the limit. */
export const untilRunning = (home: string, limits: Limits) => until(() => readRunning(home), limits)

/** Starts the node of a data directory that has a network, unless it runs or is starting. */
export async function ensureRunning(home: string, signal: AbortSignal): Promise<void> {
  if ((await readRunning(home)) !== undefined) return
  try {
    await startDetached(home, ['start', '--home', home], { signal })
  } catch (error) {
    // Just after a login, the service is starting it.
    const isStarting = CairnError.is(error, 'LOCKED')
    if (!isStarting || (await untilRunning(home, { limitMs: READY_MS, signal })) === undefined) throw error
  }
}

/** The node's own error, or else the end of its output, as after a crash. */
function startFailure(output: string, exit: number | null, logPath: string): CairnError {
  const {
    code,
    message = output.split('\n').slice(-TAIL_LINES).join('\n'),
    hint = `fix the cause and run the command again; the full log is in ${logPath}`
  } = lastFailureIn(output) ?? {}
  const described = { message: `the node did not start: ${message}`, hint }
  const own = CairnError.from({ ...described, code: code ?? 'INTERNAL' })
  // A system error has no code of Cairn's, but still determines the exit code.
  return own.code === 'INTERNAL' ? CairnError.from({ ...described, code: codeOfNode(exit) }) : own
}

/** The complete lines that `Output.warn` wrote, as text or as JSON. */
function warningsIn(log: string): string[] {
  return log
    .split('\n')
    .slice(0, -1)
    .flatMap((line) => {
      if (/^\{"v":\d+,"warning":".*"\}$/.test(line)) return (JSON.parse(line) as { warning: string }).warning
      return /^warning: (.*)/.exec(line)?.[1] ?? []
    })
}
