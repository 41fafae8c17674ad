/**
 * Local public network with churn: hundreds of real nodes, several per process. Each has its own address
 * range within 127.0.0.0/8, as unrelated operators would.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as wait } from 'node:timers/promises'
import { CairnError, DEFAULTS } from '@cairn/core'
import type { NodeOptions } from '@cairn/node'
import { CLUSTER_FOLDER } from '../session/home.ts'
import { jsonLine } from './json-line.ts'
import { ownCommand } from './own-command.ts'
import { type Cost, ownCost, type WorkerCommand, type WorkerEvent } from './testnet-worker.ts'

/** Nodes per worker process. With more, they wait for each other while other CPUs are idle. */
const NODES_A_PART = 50
/** The default capacity of each node, bytes. */
export const TESTNET_CAPACITY_BYTES = 256 * 1024 * 1024
/** The /24 ranges used per value of A in 127.A.B.1. */
const RANGES = 250

/** Time for a worker to stop its nodes before it is killed, ms. Killing loses no acknowledged data. */
const STOP_LIMIT_MS = 30_000

export const TESTNET_NODES_MAX = 1_000

export interface Testnet {
  /** The running nodes, excluding the first. */
  up: ReadonlySet<number>
  /** Starts these, and resolves once each is up or has failed. */
  start(nodes: readonly number[]): Promise<void>
  stop(nodes: readonly number[]): Promise<void>
  /** Resources used so far by all processes, including this one. */
  cost(): Promise<Cost>
  close(): Promise<void>
}

export interface TestnetOptions {
  home: string
  /** The number of nodes, including the first, which the caller runs. */
  count: number
  invite: string
  capacity: number
  onChange: (up: number) => void
  onFailure: (k: number, why: string) => void
}

/** The listen address of node K, in a range of its own. The node keeps the first port that it gets. */
export function listenOf(k: number): string {
  return `/ip4/127.${1 + Math.floor(k / RANGES)}.${1 + (k % RANGES)}.1/tcp/0`
}

export const homeOf = (home: string, k: number): string => join(home, CLUSTER_FOLDER, `n${k}`)

/**
 * Gossip work grows with the square of the node count. Above this much per CPU, intervals are stretched in
 * proportion.
 */
const PROMPT_WORK = 1_500
/** Above this node count, the idle anti-entropy interval is also stretched in proportion. */
const COMPARED_NODES = 10
/** The upper limit of that interval, ms. */
const COMPARED_MS = 600_000

/**
 * Timeouts scaled to the load. Hundreds of nodes on one CPU cannot answer probes every second, and would
 * declare each other dead and reconnect. Failure detection is therefore slower than on real machines.
 */
export function scaledTimeouts(
  count: number,
  cores = availableParallelism()
): NonNullable<NodeOptions['config']> {
  const factor = Math.max(1, count ** 2 / cores / PROMPT_WORK)
  const { probeIntervalMs, probeTimeoutMs, suspicionMinMs, gapMs } = DEFAULTS
  const { newsIntervalMs, exchangeIntervalMs, compareChangedMs, compareIdleMs } = DEFAULTS
  const { collectIntervalMs, keepIntervalMs, retryDeadMs } = DEFAULTS
  return {
    newsIntervalMs: factor * newsIntervalMs,
    exchangeIntervalMs: factor * exchangeIntervalMs,
    compareChangedMs: factor * compareChangedMs,
    collectIntervalMs: factor * collectIntervalMs,
    keepIntervalMs: factor * keepIntervalMs,
    retryDeadMs: factor * retryDeadMs,
    compareIdleMs: Math.min(COMPARED_MS, factor * Math.max(1, count / COMPARED_NODES) * compareIdleMs),
    probeIntervalMs: factor * probeIntervalMs,
    probeTimeoutMs: factor * probeTimeoutMs,
    suspicionMinMs: factor * suspicionMinMs,
    gapMs: factor * gapMs,
    // Loopback drops no packets, so gossip needs less redundancy.
    ...(factor > 1 && { rumourFactor: 1 })
  }
}

