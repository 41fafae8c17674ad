/** Messages and ports of the bucket log. `Changes` are the key changes of one commit. */
import type { PeerId } from '../../base/block.ts'
import type { Runtime, Task } from '../../base/task.ts'
import type { LogHeader } from '../../refs/rules/fields.ts'
import type { RefRecord } from '../../refs/rules/record.ts'
import type { Eligibility } from '../../refs/voter-state.ts'
import type { RefVersion } from '../dedup.ts'
import type { Distances } from '../distances.ts'
import type { BucketRecord, BucketRegister, LiveBucket } from '../ports.ts'

export interface LogEntry<Changes> {
  /** The bucket's deduplication table after this entry. */
  readonly dedup: string
  readonly changes: Changes
}

/** Consecutive entries. The first has the index `folded + 1`. */
export interface LogTail<Changes> {
  readonly folded: number
  readonly entries: readonly LogEntry<Changes>[]
}

/** A version of a bucket: a record, and the entries that its root does not contain yet. */
export type LoggedBucket<Ref, Changes> = Ref & { readonly log?: OpenLog<Changes> }

export interface OpenLog<Changes> extends LogTail<Changes> {
  readonly name: string
  readonly id: string
}

/** What a member may drop. */
export interface Trim {
  /** The last entry that a final record contains. */
  readonly folded: number
  /** Entries whose payloads are durable on all their holders. */
  readonly onHolders: readonly number[]
}

/** A request may be lost, delayed or overtaken, but never arrives twice. */
export type LogRequest<Changes> = { readonly name: string; readonly id: string } & (
  | { readonly type: 'open'; readonly namedBy: RefVersion }
  | ({ readonly type: 'append'; readonly index: number; readonly entry: LogEntry<Changes> } & Trim)
  /** Takes the place of the next append when the log falls idle. */
  | ({ readonly type: 'trim' } & Trim)
  /** Asks the leader for a record with all committed entries, and with at least this collection horizon. */
  | { readonly type: 'checkpoint'; readonly horizon: number }
  /** For a holder of some of the entry's payloads that is no member. */
  | { readonly type: 'store'; readonly entry: LogEntry<Changes> }
  | { readonly type: 'confirm' }
  | { readonly type: 'read'; readonly after: number }
  | { readonly type: 'seal'; readonly after: number }
)

export type LogReply<Changes> =
  | { readonly type: 'refused' }
  | { readonly type: 'accepted' }
  /** The next entries after the requested index, or after a higher `folded`, on the way to `last`. */
  | {
      readonly type: 'entries'
      readonly folded: number
      readonly last: number
      readonly isIntact: boolean
      readonly entries: readonly LogEntry<Changes>[]
    }

/** One voter's durable copy of a log. */
export interface StoredReplica<Changes> extends LogTail<Changes> {
  readonly name: string
  readonly id: string
  /** The only version of the ref that may open the log. */
  readonly namedBy: RefVersion
  /** The node's lineage at that time. */
  readonly lineage: string
}

export interface LogStorage<Changes> {
  hasSpace(): boolean
  /** The replicas of earlier runs. */
  readonly stored: readonly StoredReplica<Changes>[]
  /** Ends once the replica is durable. The storage may read it again at any time, to compact itself. */
  create(replica: StoredReplica<Changes>): Task<void>
  /** Ends once the replica's last entry is durable. @param entry the same, with its payloads */
  append(replica: StoredReplica<Changes>, entry: LogEntry<Changes>): Task<void>
  /** Whether a crash could leave the last entry without its payloads. The next entry then waits. */
  mayTear(replica: StoredReplica<Changes>): boolean
  /** For a replica of an earlier run: false if its last entry is torn. */
  isDurable(replica: StoredReplica<Changes>): Task<boolean>
  /** Ends once the payloads are durable. */
  store(name: string, entry: LogEntry<Changes>): Task<void>
  /** Drops those payloads of an entry of which this node is no holder. Without this it keeps them. */
  release(replica: StoredReplica<Changes>, index: number): void
  /** @param isFolded false if entries may have been dropped */
  discard(replica: StoredReplica<Changes>, isFolded: boolean): Task<void>
}

export interface LogTraits<Changes> {
  /** The encoded size without payloads. */
  bytes(changes: Changes): number
  readonly empty: Changes
  withoutPayloads(changes: Changes): Changes
}

/** A log, with the latest record that this node stores. */
export interface NamedLog {
  readonly record: Pick<RefRecord, 'name' | 'epoch' | 'electorate'>
  readonly header: LogHeader
}

/** This node's state in the ref protocol. */
export interface LogView extends Distances {
  readonly self: PeerId
  isOnline(peer: PeerId): boolean
  /** Whether a voter can be a member of a new log. */
  mayJoin(peer: PeerId): boolean
  namedLogs(): readonly NamedLog[]
  /** The voters that may join, and the size of a majority of all its voters. */
  voters(name: string): { online: readonly PeerId[]; quorum: number }
  eligibility(name: string): Eligibility
  /** Changes whenever the node has caught up after a loss of state. */
  lineage(): string
}

export interface LogPorts<Ref extends BucketRecord, Update, Changes> {
  readonly runtime: Runtime
  readonly limits: LogLimits
  readonly view: LogView
  readonly changes: LogTraits<Changes>
  readonly storage: LogStorage<Changes>
  /** The ref itself, without regard to its log. */
  readonly register: BucketRegister<Ref, Update>
  /** The latest committed record in this node's memory. It may be arbitrarily old. */
  known(name: string): Ref | undefined
  /** The holders of the payloads, online or not. */
  holdersOf(changes: Changes): readonly PeerId[]
  /** How far the collection horizon trails, ms. */
  horizonMs(): number
  /** The collection horizon of the record's successor, if that opens a log. */
  horizonOf(ref: Ref): number
  /** True once the node shuts down. */
  isStopped(): boolean
  /** Reports a failure of background work, which is retried. */
  onError(name: string, error: unknown): void
  /** @throws if the node does not answer */
  call(peer: PeerId, request: LogRequest<Changes>): Task<LogReply<Changes>>
  /**
   * Builds the root that contains the entries.
   * @param inDoubt the number of last entries whose payloads may be on too few nodes
   */
  fold(ref: LiveBucket<Ref>, entries: readonly LogEntry<Changes>[], inDoubt: number): Task<Update | 'same'>
}

export const LOG_LIMITS = {
  /** Idle logs of which a node stays a member. */
  idleLogs: 512,
  /** Time that another node gets to finish a checkpoint, an opening or a closing, ms. */
  abandonedMs: 6_000,
  /** A checkpoint is due after this time, ms, or with this many bytes of entries. */
  checkpointMs: 2_000,
  checkpointBytes: 512 * 1024
}
export type LogLimits = typeof LOG_LIMITS

/** Uncommitted entries of a log: two nodes' pipelines. Further batches share the next entry. */
export const PIPELINE_ENTRIES_MAX = 64
/** Unanswered entries at which a member is dropped. */
export const LAG_ENTRIES_MAX = 2 * PIPELINE_ENTRIES_MAX

export const REFUSED = { type: 'refused' } as const

export const ACCEPTED = { type: 'accepted' } as const

export const lastIndex = ({ folded, entries }: LogTail<unknown>): number => folded + entries.length
