/** Servers under benchmark as child processes: starting, readiness, idleness and shutdown. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { openSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { promisify } from 'node:util'
import { eventually } from '../../test/support/eventually.ts'

const COMMAND_TIMEOUT_MS = 600_000
/** A line for each file of a large tree. */
const OUTPUT_BYTES_MAX = 256 * 1024 * 1024
const READY_TIMEOUT_MS = 120_000
/** Servers are idle when together they use at most this share of one core over one window. */
const IDLE_CORES = 0.25
/** It outlasts the pause before Cairn's deferred compression, which must not run in another system's turn. */
const IDLE_WINDOW_MS = 1_000
const IDLE_TIMEOUT_MS = 60_000

const execute = promisify(execFile)

/** Runs a command and returns its output. @throws Error if it fails */
export async function run(
  command: string,
  args: readonly string[],
  env: object = {},
  timeoutMs = COMMAND_TIMEOUT_MS
): Promise<string> {
  const options = { env: { ...process.env, ...env }, timeout: timeoutMs, maxBuffer: OUTPUT_BYTES_MAX }
  return (await execute(command, args, options)).stdout.trim()
}

export interface Daemons {
  start(command: string, args: readonly string[], env?: object): Promise<void>
  pids(): number[]
  /** Waits for deferred work and dirty pages, so that one measurement does not pay for the previous one. */
  idle(): Promise<void>
  /** User and system time of all of them so far. */
  cpuSeconds(): number
  /** The highest resident size of any of them since the last call. */
  peakMib(): number
  /** Kills them all. Their data is discarded, so there is no clean shutdown. */
  close(): Promise<void>
}

/** The servers of one run. Their output goes to `daemons.log` in the directory. */
export function createDaemons(directory: string): Daemons {
  const log = openSync(join(directory, 'daemons.log'), 'a')
  const running = new Map<number, Promise<unknown>>()
  const cpuSeconds = (): number => [...running.keys()].reduce((sum, pid) => sum + cpuSecondsOf(pid), 0)
  return {
    cpuSeconds,
    pids: () => [...running.keys()],
    peakMib: () => Math.max(...[...running.keys()].map(takePeakMib)),
    async start(command, args, env) {
      const child = spawn(command, args, { env: { ...process.env, ...env }, stdio: ['ignore', log, log] })
      await once(child, 'spawn')
      const pid = child.pid as number
      const exited = once(child, 'exit').then(() => running.delete(pid))
      running.set(pid, exited)
    },
    async idle() {
      await run('sync', ['--file-system', directory])
      for (let waitedMs = 0; waitedMs < IDLE_TIMEOUT_MS; waitedMs += IDLE_WINDOW_MS) {
        const before = cpuSeconds()
        await wait(IDLE_WINDOW_MS)
        if (cpuSeconds() - before <= (IDLE_CORES * IDLE_WINDOW_MS) / 1_000) return
      }
    },
    async close() {
      for (const pid of running.keys()) process.kill(pid, 'SIGKILL')
      await Promise.all(running.values())
    }
  }
}

function takePeakMib(pid: number): number {
  const peak = memoryMibOf(pid, 'VmHWM')
  writeFileSync(`/proc/${pid}/clear_refs`, '5')
  return peak
}

/** The peak resident size, or the present one without mapped files. 0 once the process has exited. */
export function memoryMibOf(pid: number, field: 'VmHWM' | 'VmRSS' | 'RssAnon'): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8') // exists until this process reaps it
  return Number(new RegExp(`${field}:\\s*(\\d+)`).exec(status)?.[1] ?? 0) / 1_024
}

export function cpuSecondsOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  const [user, system] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11)
  return (Number(user) + Number(system)) / 100 // Linux reports hundredths of a second
}

/** Retries until the attempt succeeds. @throws Error with the last failure after the timeout */
export async function until<T>(what: string, attempt: () => Promise<T>): Promise<T> {
  const { value } = await eventually(what, READY_TIMEOUT_MS, (report) =>
    attempt().then(
      (value) => ({ value }),
      (error: Error) => void report(error.message)
    )
  )
  return value
}

/** Loopback TCP ports that are free at this moment. */
export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}
