/** The interface of the claims subsystem. `claims/README.md` follows a block through these calls. */
import type { Holding, Leak, NameState, PeerId, RefRecord } from '@cairn/core'
import type { OnWork } from '../api/node.ts'
import type { DirectUploads } from './direct-uploads.ts'
import type { ClaimsAction, FinalRecords } from './names.ts'
import type { Added } from './uploads.ts'

/** The part that the replication factor plays in one update. */
export interface ReplicaChange {
  /** For an update that keeps the root: claims a higher factor ahead of the draft. */
  prepare(replicas: number): Promise<void>
  /** Call before each proposal. Returns `last` with the factor that its trees are claimed with. */
  onProposal(record: RefRecord, last: RefRecord | undefined): Promise<RefRecord | undefined>
  needsSecondUpdate(): boolean
  /** Call in any case. A failure is logged, and retried later. @param committed undefined if it failed */
  finish(committed: RefRecord | undefined): Promise<void>
}

export interface ReleaseReport {
  /** The ids of the names that may have more claims to end. */
  pending: string[]
  /** The ids of the names that retain fallbacks. */
  withFallbacks: string[]
  hasFailed: boolean
}

/** Makes the claims of names. */
interface Claiming {
  readonly uploads: DirectUploads
  /**
   * Call before the vote. Resolves once every block that the proposal retains is claimed.
   * @param last the latest committed record that this node knows
   * @throws CairnError NO_PROVIDER, TOO_FEW_REPLICAS
   */
  claimProposal(proposal: RefRecord, last: RefRecord | undefined, added?: Added): Promise<void>
  /** Claims all that a committed record retains, unless this node has done so. */
  claimCommitted(record: RefRecord): Promise<void>
  /** Claims trees beside the name's updates. Returns the number of blocks that were not found. */
  claimAgain(holding: Holding): Promise<number>
  /** Call before this node claims whatever the record's trees lack, so that it can end those claims. */
  logRetained(record: RefRecord): Promise<void>
  /** Claims the blocks of all forks that this node knows, without waiting for the schedule. */
  claimForks(): Promise<void>
  beginReplicaChange(id: string): ReplicaChange
  /**
   * Claims are lost with their blocks, and end with their owner's lease. After each possible loss, updates
   * claim all blocks again, until one finds its name complete.
   */
  watchLosses(latestLoss: () => Promise<number | undefined>): void
  /** Registers the check that must follow an impossible reference count. */
  onMiscount(check: () => void): void
}

/** Ends the claims of names. Every record that is passed must be final. */
interface Releasing {
  /** Ends the claims on the earlier roots that the record no longer retains, whichever node made them. */
  releaseRecord(record: RefRecord, onProgress?: OnWork): Promise<unknown>
  /** Ends the claims that this node has made, except on what the records retain. */
  releaseLoggedRoots(records: FinalRecords): Promise<unknown>
  /** Ends claims that a pin had taken over and no longer needs. */
  releaseReplaced(pin: { owner: PeerId; name: string }): Promise<void>
  /** Ends the claims of an upload that was adopted for a pin, which was then never proposed. */
  releaseUnused(upload: { id: string; roots: readonly Uint8Array[]; replicas: number }): Promise<void>
  /**
   * Ends claims of this user that a sweep has found, unless their name needs them after all. Resolves to
   * false if it must be repeated later.
   */
  endLeak(leak: Leak): Promise<boolean>
  /**
   * Ends unneeded claims at once: those of the names that this node collects or, with `all`, also those that
   * it has made. The latter are cheap once the collectors are done. A failure is logged, and does not stop
   * the other names.
   */
  releaseNow(scope: 'collector' | 'all'): Promise<ReleaseReport>
  /** Deletes the reference counts that are left from names that another node collects now. */
  dropUnusedIndexes(): Promise<void>
}

export interface NodeClaims extends Claiming, Releasing {
  /** The ids of the names for which this node has logged claims. */
  claimedNames(): Promise<string[]>
  /** The earlier states that a name still claims, newest first. They include its fallbacks. */
  claimedStates(record: RefRecord): Promise<NameState[]>
  /** The fallbacks of these names that this node or a trusted one lists. It reads no claim. */
  listedFallbacks(ids: readonly string[], signers: readonly PeerId[]): Promise<Map<string, NameState[]>>
  /** Call with each new record. */
  observe(record: RefRecord): void
  perform(action: ClaimsAction): void
  /** Starts the periodic work. Whatever has failed or was interrupted is repeated by a later scan. */
  scan(): void
  start(): void
  close(): void
}
