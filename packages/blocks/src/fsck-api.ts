/** Types of the consistency check, `cairn fsck`. */
import type { PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/**
 * `missing`: a name retains a block that no node has. `unclaimed`: the block exists, but lacks that name's
 * claim, so it may be collected. `leaked`: a claim protects a block that its name or upload no longer needs.
 */
export type FsckProblem = 'missing' | 'unclaimed' | 'leaked'

/** The problems of one name or pin. Without a name: the claims of uploads that nothing retains. */
export interface FsckName extends Record<FsckProblem, number> {
  owner?: PeerId
  name?: string
  /** Some of the blocks, by their raw CIDs. */
  examples: { problem: FsckProblem; cid: CID }[]
}

export interface FsckReport extends Record<FsckProblem, number> {
  /** `inconsistent`: problems remain. `incomplete`: none remains that could be confirmed; see `obstacles`. */
  verdict: 'consistent' | 'inconsistent' | 'incomplete'
  /** Names and pins, and the distinct blocks that they reach. */
  names: number
  blocks: number
  /** The problems that were repaired. They are still included in `unclaimed` and `leaked`. */
  repaired: number
  /** Differences that a write or a collection in progress explains. */
  pending: number
  /** Names with such differences that were updated during the check. */
  changed: number
  /** Differences that could not be judged because of the obstacles. */
  unverified: number
  /** At most 100 rows. */
  problems: FsckName[]
  /** What prevented a complete check or repair, such as an offline node. */
  obstacles: string[]
}

export interface FsckProgress {
  /** The walk of all names, the scan of all nodes' claims, and their comparison. */
  phase: 'walk' | 'scan' | 'compare'
  blocks: number
}
