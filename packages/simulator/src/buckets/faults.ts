/**
 * Random faults and changes of membership for a bucket simulation. Disks keep what they have synced, but for
 * one loss.
 */
import { pick, shuffle, sleep, startTask, type Task } from '@cairn/core'
import type { RefDisk } from '../cluster/state.ts'
import { bridge, cut, heal, LAN, partition } from '../engine/network.ts'
import { feed, kill, peerOf, setClock, stall } from '../engine/simulation.ts'
import type { BucketWorld } from './hosts.ts'
import { leaveNetwork } from './leave.ts'
import { REPAIR_DELAY_MS } from './setup.ts'
import {
  damageState,
  emptySnapshot,
  isDetectable,
  restoreSnapshot,
  snapshotOf,
  startNode
} from './state-loss.ts'
import { createProcess } from './world.ts'

/** Mean time between two faults, ms. */
const FAULT_GAP_MS = 1_200
/** Time for which a long partition lasts: until each side has declared the other dead and replaced it, ms. */
const LONG_MS = 3 * REPAIR_DELAY_MS
const PAUSE_MS_MAX = 8_000
const YEAR_MS = 365 * 24 * 3_600_000

export interface Faults {
  readonly world: BucketWorld
  /** The nodes that have not joined yet. */
  readonly standby: number[]
  readonly log: string[]
  /**
   * A snapshot of each node, until one has lost state. In a run that has them no node joins or leaves,
   * because a newcomer cannot detect a rollback, and a quorum may not survive both a departure and a loss.
   */
  readonly backups?: Map<number, RefDisk>
}

export const backupsOf = ({ cluster, members }: BucketWorld): Map<number, RefDisk> =>
  new Map([...members].map((node) => [node, snapshotOf(cluster, node)]))

type Fault = (faults: Faults, node: number, others: readonly number[]) => number | undefined

/** Each has a weight, and may return how long no other fault follows. */
const FAULTS: Record<string, readonly [weight: number, Fault]> = {
  crash: [3, ({ world }, node) => void kill(world.cluster, node)],
  restart: [2, ({ world }, node) => void startNode(world, node)],
  'crash of all': [1, ({ world }) => void crashAll(world)],
  pause: [3, ({ world }, node) => void pause(world, node)],
  'one-way cut': [3, ({ world }, node, [to = node]) => void cut(world.cluster.network, node, to)],
  'cut of all inbound links': [1, ({ world }, node, others) => void cutFrom(world, others, node)],
  partition: [3, ({ world }, node, others) => void split(world, node, others)],
  'long partition': [2, ({ world }, node, others) => split(world, node, others) ?? LONG_MS],
  bridge: [1, ({ world }, node, others) => void bridge(world.cluster.network, node, half(others))],
  heal: [7, ({ world }) => void heal(world.cluster.network)],
  'wrong clock': [2, ({ world }, node) => void skewClock(world, node)]
}
const MEMBERSHIP_FAULTS: typeof FAULTS = {
  join: [2, (faults, node) => void join(faults, node)],
  leave: [2, (faults, node) => void leave(faults, node)]
}
const STORAGE_FAULTS: typeof FAULTS = { 'loss of state': [8, (faults, node) => void loseState(faults, node)] }

export function* injectFaults(faults: Faults, untilMs: number): Task<void> {
  const { world, log } = faults
  const { cluster, random } = world
  const clock = createProcess(world)
  const all = { ...FAULTS, ...(faults.backups === undefined ? MEMBERSHIP_FAULTS : STORAGE_FAULTS) }
  const draw = Object.entries(all).flatMap(([name, [weight]]) => Array<string>(weight).fill(name))
  while (cluster.nowMs < untilMs) {
    const [node = 0, ...others] = shuffle(random, [...world.members])
    const down = others.find((other) => !cluster.nodes[other]?.up)
    const name = cluster.nodes[node]?.up ? (draw[pick(random, draw.length)] as string) : 'restart'
    log.push(`${cluster.nowMs} ms: ${name}, node ${node} (${others})`)
    const forMs = all[name]?.[1](faults, node, others)
    if (down !== undefined && pick(random, 2) === 0) {
      log.push(`${cluster.nowMs} ms: restart, node ${down}`)
      startNode(world, down)
    }
    yield* sleep(clock, forMs ?? pick(random, 2 * FAULT_GAP_MS))
    if (forMs !== undefined) heal(cluster.network)
  }
}

