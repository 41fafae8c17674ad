/**
 * Compaction policy of a bucket's deltas, as pure functions of their sizes: when the logs become a run, which
 * runs merge (size-tiered), when a fold into the tree starts, and how much of it one commit does.
 */

/** The size of some changes. */
export interface Volume {
  readonly count: number
  readonly bytes: number
  readonly removals: number
}

export const MERGE_LIMITS = {
  /** Logs in a chain. A reader without a cache fetches them one after the other. */
  logs: 8,
  logBytes: 64 * 1024,
  /** Size of a run's leaf: what a lookup reads and decodes. */
  leafBytes: 16 * 1024,
  /** A merge makes each entry's run at least this many times larger, so an entry is rewritten few times. */
  fanout: 6,
  /** Runs stop growing at about this size, which one commit merges in some 50 ms. */
  runBytes: 1024 * 1024,
  /**
   * A fold starts once there are as many changes as the tree has objects, within these limits. With random
   * keys it rewrites the whole tree, so it must be rare.
   */
  foldCountMin: 4_096,
  foldCountMax: 262_144,
  /** It also starts at this many runs, which each listing reads, or deletions, which each listing skips. */
  foldRuns: 40,
  foldRemovals: 16_384,
  /** One step of a fold rewrites about this many leaves of the tree, with at most this many changes. */
  stepLeaves: 64,
  stepCount: 2_048
}
export type MergeLimits = typeof MERGE_LIMITS

/** Entries of a typical tree node. */
const NODE_ENTRIES = 45
/** How far a step may exceed `stepLeaves`, which it only estimates. */
const STEP_LEAVES_FACTOR = 4

export function totalOf(volumes: readonly Volume[]): Volume {
  const sum = (field: keyof Volume) => volumes.reduce((total, one) => total + one[field], 0)
  return { count: sum('count'), bytes: sum('bytes'), removals: sum('removals') }
}

/** Estimates the objects in a tree from its root. */
export function objectsBelow(level: number, entries: number): number {
  return entries * NODE_ENTRIES ** level
}

/** @param logs including that of the current commit */
export function fitsInLogs(logs: readonly Volume[], limits: MergeLimits): boolean {
  return logs.length < limits.logs && totalOf(logs).bytes <= limits.logBytes
}

/** How many of the newest runs merge with the changes that leave the logs. */
export function runsToMerge(changes: Volume, runs: readonly Volume[], limits: MergeLimits): number {
  let total = changes.bytes
  let largest = total
  let count = 0
  for (const [i, { bytes }] of runs.entries()) {
    total += bytes
    largest = Math.max(largest, bytes)
    if (2 * bytes >= limits.runBytes || total > 2 * limits.runBytes) break
    if (total >= limits.fanout * largest || total >= limits.runBytes) count = i + 1
  }
  return count
}

export function isFoldDue(runs: readonly Volume[], objects: number, limits: MergeLimits): boolean {
  const { count, removals } = totalOf(runs)
  const threshold = Math.min(limits.foldCountMax, Math.max(limits.foldCountMin, objects))
  return count >= threshold || runs.length >= limits.foldRuns || removals >= limits.foldRemovals
}

export interface FoldState {
  /** The changes that this commit moved into a run. */
  readonly added: Volume
  /** The runs that are being folded. */
  readonly folding: Volume
  /** The number of all runs. */
  readonly runs: number
  readonly objects: number
}

/**
 * The size at which a step of a fold stops. It is over twice what the commit added, so a fold outruns the
 * writers, and successive folds shrink until only the tree is left.
 */
export function stepOf({ added, folding, runs, objects }: FoldState, limits: MergeLimits) {
  const perLeaf = Math.max(1, (NODE_ENTRIES * folding.count) / Math.max(1, objects))
  const baseCount = Math.min(limits.stepCount, Math.ceil(limits.stepLeaves * perLeaf))
  const speedup = speedupOf(runs, limits)
  return { count: speedup * baseCount + 2 * added.count, bytes: speedup * limits.runBytes + 2 * added.bytes }
}

/**
 * The leaves that a step may rewrite, given those that the commit's own changes belong to. In a large tree
 * each random key has a leaf of its own, so a commit of adjacent keys must not fold as many random ones.
 */
export function stepLeavesOf(addedLeaves: number, { runs }: FoldState, limits: MergeLimits): number {
  return speedupOf(runs, limits) * STEP_LEAVES_FACTOR * limits.stepLeaves + 2 * addedLeaves
}

/** Large new entries can make runs faster than small old ones are folded. */
function speedupOf(runs: number, limits: MergeLimits): number {
  return runs >= 2 * limits.foldRuns ? 8 : 1
}
