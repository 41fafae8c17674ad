/** Names, the logs of buckets, and mirrors. */
import type { Mirror as MirrorView } from '@cairn/blocks'
import type {
  BucketLog,
  CairnError,
  CommitPauses,
  MirrorAction,
  PeerId,
  RefAction,
  RefEntry,
  RefRecord,
  RefSelection,
  RefWant
} from '@cairn/core'
import type { UploadTarget } from '../api/files.ts'
import type { MirrorRequest, PromoteRequest, Promotion } from '../api/mirrors.ts'
import type { OnWork } from '../api/node.ts'
import type {
  RefDraft,
  RefOutcome,
  RefPage,
  RefRecordView,
  RefRequest,
  RefUpdate,
  RefView
} from '../api/refs.ts'
import type { Claimer } from '../home/claim-signer.ts'
import type { RefFiles } from '../home/ref-files.ts'
import type { RefName } from './reads.ts'
import type { Added } from './uploads.ts'

export interface RefUpdateOptions {
  /** The blocks that the new root adds, if known. */
  added?: Added | undefined
  /** The update obeys the bucket's own rules, so it may move or remove a bucket with versions or locks. */
  bucket?: boolean
  /** The update comes from the commit path, which alone may set, move or drop the header of a log. */
  foldsLog?: boolean
  /** The update maintains a claim group, whose root nobody else may change. */
  claimGroup?: boolean
  /** The forks of an internal ref have been merged, so the update may resolve them. */
  hasMergedForks?: boolean
  /** For a recovery: the record that it continues or copies, instead of the latest. */
  promoted?: RefRecord
  /** The update comes from a restricted token. */
  restricted?: boolean | undefined
  /** Reports the progress of removing a name. */
  onProgress?: OnWork | undefined
}

export type AttachedLog = Pick<
  BucketLog<RefRecordView, never, never>,
  'checkpoint' | 'seal' | 'seemsFolded' | 'readClosed' | 'closeAll' | 'hasLogs'
>

/** What names need of the logs of buckets, and give to them. */
export interface BucketLogs {
  attach(log: AttachedLog): void
  /** Never resolves without a shared key. */
  readonly attached: Promise<AttachedLog>
  /** Closes every log of which this node has a replica. */
  closeAll(): Promise<void>
  /** Tries to close this node's logs, so that it leaves roots that contain all writes. Then calls `end`. */
  stop(end: () => Promise<void>): Promise<void>
  readonly journal: RefFiles['logs'] &
    Pick<RefFiles, 'logBlocks' | 'releaseBlocks'> & {
      hasSpace(): boolean
    }
}

/** The latest final record of a name, and the records of its forks. Together they say what it retains. */
export interface FinalRecords {
  readonly best: RefRecord
  readonly forks: readonly RefRecord[]
}

export interface RecordPage {
  readonly records: RefRecord[]
  /** The nodes that have listed their part of it. */
  readonly responders: PeerId[]
  /** The cursor of the next page, if there may be one. */
  readonly next: string | undefined
}

export type ClaimsAction = Extract<RefAction, { type: 'collect-ref' | 'claim-forks' }>