/** Ends all faults. A pause ends by itself. */
export function endFaults(world: BucketWorld): void {
  const { cluster } = world
  heal(cluster.network)
  cluster.network.link = LAN
  for (const node of world.members) {
    const core = cluster.cores[node]
    // A newcomer whose contact has left meanwhile needs another.
    const isAlone = core?.membership.table.known.size === 1
    if (!cluster.nodes[node]?.up || core?.placementRecord.state === 'leaving' || isAlone)
      startNode(world, node)
  }
}

/** The nodes come back in random order, within seconds. */
function crashAll(world: BucketWorld): void {
  const { cluster, random } = world
  const clock = createProcess(world)
  for (const node of world.members) {
    if (cluster.nodes[node]?.up) kill(cluster, node)
    clock.after(pick(random, 2 * FAULT_GAP_MS), () => {
      if (!cluster.nodes[node]?.up && world.members.has(node)) startNode(world, node)
    })
  }
}

function pause({ cluster, random }: BucketWorld, node: number): void {
  if ((cluster.nodes[node]?.frozenUntilMs ?? 0) <= cluster.nowMs)
    stall(cluster, node, 1 + pick(random, PAUSE_MS_MAX))
}

/** The wall clock is up to a year off, and the monotonic one jumps ahead and drifts. */
function skewClock({ cluster, random }: BucketWorld, node: number): void {
  feed(cluster, node, { type: 'ref-clock', atMs: Math.floor(random() * 2 * YEAR_MS) })
  setClock(cluster, node, { jumpMs: pick(random, PAUSE_MS_MAX), rate: 0.9 + 0.2 * random() })
}

/** Restores or wipes a node if the others can detect that, and otherwise damages it. */
function loseState({ world, backups, log }: Faults, node: number): void {
  const { cluster, random } = world
  const backup = backups?.get(node)
  if (backup === undefined) return
  backups?.clear()
  const snapshot = [backup, emptySnapshot()]
    .slice(pick(random, 3))
    .find((one) => isDetectable(world, node, one))
  if (snapshot === undefined) damageState(world, node)
  else restoreSnapshot(cluster, node, snapshot)
  const loss = snapshot === undefined ? 'damaged' : `restored to boot ${snapshot.boot}`
  log.push(`${cluster.nowMs} ms: node ${node} is ${loss}`)
  startNode(world, node)
}

const half = (nodes: readonly number[]): number[] => nodes.slice(0, nodes.length >> 1)

function split({ cluster, random }: BucketWorld, node: number, others: readonly number[]): undefined {
  partition(cluster.network, [[node, ...others.slice(0, pick(random, half(others).length + 1))]])
}

function cutFrom({ cluster }: BucketWorld, others: readonly number[], node: number): void {
  for (const other of others) cut(cluster.network, other, node)
}

/** The newcomer takes requests at once, even before it has reached its contact. */
function join({ world, standby }: Faults, contact: number): void {
  const node = standby.pop()
  if (node === undefined) return
  feed(world.cluster, node, { type: 'join', addresses: [peerOf(contact)] })
  world.members.add(node)
}

function leave({ world, log }: Faults, node: number): void {
  const { cluster, members } = world
  const isPaused = (cluster.nodes[node]?.frozenUntilMs ?? 0) > cluster.nowMs
  if (members.size <= 2 || isPaused || cluster.cores[node]?.placementRecord.state === 'leaving') return
  const record = (hasLeft: boolean) =>
    log.push(`${cluster.nowMs} ms: node ${node} ${hasLeft ? 'has left' : 'stays'}`)
  startTask(leaveNetwork(world, node), record, (error) => {
    throw error
  })
}
