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
  type StoredReplica,
  type Tally
} from '@cairn/core'
import type { MembersOptions } from '../engine/members.ts'
import { feed, peerOf, type Simulation } from '../engine/simulation.ts'
import { erase, hasCapacity, type SimulatedDisk, summaries } from './disk.ts'

/** Delay until the core learns of a disk change, ms, because the real node batches changes. */
const SUMMARY_MS = 100

export interface ClusterOptions extends MembersOptions {
  /** A node's capacity in bytes. One TiB by default. */
  capacity?: (node: number) => number
  zone?: (node: number) => string | undefined
  /** The NAT router in front of a node, if it has one. */
  router?: ((node: number) => number | undefined) | undefined
  /** The version that a node gossips. */
  version?: (node: number) => string | undefined
  /** Per-node overrides of the settings. */
  configOf?: (node: number) => Partial<Config>
  /** The incarnation that a starting node remembers. By default, its restart count. */
  incarnation?: (node: number, boot: number) => number
  /** Additional read latency, ms. */
  slowMs?: (node: number) => number
  /** How a node that dropped a block answers an audit: with a wrong digest, or by fetching it from a peer. */
  lie?: 'wrong' | 'asks'
  /** Makes it a public network, which node 0 founds. Each node has an address range of its own. */
  seats?: SeatRules
  /**
   * Runs the directory of names, and makes nodes remember each other across restarts. A `founder` (or a
   * node of an older network) may create the directory, a `joined` one expects it, and an `outdated` one has
   * none. With `true`, node 0 founds the network and the others are to join it.
   */
  directory?: boolean | ((node: number, boot: number) => 'founder' | 'joined' | 'outdated')
}

export interface Put {
  /** The coordinating node and its run, and the start time. */
  readonly by: { node: number; boot: number }
  readonly startedMs: number
  readonly ack: Ack
  readonly size: number
  readonly claims: ReadonlyMap<BlockKey, HeldClaim>
  /** When each receipt was signed, by `node key`. */
  readonly signedMs: Map<string, number>
  /** Full nodes store its blocks in their reserved space. */
  readonly reserve?: boolean
  settled: SettledBlock[] | undefined
  readonly onSettled?: ((blocks: readonly SettledBlock[]) => void) | undefined
  /** How often the core reported the result. Must be exactly once. */
  settlements: number
  overs: number
}

export interface Read {
  readonly node: number
  readonly boot: number
  readonly key: BlockKey
  found: boolean | undefined
  /** Whether the read returned the correct bytes. */
  isGood: boolean
}

export interface LetGo {
  readonly node: number
  readonly key: BlockKey
  readonly atMs: number
  readonly replicas: number
  readonly promised: readonly number[]
  /** When the node opened the attempt, and when each of the others promised. */
  readonly sinceMs: number
  readonly promisedMs: readonly number[]
}

export interface Cluster extends Simulation<Message, CoreEvent, CoreAction> {
  readonly cores: NodeCore[]
  readonly disks: SimulatedDisk[]
  readonly puts: Map<number, Put & { bytes: boolean }>
  readonly surveys: Map<number, { tally: Tally; silent: PeerId[]; lagging?: PeerId[] }>
  /** The members that did not answer an inquiry, by request number. */
  readonly inquiries: Map<number, readonly PeerId[]>
  readonly reads: Read[]
  /** Forwarded writes that wait for the end of a read, by `node boot key`. */
  readonly forwarded: Map<string, ((found: boolean) => void)[]>
  /** Nodes that send corrupt blocks. */
  readonly garbling: Set<number>
  /** Nodes with an unreadable disk. */
  readonly unreadable: Set<number>
  /** Cancelled transfers, as `node boot transfer`. */
  readonly cancelled: Set<string>
  /** Called for each receipt that a node signs. */
  receipted(node: number, keys: readonly BlockKey[]): void
  /** Called for each quarantined replica. */
  quarantined(node: number, key: BlockKey): void
  /** Called for each block that a node fetched from another. */
  delivered(node: number, key: BlockKey, isIntact: boolean): void
  /** The trimmed replicas, and the promises that allowed each trim. */
  readonly letGo: LetGo[]
  /** The time of each node's last trim request (`node key`) and last promise (`node asker key`). */
  readonly trimMessages: Map<string, number>
  /** Persisted ref state and pending ref requests. */
  readonly refs: RefWorld
  /** Persisted mirror state, and the blocks of each root. */
  readonly mirrors: MirrorWorld
  /** Faults detected by audits: by which node, against which, and when. */
  readonly faults: { by: number; of: number; kind: FaultKind; atMs: number }[]
  readonly ways: Pick<ClusterOptions, 'slowMs' | 'lie'>
  /** Each declaration of a node's death by another, and when. */
  readonly deaths: { by: number; of: number; atMs: number }[]
  /** Blocks collected, by node. */
  readonly collected: { node: number; key: BlockKey; atMs: number }[]
  /** Replicas deleted because their owners' leases expired. */
  readonly expired: { node: number; key: BlockKey; owners: number[]; atMs: number }[]
  /** The number of blocks that repair has moved. */
  repaired: number
  repairedBytes: number
  nextId: number
}

