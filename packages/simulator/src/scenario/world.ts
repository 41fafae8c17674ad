/**
 * A simulated cluster with its fault history. The invariants use it as their oracle: a replica may be missing
 * only if a recorded fault destroyed it.
 */
import {
  type BlockKey,
  enqueue,
  type HeldClaim,
  isUnclaimed,
  mergeClaims,
  type Random,
  seeded
} from '@cairn/core'
import { reopenDisk, simulateCluster } from '../cluster/cluster.ts'
import { copyOf, createDisk, cutPower, type SimulatedDisk, tear } from '../cluster/disk.ts'
import { type Cluster, diskOf, joinOthers, type LetGo, type Put } from '../cluster/state.ts'
import { kill, nodeOf, restart } from '../engine/simulation.ts'
import type { Scenario } from './scenario.ts'

export interface World {
  readonly scenario: Scenario
  readonly cluster: Cluster
  /** Randomness within a step, such as which replicas are corrupted. */
  readonly random: Random
  readonly puts: { record: Put; keys: readonly BlockKey[] }[]
  /** Removed puts, each with the puts that wrote its tombstones. */
  readonly ends: Map<Put, Put[]>
  /** Nodes that have not joined yet, and those that left for good. */
  readonly outside: Set<number>
  readonly left: Set<number>
  /** When faults destroyed a replica (`node key`) or only a claim on it (`node key claimant`). */
  readonly taken: Map<string, number[]>
  /** When replicas were corrupted, by `node key`. */
  readonly rotted: Map<string, number>
  /** When corrupt replicas were quarantined, by `node key`. A later receipt is for a new replica. */
  readonly found: Map<string, number[]>
  /** For each put: the holders of its blocks when they last had N replicas, and when that was. */
  readonly replicated: Map<Put, Map<BlockKey, { nodes: readonly number[]; atMs: number }>>
  readonly backups: Map<number, SimulatedDisk>
  /** When each node got its current disk, ms. */
  readonly diskSinceMs: number[]
  /** Nodes that lose power when they sign their next receipt. */
  readonly armed: Set<number>
  /** Event log for debugging a failure. */
  readonly log: string[]
  /** Violations found during steps. */
  readonly wrong: string[]
  /** When all data sent on slow links before the faults ended has arrived. */
  deliveredMs: number
  /** Trimmed replicas by key, with the numbers indexed and checked so far. */
  readonly letGo: { byKey: Map<BlockKey, LetGo[]>; indexed: number; checked: number }
  /** The state at the last check: the disks, their versions, and a count of client results. */
  readonly lastCheck: { disks: SimulatedDisk[]; versions: number[]; trims: number }
}

/** The settings of nodes of another version. */
const SKEWED = { repairDelayMs: 20_000, compareIdleMs: 9_000, probeIntervalMs: 1_500, suspicionMinMs: 4_000 }

export function createWorld(scenario: Scenario): World {
  const { seed, nodes, zones, config, link, skewed } = scenario
  const isSkewed = new Set(skewed)
  const cluster = simulateCluster({
    seed,
    nodes,
    link,
    config,
    zone: (node) => zones[node] ?? undefined,
    configOf: (node) => (isSkewed.has(node) ? SKEWED : {}),
    // One node in five forgets its incarnation at each start, as after its home was restored from a backup.
    incarnation: (node, boot) => (node % 5 === 4 ? 0 : boot)
  })
  const random = seeded(seed * 104_729 + 3)
  const sets = { outside: new Set(scenario.outside), left: new Set<number>() }
  const times = { taken: new Map(), rotted: new Map(), found: new Map<string, number[]>() }
  const maps = { ...times, replicated: new Map(), backups: new Map(), armed: new Set<number>() }
  const trims = { byKey: new Map(), indexed: 0, checked: 0 }
  const world: World = {
    scenario,
    cluster,
    random,
    puts: [],
    ends: new Map(),
    ...sets,
    ...maps,
    diskSinceMs: new Array<number>(nodes).fill(0),
    log: [],
    wrong: [],
    deliveredMs: 0,
    letGo: trims,
    lastCheck: { disks: [], versions: [], trims: -1 }
  }
  cluster.receipted = (node, keys) => {
    if (keys.length > 0 && world.armed.delete(node)) cutPowerOf(world, node)
  }
  cluster.quarantined = (node, key) => {
    if (world.rotted.has(`${node} ${key}`)) recordAt(world.found, `${node} ${key}`, cluster.nowMs)
  }
  for (let node = 0; node < nodes; node++) if (!world.outside.has(node)) join(world, node)
  return world
}

