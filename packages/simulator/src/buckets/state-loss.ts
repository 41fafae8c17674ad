/** Faults that make a node forget votes: the restore of a snapshot, damage, and a wiped ref directory. */
import { type Core, pick } from '@cairn/core'
import { reopenDisk } from '../cluster/cluster.ts'
import { type Cluster, later, type RefDisk } from '../cluster/state.ts'
import { feed, kill, peerOf, restart } from '../engine/simulation.ts'
import { type BucketWorld, hostAt } from './hosts.ts'
import { boot } from './setup.ts'

/** Starts a node from its disk. One that runs crashes first. */
export function startNode(world: BucketWorld, node: number): void {
  const { cluster, members } = world
  restart(cluster, node)
  reopenDisk(cluster, node)
  boot(cluster, node)
  hostAt(world, node) // which closes the logs that it has left open
  const addresses = [...members].filter((other) => other !== node).map(peerOf)
  later(cluster, node, 1, () => feed(cluster, node, { type: 'join', addresses }))
}

export function snapshotOf({ refs }: Cluster, node: number): RefDisk {
  const disk = refs.disks[node] as RefDisk
  return { ...disk, states: new Map(disk.states) }
}

export const emptySnapshot = (): RefDisk => ({ boot: 0, restored: undefined, states: new Map() })

/** Stops the node and replaces its names. Its blocks stay. */
export function restoreSnapshot(cluster: Cluster, node: number, snapshot: RefDisk): void {
  if (cluster.nodes[node]?.up) kill(cluster, node)
  cluster.refs.disks[node] = { ...snapshot, states: new Map(snapshot.states) }
}

/** Stops the node and destroys some of its files, which its storage reports at the next start. */
export function damageState({ cluster, random }: BucketWorld, node: number, ids?: readonly string[]): void {
  const damaged = snapshotOf(cluster, node)
  for (const id of ids ?? [...damaged.states.keys()].filter(() => pick(random, 2) === 0))
    damaged.states.delete(id)
  const logs = (damaged.logs ?? []).map((log) => ({ ...log, entries: log.entries.slice(0, -1) }))
  restoreSnapshot(cluster, node, { ...damaged, logs, restored: damaged.boot + 1 })
}

/**
 * Whether every other member has stored a counter that the snapshot lacks, so that any quorum detects its
 * restore.
 */
export function isDetectable({ cluster, members }: BucketWorld, node: number, snapshot: RefDisk): boolean {
  const { announcement, witnesses } = (cluster.cores[node] as Core).refs.voter
  const hasStored = (other: number) => witnesses.get(peerOf(other))?.sendAtMs === Number.POSITIVE_INFINITY
  const isLater = (announcement?.history.at(-1)?.count ?? 0) > snapshot.boot
  return isLater && [...members].every((other) => other === node || hasStored(other))
}
