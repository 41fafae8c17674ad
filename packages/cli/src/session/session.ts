/**
 * Context of one command: global options and settings, output, the abort signal for Ctrl-C and `--timeout`,
 * and the client.
 */
import { availableParallelism } from 'node:os'
import { inspect } from 'node:util'
import type { Client, ClientOptions, Link, RefKey, WorkProgress } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { withSelection } from '../output/advice.ts'
import { EXIT, reportFailure } from '../output/failure.ts'
import { type LogFile, openLogFile } from '../output/log-file.ts'
import { createOutput, type Output, type Streams } from '../output/output.ts'
import { workLine } from '../output/work-progress.ts'
import { findTargets, homePath, type Target } from './home.ts'
import { readSeed, refMemory } from './keys.ts'
import { readSecret } from './secret.ts'
import { readSettings, type Settings } from './settings.ts'
import { readTrusted } from './trust.ts'

export interface GlobalOptions {
  home?: string
  node?: string[]
  trust?: string[]
  key?: string
  json?: boolean
  quiet?: boolean
  timeout?: number
  direct?: boolean
  color?: boolean
}

export interface Session {
  readonly home: string
  readonly out: Output
  readonly settings: Settings
  /** Aborted by Ctrl-C, SIGTERM and --timeout, with the reason. */
  readonly signal: AbortSignal
  /** @throws CairnError UNREACHABLE if no local node is running and none was named */
  targets(): Promise<Target[]>
  /** The certificates and fingerprints to trust. Empty for the public authorities. */
  trust(): Promise<string[]>
  /** With a share link, the client can also read its target and needs no local node. */
  client(link?: Pick<Link, 'server'> & Partial<Pick<Link, 'secret'>>): Promise<Client>
  /** A client of only the first node, for per-node state. */
  firstClient(): Promise<Client>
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

/** The first signal aborts the command cleanly; a second exits immediately. */
function interruptible(): { signal: AbortSignal; release(): void } {
  const controller = new AbortController()
  const stop = (exit: number): void => {
    if (controller.signal.aborted) process.exit(exit)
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
  const home = homePath(globals.home)
  const settings = await readSettings(home)
  const timeoutMs = globals.timeout ?? settings.timeout
  const signal =
    timeoutMs === undefined ? stopped : AbortSignal.any([stopped, AbortSignal.timeout(timeoutMs)])
  const named = globals.node ?? namedByEnvironment() ?? settings.node ?? []
  let targets: Promise<Target[]> | undefined
  const session: Session = {
    home,
    out,
    settings,
    signal,
    targets() {
      targets ??= findTargets(home, named)
      return targets
    },
    trust: () => readTrusted({ flags: globals.trust, settings, home }),
    renewed() {
      targets = undefined
      return session
    },
    firstClient: async () =>
      clientOf((await session.targets()).slice(0, 1), { trust: await session.trust() }),
    async client(link) {
      const name = globals.key ?? (process.env.CAIRN_KEY || undefined)
      const key = name === undefined ? undefined : await keyOf(home, name)
      const direct = globals.direct !== false && process.env.CAIRN_DIRECT !== '0'
      const sinceMs = performance.now()
      const onProgress = (progress: WorkProgress): void =>
        out.live.show(() => workLine(progress, performance.now() - sinceMs), { isFallback: true })
      const secret = await readSecret(home)
      const secrets = [secret, link?.secret].filter((one) => one !== undefined)
      const targets = await session.targets().catch((error: unknown) => {
        if (link !== undefined && CairnError.is(error, 'UNREACHABLE')) return []
        throw error
      })
      return clientOf(targets, {
        key,
        direct,
        onProgress,
        secrets,
        files: link?.server,
        trust: await session.trust()
      })
    }
  }
  return session
}

function namedByEnvironment(): string[] | undefined {
  const names = (process.env.CAIRN_NODE ?? '').split(/[\s,]+/).filter((name) => name !== '')
  return names.length === 0 ? undefined : names
}

async function keyOf(home: string, name: string): Promise<RefKey> {
  const { refKey } = await import('@cairn/client')
  return { ...(await refKey(await readSeed(home, name))), memory: refMemory(home) }
}

/** A client with failover across several nodes, each with its own token. */
export async function clientOf(
  targets: readonly Target[],
  {
    key,
    direct,
    onProgress,
    secrets = [],
    trust = [],
    files
  }: Pick<ClientOptions, 'direct' | 'onProgress' | 'secrets' | 'trust'> & {
    key?: RefKey | undefined
    files?: string | undefined
  } = {}
): Promise<Client> {
  const { createClient } = await import('@cairn/client')
  const urls = targets.map(({ url, token }) => (token === undefined ? url : { url, token }))
  const clientOptions = {
    secrets,
    trust,
    // With only two CPUs, the sending nodes need the second one.
    sharedMemory: availableParallelism() > 2,
    ...(files && { files }),
    ...(direct === undefined ? {} : { direct }),
    ...(onProgress && { onProgress })
  }
  return createClient({ urls, ...clientOptions, ...(key === undefined ? {} : { key }) })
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
