/**
 * Ports of the bucket commit path. It knows neither keys nor trees: `Request` is one caller's changes,
 * `Update` a new root with its blocks, and `Ref` a version of the bucket's ref.
 */
import type { CairnError } from '../base/errors.ts'
import type { Task } from '../base/task.ts'
import type { RefVersion } from './dedup.ts'

export type BucketMetadata = Readonly<Record<string, string>>

export interface BucketRecord extends RefVersion {
  /** Undefined for a deleted bucket. */
  readonly root?: unknown
  /** Absent or 0 if the bucket never expires. */
  readonly lifetimeMs?: number
  /** True if it has no root because its lifetime is over. */
  readonly expired?: boolean | undefined
  readonly metadata: BucketMetadata
}

/** A version in which the bucket exists. */
export type LiveBucket<Ref extends BucketRecord> = Ref & { readonly root: NonNullable<Ref['root']> }

export interface BucketProposal<Ref, Update> {
  /** The version to replace. Undefined if the name has never existed. */
  readonly from: Ref | undefined
  readonly to: Update | 'same' | 'removed'
  readonly metadata: BucketMetadata
  /** The update frees space, so full nodes accept its blocks. */
  readonly reserve: boolean
  /** It commits no write, and so fails no user's compare-and-swap. */
  readonly isMaintenance?: boolean
}

export interface BucketRegister<Ref, Update> {
  /** Linearizable read. @throws TOO_FEW_REPLICAS */
  read(name: string): Task<Ref | undefined>
  /**
   * Stores the update's blocks and swaps the ref. After FULL nothing was proposed. After any other error,
   * even a conflict (REF_STALE, REF_CONFLICT), another node may have completed the proposal.
   */
  swap(name: string, proposal: BucketProposal<Ref, Update>): Task<Ref>
}

/** The bucket's versioning state when a request was applied. The caller's answer depends on it. */
export type Versioning = 'enabled' | 'suspended'

/** For each caller, in order, its refusal. If its request was applied, the versioning state, if any. */
export type BatchOutcome = readonly (CairnError | Versioning | undefined)[]

export interface PreparedCommit<Update> {
  readonly refused: BatchOutcome
  /** Undefined if the requests change nothing. */
  readonly update: Update | undefined
}

export interface RequestTraits<Request> {
  changes(request: Request): number
  inlinedBytes(request: Request): number
  isConditional(request: Request): boolean
  /** True if it only frees space, so that a full cluster accepts it. */
  isRemoval(request: Request): boolean
}
