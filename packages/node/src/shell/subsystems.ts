/** Interfaces between the node's subsystems. */

import type { Ack, Mirror as MirrorView } from '@cairn/blocks'
import type {
  BlockKey,
  BucketLog,
  CairnError,
  Change,
  CommitPauses,
  CoreAction,
  MirrorAction,
  OwnerQuota,
  PeerId,
  RefAction,
  RefEntry,
  RefRecord,
  RefWant,
  ScrubMessage
} from '@cairn/core'
import type { PersonUsage } from '@cairn/core/internal'
import type { Entry, KnownCopy, StoredBytes } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import type { DirectUpload, UploadTarget } from '../api/files.ts'
import type { MirrorRequest, PromoteRequest, Promotion } from '../api/mirrors.ts'
import type {
  ClaimForOptions,
  DamageStatus,
  GetBlockOptions,
  NetworkScrub,
  NodeClock,
  OnWork,
  Outcome,
  PutBlock,
  PutOptions,
  ScrubOptions,
  SizedBlock
} from '../api/node.ts'
import type { RefDraft, RefOutcome, RefRecordView, RefRequest, RefUpdate, RefView } from '../api/refs.ts'
import type { Claimer } from '../home/claim-signer.ts'
import type { Identity } from '../home/identity.ts'
import type { RefFiles } from '../home/ref-files.ts'
import type { SharedJournal } from '../home/shared-journal.ts'

/** The local cache of tree metadata (`blocks/tree-cache.ts`). */
export interface TreeCache {
  isEnabled(): boolean
  /** Never fails. The bytes must stay unchanged until it resolves. */
  add(blocks: readonly { cid: CID; bytes: Uint8Array }[]): Promise<void>
}

export interface Reads {
  /**
   * The same reads without the tree cache, which may have a block that no node stores. They are for a caller
   * that takes a read as proof of a copy, or that walks the trees of other people.
   */
  readonly uncached: Reads
  /**
   * Reads a block from this disk, the tree cache or other nodes. With `ref`, that ref's mirrors are also
   * asked. With `asItIs`, a local replica is not verified.
   * @throws CairnError NO_PROVIDER, BLOCK_CORRUPT
   */
  get(cid: CID, signal?: AbortSignal, ref?: RefName, asItIs?: boolean): Promise<Uint8Array>
  /** Like `get`, but the block keeps the form in which it is stored, here or on another node. */
  stored(cid: CID, options: Omit<GetBlockOptions, 'lent'>): Promise<StoredBytes>
  /**
   * Reads a block of a write from its forwarder: verified, but in the form in which it is stored.
   * @throws CairnError NO_PROVIDER, BLOCK_CORRUPT
   */
  forwarded(key: BlockKey, forwarder: PeerId, signal: AbortSignal): Promise<StoredBytes>
  /** Like `get`, but a block from another node keeps the form in which it is stored there. */
  replica(cid: CID, signal: AbortSignal): Promise<StoredBytes>
  fetch(action: CoreAction & { type: 'fetch-blocks' }): void
  cancel(transfer: number): void
  over(action: CoreAction & { type: 'read-finished' }): void
  /** Blocks and bytes stored by repair since startup. */
  repaired(): { blocks: number; bytes: number }
  /** Fails all current and future reads. */
  close(error: CairnError): void
}

export type Settled = CoreAction & { type: 'put-settled' }

export interface WriteMode {
  /** Once `ack` is met, waits about a second for the remaining replicas. */
  readonly graceful?: boolean
  /** The blocks lead to free space, so full nodes store them in the space reserved for deletes. */
  readonly reserve?: boolean
  /** Fails unless the blocks get the network's minimum number of copies. */
  readonly minCopies?: boolean | undefined
}