export function diskOf(cluster: Cluster, node: number): SimulatedDisk {
  return cluster.disks[node] as SimulatedDisk
}

/** Runs `run` after `ms`, unless the node's process ends first. */
export function later(cluster: Cluster, node: number, ms: number, run: () => void): void {
  const { boot } = cluster.nodes[node] as { boot: number }
  enqueue(cluster.queue, cluster.nowMs + ms, () => {
    const state = cluster.nodes[node]
    if (state?.up && state.boot === boot) run()
  })
}

/** Gives a node the addresses of all others, except those in `outside`. */
export function joinOthers(cluster: Cluster, node: number, outside: ReadonlySet<number> = new Set()): void {
  const others = [...cluster.nodes.keys()].filter((other) => other !== node && !outside.has(other))
  feed(cluster, node, { type: 'join', addresses: others.map(peerOf) })
}

/** Reports disk changes to the core after a delay. */
export function reportChanges(cluster: Cluster, node: number): void {
  later(cluster, node, SUMMARY_MS, () => {
    const disk = diskOf(cluster, node)
    const changed = summaries(disk, cluster.cores[node]?.reconciler.scheme)
    if (changed.length > 0)
      feed(cluster, node, { type: 'summaries', summaries: changed, scheme: disk.scheme })
    const own = cluster.cores[node]?.holders.standing.get(peerOf(node))
    if (own?.full && own.isStoring && hasCapacity(disk))
      feed(cluster, node, { type: 'describe', metadata: { full: false } })
  })
}

/** Quarantines a replica that a read or the scrubber found corrupt, and notifies the core. */
export function quarantine(cluster: Cluster, node: number, key: BlockKey, replicas = 3): void {
  erase(diskOf(cluster, node), key)
  cluster.quarantined(node, key)
  reportChanges(cluster, node)
  feed(cluster, node, { type: 'lost', key, replicas })
}

export interface MirrorWorld {
  /** Each node's persisted mirrors, by ref id. */
  readonly kept: Map<string, KeptMirror>[]
  /** The blocks below each root. */
  readonly roots: Map<string, BlockKey[]>
  /** Callbacks for the end of a read, by `node boot key`. */
  readonly waiting: Map<string, (found: boolean) => void>
}

/** What a node stores of the ref protocol. */
export interface RefDisk {
  boot: number
  /** Set if the storage has found damage. */
  restored: number | undefined
  voter?: Uint8Array | undefined
  states: Map<string, Uint8Array>
  /** Replicas of bucket logs. */
  logs?: readonly StoredReplica<unknown>[]
}

export interface RefWorld {
  readonly disks: RefDisk[]
  /** The members that each node has stored for its next run. */
  readonly remembered: Map<number, (CoreEvent & { type: 'remember' })['members']>
  /** The number of starts of all nodes so far. */
  starts: number
  readonly requests: Map<number, { node: number; boot: number; onAction: (action: RefAction) => void }>
  /** Called when a record is acknowledged, or a ref needs renewal or garbage collection. */
  onRef: (
    node: number,
    action: CoreAction & { type: 'ref-changed' | 'renew-ref' | 'collect-ref' | 'claim-forks' }
  ) => void
  /** Called for every record that a writer signs. */
  onSigned: (record: RefRecord) => void
  /** Writes a record's claims, then calls `propose` to start the vote. `isOwn`: this writer has signed it. */
  onHold: (node: number, record: RefRecord, propose: () => void, isOwn: boolean) => void
  /** A mutant: the disk acknowledges a write several seconds before it is durable. */
  syncsLate: boolean
}
