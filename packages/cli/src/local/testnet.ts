/**
 * A network for strangers on this machine: hundreds of real nodes, several a process, each at an address of
 * its own within 127.0.0.0/8 and in another range of addresses, as strangers would be. Some leave and come
 * back again and again.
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
import { ownCommand } from './own-command.ts'
import { type Cost, ownCost, type WorkerCommand, type WorkerEvent } from './testnet-worker.ts'

/**
 * How many nodes share a process. With more they wait for each other, and other processors have nothing to
 * do.
 */
const NODES_A_PART = 50
/** How much of the disk each node may fill by default, bytes. */
export const TESTNET_CAPACITY_BYTES = 256 * 1024 * 1024
/** Ranges of 256 addresses below 127.A, so that A and B have a value for each node. */
const RANGES = 250

/**
 * How long all nodes of a process may take to stop before it is killed, ms. Nothing acknowledged is lost by
 * that.
 */
const STOP_LIMIT_MS = 30_000

export const TESTNET_NODES_MAX = 1_000

export interface Testnet {
  /** The nodes that are up, without the first. */
  up: ReadonlySet<number>
  /** Starts these, and resolves once each is up or has failed. */
  start(nodes: readonly number[]): Promise<void>
  stop(nodes: readonly number[]): Promise<void>
  /** What all processes took so far, this one included. */
  cost(): Promise<Cost>
  close(): Promise<void>
}

export interface TestnetOptions {
  home: string
  /** How many nodes there are, with the first, which does not run here. */
  count: number
  invite: string
  capacity: number
  onChange: (up: number) => void
  onTrouble: (k: number, why: string) => void
}

/** Where node K listens: no two are in one range. It keeps the port that the system chooses first. */
export function listenOf(k: number): string {
  return `/ip4/127.${1 + Math.floor(k / RANGES)}.${1 + (k % RANGES)}.1/tcp/0`
}

export const homeOf = (home: string, k: number): string => join(home, CLUSTER_FOLDER, `n${k}`)

/**
 * All hear of each, so their work grows with the square of their number. Beyond so much of it for each
 * processor they talk as many times less often.
 */
const PROMPT_WORK = 1_500
/** With more in all, each compares its blocks with one that agreed as many times less often still, … */
const COMPARED_NODES = 10
/** … but at least this often, ms. */
const COMPARED_MS = 600_000

/**
 * Where hundreds share a processor it has no time for answers each second, so a loss is noticed later than in
 * a network of as many machines. Without this they take each other for dead, and all connect anew.
 */
export function patienceOf(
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
    // loopback loses nothing, so news need not come from so many sides
    ...(factor > 1 && { rumourFactor: 1 })
  }
}

