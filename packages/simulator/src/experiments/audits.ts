/**
 * Two seeded audit experiments. Soundness: honest members with slow disks, losses, restarts and a lossy
 * network are never accused. Detection: a member that drops a tenth of its acknowledged blocks is caught, and
 * the blocks are re-replicated.
 */
import { type BlockKey, type Config, pick, type Random, seeded } from '@cairn/core'
import { copiesOf, freshKeys, put, reopenDisk, simulateCluster } from '../cluster/cluster.ts'
import { type Cluster, diskOf, joinOthers, quarantine } from '../cluster/state.ts'
import { LAN, LOSSY } from '../engine/network.ts'
import { restart, runTo, runUntil, stall } from '../engine/simulation.ts'

/** Frequent audits, so that an hour has thousands of rounds. A case still waits a minute for its verdict. */
const OFTEN: Partial<Config> = { auditIntervalMs: 1_000, repairDelayMs: 3_000 }
/** The audit interval of the detection experiment, ms. Long enough to dominate all other delays. */
const ROUND_MS = 60_000

export interface HonestRun {
  rounds: number
  silent: number
  proven: number
  absent: number
  /** The number of accused members. Must be 0. */
  accused: number
}

/** Runs honest members until this many rounds have ended, answered or not. */
export function auditHonest(seed: number, rounds: number): HonestRun {
  const random = seeded(seed * 6_367 + 3)
  const nodes = 4 + pick(random, 5)
  const link = pick(random, 2) === 0 ? LAN : LOSSY
  const slowMs = () => slowness(random)
  const cluster = formCluster(simulateCluster({ seed, nodes, link, config: OFTEN, slowMs }))
  const keys = putBlocks(cluster, random, 200)
  let done = summed(cluster)
  const before: HonestRun = { rounds: 0, silent: 0, proven: 0, absent: 0, accused: 0 }
  while (before.rounds + done.rounds < rounds) {
    runTo(cluster, cluster.nowMs + 1 + pick(random, 20_000))
    if (disturb(cluster, random, keys)) add(before, done) // a restart resets the member's counters
    done = summed(cluster)
  }
  runTo(cluster, cluster.nowMs + 120_000) // long enough for all cases to be judged
  add(before, { ...done, accused: 0 })
  return { ...before, accused: cluster.faults.length }
}

function add(to: HonestRun, { rounds, silent, proven, absent }: HonestRun): void {
  to.rounds += rounds
  to.silent += silent
  to.proven += proven
  to.absent += absent
}

/** Additional read latency, ms: usually small, sometimes beyond every timeout. */
function slowness(random: Random): number {
  const roll = pick(random, 100)
  return roll < 70 ? pick(random, 50) : roll < 95 ? pick(random, 5_000) : pick(random, 120_000)
}

/** Applies a random fault or write to one member. Returns true if the member was restarted. */
function disturb(cluster: Cluster, random: Random, keys: BlockKey[]): boolean {
  const node = pick(random, cluster.nodes.length)
  const choice = pick(random, 10)
  if (choice < 4) {
    const held = [...diskOf(cluster, node).blocks.keys()]
    const safe = held.filter((key) => copiesOf(cluster, key).length > 1)
    for (let i = 0; i < 5 && safe.length > 0; i++)
      quarantine(cluster, node, safe.splice(pick(random, safe.length), 1)[0] as BlockKey)
  } else if (choice < 6) stall(cluster, node, pick(random, 90_000))
  else if (choice < 7) {
    restart(cluster, node)
    reopenDisk(cluster, node)
    joinOthers(cluster, node)
    return true
  } else if (choice < 9) {
    // Put the same blocks under another claim, so that their holders exchange claims and blocks.
    put(
      cluster,
      node,
      Array.from({ length: 10 }, () => keys[pick(random, keys.length)] as BlockKey)
    )
  } else keys.push(...putBlocks(cluster, random, 20))
  return false
}

function summed(cluster: Cluster): HonestRun {
  const sum: HonestRun = { rounds: 0, silent: 0, proven: 0, absent: 0, accused: cluster.faults.length }
  for (const { auditing } of cluster.cores) {
    for (const { proven, absent, silent, rounds } of auditing.audits.records.values()) {
      sum.rounds += rounds + silent
      sum.silent += silent
      sum.proven += proven
      sum.absent += absent
    }
  }
  return sum
}

export interface LiarRun {
  /** Whether the liar was found within three cycles, and in which. */
  found: boolean
  cycle: number
  /** The number of other members that were accused. Must be 0. */
  falsely: number
  /** The time from detection until all dropped blocks were re-replicated, ms. */
  repairedMs: number | undefined
}

/** Runs five members, one of which discards a tenth of its acknowledged blocks and lies about it. */
export function auditLiar(seed: number, lie: 'wrong' | 'asks'): LiarRun {
  const random = seeded(seed * 7_103 + 5)
  const nodes = 5
  const config = { auditIntervalMs: ROUND_MS }
  const cluster = formCluster(simulateCluster({ seed, nodes, link: LAN, config, lie }))
  const keys = putBlocks(cluster, random, 300)
  const liar = pick(random, nodes)
  const { blocks, dropped } = diskOf(cluster, liar)
  for (const key of blocks.keys()) if (pick(random, 10) === 0) dropped.add(key)
  const startMs = cluster.nowMs
  const cycleMs = (nodes - 1) * ROUND_MS
  // This also waits for the minute after which a request is judged.
  const took = runUntil(cluster, 3 * cycleMs + 90_000, () => cluster.faults.some(({ of }) => of === liar))
  const cycle = took === undefined ? 0 : Math.min(3, Math.ceil((cluster.nowMs - startMs) / cycleMs))
  const isReplicated = () => keys.every((key) => copiesOf(cluster, key).length >= 3)
  const repairedMs = took === undefined ? undefined : runUntil(cluster, 120_000, isReplicated)
  const falsely = cluster.faults.filter(({ of }) => of !== liar).length
  return { found: took !== undefined, cycle, falsely, repairedMs }
}

function formCluster(cluster: Cluster): Cluster {
  const all = cluster.nodes.length
  for (let node = 1; node < all; node++) joinOthers(cluster, node)
  const haveConverged = () => cluster.cores.every(({ holders }) => holders.placement.size === all)
  if (runUntil(cluster, 60_000, haveConverged) === undefined) throw new RangeError('the members do not meet')
  return cluster
}

/** Small batches, because a busy member gets a fallback, which leaves more than N replicas. */
const BATCH_BLOCKS = 20
const BATCH_MS = 2_000

function putBlocks(cluster: Cluster, random: Random, count: number): BlockKey[] {
  const keys = freshKeys(cluster, count)
  for (let i = 0; i < count; i += BATCH_BLOCKS) {
    put(cluster, pick(random, cluster.nodes.length), keys.slice(i, i + BATCH_BLOCKS))
    runTo(cluster, cluster.nowMs + BATCH_MS)
  }
  return keys
}
