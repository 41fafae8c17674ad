/**
 * Child processes of a benchmark, nodes above all, and what they cost: CPU and peak memory as Linux counts
 * them.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { type Client, createClient } from '@cairn/client'
import { eventually } from '../../test/support/eventually.ts'

/** Linux counts CPU time for user space in hundredths of a second on every architecture. */
const TICKS_A_SECOND = 100

export interface Running<T> {
  said: T
  cpuSeconds(): number
  peakMiB(): number
  signal(name: NodeJS.Signals): void
  /** Writes a line to its stdin. */
  tell(line: string): void
  /** Closes its stdin and waits for its end. */
  end(): Promise<void>
  /** Kills it. */
  kill(): Promise<void>
}

/** What `node-process.ts` says. */
export interface NodeSaid {
  url: string
  token: string
  invite: string
}

export const clientOf = ({ url, token }: NodeSaid): Client => createClient({ url, token })

/** How long members may take to be found, or found dead, ms. */
const MEET_MS = 60_000

export interface More {
  /** The folder of the new nodes. Each has one of its own below it. */
  directory: string
  count: number
  /** Settings that differ from those of `node-process.ts`. */
  config?: {
    replicas?: number
    capacity?: number
    repairDelayMs?: number
    probeIntervalMs?: number
    probeTimeoutMs?: number
  }
}

/**
 * Adds so many nodes to the network of those that run. Resolves with what the first of all says, once it sees
 * all.
 */
export async function addNodes(
  nodes: Running<NodeSaid>[],
  { directory, count, config = {} }: More
): Promise<Running<NodeSaid>> {
  const at = nodes.length
  const started = (i: number) => {
    const args = [join(directory, `${i}`), nodes[0]?.said.invite ?? '', JSON.stringify(config)]
    return start<NodeSaid>('node-process.ts', args)
  }
  if (at === 0) nodes.push(await started(0)) // the others join it
  const more = Array.from({ length: at + count - nodes.length }, (_, i) => started(nodes.length + i))
  nodes.push(...(await Promise.all(more)))
  const first = nodes[0] as Running<NodeSaid>
  await allAlive(first, nodes.length)
  return first
}

/** Nodes are at rest when together they take no more than so much of a core, over so many ms. */
const RESTING_CORES = 0.1
const RESTING_MS = 500
/** After so long a measurement begins all the same, ms. */
const REST_MS_MAX = 8_000

/** Waits until nodes are done with what came before, such as meeting each other or comparing a put. */
export async function atRest(nodes: readonly Running<NodeSaid>[]): Promise<void> {
  const cpuSeconds = (): number => nodes.reduce((sum, node) => sum + node.cpuSeconds(), 0)
  for (let waitedMs = 0; waitedMs < REST_MS_MAX; waitedMs += RESTING_MS) {
    const before = cpuSeconds()
    await wait(RESTING_MS)
    if (cpuSeconds() - before <= (RESTING_CORES * RESTING_MS) / 1_000) return
  }
}

/** So many nodes in a folder of their own. `end` ends them all, those that were stopped too. */
export async function startNodes(count: number, config: More['config'] = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-bench-'))
  const nodes: Running<NodeSaid>[] = []
  const end = async (): Promise<void> => {
    for (const node of nodes.reverse()) {
      node.signal('SIGCONT')
      await node.end()
    }
    await rm(folder, { recursive: true })
  }
  const first = await addNodes(nodes, { directory: folder, count, config }).catch(async (error) => {
    await end()
    throw error
  })
  return { folder, nodes, first, end }
}

/** Waits until a node sees so many alive. */
export async function allAlive({ said }: Running<NodeSaid>, count: number): Promise<void> {
  const client = clientOf(said)
  await eventually('all are alive', MEET_MS, async () =>
    (await client.status()).alive === count ? true : undefined
  )
}

/** Starts a script of this folder. Resolves with the line of JSON that it says. */
export async function start<T>(
  script: string,
  args: readonly string[],
  /** Flags for Node, and how long the process may live. */
  { flags = [], timeout }: { flags?: readonly string[]; timeout?: number } = {}
) {
  const path = fileURLToPath(new URL(script, import.meta.url))
  const child = spawn(process.execPath, [...process.execArgv, ...flags, path, ...args], {
    stdio: ['pipe', 'pipe', 'inherit'],
    timeout
  })
  return { ...meterOf(child), said: await lineOf<T>(child, script) } satisfies Running<T>
}

function meterOf(child: ChildProcess) {
  return {
    cpuSeconds: () => cpuSecondsOf(child.pid as number),
    peakMiB: () => peakMiBOf(child.pid as number),
    signal: (name: NodeJS.Signals) => void child.kill(name),
    tell: (line: string) => void child.stdin?.write(`${line}\n`),
    async end() {
      const ended = child.exitCode !== null || child.signalCode !== null ? undefined : once(child, 'exit')
      child.stdin?.end()
      await ended
    },
    async kill() {
      if (child.exitCode !== null || child.signalCode !== null) return
      const ended = once(child, 'exit')
      child.kill('SIGKILL')
      await ended
    }
  }
}

async function lineOf<T>(child: ChildProcess, script: string): Promise<T> {
  for await (const line of createInterface({ input: child.stdout as NodeJS.ReadableStream })) {
    return JSON.parse(line) as T
  }
  throw new Error(`${script} ended without a word`)
}

export function cpuSecondsOf(pid: number): number {
  const fields = statOf(pid)
  return (Number(fields[11]) + Number(fields[12])) / TICKS_A_SECOND
}

/** The processor time of all children of this process that have ended. */
export function endedCpuSeconds(): number {
  const fields = statOf('self')
  return (Number(fields[13]) + Number(fields[14])) / TICKS_A_SECOND
}

function statOf(process: number | 'self'): string[] {
  const stat = readFileSync(`/proc/${process}/stat`, 'utf8')
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
}

export function peakMiBOf(pid: number): number {
  const [, kib] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? []
  return Number(kib) / 1024
}
