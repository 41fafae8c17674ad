/**
 * Repair on five real nodes with default settings. One node is killed, or paused with its sockets open.
 * Reports the time to detection and to full redundancy, and read latency before and during the repair.
 *
 * Run: npm run bench -- repair [--mib 1024] [--how kill|stop]
 */
import { randomBytes } from 'node:crypto'
import { openAsBlob } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import type { Client } from '@cairn/client'
import { clientOf, healed, met, type Node, signal, type World, withNodes } from '../../test/support/nodes.ts'
import { flagsOf } from './flags.ts'
import { MIB, writeRandom } from './inputs.ts'
import { quantile } from './statistics.ts'

const READ_BLOCKS = 64
const READ_PAUSE_MS = 25
const BASELINE_MS = 5_000
const TIMEOUT_MS = 1_200_000

const { mib, how } = flagsOf({ mib: 1_024, how: undefined })

for (const fault of how === undefined ? ['kill', 'stop'] : [how]) {
  if (fault !== 'kill' && fault !== 'stop') throw new Error(`--how must be kill or stop, not ${fault}`)
  await withNodes((world) => measure(world, fault === 'kill' ? 'SIGKILL' : 'SIGSTOP'))()
}

async function measure(world: World, fault: NodeJS.Signals): Promise<void> {
  const [victim, ...survivors] = (await world.network(5)) as [Node, ...Node[]]
  const client = clientOf(survivors.slice(0, 1))
  const path = join(world.folder, 'file')
  await writeRandom(path, mib)
  await client.put(await openAsBlob(path))
  const cids: string[] = []
  while (cids.length < READ_BLOCKS) cids.push(`${(await client.put(randomBytes(MIB))).cid}`)
  await healed([victim, ...survivors], TIMEOUT_MS)
  const before = await readLatency(client, cids, wait(BASELINE_MS))
  const lostMiB = (await clientOf([victim]).node()).usage.bytes / MIB

  const startedMs = performance.now()
  const elapsed = (): string => ((performance.now() - startedMs) / 1_000).toFixed(1)
  signal([victim], fault)
  await met(survivors)
  const detected = elapsed()
  const during = await readLatency(client, cids, healed(survivors, TIMEOUT_MS))
  console.log(`${fault} of a node with ${lostMiB.toFixed(0)} MiB`)
  console.log(`  detected by all after ${detected} s, fully replicated after ${elapsed()} s`)
  console.log(`  reads of 1 MiB before: ${before}; during the repair: ${during}`)
}

/** Reads random blocks until `period` ends. */
async function readLatency(
  client: Client,
  cids: readonly string[],
  period: Promise<unknown>
): Promise<string> {
  const latencies: number[] = []
  const isDone = period.then(() => true)
  do {
    const startedMs = performance.now()
    await client.getBlock(cids[Math.floor(Math.random() * cids.length)] as string)
    latencies.push(performance.now() - startedMs)
  } while (!(await Promise.race([isDone, wait(READ_PAUSE_MS, false)])))
  return `p50 ${quantile(latencies, 0.5).toFixed(0)} ms, p99 ${quantile(latencies, 0.99).toFixed(0)} ms`
}
