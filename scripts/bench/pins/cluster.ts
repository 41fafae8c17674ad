/** The three nodes of the `pins` benchmark, which stop and start singly, observed from outside. */
import { readFileSync } from 'node:fs'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { type Client, createClient } from '@cairn/client'
import { eventually } from '../../../test/support/eventually.ts'
import { cpuSecondsOf, createDaemons, memoryMibOf, until } from '../daemons.ts'
import { TIMEOUT_MS } from '../mark/probe.ts'
import { argsOf } from '../systems/cairn.ts'

export const NODES = [0, 1, 2] as const
/** Fine enough to time a start. */
const START_POLL_MS = 10
/** The nodes are quiet when each uses less than this share of a core during one window. */
const QUIET_CORES = 0.05
/** Longer than the delay of a checkpoint, so that a request's deferred writes count as its cost. */
const QUIET_WINDOW_MS = 1_500

export interface RunningNode {
  readonly home: string
  readonly pid: number
  readonly url: string
  readonly token: string
  readonly client: Client
}

export interface Cluster {
  /** Resolves once the node listens for requests. */
  start(index: number, env?: object): Promise<RunningNode>
  /** Starts all nodes, and waits until they have met and are quiet. */
  startAll(): Promise<void>
  /** A clean stop. After any other, `status` would walk all pins. */
  stop(index: number): Promise<void>
  node(index: number): RunningNode
  /** Of the running nodes, since their starts. */
  cpuSeconds(): number
  /** The highest of any running node. */
  memoryMib(field: 'VmHWM' | 'VmRSS' | 'RssAnon'): number
  untilMet(): Promise<void>
  /** @param windows quiet ones in a row */
  untilQuiet(windows?: number): Promise<void>
}

export const homeOf = (directory: string, index: number): string => join(directory, `node-${index}`)

/**
 * Stops the nodes afterwards, also after a failure, so that the network can be used again.
 * @param network its `ports` for peers are fixed, so that the nodes find each other after all have stopped
 */
export async function withCluster<T>(
  { directory, ports }: { directory: string; ports: readonly number[] },
  work: (cluster: Cluster) => Promise<T>
): Promise<T> {
  await mkdir(directory, { recursive: true })
  const daemons = createDaemons(directory)
  const running = new Map<number, RunningNode>()
  const pids = (): number[] => [...running.values()].map(({ pid }) => pid)
  const cluster: Cluster = {
    async start(index, env) {
      const home = homeOf(directory, index)
      const flags = ['--home', home, '--port', '0', '--listen', `127.0.0.1:${ports[index]}`]
      await daemons.start(process.execPath, argsOf('start', ...flags, '--while-pid', `${process.pid}`), env)
      const pid = daemons.pids().at(-1) as number
      const url = await listeningUrl(home, () => daemons.pids().includes(pid))
      const token = (await readFile(join(home, 'token'), 'utf8')).trim()
      const node = { home, pid, url, token, client: createClient({ urls: [{ url, token }] }) }
      running.set(index, node)
      return node
    },
    async startAll() {
      for (const index of NODES) await cluster.start(index)
      await cluster.untilMet()
      await cluster.untilQuiet()
    },
    async stop(index) {
      const { client, pid } = cluster.node(index)
      running.delete(index)
      if (!daemons.pids().includes(pid)) throw new Error(`a node has ended: see ${directory}/daemons.log`)
      await client.admin.stop()
      await eventually('the node stops', TIMEOUT_MS, () => !daemons.pids().includes(pid) || undefined)
    },
    node(index) {
      const node = running.get(index)
      if (node === undefined) throw new RangeError(`node ${index} is not running`)
      return node
    },
    cpuSeconds: () => pids().reduce((sum, pid) => sum + cpuSecondsOf(pid), 0),
    memoryMib: (field) => Math.max(...pids().map((pid) => memoryMibOf(pid, field))),
    // Not by `status`, which may start a walk while a node is missing.
    untilMet: () =>
      until('the nodes have met', async () => {
        for (const { client } of running.values()) {
          const states = (await client.peers()).map(({ state }) => state)
          const alive = states.filter((state) => state === 'alive').length
          if (alive !== running.size) throw new Error(`a node sees ${alive} of ${running.size}`)
          if (states.includes('suspect')) throw new Error('a node still counts a stopped one as online')
        }
      }),
    untilQuiet: (windows = 1) => untilQuiet(pids(), windows)
  }
  const stopAll = () => Promise.all([...running.keys()].map(cluster.stop))
  try {
    return await work(cluster)
  } finally {
    await stopAll().finally(daemons.close)
  }
}

async function listeningUrl(home: string, isRunning: () => boolean): Promise<string> {
  for (const untilMs = performance.now() + TIMEOUT_MS; isRunning() && performance.now() < untilMs;) {
    try {
      return JSON.parse(await readFile(join(home, 'running.json'), 'utf8')).url
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
    await wait(START_POLL_MS)
  }
  throw new Error(`the node of ${home} did not start: see daemons.log beside it`)
}

async function untilQuiet(pids: readonly number[], windows: number): Promise<void> {
  const untilMs = performance.now() + TIMEOUT_MS
  for (let quiet = 0; quiet < windows;) {
    if (performance.now() > untilMs) throw new Error('the nodes do not become quiet')
    const before = pids.map(cpuSecondsOf)
    await wait(QUIET_WINDOW_MS)
    const used = Math.max(...pids.map((pid, i) => cpuSecondsOf(pid) - (before[i] as number)))
    quiet = used < (QUIET_CORES * QUIET_WINDOW_MS) / 1_000 ? quiet + 1 : 0
  }
}

/** All packets on loopback so far, with their headers. */
export function loopbackBytes(): number {
  return Number(/^\s*lo:\s*(\d+)/m.exec(readFileSync('/proc/net/dev', 'utf8'))?.[1])
}