export interface Uploads {
  /** The keys that uploads have claimed, under claims of their own or for a ref. */
  readonly journal: SharedJournal
  /** Puts blocks. For those without bytes, it only claims them. */
  put(
    upload: string,
    blocks: readonly Pending[],
    options?: PutOptions & WriteMode & { claim?: Claimant; otherClaims?: readonly Claimant[] }
  ): Promise<Outcome>
  /** Claims blocks that are already stored, or ends claims on them. */
  claim(
    upload: string,
    keys: readonly BlockKey[],
    options: PutOptions & { claim: Claimant; otherClaims?: readonly Claimant[] }
  ): Promise<Outcome>
  /** Hands an upload's claims over to a pin. Returns their id, or undefined if there are none. */
  adopt(upload: string): Promise<string | undefined>
  /** Finishes an upload, so that `sweep` ends its claims. */
  finish(upload: string): Promise<void>
  /** Closes an upload that does not fit the quota. Its claims stay for a retry, until it is idle. */
  refuse(upload: string): Promise<void>
  /** Whether the claims of a refused upload may still use quota. */
  hasRefused(): Promise<boolean>
  /** Ends claims of refused uploads, on the blocks that they sent last. Returns false if none were left. */
  releaseRefused(blocks: number): Promise<boolean>
  /** Ends the claims of finished uploads. @throws TOO_FEW_REPLICAS while their holders are offline */
  sweep(): Promise<void>
  /** The claim ids of the uploads that are open, or whose claims have yet to end. */
  unswept(): Promise<string[]>
  /** Finishes uploads that have been idle for this long. Returns their ids. */
  abandon(idleMs: number, options?: { skipsTimeOff: boolean }): Promise<string[]>
  send(action: CoreAction & { type: 'send-blocks' }): void
  settled(action: Settled): void
  over(action: CoreAction & { type: 'put-finished' }): void
  /** Fails all current and future puts. */
  close(error: CairnError): void
  /** The number and total size of puts that are still in memory. */
  held(): { puts: number; bytes: number }
}

/** The other nodes that have this node's encryption key. */
export interface Siblings {
  /** Their keys, in order of precedence. */
  signers(): readonly Claimer[]
  add(key: Identity): Promise<void>
}

export interface SiblingSearch {
  /**
   * Looks for new siblings, and deposits this node's key if it is missing. Does nothing without an encryption
   * key, or unless each person owns their data. @throws TOO_FEW_REPLICAS
   */
  exchangeKeys(): Promise<void>
  /** Looks for new siblings, unless that was done a moment ago and no peer has been reached since. */
  searchUnlessRecent(): Promise<void>
  /** Call when a peer has connected or come online. It may have the key of a sibling. */
  onPeerReached(): void
}

export interface QuotaReport {
  quota: OwnerQuota
  people?: PersonUsage[]
  /** Whether the usage leaves out holders that have just returned. */
  isProvisional: boolean
}

export interface Quotas {
  /** Proves this node's siblings to these peers, and learns theirs. Never rejects. */
  exchangeSiblings(peers: readonly PeerId[]): Promise<void>
  /** Sets the function that learns of nodes that are proven to be one person's. The answer waits for it. */
  onProofs(listener: (person: readonly PeerId[]) => Promise<void>): void
  /** A node and the siblings that it has proven. */
  nodesOfPerson(node: PeerId): readonly PeerId[]
  /** Reasons for refusing pushed blocks. The others count against their owners until `release`. */
  admit(entries: readonly Entry[]): Promise<{ refused: Map<BlockKey, string>; release(): void }>
  /** This node's own quota, without and with its usage. */
  limits(): OwnerQuota
  measure(): Promise<OwnerQuota>
  /** The same, and among friends what each person offers and uses. */
  report(): Promise<QuotaReport>
  /** `report` for a decision to refuse: it waits briefly while the usage is provisional. */
  confirm(): Promise<QuotaReport>
  /** The least that these blocks would add to that usage. */
  leastCharge(blocks: readonly SizedBlock[], replicas?: number): Promise<number>
  /** Saves this node's accounts for its next start. Call after the last write. */
  save(): Promise<void>
}

/** An upload that has begun. Its blocks stay claimed until it ends. */
export interface OpenUpload {
  put(blocks: readonly Pending[], options: PutOptions & WriteMode): Promise<Outcome>
  /** @param isCommitted the bucket that it claims for has accepted all its blocks */
  end(isCommitted: boolean): Promise<void>
}