export interface NodeRefs {
  readonly logs: BucketLogs
  readonly pauses: CommitPauses
  /** Checkpoints a bucket's log first, so that the root has all objects, unless `leavesLog` is set. */
  get(
    ref: { owner: PeerId; name: string },
    options?: { latest?: boolean; leavesLog?: boolean }
  ): Promise<RefView | undefined>
  /**
   * Updates a name with this node's own key, or with that of another signer. If `added` is missing, both
   * trees are searched for the blocks that are new.
   */
  set(
    name: string,
    request: RefRequest,
    by?: Pick<Claimer, 'id' | 'crypto'>,
    options?: RefUpdateOptions
  ): Promise<RefUpdate>
  draft(want: RefWant): Promise<RefDraft>
  propose(record: Uint8Array, name?: string, options?: RefUpdateOptions): Promise<RefOutcome>
  /**
   * The refs that have one of the `keys`, by default the names. A `latest` listing always has the names. All
   * pins are too many for one array: see `refPages`.
   */
  list(owner?: PeerId, options?: { latest?: boolean; keys?: readonly string[] }): Promise<RefRecordView[]>
  /**
   * A page of the refs of these owners, where undefined stands for all. With `checkpoints`, the roots of
   * buckets include the entries of their logs, as for `get`.
   */
  page(
    owners: readonly (PeerId | undefined)[],
    selection: RefSelection,
    options?: { checkpoints?: boolean }
  ): Promise<RefPage>
  /** A page of records, which may be removals. One of those may have been followed by a later record. */
  recordPage(owner: PeerId | undefined, selection: RefSelection): Promise<RecordPage>
  /** The current refs with any of these keys that this node stores itself. No other node is asked. */
  stored(owners: readonly PeerId[], keys: readonly string[]): Promise<RefRecordView[]>
  /** Resolves once a peer has the pins and removed names that it shares with this node. */
  shareArchive(peer: PeerId): Promise<void>
  /** Verifies and repairs all stored pins and removed names. */
  checkArchive(signal?: AbortSignal): Promise<void>
  /** Resolves once this node knows the drops that any online node does. @throws CairnError UNREACHABLE */
  learnDroppedPins(): Promise<void>
  /** An id for a put of a pin, which no other put has. */
  newPutId(): string
  /** The latest committed record that this node knows. */
  local(ref: RefName): RefRecordView | undefined
  /** Writes a record with the same value and the next configuration of voters. */
  reconfigure(ref: RefName): Promise<unknown>
  perform(action: Exclude<RefAction, { type: 'send' } | ClaimsAction>): void
  /** Quorum read of a ref by id. Its best record is final. Undefined if it is unknown or has no quorum. */
  finalEntry(id: string): Promise<RefEntry | undefined>
  /** The same records. Without `latest`, a final record that this node knows costs no quorum read. */
  finalRecords(id: string, options?: { latest?: boolean }): Promise<FinalRecords | undefined>
  /** Whether a quorum confirms that this ref has neither a record nor a proposal. */
  isAbsent(id: string): Promise<boolean>
  /** The record, or a later one, once it is final. Undefined while there is no quorum. */
  finalRecord(record: RefRecord): Promise<RefRecord | undefined>
  /**
   * Commits a successor of the record that changes only the collection horizon, by default to the record's
   * own sequence. Does nothing if another commit comes first.
   */
  raiseHorizon(record: RefRecord, sequence?: number): Promise<void>
  /** Raises the horizon to an upload's claims. A name that has never existed becomes a removed one. */
  fenceUpload(upload: Pick<UploadTarget, 'name' | 'sequence'>): Promise<void>
  /** Resumes the work of an earlier run. */
  start(): void
  close(error: CairnError): void
}

/** The part of the refs that claims and uploads use, although the refs are built on them. */
export type RefAccess = Pick<
  NodeRefs,
  | 'get'
  | 'list'
  | 'recordPage'
  | 'finalEntry'
  | 'finalRecord'
  | 'finalRecords'
  | 'set'
  | 'raiseHorizon'
  | 'fenceUpload'
>

export interface RefAccessDeps {
  readonly refs: RefAccess
}

export interface NodeMirrors {
  /** Starts mirroring a ref, or changes the lag or the lease. @throws BAD_REQUEST, FULL */
  add(ref: RefName, request?: MirrorRequest): Promise<MirrorView>
  list(): MirrorView[]
  /** @throws NOT_FOUND */
  remove(ref: RefName): Promise<void>
  /** Fails the ref over to the last complete root, or copies that. @throws NOT_FOUND, FORBIDDEN, BUSY */
  promote(ref: RefName, request?: PromoteRequest): Promise<Promotion>
  perform(action: Exclude<MirrorAction, { type: 'mirror-poll' }>): void
  /** Resumes the mirrors of the last run. */
  start(): void
  close(error: CairnError): void
}