export function logEvent({ cluster, log }: World, what: string): void {
  log.push(`${cluster.nowMs} ${what}`)
}

export function isUp({ cluster, left }: World, node: number): boolean {
  return cluster.nodes[node]?.up === true && !left.has(node)
}

/** Whether a node is a member and is up. */
export function isActive(world: World, node: number): boolean {
  return isUp(world, node) && !world.outside.has(node)
}

export function isHeld({ cluster }: World, node: number): boolean {
  return (cluster.nodes[node]?.frozenUntilMs ?? 0) > cluster.nowMs
}

export function activeNodes(world: World): number[] {
  return [...world.cluster.nodes.keys()].filter((node) => isActive(world, node))
}

export function join({ cluster, outside }: World, node: number): void {
  joinOthers(cluster, node, outside)
}

/** Kills the process. Unsynced writes are lost. */
export function crash({ cluster }: World, node: number): void {
  kill(cluster, node)
  tear(diskOf(cluster, node))
}

export function cutPowerOf(world: World, node: number): void {
  const { cluster } = world
  crash(world, node)
  const disk = diskOf(cluster, node)
  const claimsBefore = new Map([...disk.blocks].map(([key, { claims }]) => [key, claims]))
  cutPower(disk, cluster.nowMs)
  recordDestroyed(world, node, claimsBefore)
}

export function start(world: World, node: number): void {
  if (world.left.has(node) || world.outside.has(node)) return
  const { cluster } = world
  if (cluster.nodes[node]?.up) crash(world, node)
  restart(cluster, node)
  reopenDisk(cluster, node)
  join(world, node)
}

/** Runs `run` after `ms`, whatever happens to the nodes. */
export function after({ cluster }: World, ms: number, run: () => void): void {
  enqueue(cluster.queue, cluster.nowMs + ms, run)
}

function recordAt(times: Map<string, number[]>, id: string, atMs: number): void {
  times.set(id, [...(times.get(id) ?? []), atMs])
}

/** Records the replicas and claims that a fault destroyed on a node. */
function recordDestroyed(
  { cluster, taken }: World,
  node: number,
  claimsBefore: ReadonlyMap<BlockKey, HeldClaim[]>
): void {
  const { blocks } = diskOf(cluster, node)
  for (const [key, claims] of claimsBefore) {
    const left = blocks.get(key)?.claims
    if (left === undefined) {
      recordAt(taken, `${node} ${key}`, cluster.nowMs)
      continue
    }
    for (const { claimant, sequence } of claims) {
      const survives = left.some((one) => one.claimant === claimant && one.sequence >= sequence)
      if (!survives) recordAt(taken, `${node} ${key} ${claimant}`, cluster.nowMs)
    }
  }
}

/** Replaces a node's disk with an empty one or with a backup. */
export function exchangeDisk(world: World, node: number, backup: SimulatedDisk | undefined): void {
  const { cluster, puts, ends } = world
  crash(world, node)
  const before = diskOf(cluster, node)
  const next = backup === undefined ? createDisk(before.sha256) : copyOf(backup)
  const claimsBefore = new Map([...before.blocks].map(([key, { claims }]) => [key, claims]))
  // A receipt may be in flight, or be for a corrupt replica that is being fetched again.
  for (const { claims } of [...puts.map(({ record }) => record), ...[...ends.values()].flat()]) {
    for (const [key, claim] of claims) claimsBefore.set(key, [...(claimsBefore.get(key) ?? []), claim])
  }
  for (const key of next.rotten) world.rotted.set(`${node} ${key}`, cluster.nowMs)
  cluster.disks[node] = next
  world.diskSinceMs[node] = cluster.nowMs
  recordDestroyed(world, node, claimsBefore)
  start(world, node)
}

