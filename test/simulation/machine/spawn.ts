/** Starts the shipped program as a simulated process, with its own globals and standard streams. */
import { Console } from 'node:console'
import { EventEmitter } from 'node:events'
import { constants } from 'node:os'
import { Readable, Writable } from 'node:stream'
import type { EntryPoints, Program } from './bundle.ts'
import type { StartCommand } from './child-process.ts'
import { runAs } from './context.ts'
import { cryptoOf } from './crypto.ts'
import { fetchOf } from './http.ts'
import { createProcess, endProcess, errnoError, MAIN_PATH, type Machine, type Process } from './machine.ts'
import { requireOf } from './modules.ts'
import { StrongRef, withGlobalThis } from './shared-globals.ts'
import { clocksOf, timersOf } from './timers.ts'

type Signal = keyof typeof constants.signals

export interface SpawnOptions {
  args?: readonly string[]
  stdin?: string | Uint8Array | undefined
  onOutput?(stream: 'stdout' | 'stderr', bytes: Buffer): void
}

export interface Spawned extends EntryPoints {
  readonly process: Process
  /** Resolves to the exit code. After a kill or a power cut that is 137, as in a shell. */
  readonly exited: Promise<number>
}

/** A signal without a listener ends the process. */
export function sendSignal(process: Process, signal: Signal): void {
  if (signal === 'SIGKILL' || !process.signal(signal)) endProcess(process)
}

export function spawn(program: Program, machine: Machine, options: SpawnOptions = {}): Spawned {
  const process = createProcess(machine)
  const exited = Promise.withResolvers<number>()
  process.cleanups.add(() => exited.resolve(128 + constants.signals.SIGKILL))
  const nodeProcess = nodeProcessOf(process, options, exited.resolve)
  process.signal = (name) => runAs(process, () => nodeProcess.emit(name))
  const clocks = clocksOf(process)
  const crypto = cryptoOf(process.random)
  const shared = { process: nodeProcess, crypto, performance: clocks.performance }
  const startCommand: StartCommand = (childOptions) => {
    const child = spawn(program, machine, childOptions)
    void child.cli()
    return { exited: child.exited, kill: (signal) => sendSignal(child.process, signal) }
  }
  process.globals = withGlobalThis({
    ...timersOf(process),
    ...clocks,
    BroadcastChannel: EventTarget, // libp2p's peer store listens for the lock requests of other threads
    console: new Console(nodeProcess.stdout, nodeProcess.stderr),
    crypto: crypto.webcrypto,
    fetch: fetchOf(process),
    process: nodeProcess,
    require: Object.assign(requireOf(process, shared, startCommand), {
      resolve: () => `file://${MAIN_PATH}`
    }),
    simulatedRandom: process.random.fraction,
    RangeError,
    WeakRef: StrongRef
  })
  const { cli, library } = program(process.globals)
  return {
    cli: () => runAs(process, cli),
    library: () => runAs(process, library),
    process,
    exited: exited.promise
  }
}

/** The global `process`. */
function nodeProcessOf(process: Process, options: SpawnOptions, onExit: (code: number) => void) {
  const { args = [], stdin = '', onOutput } = options
  const outputOf = (stream: 'stdout' | 'stderr') =>
    new Writable({
      write(bytes: Buffer, _encoding, done) {
        if (!process.isDead) onOutput?.(stream, Buffer.from(bytes))
        done()
      }
    })
  const emitter = new EventEmitter()
  return Object.assign(emitter, {
    pid: process.pid,
    ppid: 1,
    argv: ['node', MAIN_PATH, ...args],
    execArgv: [],
    execPath: '/usr/bin/node',
    env: {},
    platform: 'linux',
    arch: 'x64',
    version: globalThis.process.version,
    // Cairn tunes only the versions of V8 that it knows, and this V8 is shared by all processes.
    versions: { ...globalThis.process.versions, v8: '0.0.0' },
    config: { variables: {} },
    stdin: Readable.from([Buffer.from(stdin)], { objectMode: false }),
    stdout: outputOf('stdout'),
    stderr: outputOf('stderr'),
    nextTick: globalThis.process.nextTick,
    cwd: () => '/',
    getuid: () => 0,
    cpuUsage: () => ({ user: 0, system: 0 }),
    memoryUsage: { rss: () => 0 },
    kill(pid: number, signal: Signal | 0 = 'SIGTERM'): void {
      const target = process.machine.processes.get(pid)
      if (target === undefined) throw errnoError('ESRCH', pid)
      if (signal !== 0) sendSignal(target, signal)
    },
    exit(code = 0): void {
      emitter.emit('exit', code)
      onExit(code)
      endProcess(process)
    }
  })
}
