/** State of a simulated cluster: nodes, disks, and the history of puts and reads. */

import {
  type Ack,
  type BlockKey,
  type Config,
  type CoreAction,
  type CoreEvent,
  enqueue,
  type FaultKind,
  type HeldClaim,
  type KeptMirror,
  type Message,
  type Core as NodeCore,
  type PeerId,
  type RefAction,
  type RefRecord,
  type SeatRules,
  type SettledBlock,
  type Tally
} from '@cairn/core'
import type { MembersOptions } from '../engine/members.ts'
import { feed, peerOf, type Simulation } from '../engine/simulation.ts'
import { erase, hasRoom, type SimulatedDisk, summaries } from './disk.ts'

/** The time between a change on disk and the core's hearing of it, since the shell gathers changes, ms. */
const SUMMARY_MS = 100

export interface ClusterOptions extends MembersOptions {
  /** The disk of node i in bytes. One TiB by default. */
  capacity?: (node: number) => number
  zone?: (node: number) => string | undefined
  /** The settings in which a node differs from the rest. */
  configOf?: (node: number) => Partial<Config>
  /** The incarnation that a starting node remembers. By default, one for each life. */
  incarnation?: (node: number, life: number) => number
  /** How much longer than usual a read takes, ms. */
  slowMs?: (node: number) => number
  /**
   * How a node that dropped a block answers an audit: with any digest, or with what it secretly gets from
   * another.
   */
  lie?: 'wrong' | 'asks'
  /** Makes it a public network, which node 0 founds. Each node has an address range of its own. */
  seats?: SeatRules
}

export interface Put {
  /** The node that took the put, its life then, and the time. */
  readonly by: { node: number; life: number }
  readonly startedMs: number
  readonly ack: Ack
  /** The size of each block. */
  readonly size: number
  readonly claims: ReadonlyMap<BlockKey, HeldClaim>
  /** When each receipt was given, by `node key`. */
  readonly signedMs: Map<string, number>
  settled: SettledBlock[] | undefined
  /** How often the core told the result. It must do so once. */
  settlements: number
  overs: number
}

export interface Read {
  readonly node: number
  readonly life: number
  readonly key: BlockKey
  found: boolean | undefined
  /** Whether the read gave what was asked for. */
  isGood: boolean
}

export interface LetGo {
  readonly node: number
  readonly key: BlockKey
  readonly atMs: number
  readonly replicas: number
  readonly promised: readonly number[]
  /** When the node began to ask, and when each of the others promised. */
  readonly sinceMs: number
  readonly promisedMs: readonly number[]
}

export interface Cluster extends Simulation<Message, CoreEvent, CoreAction> {
  readonly cores: NodeCore[]
  readonly disks: SimulatedDisk[]
  readonly puts: Map<number, Put & { bytes: boolean }>
  readonly surveys: Map<number, { tally: Tally; silent: PeerId[] }>
  /** The members that did not answer an inquiry, by its request. */
  readonly inquiries: Map<number, readonly PeerId[]>
  readonly reads: Read[]
  /** Nodes that send wrong bytes in place of blocks. */
  readonly garbling: Set<number>
  /** Nodes whose disk can't be read. */
  readonly unreadable: Set<number>
  /** Transfers that their node gave up: `node life transfer`. */
  readonly cancelled: Set<string>
  /** Called with each receipt: the node holds these blocks. */
  receipted(node: number, keys: readonly BlockKey[]): void
  /** Called with each copy that was quarantined as damaged. */
  quarantined(node: number, key: BlockKey): void
  /** Called with each block that a node got whole from another. */
  delivered(node: number, key: BlockKey, isGood: boolean): void
  /** The copies that were released, and the promises that allowed it. */
  readonly letGo: LetGo[]
  /**
   * When a node last asked to release a copy (`node key`), and when it last promised to keep one (`node asker
   * key`).
   */
  readonly words: Map<string, number>
  /** The refs on the nodes' disks, and who waits for an answer about one. */
  readonly refs: RefWorld
  /** What the nodes' disks keep of mirrors, and the blocks of roots. */
  readonly mirrors: MirrorWorld
  /** Each liar that was found out: by whom, and when. */
  readonly faults: { by: number; of: number; kind: FaultKind; atMs: number }[]
  readonly ways: Pick<ClusterOptions, 'slowMs' | 'lie'>
  /** Each node that another one took for dead, and when. */
  readonly deaths: { by: number; of: number; atMs: number }[]
  /** Blocks collected, by node. */
  readonly collected: { node: number; key: BlockKey; atMs: number }[]
  /** Copies that went because their owners' leases were over. */
  readonly lapsed: { node: number; key: BlockKey; owners: number[]; atMs: number }[]
  /** The number of blocks that repair has moved. */
  repaired: number
  repairedBytes: number
  nextId: number
}