/** The longest time between a promise and the deletion that it allows: the attempt's limit and a stall. */
export const PROMISE_AGE_MS = 60_000

/**
 * The nodes that must have an acknowledged block: those that signed a receipt, or held it when it last had N
 * replicas. A node that trimmed its replica is replaced by its promisers. Nodes that lost the block to a
 * fault are excluded.
 */
export function keepersOf(world: World, record: Put, key: BlockKey): number[] {
  const { settled, startedMs, signedMs } = record
  const receipts = settled?.find((block) => block.key === key)?.receipts ?? []
  const replicated = world.replicated.get(record)?.get(key)
  const claimant = record.claims.get(key)?.claimant
  const sinceMs = new Map(
    replicated?.nodes.map((node) => [node, replicated.atMs]) ??
      receipts.map((id) => [nodeOf(id), signedMs.get(`${nodeOf(id)} ${key}`) ?? startedMs])
  )
  const all = letGoOf(world, key)
  for (const [i, { node, atMs }] of all.entries()) {
    const signed = sinceMs.get(node) ?? Number.POSITIVE_INFINITY
    if (atMs < signed) continue
    sinceMs.delete(node)
    // it trimmed a different replica, which it got later or held without that claim
    if (isLost(world, { node, key, claimant }, signed, atMs)) continue
    for (const [other, ms] of successorsOf(all, i)) sinceMs.set(other, Math.max(startedMs, ms))
  }
  const retains = ([node, ms]: [number, number]): boolean => {
    const isCorrupt = diskOf(world.cluster, node).rotten.has(key) // the corruption is still undetected
    return !isCorrupt && !world.left.has(node) && !isLost(world, { node, key, claimant }, ms)
  }
  return [...sinceMs].filter(retains).map(([node]) => node)
}

/** The nodes that took over a trimmed replica, and since when: its promisers, followed transitively. */
function successorsOf(all: readonly LetGo[], i: number): [number, number][] {
  const { promised, promisedMs } = all[i] as LetGo
  return promised.flatMap((node, k) => {
    const promisedAtMs = promisedMs[k] as number
    const before = all.slice(0, i).findIndex((one) => one.node === node && one.sinceMs >= promisedAtMs)
    return before < 0 ? [[node, promisedAtMs] as [number, number]] : successorsOf(all, before)
  })
}

/** Records the holders of a block that is back at N replicas, because repair may have created all of them. */
export function recordReplicated(world: World, record: Put, key: BlockKey): void {
  const { cluster, scenario, replicated } = world
  const claimant = record.claims.get(key)?.claimant
  const nodes = remaining(world).filter((node) => {
    const block = diskOf(cluster, node).blocks.get(key)
    return block?.corrupt === false && block.claims.some((claim) => claim.claimant === claimant)
  })
  if (nodes.length < scenario.replicas) return
  const ofPut = replicated.get(record) ?? new Map()
  replicated.set(record, ofPut.set(key, { nodes, atMs: cluster.nowMs }))
}

/** Whether a node's replica or its claim was destroyed or quarantined within a time span. */
function isLost(
  { taken, found }: World,
  { node, key, claimant }: { node: number; key: BlockKey; claimant: string | undefined },
  fromMs: number,
  toMs = Number.POSITIVE_INFINITY
): boolean {
  const id = `${node} ${key}`
  const isWithin = (ms: number): boolean => ms >= fromMs && ms <= toMs
  return (
    taken.get(id)?.some(isWithin) === true ||
    found.get(id)?.some(isWithin) === true ||
    taken.get(`${id} ${claimant}`)?.some(isWithin) === true
  )
}

