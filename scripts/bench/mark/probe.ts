/** A node under benchmark, observed from outside: its metrics, CPU time and memory. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import type { Client } from '@cairn/client'
import { eventually } from '../../../test/support/eventually.ts'
import { cpuSecondsOf, createDaemons, type Daemons, memoryMibOf } from '../daemons.ts'
import { startNode } from '../systems/cairn.ts'

/** A node is quiet when it uses less than this share of a core during one window. */
const QUIET_CORES = 0.05
const QUIET_WINDOW_MS = 2_000
/** The deadline of every wait. It only ends a run that hangs. */
export const TIMEOUT_MS = 1_800_000

export interface Probe {
  readonly home: string
  readonly client: Client
  readonly url: string
  readonly token: string
  readonly pid: number
  readonly daemons: Daemons
}

/** Counters are totals since the node started. */
export interface Metrics {
  readonly marks: number
  readonly rescued: number
  readonly blocks: number
  readonly blocksRead: number
  readonly fetchedBytes: number
}

export interface Usage {
  readonly ms: number
  readonly cpuSeconds: number
  readonly peakMib: number
  /** The highest reading of the resident memory without mapped files, which the system can take back. */
  readonly anonymousMib: number
}

/** Runs a node during `work`, and stops it cleanly, so that its data directory can be used again. */
export async function withNode<T>(
  home: string,
  { flags, env }: { flags: string[]; env?: object },
  work: (node: Probe) => Promise<T>
): Promise<T> {
  const daemons = createDaemons(join(home, '..'))
  try {
    const client = await startNode(home, daemons, flags, env)
    const { url } = JSON.parse(await readFile(join(home, 'running.json'), 'utf8'))
    const token = (await readFile(join(home, 'token'), 'utf8')).trim()
    const result = await work({ home, client, url, token, pid: daemons.pids()[0] as number, daemons })
    await client.admin.stop()
    await eventually('the node stops', TIMEOUT_MS, () => daemons.pids().length === 0 || undefined)
    return result
  } finally {
    await daemons.close()
  }
}

/** A scrape costs too much CPU time to repeat it during a measurement. */
export async function scrape({ url, token }: Probe): Promise<Metrics> {
  const response = await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${token}` } })
  const lines = (await response.text()).split('\n')
  const metric = (name: string): number => {
    const line = lines.find((one) => one.startsWith(`${name} `))
    if (line === undefined) throw new Error(`${url}/metrics has no ${name} (status ${response.status})`)
    return Number(line.slice(name.length))
  }
  return {
    marks: metric('cairn_gc_marks_total'),
    rescued: metric('cairn_gc_rescued_blocks_total'),
    blocks: metric('cairn_store_blocks'),
    blocksRead: metric('cairn_blocks_read_total'),
    fetchedBytes: metric('cairn_received_bytes_total{way="fetched"}')
  }
}

/** Starts to measure the node's time and memory. The result reports them so far. */
export function startMeter({ pid, daemons }: Probe): () => Usage {
  const [startedMs, before] = [performance.now(), cpuSecondsOf(pid)]
  let [peakMib, anonymousMib] = [0, 0]
  daemons.peakMib()
  return () => {
    peakMib = Math.max(peakMib, daemons.peakMib())
    anonymousMib = Math.max(anonymousMib, memoryMibOf(pid, 'RssAnon'))
    return {
      ms: performance.now() - startedMs,
      cpuSeconds: cpuSecondsOf(pid) - before,
      peakMib,
      anonymousMib
    }
  }
}

/** Waits for the end of background work, which would otherwise count as part of a mark. */
export async function untilQuiet({ pid }: Probe): Promise<void> {
  for (const untilMs = performance.now() + TIMEOUT_MS; performance.now() < untilMs;) {
    const before = cpuSecondsOf(pid)
    await wait(QUIET_WINDOW_MS)
    if (cpuSecondsOf(pid) - before < (QUIET_CORES * QUIET_WINDOW_MS) / 1_000) return
  }
  throw new Error('the node does not become quiet')
}
