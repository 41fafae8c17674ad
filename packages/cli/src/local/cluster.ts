/**
 * Several real nodes on this machine: one process and one directory each under HOME/cluster, loopback,
 * one private network. n1 makes the network, the others join by its invite.
 *
 * In the foreground, every node watches the process that started the cluster and stops when it is gone,
 * however it went; so nothing is left behind even by SIGKILL. Detached nodes watch nobody.
 */
import { readFile, rm } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { CairnError, given } from '@cairn/core'
import { CLUSTER_FOLDER, clusterHomes, makeHome, type Target } from '../session/home.ts'
import { clientOf } from '../session/session.ts'
import {
  type ClusterNode,
  type ClusterOptions,
  logPath,
  readNode,
  readyLimitMs,
  startNode
} from './cluster-node.ts'
import { signalProcess, until, untilGone } from './processes.ts'

export type { ClusterNode, ClusterOptions } from './cluster-node.ts'

/** The most nodes in one cluster. Each is a process of some 100 MB. A guess at what a workstation bears. */
export const CLUSTER_NODES_MAX = 50
/**
 * How many nodes start at once. A start is a second of one core, and waits a little for the disk and for
 * others.
 */
const STARTING_MAX = availableParallelism() + 2
/** How often to look how many have found each other, ms. Nodes that meet have enough to do. */
const MEET_LOOK_MS = 200
/** How long a node may take to stop by itself before it is killed, ms. */
const STOP_LIMIT_MS = 20_000

/** The nodes that run now, in order. */
export async function runningNodes(home: string): Promise<ClusterNode[]> {
  const found = await Promise.all((await clusterHomes(home)).map(({ k, home }) => readNode(k, home)))
  return found.filter((node) => node !== undefined)
}

export function targetsOf(nodes: readonly ClusterNode[]): Target[] {
  return nodes.map(({ url, token }) => ({ url, token }))
}

/**
 * Starts nodes n1 … nN; those that were there before return with what they held.
 * @throws CairnError when the first does not come up; when another does not and nobody is told of trouble,
 *   after stopping all
 */
export async function startCluster(n: number, options: ClusterOptions): Promise<ClusterNode[]> {
  await refuseRunning(options.home)
  await makeHome(options.home)
  try {
    const first = await startNode(1, undefined, options)
    const invite = await (await clientOf(targetsOf([first]))).invite()
    const nodes = [first, ...(await startOthers(n, invite, options))]
    await untilMet(nodes, options)
    return nodes
  } catch (error) {
    await stopCluster(options.home)
    throw error
  }
}

/** Nodes 2 to n, some at a time. It waits for all: what still starts must not escape a clean-up. */
async function startOthers(n: number, invite: string, options: ClusterOptions): Promise<ClusterNode[]> {
  const { signal, onTrouble } = options
  const nodes: ClusterNode[] = []
  const failures: unknown[] = []
  let next = 2
  const lane = async (): Promise<void> => {
    while (next <= n && (failures.length === 0 || onTrouble !== undefined)) {
      try {
        nodes.push(await startNode(next++, invite, { ...options, nodes: n }))
      } catch (error) {
        if (signal?.aborted === true || onTrouble === undefined || !CairnError.is(error)) failures.push(error)
        else onTrouble(error)
      }
      if (signal?.aborted === true) return
    }
  }
  await Promise.all(Array.from({ length: STARTING_MAX }, lane))
  signal?.throwIfAborted()
  if (failures.length > 0) throw failures[0]
  return nodes.sort((a, b) => a.k - b.k)
}

async function refuseRunning(home: string): Promise<void> {
  const running = await runningNodes(home)
  if (running.length === 0) return
  throw new CairnError('LOCKED', `a cluster of ${running.length} already runs in ${home}`, {
    hint: 'cairn cluster stop · cairn cluster add · another home: --home DIR'
  })
}

/** Waits until all have heard of all that are here. From then on a put finds its N holders. */
async function untilMet(nodes: ClusterNode[], options: ClusterOptions): Promise<void> {
  const { signal, onMet, onTrouble } = options
  const client = await clientOf(targetsOf(nodes.slice(0, 1)))
  const limitMs = readyLimitMs(nodes.length)
  let alive = 0
  const look = async (): Promise<true | undefined> => {
    // asked of the one node that all know of: by a list that it has, not by what all would have to add up
    alive = (await client.peers()).filter(({ state }) => state === 'alive').length
    onMet?.(alive)
    return alive >= nodes.length ? true : undefined
  }
  if ((await until(look, { limitMs, everyMs: MEET_LOOK_MS, signal })) === true) return
  const seconds = Math.round(limitMs / 1_000)
  const message = `${alive} of ${nodes.length} nodes have found each other in ${seconds} s`
  const trouble = new CairnError('TIMEOUT', message, {
    hint: 'cairn peers shows how far they are; their logs lie in HOME/cluster/*.log'
  })
  if (onTrouble === undefined) throw trouble
  onTrouble(trouble)
}

