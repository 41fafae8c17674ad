/** The state of one run of `fsck`, which its two halves share. */
import type { FsckProgress } from '@cairn/blocks'
import type { ScratchSet } from '@cairn/store'
import type { Cluster } from './cluster.ts'
import type { Tally } from './report.ts'

/** Blocks per lookup on all nodes, and so per batch of repairs. */
export const LOOKUP_BLOCKS = 1_024
/** How long the nodes may take to finish their releases, ms. Each of the two rounds must fit an RPC. */
export const RELEASE_MS = 90_000

/** Prefixes of entries in the scratch set. The visited nodes of the walk have lower ones. */
export const ENTRY = {
  /** A generation of the walk, and a block that it has reached. */
  reached: 'f0',
  /** A claimant, and a block that its pin retains. Pins are too many for `generations`. */
  pinned: 'f4',
  /** The hash of a record that has been checked. */
  checked: 'f5',
  /** A block that is included in the total. */
  counted: 'f1',
  /** A block whose missing claim could not be made. */
  unprotected: 'f2',
  /** A claimant, a sequence, and a block that no name of the claimant retains. */
  suspect: 'f3'
} as const

export interface Check<Deps> {
  readonly shell: Deps
  readonly cluster: Cluster
  readonly set: ScratchSet
  readonly tally: Tally
  readonly signal: AbortSignal
  readonly isRepairing: boolean
  /** By claimant: the generations of the walk that have reached the blocks of its names and backup states. */
  readonly generations: Map<string, Set<number>>
  /** Adds to the blocks of a phase. @throws if the check has been cancelled */
  progress(phase: FsckProgress['phase'], blocks: number): void
}
