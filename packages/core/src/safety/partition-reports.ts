/**
 * Replica estimates per partition, from anti-entropy state. A replica counts only if its holder has the
 * complete partition. One node reports each partition: the first holder among those with the most blocks.
 * While a partition changes, the holders may disagree on that, so each of them treats it as suspect.
 */
import { recentChangeMs } from '../anti-entropy/recent-writes.ts'
import type { Reconciler } from '../anti-entropy/state.ts'
import type { PeerId } from '../base/block.ts'
import type { SlotSummary } from '../claims/fingerprint.ts'
import { actingHolders, type Holders, onlyCounted } from '../placement/holders.ts'
import type { Partition } from '../placement/partition.ts'

interface LocalPartition {
  partition: Partition
  value: SlotSummary
  /** The acting holders whose replicas count. */
  acting: readonly PeerId[]
  /** Undefined if the partition has not changed here recently. */
  changedMs: number | undefined
}

interface Estimate {
  /** Under-replicated blocks of the partition, and their lowest replica count. */
  below: number
  copies: number
  /** Anti-entropy has not confirmed that the holders have the blocks. Only their stores can tell. */
  isSuspect: boolean
  /** `duplicate`: the blocks are new, and the first holder probably counts them too. */
  role: 'reporter' | 'duplicate' | 'observer'
}

export interface PartitionReport extends LocalPartition, Estimate {}

/**
 * Estimates the replica count of the partitions on this node, as if the nodes in `without` were lost. It
 * leaves out those that another node counts, unless the holders may disagree on which of them does.
 */
export function* estimateReplicas(
  { reconciler: state, holders }: { reconciler: Reconciler; holders: Holders },
  without: ReadonlySet<PeerId>,
  nowMs = Number.POSITIVE_INFINITY
): Generator<PartitionReport> {
  const doubtful = doubtfulPartitions(state)
  for (const [partition, value] of state.mine) {
    const all = actingHolders(holders, value.slot, value.replicas)
    const acting = onlyCounted(holders, all)
    if (acting.length < all.length && !acting.includes(state.self) && all.includes(state.self)) continue
    const estimateOf = !acting.includes(state.self)
      ? ofSurplus
      : doubtful.has(partition)
        ? ofDiverged
        : ofInSync
    const local = { partition, value, acting, changedMs: recentChangeMs(state, partition, nowMs) }
    const estimate = estimateOf(state, local, without)
    if (estimate !== undefined) yield Object.assign(local, estimate)
  }
}

/** Partitions that differ from a peer's, or have changed since the last comparison. Usually few. */
function doubtfulPartitions({ peers }: Reconciler): Set<Partition> {
  const partitions = new Set<Partition>()
  for (const { differing, changed } of peers.values()) {
    for (const partition of differing.keys()) partitions.add(partition)
    for (const partition of changed.keys()) partitions.add(partition)
  }
  return partitions
}

export function countWithout(ids: readonly PeerId[], without: ReadonlySet<PeerId>): number {
  return without.size === 0 ? ids.length : ids.filter((id) => !without.has(id)).length
}

/** All holders are in sync, so the first one reports. */
function ofInSync(
  { self }: Reconciler,
  { value: { blocks, replicas }, acting }: LocalPartition,
  without: ReadonlySet<PeerId>
): Estimate | undefined {
  if (acting[0] !== self) return undefined
  const copies = countWithout(acting, without)
  return { below: copies < replicas ? blocks : 0, copies, isSuspect: false, role: 'reporter' }
}

/** Surplus replicas are reported only if no holder is known to have any block of the partition. */
function ofSurplus(
  state: Reconciler,
  { partition, value: { blocks, replicas }, acting, changedMs }: LocalPartition,
  without: ReadonlySet<PeerId>
): Estimate | undefined {
  const settled = state.surplusPartitions.get(partition)?.settled.size ?? 0
  const has = (id: PeerId) => (state.peers.get(id)?.differing.get(partition)?.blocks ?? 0) > 0
  if (settled > 0 || acting.some(has)) return undefined
  const copies = countWithout([state.self], without)
  const role = changedMs !== undefined && replicas > 1 ? 'duplicate' : 'reporter'
  return { below: copies < replicas ? blocks : 0, copies, isSuspect: true, role }
}

function ofDiverged(
  state: Reconciler,
  { partition, value: { blocks, replicas }, acting, changedMs }: LocalPartition,
  without: ReadonlySet<PeerId>
): Estimate | undefined {
  const known = acting.map((id) => (id === state.self ? blocks : blocksAt(state, id, partition, blocks)))
  const most = Math.max(...known)
  const isReporter = acting[known.indexOf(most)] === state.self
  if (!isReporter && changedMs === undefined) return undefined
  const isComplete = (id: PeerId) => id === state.self || isInSync(state, id, partition)
  const inSync = acting.filter(isComplete)
  const copies = countWithout(inSync, without)
  const isSuspect =
    inSync.length < Math.min(acting.length, replicas) ||
    acting.some((id) => state.peers.get(id)?.changed.has(partition))
  if (!isReporter) return isSuspect ? { below: 0, copies, isSuspect, role: 'observer' } : undefined
  // Blocks missing from the N-th best holder have fewer than N copies. If the counts are equal but the
  // blocks or claims differ, at least one block is affected.
  const those = known.filter((_, i) => !without.has(acting[i] as PeerId))
  const nth = those.sort((a, b) => b - a)[replicas - 1] ?? 0
  const below = copies >= replicas ? 0 : Math.max(1, most - nth)
  const isDuplicate = isSuspect && changedMs !== undefined && known[0] === 0
  return { below, copies, isSuspect, role: isDuplicate ? 'duplicate' : 'reporter' }
}

/** Whether the peer matched us for this partition in the last anti-entropy round. */
export function isInSync(state: Reconciler, id: PeerId, partition: Partition): boolean {
  return state.peers.get(id)?.differing.has(partition) === false
}

/** A peer's block count for a partition: ours if in sync, else the count it reported, else 0. */
function blocksAt(state: Reconciler, id: PeerId, partition: Partition, ours: number): number {
  if (isInSync(state, id, partition)) return ours
  return state.peers.get(id)?.differing.get(partition)?.blocks ?? 0
}