/** The durable claims of one upload. */
export interface ClaimedByUpload {
  has(cid: CID): boolean
  /** Whether the block and all below it are known to be claimed. */
  hasTree(cid: CID): boolean
}

/** Direct uploads that span several requests of a client, by their ids. */
export interface ClientUploads {
  /** Returns false if the upload must have claims of its own. @param name as the ref stores it */
  begin(id: string, name: string, options: ClaimForOptions): Promise<boolean>
  /** Undefined unless the upload is direct. */
  putOf(id: string): OpenUpload['put'] | undefined
  /** The uploads that have made these claims already. */
  claimedFor(claims: Omit<UploadTarget, 'name'>): ClaimedByUpload[]
  /** The upload that has claimed exactly the blocks of this file, for a commit by the bucket's leader. */
  find(name: string, cid: CID): DirectUpload | undefined
  /** Deletes the journals of the uploads whose blocks this record retains. */
  onCommitted(record: RefRecord, added: Added | undefined): void
  end(id: string): Promise<void>
  /** Forgets idle uploads. @param now also those that only wait for the state of their backup */
  expire(options: { now: boolean }): Promise<void>
}

/** The journals of proposals that create a name or pin. */
export interface Creations {
  /**
   * Call before the first claim of the proposal. Durable once it resolves.
   * @param unlogged the blocks that it claims without writing their root to the name's log
   */
  begin(proposal: RefRecord, unlogged: readonly { cid: CID }[]): Promise<void>
  /** Call with each committed record. */
  observe(record: RefRecord): Promise<void>
}

/** Uploads that claim for a name instead of for themselves. */
export interface DirectUploads {
  readonly clients: ClientUploads
  readonly creations: Creations
  open(target: UploadTarget): OpenUpload
  /** Takes over the claims of another upload, which no commit needs. */
  abandon(target: Pick<UploadTarget, 'id' | 'sequence'>, keys: readonly BlockKey[]): Promise<void>
  /** Ends the claims of abandoned uploads. @param now also of those that were abandoned just now */
  sweep(options?: { now?: boolean }): Promise<void>
  /** The ids of the refs with uploads that are open, or whose claims have yet to end. */
  pending(): Promise<string[]>
  /** Whether one of those uploads has claimed for this ref, with at most this sequence. */
  has(target: Pick<UploadTarget, 'id' | 'sequence'>): Promise<boolean>
  start(): void
  close(): void
}

/** The claim to use in place of the upload's own, and its signer. */
export type Claimant = Pick<Change, 'kind' | 'id' | 'sequence' | 'live'> & {
  by: Pick<Claimer, 'id' | 'crypto'>
}

/** A block to store. Without bytes, its holders must already have it. */
export interface Pending extends Pick<PutBlock, 'compressed' | 'isFinal'> {
  cid: CID
  bytes?: Uint8Array
  /** The bytes were just verified against the CID. */
  verified?: true
}

/** The blocks that a new root adds to the previous one, so that a small change to a large tree is cheap. */
export interface Added extends WriteMode {
  readonly root: CID
  /** The previous root. Undefined if `blocks` is everything below `trees`. */
  readonly before?: CID
  /** Further trees that the name retains, whose blocks are all included. */
  readonly trees?: readonly CID[]
  /** Blocks that are not stored yet include their bytes. */
  readonly blocks: readonly Pending[]
  /** The root also adds blocks that are stored already and are not listed. */
  readonly isPartial?: boolean
  /** The lowest sequence of the direct uploads whose blocks are not listed. */
  readonly claimedAt?: number | undefined
  /** The acknowledgements required before the vote. A majority by default. */
  readonly ack?: Ack | undefined
  /** Called with the outcome once the blocks are stored. */
  readonly onStored?: (outcome: Outcome) => void
}