/** Starts those that were there and do not run, beside those that do. Undefined if all run. */
export async function returnNodes(options: ClusterOptions): Promise<ClusterNode[] | undefined> {
  const running = await runningNodes(options.home)
  const away = (await clusterHomes(options.home)).filter(({ k }) => !running.some((node) => node.k === k))
  if (running.length === 0 || away.length === 0) return undefined
  const invite = await (await clientOf(targetsOf(running))).invite()
  const alike = await likeOthers(running, options)
  const back: ClusterNode[] = []
  for (const { k } of away) back.push(await startNode(k, invite, alike))
  return back
}

/** One more node, which joins by the invite of one that runs. */
export async function addNode(options: ClusterOptions): Promise<ClusterNode> {
  const running = await runningNodes(options.home)
  if (running.length === 0) throw noCluster(options.home)
  const invite = await (await clientOf(targetsOf(running))).invite()
  const taken = await clusterHomes(options.home)
  return startNode(Math.max(...taken.map(({ k }) => k)) + 1, invite, await likeOthers(running, options))
}

/** A node that comes to those that run serves what they do, at ports beside theirs, and stops with them. */
async function likeOthers(running: readonly ClusterNode[], options: ClusterOptions): Promise<ClusterOptions> {
  const s3 = options.s3 ?? running.some((node) => node.s3 !== undefined)
  const { whilePid, port, s3Port } = await startedWith(running)
  return { ...given({ port, s3Port }), ...options, s3, ...given({ whilePid }) }
}

type Started = Pick<ClusterOptions, 'whilePid' | 'port' | 's3Port'>

/** What the running nodes were started with. */
async function startedWith(running: readonly ClusterNode[]): Promise<Started> {
  for (const { home } of running) {
    const log = await readFile(logPath(home), 'utf8').catch(() => '')
    const started = log.split('\n').findLast((line) => line.startsWith('{"started"'))
    if (started !== undefined) return JSON.parse(started) as Started
  }
  return {}
}

export function noCluster(home: string): CairnError {
  return new CairnError('UNREACHABLE', `no cluster runs in ${home}`, { hint: 'cairn cluster start 5' })
}

/** Kills node K as a crash or a power cut would: SIGKILL, no word to anybody. */
export async function killNode(home: string, k: number): Promise<ClusterNode> {
  const running = await runningNodes(home)
  const node = running.find((candidate) => candidate.k === k)
  if (node === undefined) {
    const known = running.map((candidate) => candidate.k).join(', ')
    throw new CairnError('NOT_FOUND', `no node ${k} runs in the cluster of ${home}`, {
      hint: running.length === 0 ? 'cairn cluster start 5' : `those that run: ${known}`
    })
  }
  signalProcess(node.pid, 'SIGKILL')
  await untilGone(node.pid, STOP_LIMIT_MS)
  return node
}

export interface Stopped {
  nodes: number
  /** The nodes that had to be killed. */
  killed: number[]
  /** Whether data were deleted. */
  wiped: boolean
}

/** Stops every node cleanly, all at once; kills what does not end in time. */
export async function stopCluster(home: string, options: { wipe?: boolean } = {}): Promise<Stopped> {
  const running = await runningNodes(home)
  for (const { pid } of running) signalProcess(pid, 'SIGTERM')
  const killed: number[] = []
  await Promise.all(
    running.map(async ({ k, pid }) => {
      if (await untilGone(pid, STOP_LIMIT_MS)) return
      killed.push(k)
      signalProcess(pid, 'SIGKILL')
      await untilGone(pid, STOP_LIMIT_MS)
    })
  )
  const wiped = options.wipe === true && (await wipe(join(home, CLUSTER_FOLDER)))
  return { nodes: running.length, killed, wiped }
}

/** Returns whether there was anything to delete. */
async function wipe(folder: string): Promise<boolean> {
  try {
    await rm(folder, { recursive: true })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false
    throw error
  }
}