/** Starts the processes, and no node yet. */
export function openTestnet(options: TestnetOptions): Testnet {
  const { count, home, invite, capacity, onChange, onTrouble } = options
  const up = new Set<number>()
  const waiting = new Map<number, () => void>()
  const parts = Math.min(count, Math.max(availableParallelism(), Math.ceil(count / NODES_A_PART)))
  let costs: { heard: Cost[]; done: (costs: Cost[]) => void } | undefined
  const hear = (news: WorkerEvent): void => {
    if ('cost' in news) {
      costs?.heard.push(news.cost)
      if (costs?.heard.length === parts) costs.done(costs.heard)
      return
    }
    const k = 'up' in news ? news.up : 'down' in news ? news.down : news.failed
    if ('up' in news) up.add(k)
    else up.delete(k)
    if ('failed' in news) onTrouble(k, news.why)
    onChange(up.size)
    waiting.get(k)?.()
    waiting.delete(k)
  }
  const broken = Promise.withResolvers<never>()
  broken.promise.catch(() => {}) // it is told to the callers that wait for nodes
  const children = Array.from({ length: parts }, () => openPart(hear))
  for (const child of children) child.once('exit', (code, by) => broken.reject(ended(by ?? `code ${code}`)))
  const order = async (nodes: readonly number[], orderOf: (k: number) => WorkerCommand): Promise<void> => {
    const left = nodes.values()
    const one = async () => {
      for (const k of left) {
        const done = new Promise<void>((resolve) => waiting.set(k, resolve))
        children[k % parts]?.stdin?.write(`${JSON.stringify(orderOf(k))}\n`)
        await done
      }
    }
    // Each start keeps a processor busy. With more at a time, all nodes wait for each other's answers.
    const all = Array.from({ length: availableParallelism() }, one)
    await Promise.race([Promise.all(all), broken.promise])
  }
  const optionsOf = (k: number): NodeOptions => ({
    ...{ home: homeOf(home, k), join: invite, local: true, capacity },
    ...{ listen: [listenOf(k)], bulkPort: 0, name: `n${k}`, config: patienceOf(count) }
  })
  return {
    up,
    start: (nodes) => order(nodes, (k) => ({ start: k, options: optionsOf(k) })),
    stop: (nodes) => order(nodes, (k) => ({ stop: k })),
    async cost() {
      const told = new Promise<Cost[]>((done) => {
        costs = { heard: [], done }
      })
      for (const child of children)
        child.stdin?.write(`${JSON.stringify({ tell: 'cost' } satisfies WorkerCommand)}\n`)
      const all = [ownCost(), ...(await Promise.race([told, broken.promise]))]
      return { cpuS: sumOf(all, 'cpuS'), bytes: sumOf(all, 'bytes') }
    },
    async close() {
      const all = children.map((child) => child.exitCode ?? child.signalCode ?? once(child, 'exit'))
      for (const child of children) child.stdin?.end()
      const late = setTimeout(() => children.map((child) => child.kill('SIGKILL')), STOP_LIMIT_MS)
      await Promise.all(all)
      clearTimeout(late)
    }
  }
}

/** Room for what dozens of nodes need for a moment: with V8's usual 16 MiB it is collected all the time. */
const YOUNG = '--max-semi-space-size=64'

const sumOf = (costs: readonly Cost[], what: keyof Cost): number =>
  costs.reduce((sum, cost) => sum + cost[what], 0)

function openPart(hear: (news: WorkerEvent) => void): ChildProcess {
  const { command, args } = ownCommand()
  const child = spawn(command, [...args, 'testnet', 'part'], {
    env: { ...process.env, NODE_OPTIONS: [process.env.NODE_OPTIONS, YOUNG].filter(Boolean).join(' ') },
    stdio: ['pipe', 'pipe', 'inherit'],
    detached: true
  })
  void (async () => {
    for await (const line of createInterface({ input: child.stdout })) hear(JSON.parse(line) as WorkerEvent)
  })()
  return child
}

function ended(how: string): CairnError {
  return new CairnError('INTERNAL', `some of the nodes ended by themselves: ${how}`, {
    hint: 'is there memory enough? Try fewer nodes'
  })
}

/** A tenth of the nodes, at least one, drawn anew each time. */
function aTenthOf(nodes: number[]): number[] {
  const drawn = nodes.map((k) => ({ k, at: Math.random() })).sort((a, b) => a.at - b.at)
  return drawn.slice(0, Math.ceil(nodes.length / 10)).map(({ k }) => k)
}

/** Takes a tenth of the nodes away, and back after half of the time, until the signal. */
export async function churn(
  testnet: Testnet,
  { everyMs, signal, onAway }: { everyMs: number; signal: AbortSignal; onAway: (away: number) => void }
): Promise<void> {
  const pause = () => wait(everyMs / 2, undefined, { signal }).catch(() => undefined)
  while (!signal.aborted) {
    await pause()
    if (signal.aborted) return
    const away = aTenthOf([...testnet.up])
    await testnet.stop(away)
    onAway(away.length)
    await pause()
    if (signal.aborted) return
    await testnet.start(away)
    onAway(0)
  }
}