export interface RefUpdateOptions {
  /** The blocks that the new root adds, if known. */
  added?: Added | undefined
  /** The update obeys the bucket's own rules, so it may move or remove a bucket with versions or locks. */
  bucket?: boolean
  /** The update comes from the commit path, which alone may set, move or drop the mark of a log. */
  foldsLog?: boolean
  /** The update maintains a claim group, whose root nobody else may change. */
  claimGroup?: boolean
  /** The forks of an internal ref have been merged, so the update may resolve them. */
  hasMergedForks?: boolean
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
  /** With `checkpoints`, the roots of buckets include the entries of their logs, as for `get`. */
  list(owner?: PeerId, options?: { latest?: boolean; checkpoints?: boolean }): Promise<RefRecordView[]>
  /**
   * The records of all names, and the nodes that listed theirs in full. With `currentOnly`, those of removed
   * names may be missing, unless this node knows a fork of them.
   */
  records(
    owner?: PeerId,
    options?: { currentOnly?: boolean }
  ): Promise<{ records: RefRecord[]; responders: PeerId[] }>
  /** The latest committed record in this node's memory. */
  local(ref: RefName): RefRecordView | undefined
  /** Writes a record with the same value and the next configuration of voters. */
  reconfigure(ref: RefName): Promise<unknown>
  perform(action: Exclude<RefAction, { type: 'send' } | ClaimsAction>): void
  /** Quorum read of a ref by id. Its best record is final. Undefined if it is unknown or has no quorum. */
  finalEntry(id: string): Promise<RefEntry | undefined>
  /** The same records. Without `latest`, a final record that this node knows costs no quorum read. */
  finalRecords(id: string, options?: { latest?: boolean }): Promise<FinalRecords | undefined>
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
  | 'records'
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

export type RefName = { owner: PeerId; name: string }

export interface NodeMirrors {
  /** Starts mirroring a ref, or changes the lag or the lease. @throws BAD_REQUEST, FULL */
  add(ref: RefName, request?: MirrorRequest): Promise<MirrorView>
  list(): MirrorView[]
  /** @throws NOT_FOUND */
  remove(ref: RefName): Promise<void>
  /** Creates a new ref from the last complete root. @throws NOT_FOUND, BAD_REQUEST, BUSY */
  promote(ref: RefName, request?: PromoteRequest): Promise<Promotion>
  perform(action: Exclude<MirrorAction, { type: 'mirror-poll' }>): void
  /** Resumes the mirrors of the last run. */
  start(): void
  close(error: CairnError): void
}

/** `NodeClock`, and its verdict by the last reading of the peers' clocks, for callers that cannot wait. */
export interface WallClock extends NodeClock {
  checkNow(action: string): void
  /** The time, or while the clock is implausible the earliest that it can be. */
  plausibleMs(): number
}

/** Clock skew monitor. */
export interface Clocks {
  /** Records a timestamp that a peer has just signed. */
  receive(peer: PeerId, timeMs: number, nowMs?: number): void
  /** Measures the peers' clocks in the background, unless that was done recently. */
  sample(): void
}

export interface Damage {
  /** Records a corrupt replica. */
  found(key: BlockKey, replicas: number): void
  /** Whether the local replica was corrupt and is not yet known to be repaired. */
  isDamaged(key: BlockKey): boolean
  /** Whether it was a surplus replica, which is not replaced. */
  isSurplus(key: BlockKey): boolean
  status(): DamageStatus
  close(): Promise<void>
}

/** The check of the records before a deletion (`core/src/gc/mark.ts`). */
export interface Marks {
  /**
   * Those of these unclaimed blocks that no record retains. It may wait for hours, until the next mark has
   * ended. It never rejects: after a failure, no block is confirmed.
   */
  confirmGarbage(due: readonly KnownCopy[]): Promise<KnownCopy[]>
  /** For `gc --now`: the next mark begins without a pause. */
  expedite(): void
  /** For how long a mark has been running, and why the last one withheld some blocks. */
  status(): { runningMs: number; doubt: string | undefined }
  close(): void
}

export interface NetworkScrubs {
  receive(from: PeerId, message: ScrubMessage): void
  run(options: ScrubOptions): Promise<NetworkScrub>
}

/** Discovery of the external address of a node behind NAT. */
export interface ExternalAddresses {
  /**
   * Has peers probe this node, maps a port on the router if they fail, and advertises the working address.
   */
  seek(): void
  /** Removes the port mappings. */
  close(): Promise<void>
}
