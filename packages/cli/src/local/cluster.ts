/**
 * Local cluster: one private network on loopback, with a process and a directory under HOME/cluster per node.
 * n1 creates the network and the others join by invite.
 *
 * In the foreground each node watches the parent process and stops when it exits, so even SIGKILL leaves
 * nothing behind. Detached nodes watch no process.
 */
import { readFile, rm } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { ifExists } from '@cairn/blocks/node'
import { CairnError, omitUndefined } from '@cairn/core'
import { CLUSTER_FOLDER, clusterHomes, localTarget, makeHome, type Target } from '../session/home.ts'
import { clientOf } from '../session/host.ts'
import { mergeServing, readServing, type ServingSettings } from '../session/serving.ts'
import {
  type ClusterNode,
  type ClusterOptions,
  readNode,
  readyLimitMs,
  startedPath,
  startNode
} from './cluster-node.ts'
import { signalProcess, until, untilGone } from './processes.ts'

export type { ClusterNode, ClusterOptions } from './cluster-node.ts'

/** The most nodes in one cluster, at about 100 MB each. An estimate of what a workstation can run. */
export const CLUSTER_NODES_MAX = 50
/** Concurrent starts. Each takes one CPU second and waits briefly for the disk and other nodes. */
const STARTING_MAX = availableParallelism() + 2
/** Poll interval while nodes connect, ms. They are busy enough without faster polling. */
const MEET_POLL_MS = 200
/** Time for a clean shutdown before a node is killed, ms. */
const STOP_LIMIT_MS = 20_000

/** The running nodes, in order. */
export async function runningNodes(home: string): Promise<ClusterNode[]> {
  const found = await Promise.all((await clusterHomes(home)).map(({ k, home }) => readNode(k, home)))
  return found.filter((node) => node !== undefined)
}

export function targetsOf(nodes: readonly ClusterNode[]): Target[] {
  return nodes.map((node) => localTarget(node, node.token))
}

/**
 * Starts nodes n1 … nN. Existing nodes keep their data, and their ports unless others are given.
 * @throws CairnError after stopping all nodes, if the first fails to start, or if another does and there is
 * no `onFailure`
 */
export async function startCluster(n: number, requested: ClusterOptions): Promise<ClusterNode[]> {
  await refuseRunning(requested.home)
  await makeHome(requested.home)
  const { port, s3Port } = await startedWith(await clusterHomes(requested.home))
  const options = { ...omitUndefined({ port, s3Port }), ...requested }
  try {
    const first = await startNode(1, undefined, options)
    const invite = await (await clientOf(targetsOf([first]))).invite()
    const nodes = [first, ...(await startOthers(n, invite, options))]
    await untilConverged(nodes, options)
    return nodes
  } catch (error) {
    await stopCluster(options.home)
    throw error
  }
}