/** Starts the worker processes, but no node yet. */
export function openTestnet(options: TestnetOptions): Testnet {
  const { count, home, invite, capacity, onChange, onFailure } = options
  const up = new Set<number>()
  const waiting = new Map<number, () => void>()
  const parts = Math.min(count, Math.max(availableParallelism(), Math.ceil(count / NODES_A_PART)))
  let costs: { received: Cost[]; done: (costs: Cost[]) => void } | undefined
  const receive = (news: WorkerEvent): void => {
    if ('cost' in news) {
      costs?.received.push(news.cost)
      if (costs?.received.length === parts) costs.done(costs.received)
      return
    }
    const k = 'up' in news ? news.up : 'down' in news ? news.down : news.failed
    if ('up' in news) up.add(k)
    else up.delete(k)
    if ('failed' in news) onFailure(k, news.why)
    onChange(up.size)
    waiting.get(k)?.()
    waiting.delete(k)
  }
  const broken = Promise.withResolvers<never>()
  broken.promise.catch(() => {}) // awaited by callers that wait for nodes
  const children = Array.from({ length: parts }, () => openPart(receive))
  for (const child of children)
    child.once('exit', (code, by) => broken.reject(exitError(by ?? `code ${code}`)))
  const order = async (nodes: readonly number[], orderOf: (k: number) => WorkerCommand): Promise<void> => {
    const left = nodes.values()
    const one = async () => {
      for (const k of left) {
        const done = new Promise<void>((resolve) => waiting.set(k, resolve))
        children[k % parts]?.stdin?.write(jsonLine(orderOf(k)))
        await done
      }
    }
    // One start per CPU: with more, all nodes wait for each other's responses.
    const all = Array.from({ length: availableParallelism() }, one)
    await Promise.race([Promise.all(all), broken.promise])
  }
  const optionsOf = (k: number): NodeOptions => ({
    home: homeOf(home, k),
    join: invite,
    local: true,
    capacity,
    listen: [listenOf(k)],
    bulkPort: 0,
    name: `n${k}`,
    config: scaledTimeouts(count)
  })
  return {
    up,
    start: (nodes) => order(nodes, (k) => ({ start: k, options: optionsOf(k) })),
    stop: (nodes) => order(nodes, (k) => ({ stop: k })),
    async cost() {
      const replies = new Promise<Cost[]>((done) => {
        costs = { received: [], done }
      })
      for (const child of children) child.stdin?.write(jsonLine({ tell: 'cost' } satisfies WorkerCommand))
      const all = [ownCost(), ...(await Promise.race([replies, broken.promise]))]
      return { cpuS: sumOf(all, 'cpuS'), bytes: sumOf(all, 'bytes') }
    },
    async close() {
      const all = children.map((child) => child.exitCode ?? child.signalCode ?? once(child, 'exit'))
      for (const child of children) child.stdin?.end()
      const killTimer = setTimeout(() => children.map((child) => child.kill('SIGKILL')), STOP_LIMIT_MS)
      await Promise.all(all)
      clearTimeout(killTimer)
    }
  }
}

/** A larger young generation: with dozens of nodes, V8's default of 16 MiB is collected constantly. */
const HEAP_FLAG = '--max-semi-space-size=64'

const sumOf = (costs: readonly Cost[], what: keyof Cost): number =>
  costs.reduce((sum, cost) => sum + cost[what], 0)

function openPart(receive: (news: WorkerEvent) => void): ChildProcess {
  const { command, args } = ownCommand()
  const child = spawn(command, [...args, 'testnet', 'part'], {
    env: { ...process.env, NODE_OPTIONS: [process.env.NODE_OPTIONS, HEAP_FLAG].filter(Boolean).join(' ') },
    stdio: ['pipe', 'pipe', 'inherit'],
    detached: true
  })
  void (async () => {
    for await (const line of createInterface({ input: child.stdout }))
      receive(JSON.parse(line) as WorkerEvent)
  })()
  return child
}

function exitError(reason: string): CairnError {
  return new CairnError('INTERNAL', `a worker process exited unexpectedly: ${reason}`, {
    hint: 'it may have run out of memory; try fewer nodes'
  })
}

/** A random tenth of the nodes, rounded up. */
function aTenthOf(nodes: number[]): number[] {
  const drawn = nodes.map((k) => ({ k, at: Math.random() })).sort((a, b) => a.at - b.at)
  return drawn.slice(0, Math.ceil(nodes.length / 10)).map(({ k }) => k)
}

/** Repeatedly stops a tenth of the nodes and restarts them after half the interval, until aborted. */
export async function churn(
  testnet: Testnet,
  {
    everyMs,
    signal,
    onOffline
  }: { everyMs: number; signal: AbortSignal; onOffline: (offline: number) => void }
): Promise<void> {
  const pause = () => wait(everyMs / 2, undefined, { signal }).catch(() => undefined)
  while (!signal.aborted) {
    await pause()
    if (signal.aborted) return
    const offline = aTenthOf([...testnet.up])
    await testnet.stop(offline)
    onOffline(offline.length)
    await pause()
    if (signal.aborted) return
    await testnet.start(offline)
    onOffline(0)
  }
}
