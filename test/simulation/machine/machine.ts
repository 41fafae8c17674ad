/** The state of the simulated world: its machines, their routers and lines, and their processes. */
import type { Hash } from 'node:crypto'
import { runAs } from './context.ts'
import { Disk } from './disk.ts'
import { createRandom, type Random } from './random.ts'
import { Scheduler } from './scheduler.ts'
import type { Socket } from './socket.ts'

/** Where Cairn is installed on a simulated machine. */
export const INSTALL_DIRECTORY = '/opt/cairn'
export const MAIN_PATH = `${INSTALL_DIRECTORY}/dist/code/cairn.js`

/** The wall clock at the start of every run. */
const EPOCH_MS = Date.UTC(2030, 0, 1)
const DEFAULT_LINE: Line = { latencyMs: 5, bitsPerSecond: 100e6, isCut: false, side: 0 }
/** Linux takes free ports from here on. */
const EPHEMERAL_PORT_MIN = 32_768

export interface World {
  readonly seed: number
  readonly scheduler: Scheduler
  /** Draws latencies, the pieces of HTTP messages, and the effects of power cuts. */
  readonly random: Random
  readonly machines: Machine[]
  /** If it is set, it receives every delivered segment, with its time and its endpoints. */
  messages?: Hash
}

/** A NAT router. It translates the source of outgoing connections, and drops incoming ones. */
export interface Router {
  address: string
  /**
   * A `cone` keeps the local port, so it can be punched. A `symmetric` router gives each connection another
   * one, so that homes behind it stay relayed.
   */
  readonly kind: 'cone' | 'symmetric'
}

/** A machine's link to the network. Only the upload direction has a limited rate. */
export interface Line {
  latencyMs: number
  bitsPerSecond: number
  isCut: boolean
  /** In a partition, a machine reaches only those on the same side. */
  side: number
}

export interface Listener {
  readonly address: string
  accept(caller: Socket): void
}

export interface Machine {
  readonly world: World
  readonly name: string
  readonly router: Router | undefined
  readonly line: Line
  address: string
  disk: Disk
  isOn: boolean
  /** The error of its wall clock. */
  clockOffsetMs: number
  /** The time at which the line has sent everything that is queued. */
  lineFreeAtMs: number
  /** The TCP segments that have crossed its line in either direction, and their payload. */
  readonly traffic: { segments: number; bytes: number }
  /** The rows that its processes have read from LevelDB. */
  rowsRead: number
  /** Called with the path of the file at each read. */
  onRead?: (path: string) => void
  lastPid: number
  lastPort: number
  readonly listeners: Map<number, Listener>
  /** The sockets that are dialling from a chosen port. */
  readonly punching: Set<Socket>
  readonly processes: Map<number, Process>
}

export interface Process {
  readonly machine: Machine
  readonly pid: number
  readonly random: Random
  isDead: boolean
  /** What the kernel does when the process ends, such as closing its sockets. */
  readonly cleanups: Set<() => void>
  /** Runs the process's listeners for a signal. False if it has none. */
  signal(name: string): boolean
  /** Those of its program, if it runs one. */
  globals: Record<string, unknown>
}

export function createWorld(seed: number): World {
  const random = createRandom(`${seed} world`)
  return { seed, scheduler: new Scheduler(), random, machines: [] }
}

export interface MachineOptions {
  router?: Router | undefined
  line?: Partial<Line>
}

/** A machine that is switched on, with an empty disk. */
export function createMachine(
  world: World,
  name: string,
  address: string,
  options: MachineOptions = {}
): Machine {
  const machine: Machine = {
    world,
    name,
    address,
    router: options.router,
    line: { ...DEFAULT_LINE, ...options.line },
    disk: new Disk(),
    isOn: true,
    clockOffsetMs: 0,
    lineFreeAtMs: 0,
    traffic: { segments: 0, bytes: 0 },
    rowsRead: 0,
    lastPid: 1,
    lastPort: EPHEMERAL_PORT_MIN,
    listeners: new Map(),
    punching: new Set(),
    processes: new Map()
  }
  world.machines.push(machine)
  return machine
}

export function createProcess(machine: Machine): Process {
  const pid = ++machine.lastPid
  const random = createRandom(`${machine.world.seed} ${machine.name} ${pid}`)
  const process: Process = {
    machine,
    pid,
    random,
    isDead: false,
    cleanups: new Set(),
    signal: () => false,
    globals: {}
  }
  machine.processes.set(pid, process)
  return process
}

/** Ends a process at once. Its writes stay in the page cache. */
export function endProcess(process: Process): void {
  process.isDead = true
  process.machine.processes.delete(process.pid)
  for (const cleanup of process.cleanups) cleanup()
  process.cleanups.clear()
}

/** Peers are not notified, and the disk loses some of what was not synced. */
export function cutPower(machine: Machine): void {
  machine.isOn = false
  for (const process of machine.processes.values()) endProcess(process)
  machine.disk.cutPower(machine.world.random)
}

export function wallClockMs({ world, clockOffsetMs }: Machine): number {
  return Math.floor(EPOCH_MS + world.scheduler.nowMs + clockOffsetMs)
}

/** Schedules an event that is dropped if the process ends first. */
export function later(process: Process, delayMs: number, run: () => void) {
  return process.machine.world.scheduler.after(delayMs, process, () => runAs(process, run))
}

export function errnoError(code: string, subject: unknown): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: ${subject}`), { code })
}