/** The trims of a block, in order. */
export function letGoOf({ cluster, letGo }: World, key: BlockKey): readonly LetGo[] {
  for (; letGo.indexed < cluster.letGo.length; letGo.indexed++) {
    const one = cluster.letGo[letGo.indexed] as LetGo
    letGo.byKey.set(one.key, [...(letGo.byKey.get(one.key) ?? []), one])
  }
  return letGo.byKey.get(key) ?? []
}

/** All nodes, up or down, except those that left. */
export function remaining({ cluster, left }: World): number[] {
  return [...cluster.disks.keys()].filter((node) => !left.has(node))
}

/** For each block with a tombstone: the merged claims of these nodes. */
function claimsWithTombstones({ cluster }: World, among: readonly number[]): Map<BlockKey, HeldClaim[]> {
  const claims = new Map<BlockKey, HeldClaim[]>()
  const disks = among.map((node) => diskOf(cluster, node))
  for (const disk of disks) {
    for (const key of disk.collected.keys()) claims.set(key, [])
    for (const [key, block] of disk.blocks) if (block.claims.some(({ live }) => !live)) claims.set(key, [])
  }
  for (const [key, known] of claims) {
    let all = known
    for (const { blocks, collected } of disks) {
      all = mergeClaims(all, blocks.get(key)?.claims ?? collected.get(key) ?? [])
    }
    claims.set(key, all)
  }
  return claims
}

/** Blocks that are unclaimed according to the merged claims of these nodes. */
export function unclaimedKeys(world: World, among = remaining(world)): Set<BlockKey> {
  const unclaimed = [...claimsWithTombstones(world, among)].filter(([, claims]) => isUnclaimed(claims))
  return new Set(unclaimed.map(([key]) => key))
}

/** Unclaimed blocks that are still stored. */
export function unwantedOf(world: World): BlockKey[] {
  const disks = remaining(world).map((node) => diskOf(world.cluster, node))
  return [...unclaimedKeys(world)].filter((key) => disks.some(({ blocks }) => blocks.has(key)))
}

/** Resurrected blocks, whose acknowledged tombstone was undone without a fault destroying it. */
export function undoneEnds(world: World): BlockKey[] {
  const all = claimsWithTombstones(world, remaining(world))
  return [...world.ends].flatMap(([put, ends]) =>
    [...put.claims.keys()].filter((key) => {
      const claimant = put.claims.get(key)?.claimant
      const isLive = all.get(key)?.some((claim) => claim.claimant === claimant && claim.live)
      return isLive === true && ends.some((end) => keepersOf(world, end, key).length > 0)
    })
  )
}

/** Claimed blocks with an intact replica on any node, up or down, that has not left. */
export function heldKeys(world: World): Set<BlockKey> {
  const keys = new Set<BlockKey>()
  for (const node of remaining(world)) {
    for (const [key, { corrupt }] of diskOf(world.cluster, node).blocks) if (!corrupt) keys.add(key)
  }
  for (const key of unclaimedKeys(world)) keys.delete(key)
  return keys
}

/** Claimed blocks that these nodes hold, but with too few intact replicas. */
export function shortAmong(world: World, among: readonly number[]): BlockKey[] {
  const { cluster, scenario } = world
  const wanted = Math.min(scenario.replicas, among.length)
  const copies = new Map<BlockKey, number>()
  for (const node of among) {
    if (!cluster.nodes[node]?.up) continue
    for (const [key, { corrupt }] of diskOf(cluster, node).blocks) {
      if (!corrupt) copies.set(key, (copies.get(key) ?? 0) + 1)
    }
  }
  const short = [...copies].filter(([, count]) => count < wanted).map(([key]) => key)
  if (short.length === 0) return short
  const unclaimed = unclaimedKeys(world, [...among])
  return short.filter((key) => !unclaimed.has(key))
}