/** Starts nodes 2 to n with bounded concurrency. Waits for every start, so that none escapes cleanup. */
async function startOthers(n: number, invite: string, options: ClusterOptions): Promise<ClusterNode[]> {
  const { signal, onFailure } = options
  const nodes: ClusterNode[] = []
  const failures: unknown[] = []
  let next = 2
  const lane = async (): Promise<void> => {
    while (next <= n && (failures.length === 0 || onFailure !== undefined)) {
      try {
        nodes.push(await startNode(next++, invite, { ...options, nodes: n }))
      } catch (error) {
        if (signal?.aborted === true || onFailure === undefined || !CairnError.is(error)) failures.push(error)
        else onFailure(error)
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
  throw new CairnError('LOCKED', `a cluster of ${running.length} is already running in ${home}`, {
    hint: 'cairn cluster stop · cairn cluster add · or use another --home DIR'
  })
}

/** Waits until the nodes are connected, so that a put finds its N holders. */
async function untilConverged(nodes: ClusterNode[], options: ClusterOptions): Promise<void> {
  const { signal, onConverging, onFailure } = options
  const client = await clientOf(targetsOf(nodes.slice(0, 1)))
  const limitMs = readyLimitMs(nodes.length)
  let alive = 0
  const check = async (): Promise<true | undefined> => {
    // Ask only the first node, which all others know: its list is local, whereas status asks everybody.
    alive = (await client.peers()).filter(({ state }) => state === 'alive').length
    onConverging?.(alive)
    return alive >= nodes.length ? true : undefined
  }
  if ((await until(check, { limitMs, everyMs: MEET_POLL_MS, signal })) === true) return
  const seconds = Math.round(limitMs / 1_000)
  const message = `only ${alive} of ${nodes.length} nodes connected within ${seconds} s`
  const failure = new CairnError('TIMEOUT', message, {
    hint: 'check cairn peers and the logs in HOME/cluster/*.log'
  })
  if (onFailure === undefined) throw failure
  onFailure(failure)
}

/** Restarts the stopped nodes of a partly running cluster. Undefined if all or none are running. */
export async function returnNodes(options: ClusterOptions): Promise<ClusterNode[] | undefined> {
  const running = await runningNodes(options.home)
  const stopped = (await clusterHomes(options.home)).filter(({ k }) => !running.some((node) => node.k === k))
  if (running.length === 0 || stopped.length === 0) return undefined
  const invite = await (await clientOf(targetsOf(running))).invite()
  const inherited = await inheritOptions(running, options)
  const restarted: ClusterNode[] = []
  for (const { k } of stopped) restarted.push(await startNode(k, invite, inherited))
  return restarted
}

/** Adds a node, which joins with a running node's invite. */
export async function addNode(options: ClusterOptions): Promise<ClusterNode> {
  const running = await runningNodes(options.home)
  if (running.length === 0) throw noCluster(options.home)
  const invite = await (await clientOf(targetsOf(running))).invite()
  const existing = await clusterHomes(options.home)
  return startNode(
    Math.max(...existing.map(({ k }) => k)) + 1,
    invite,
    await inheritOptions(running, options)
  )
}

/** Options for a node that joins running ones: the same services, adjacent ports and parent process. */
async function inheritOptions(
  running: readonly ClusterNode[],
  options: ClusterOptions
): Promise<ClusterOptions> {
  const s3 = options.s3 ?? running.some((node) => node.s3 !== undefined)
  const { whilePid, port, s3Port } = await startedWith(running)
  const serving = sharedServing(options.serving ?? {}, await readServing((running[0] as ClusterNode).home))
  return { ...omitUndefined({ port, s3Port }), ...options, s3, serving, ...omitUndefined({ whilePid }) }
}

/** The settings that all nodes of a cluster have in common. Earlier sources win. */
export function sharedServing(...sources: readonly ServingSettings[]): ServingSettings {
  const { host, hostname, s3Domain, tls, tlsCert, tlsKey } = mergeServing(...sources)
  return omitUndefined({ host, hostname, s3Domain, tls, tlsCert, tlsKey })
}

type Started = Pick<ClusterOptions, 'whilePid' | 'port' | 's3Port'>

async function startedWith(nodes: readonly { home: string }[]): Promise<Started> {
  for (const { home } of nodes) {
    const started = await ifExists(readFile(startedPath(home), 'utf8'))
    if (started !== undefined) return JSON.parse(started) as Started
  }
  return {}
}

export function noCluster(home: string): CairnError {
  return new CairnError('UNREACHABLE', `no cluster is running in ${home}`, { hint: 'cairn cluster start 5' })
}

/** Kills node K with SIGKILL, as a crash would. */
export async function killNode(home: string, k: number): Promise<ClusterNode> {
  const running = await runningNodes(home)
  const node = running.find((candidate) => candidate.k === k)
  if (node === undefined) {
    const known = running.map((candidate) => candidate.k).join(', ')
    throw new CairnError('NOT_FOUND', `node ${k} is not running in the cluster in ${home}`, {
      hint: running.length === 0 ? 'cairn cluster start 5' : `running nodes: ${known}`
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
  /** True if data was deleted. */
  wiped: boolean
}

/** Stops all nodes concurrently, and kills those that do not exit in time. */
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
