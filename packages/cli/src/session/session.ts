/**
 * Context of one command: global options and settings, output, the abort signal for Ctrl-C and `--timeout`,
 * and the client.
 */

import { inspect } from 'node:util'
import type { Reporter } from '@cairn/backup'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { withSelection } from '../output/advice.ts'
import { reporterOf } from '../output/backup-events.ts'
import { EXIT, reportFailure } from '../output/failure.ts'
import { type LogFile, openLogFile } from '../output/log-file.ts'
import { createOutput, type Output, type Streams } from '../output/output.ts'
import { workLine } from '../output/work-progress.ts'
import { type Host, type HostOptions, openHost } from './host.ts'
import type { Settings } from './settings.ts'

export interface GlobalOptions extends HostOptions {
  json?: boolean
  quiet?: boolean
  timeout?: number
  color?: boolean
}

export interface Session extends Host {
  readonly out: Output
  readonly reporter: Reporter
  /** Aborted by Ctrl-C, SIGTERM and --timeout, with the reason. */
  readonly signal: AbortSignal
  /** The same session, but it looks for its nodes again: they may have restarted on other ports. */
  renewed(): Session
}

/** State shared between `main` and the command: the streams and the exit code. */
export interface Program {
  streams: Streams
  exit: number
  /** The names of all commands, loaded or not. `buildProgram` sets them. */
  commands?: readonly string[]
}

/** The abort reason after a signal. */
class Interrupted extends Error {
  override readonly name = 'Interrupted'
  readonly exit: number
  constructor(exit: number) {
    super('stopped')
    this.exit = exit
  }
}

export interface ActOptions {
  /** True if stdout carries content. Errors then go to stderr, even with `--json`. */
  stdoutIsContent?: (command: Command) => boolean
  /** A note on how to resume, printed after an interruption. */
  again?: string
  /** The file that gets all output, in place of stdout and stderr. */
  logFile?: (command: Command) => string | undefined
}

/**
 * Wraps a command as a commander action. `run` receives the session, the arguments and then the command. If
 * it returns a number, that is the exit code.
 */
export function act(
  program: Program,
  run: (session: Session, ...args: never[]) => Promise<number | undefined> | Promise<void>,
  options: ActOptions = {}
): (...args: unknown[]) => Promise<void> {
  return async (...args) => {
    const command = args.at(-1) as Command
    const globals = command.optsWithGlobals<GlobalOptions>()
    const logPath = options.logFile?.(command)
    const out = outputOf(program, globals, logPath === undefined ? undefined : await openLog(logPath))
    const stop = interruptible()
    try {
      const session = await openSession(globals, out, stop.signal)
      const exit = await run(session, ...([...command.processedArgs, command] as never[]))
      program.exit = typeof exit === 'number' ? exit : EXIT.ok
    } catch (error) {
      const { again } = options
      if (again !== undefined && stop.signal.reason instanceof Interrupted) out.info(`stopped; ${again}`)
      program.exit = endOf(error, stop.signal, () =>
        reportFailure(error, out, { stdoutIsContent: options.stdoutIsContent?.(command) === true })
      )
    } finally {
      out.live.clear()
      stop.release()
    }
  }
}

/** Node reports a crash only on stderr, and without a time. */
async function openLog(path: string): Promise<LogFile> {
  const log = await openLogFile(path)
  process.on('uncaughtExceptionMonitor', (error) => log.stream.write(`crashed: ${inspect(error)}\n`))
  return log
}

function endOf(error: unknown, signal: AbortSignal, report: () => number): number {
  if (signal.aborted && signal.reason instanceof Interrupted) return signal.reason.exit
  // the reader, such as `head`, closed the pipe
  if ((error as NodeJS.ErrnoException)?.code === 'EPIPE') return EXIT.ok
  return report()
}

export function outputOf(
  { streams, commands = [] }: Program,
  globals: GlobalOptions,
  logFile?: LogFile
): Output {
  return createOutput(streams, {
    json: globals.json === true,
    quiet: globals.quiet === true && logFile === undefined,
    color: globals.color !== false,
    advice: (text) => withSelection(text, globals, commands),
    logFile
  })
}

/** A signal to a process group, such as Ctrl-C, arrives again from each launcher within this time, ms. */
const FORWARDED_MS = 500

/** The first signal aborts the command cleanly; a second exits immediately. */
function interruptible(): { signal: AbortSignal; release(): void } {
  const controller = new AbortController()
  let firstMs: number | undefined
  const stop = (exit: number): void => {
    firstMs ??= performance.now()
    if (performance.now() - firstMs > FORWARDED_MS) process.exit(exit)
    controller.abort(new Interrupted(exit))
  }
  const onInt = (): void => stop(EXIT.interrupted)
  const onTerm = (): void => stop(EXIT.terminated)
  process.on('SIGINT', onInt).on('SIGTERM', onTerm).on('SIGHUP', onTerm)
  return {
    signal: controller.signal,
    release: () => process.off('SIGINT', onInt).off('SIGTERM', onTerm).off('SIGHUP', onTerm)
  }
}

async function openSession(globals: GlobalOptions, out: Output, stopped: AbortSignal): Promise<Session> {
  const host = await openHost(globals, (progress, elapsedMs) =>
    out.live.show(() => workLine(progress, elapsedMs), { isFallback: true })
  )
  const timeoutMs = globals.timeout ?? host.settings.timeout
  const session: Session = {
    ...host,
    out,
    reporter: reporterOf(out),
    signal: timeoutMs === undefined ? stopped : AbortSignal.any([stopped, AbortSignal.timeout(timeoutMs)]),
    renewed() {
      host.forgetTargets()
      return session
    }
  }
  return session
}

/** A flag, else its environment variable (commander reads both), else `cairn.toml`. */
export function setting<K extends keyof Settings>(
  session: Session,
  command: Command,
  key: K
): Settings[K] | undefined {
  return (command.opts()[key] as Settings[K] | undefined) ?? session.settings[key]
}

/** Returns a required value, or throws BAD_REQUEST. */
export function need<T>(value: T | undefined, message: string, hint: string): T {
  if (value === undefined) throw new CairnError('BAD_REQUEST', message, { hint })
  return value
}
