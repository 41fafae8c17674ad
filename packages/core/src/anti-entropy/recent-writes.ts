/**
 * The partitions that changed here recently, and for large ones the keys that changed. Holders summarise a
 * write at different moments, so a difference in such a partition is no evidence of a missing replica.
 * `../safety/recount.ts` reads the stores to decide.
 */
import type { BlockKey, PeerId } from '../base/block.ts'
import { type SlotSummary, TRACKED_KEYS_MAX, TRACKED_SLOT_KEYS_MAX } from '../claims/fingerprint.ts'
import { type Partition, partitionOf } from '../placement/partition.ts'
import { REST_MS_PER_PARTITION } from './scheduler.ts'
import type { Reconciler } from './state.ts'

/** Time until anti-entropy has compared a change under load, ms. Summaries alone may be 8 s late. */
const RECENT_MS = 30_000
/**
 * Additional time per partition, ms. When all of them change, a full pass takes eight rounds with each of
 * about five peers, with a pause after each round.
 */
const PASS_MS_PER_PARTITION = 8 * 5 * REST_MS_PER_PARTITION

function windowMs({ mine }: Reconciler): number {
  return RECENT_MS + PASS_MS_PER_PARTITION * mine.size
}

/**
 * When the partition last changed. Undefined if that was long ago, or before the last change of placement.
 */
export function recentChangeMs(state: Reconciler, partition: Partition, nowMs: number): number | undefined {
  const atMs = state.recent.get(partition)
  return atMs !== undefined && nowMs < atMs + windowMs(state) ? atMs : undefined
}

export function recordChange({ recent }: Reconciler, partition: Partition, nowMs: number): void {
  recent.delete(partition)
  recent.set(partition, nowMs)
}

export function expireChanges(state: Reconciler, nowMs: number): void {
  for (const [partition, atMs] of state.recent) {
    if (nowMs < atMs + windowMs(state)) return // ordered oldest first
    state.recent.delete(partition)
    dropRecentKeys(state, partition)
  }
}

/**
 * Records the keys that changed in a partition, together with earlier ones that a peer has not confirmed.
 * Call it before the peers are marked with the change.
 */
export function recordRecentKeys(
  state: Reconciler,
  before: SlotSummary,
  changedKeys: readonly BlockKey[] | undefined
): void {
  const partition = partitionOf(before)
  const earlier = state.recentKeys.get(partition)
  dropRecentKeys(state, partition)
  if (changedKeys === undefined) return
  const peers = [...state.peers.values()]
  const isUnconfirmed = peers.some(({ changed }) => changed.has(partition))
  const isPending = isUnconfirmed || peers.some(({ differing }) => differing.has(partition))
  const { keys, base } = (isPending && earlier) || {
    keys: [],
    base: isUnconfirmed ? undefined : before.fingerprint
  }
  const all = [...new Set([...keys, ...changedKeys])].sort()
  if (all.length > TRACKED_SLOT_KEYS_MAX) return
  state.recentKeys.set(partition, { keys: all, base })
  state.recentKeyCount += all.length
}

/** Drops the oldest keys beyond the limit. */
export function limitRecentKeys(state: Reconciler): void {
  for (const partition of state.recentKeys.keys()) {
    if (state.recentKeyCount <= TRACKED_KEYS_MAX) return
    dropRecentKeys(state, partition)
  }
}

function dropRecentKeys(state: Reconciler, partition: Partition): void {
  state.recentKeyCount -= state.recentKeys.get(partition)?.keys.length ?? 0
  state.recentKeys.delete(partition)
}

/** The only keys of a partition that these holders may lack. Undefined if they may lack any. */
export function unconfirmedKeys(
  state: Reconciler,
  partition: Partition,
  holders: readonly PeerId[]
): readonly BlockKey[] | undefined {
  const recent = state.recentKeys.get(partition)
  if (recent?.base === undefined) return undefined
  const hasBase = (id: PeerId): boolean => {
    const differing = state.peers.get(id)?.differing
    return differing?.has(partition) === false || differing?.get(partition)?.fingerprint === recent.base
  }
  return holders.every((id) => id === state.self || hasBase(id)) ? recent.keys : undefined
}