export function diskOf(cluster: Cluster, node: number): SimulatedDisk {
  return cluster.disks[node] as SimulatedDisk
}

/** Runs `run` after `ms`, unless the process ends before. */
export function later(cluster: Cluster, node: number, ms: number, run: () => void): void {
  const { life } = cluster.nodes[node] as { life: number }
  enqueue(cluster.queue, cluster.nowMs + ms, () => {
    const state = cluster.nodes[node]
    if (state?.up && state.life === life) run()
  })
}

/** Gives a node the addresses of all others, except those that take no part. */
export function joinOthers(cluster: Cluster, node: number, outside: ReadonlySet<number> = new Set()): void {
  const others = [...cluster.nodes.keys()].filter((other) => other !== node && !outside.has(other))
  feed(cluster, node, { type: 'join', addresses: others.map(peerOf) })
}

/** Tells the core a while later what changed on disk. */
export function tellChanges(cluster: Cluster, node: number): void {
  later(cluster, node, SUMMARY_MS, () => {
    const changed = summaries(diskOf(cluster, node))
    if (changed.length > 0) feed(cluster, node, { type: 'summaries', summaries: changed })
    const isFull = cluster.cores[node]?.holders.standing.get(peerOf(node))?.full
    if (isFull && hasRoom(diskOf(cluster, node)))
      feed(cluster, node, { type: 'describe', facts: { full: false } })
  })
}

/** Puts a copy aside that a read or the scrubber found damaged, and tells the core. */
export function quarantine(cluster: Cluster, node: number, key: BlockKey, replicas = 3): void {
  erase(diskOf(cluster, node), key)
  cluster.quarantined(node, key)
  tellChanges(cluster, node)
  feed(cluster, node, { type: 'lost', key, replicas })
}

export interface MirrorWorld {
  /** What each node's disk keeps of its mirrors, by the ref's id. */
  readonly kept: Map<string, KeptMirror>[]
  /** The blocks below each root. */
  readonly roots: Map<string, BlockKey[]>
  /** Callbacks for the end of a read, by `node life key`. */
  readonly waiting: Map<string, (found: boolean) => void>
}

export interface RefWorld {
  readonly disks: { boot: number; restored: number | undefined; states: Map<string, Uint8Array> }[]
  /** The number of starts of all nodes so far. */
  starts: number
  readonly asked: Map<number, { node: number; life: number; tell: (action: RefAction) => void }>
  /** Told what becomes known as acknowledged, and which refs to renew. */
  onRef: (node: number, action: CoreAction & { type: 'ref-changed' | 'renew-ref' | 'tidy-ref' }) => void
  /** Told of every record that a writer signs. */
  onSigned: (record: RefRecord) => void
  /** Makes the claims of a record, and then calls `propose`, which puts it to the vote. */
  onHold: (node: number, record: RefRecord, propose: () => void) => void
  /** A mutant: the disk says that it has kept a write some seconds before it has. */
  keepsLate: boolean
}
