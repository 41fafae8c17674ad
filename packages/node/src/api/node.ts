/** `CairnNode`, the public interface of a running node, used by applications, the gateway and the CLI. */

import type {
  Ack,
  Block,
  CarSection,
  Connectivity,
  DagStatus,
  FsckProgress,
  FsckReport,
  GcResult,
  LeaseRenewal,
  LeaseRenewalRequest,
  LendingStatus,
  Mirror,
  NetworkScrub,
  NodeEvent,
  NodeStatus,
  Outcome,
  Outlook,
  PeerInfo,
  Pin,
  ProofResult,
  ScrubProgress,
  ScrubResult,
  Usage,
  UsageReport,
  WorkProgress
} from '@cairn/blocks'
import type { ClockProblem, CopyCount, QuotaCheck } from '@cairn/blocks/api'
import type { Client, Expulsion, InviteLimits, Revocation, RevocationOptions } from '@cairn/client'
import type {
  CairnError,
  OwnerQuota,
  PeerId,
  PinQuery,
  RefSelection,
  SeatProspect,
  SeatRules
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Access, ApiFailover, CredentialRegistry, NodeLinkServers, SharedLinks } from './access.ts'
import type { NodeBuckets } from './buckets.ts'
import type { Counters } from './counters.ts'
import type { NodeDisks } from './disks.ts'
import type { Files } from './files.ts'
import type { Flow } from './flow.ts'
import type { StateLocks } from './locks.ts'
import type { MirrorRequest, PromoteRequest, Promotion } from './mirrors.ts'
import type {
  CopyCheck,
  RefDraft,
  RefOutcome,
  RefPage,
  RefRecordView,
  RefRequest,
  RefUpdate,
  RefView
} from './refs.ts'
import type { Traffic } from './traffic.ts'

export interface PutOptions {
  /** Replication factor. Default: the network's. */
  replicas?: number
  ack?: Ack
  /** Also return the holders' receipts. */
  receipts?: boolean
  /**
   * Called when the blocks' buffers are no longer in use, which may be after the put has resolved. Not called
   * if the put is rejected immediately.
   */
  onReleased?: () => void
  signal?: AbortSignal
}

/** A block to store. The store verifies it against its CID unless the caller just did and sets `verified`. */
export interface PutBlock extends Block {
  verified?: true
  /**
   * The same block as one zstd frame, which the holders store instead. `verified` covers it too. The node
   * takes over its buffer.
   */
  compressed?: { bytes: Uint8Array; uncompressedSize: number }
  /** The sender has decided whether to compress the block, so the node does not try. */
  isFinal?: true
}

export interface ClaimForOptions extends Pick<PutOptions, 'replicas'> {
  /** The root will also become a state of the backup with this name. */
  backup?: boolean
}

/** An upload: blocks retained under one claim until `finish` turns them into a pin. */
export interface Upload {
  /** 32 hexadecimal digits chosen by the caller. Reusing an id resumes that upload. */
  readonly id: string
  /**
   * Makes the upload claim its blocks for a name or bucket of the network, so that the commit need not.
   * Call it before the first put, and `end` after the commit. Returns false if it has claims of its own.
   * @param name as its record stores it
   */
  claimFor(name: string, options?: ClaimForOptions): Promise<boolean>
  /** Sends blocks to their holders, and returns receipts. @throws TOO_FEW_REPLICAS, FULL, QUOTA_EXCEEDED */
  put(blocks: readonly PutBlock[], options?: PutOptions): Promise<Outcome>
  /** Claims blocks that may already be stored, without sending them. Reports which ones must be sent. */
  keep(cids: readonly CID[], options?: PutOptions): Promise<Outcome>
  /** Completes the upload. A pin named after the root retains its blocks. */
  finish(root: CID, details: PinDetails): Promise<Pin>
  /** Ends the upload without a pin. Blocks that nothing else retains are garbage collected. */
  end(): Promise<void>
}

export interface SizedBlock {
  cid: CID
  size: number
}

export interface PinDetails {
  name?: string
  replicas?: number
  bytes: number
  blocks: number
  /** The record of the files' digests, uploaded together with them. */
  digests?: CID
}

export interface PinPageRequest extends PinQuery, Pick<RefSelection, 'after' | 'limit'> {
  owner?: PeerId | undefined
}

/** Selects among the pins of a root. Each label is a separate pin. */
export interface PinSelector {
  /** The empty label selects the unlabelled pin, and never another in its place. */
  name?: string
  all?: boolean
}

/** Changes to a pin. Omitted fields keep their value, or take the network's default. */
export interface PinRequest {
  /**
   * The pin's label; each label is a separate pin. If omitted, selects the unlabelled pin, or else the only
   * pin. A replaced version or the pin of a fork does not count, and a backup state only if `replicas` alone
   * is given.
   */
  name?: string
  replicas?: number
  /** Retention time, ms. 0 means forever. */
  lifetimeMs?: number
  /** Fails with NOT_FOUND instead of creating the pin. */
  mustExist?: boolean
}

export interface StatusOptions {
  /**
   * Report as if the replicas on these nodes were lost: `node:NAME`, `node:ID`, `zone:ZONE`. Surplus replicas
   * then count for a DAG, but not for the network.
   */
  without?: readonly string[]
  /**
   * Keep polling peers while blocks are under-replicated, to compare the repair ETA with the outcome. Pass
   * false if nobody is waiting for that, as in monitoring.
   */
  foretell?: boolean
}

export interface DagStatusOptions extends Pick<StatusOptions, 'without'> {
  /** The replication factor to assume if this node does not have the pin. */
  replicas?: number
  /** For a bucket: only objects whose keys have this prefix. */
  prefix?: string
  onProgress?: OnWork
  signal?: AbortSignal
}

export interface ProofOptions {
  onProgress?: (progress: { blocks: number; bytes: number }) => void
  signal?: AbortSignal | undefined
}

export interface NetworkInfo {
  /** 32 hexadecimal digits. */
  id: string
  /** Anyone may join. Otherwise a node needs an invite. */
  open: boolean
  /** Each person owns their data. Absent in other networks. */
  personal?: boolean
  replicas: number
  /**
   * The key shared by all nodes, which lets any of them update the network's names. Only a private network
   * has one.
   */
  owner?: PeerId
  /** Whether this node compresses new blocks. */
  readonly compression: boolean
  /** The copies without which S3 and the file server refuse a write. */
  readonly minCopies: number | 'majority'
  /** The admission rules of a permissionless network. Absent otherwise. */
  rules?: SeatRules
  /** In a `personal` network: the other nodes with this node's encryption key. It can update their names. */
  readonly siblings?: readonly PeerId[]
}

export interface GetBlockOptions {
  signal?: AbortSignal
  ref?: { owner: PeerId; name: string } | undefined
  lent?: boolean
  asItIs?: boolean
}

export interface NodeUsage extends Pick<Usage, 'diskBytes' | 'capacity' | 'full' | 'readOnly'> {
  id: PeerId
}

export interface CairnNode {
  readonly id: PeerId
  readonly name: string
  readonly version: string
  readonly network: NetworkInfo
  readonly home: string
  /** Bearer token of the HTTP API, also in `HOME/token` (0600). */
  readonly token: string
  /** Local tokens and allowed origins. */
  readonly access: Access
  readonly credentials: CredentialRegistry
  addresses(): string[]
  /** Returns an invite, the string with which another machine joins, by default within seven days. */
  invite(limits?: InviteLimits): string
  /** Replaces the secret of a private network, so that no earlier invite works. @throws as `expel` */
  revokeInvites(options?: RevocationOptions): Promise<Revocation>
  /**
   * Turns the compression of new blocks on or off: in a private network on all nodes, else on this one.
   */
  setCompression(on: boolean): Promise<void>
  /** Sets `network.minCopies`: in a private network on all nodes, else on this one. */
  setMinCopies(copies: number | 'majority'): Promise<void>
  /**
   * Removes a node, given by name or id, from a private network for good, and replaces the secret.
   * @throws NOT_FOUND, BAD_REQUEST, BUSY, NO_MAJORITY unless forced
   */
  expel(node: string, options?: RevocationOptions): Promise<Expulsion>
  /** Advertises the URL of the HTTP API to other nodes, so that `peers` can show it. */
  announceHttp(url: string): void
  readonly failover: ApiFailover
  /** An in-process client of this node. It offers the whole client API and needs no server. */
  readonly client: Client
  upload(id: string): Upload
  readonly files: Files
  /** Encrypts bytes so that only nodes of this network can read them; in an open network, only this node. */
  seal(bytes: Uint8Array): Uint8Array
  /** @throws WRONG_SECRET */
  unseal(bytes: Uint8Array): Uint8Array
  /** Like `seal` and `unseal`, but with each of this node's encryption keys, which other nodes lack. */
  ownerSealers?(): Promise<Pick<CairnNode, 'seal' | 'unseal'>[]>
  /** The backup states that a network of friends has locked. */
  readonly locks?: StateLocks
  /** The pins of one owner. By default those of a private network, or else of this node and its siblings. */
  pins(owner?: PeerId): Promise<Pin[]>
  /** A page of those pins that match. It may be short or empty although more follow. */
  pinPage(request: PinPageRequest): Promise<{ pins: Pin[]; next: string | undefined }>
  /** Pins content that is already stored, or changes its pin. @throws NO_PROVIDER, TOO_FEW_REPLICAS */
  pin(root: CID, request?: PinRequest, options?: WorkOptions): Promise<Pin>
  /**
   * Removes a pin created by any node; in an open network, only this node's pins. Without a label, removes
   * the unlabelled pin, or else the only pin.
   * @throws NOT_FOUND, or BAD_REQUEST if there are several labels and none was given
   */
  unpin(root: CID, which?: PinSelector, options?: Pick<WorkOptions, 'onProgress'>): Promise<void>
  /**
   * Returns a verified block from this disk or a peer. With `lent` the bytes are not copied: they must not be
   * modified, and large blocks are in shared memory, which `Blob` and `Response` reject. With `ref`, that
   * ref's mirrors are queried too. With `asItIs`, a local replica is not verified, and the caller must verify
   * it.
   * @throws NO_PROVIDER, BLOCK_CORRUPT, or the signal's reason
   */
  get(cid: CID, options?: GetBlockOptions): Promise<Uint8Array>
  /** Like `get` with `lent`, but a block that is stored compressed is returned as its zstd frame. */
  getStored(cid: CID, options?: Omit<GetBlockOptions, 'lent'>): Promise<Omit<CarSection, 'cid'>>
  /** The size in bytes of each block that is on this disk. `skipCompressed` omits those stored compressed. */
  sizes(cids: readonly CID[], options?: { skipCompressed?: boolean }): Promise<(number | undefined)[]>
  /**
   * The storage retained by each name and pin, for all owners. Those beyond `rows`, which is at most
   * 10,000, are summed by owner.
   * @throws TOO_LARGE
   */
  usage(options?: WorkOptions & { rows?: number | undefined }): Promise<UsageReport>
  /** Refs: mutable, replicated pointers to content. */
  readonly refs: {
    /**
     * Returns the acknowledged record from one of the ref's replicas. With `latest`, reads from a quorum.
     * @throws TOO_FEW_REPLICAS
     */
    get(ref: { owner: PeerId; name: string }, options?: { latest?: boolean }): Promise<RefView | undefined>
    /**
     * Updates a ref owned by this node or by the network (`network.owner`).
     * @throws TOO_FEW_REPLICAS, REF_CONFLICT, REF_STALE, NOT_FOUND, FORBIDDEN
     */
    set(
      name: string,
      request: RefRequest,
      owner?: PeerId,
      options?: Pick<WorkOptions, 'onProgress'> & {
        /** The update comes from a restricted token, which may not endanger a bucket with object lock. */
        restricted?: boolean
      }
    ): Promise<RefUpdate>
    /** Returns the next record unsigned, for a caller that holds the owner's key elsewhere. */
    draft(want: RefRequest & { owner: PeerId; name: string }): Promise<RefDraft>
    /**
     * Proposes a signed record to the voters. @throws BAD_MESSAGE, or BAD_REQUEST for a record of another
     * name
     */
    propose(record: Uint8Array, name?: string, options?: Pick<WorkOptions, 'onProgress'>): Promise<RefOutcome>
    /**
     * Counts the copies of trees that a ref retains, and restores its claims if stored blocks lack them.
     * @throws TOO_FEW_REPLICAS
     */
    checkCopies(ref: { owner: PeerId; name: string }, check: CopyCheck): Promise<CopyCount>
    /**
     * A token that changes with every event that may have removed a copy, so that an earlier count holds
     * while it is the same. Undefined if an online node does not answer.
     */
    lossToken(): Promise<string | undefined>
    /** Lists the network's refs, for one owner or for all. That includes those of pins, by default. */
    list(owner?: PeerId, options?: { pins?: boolean }): Promise<RefRecordView[]>
    /** A page of the refs that have certain keys. */
    page(owner: PeerId | undefined, selection: RefSelection): Promise<RefPage>
    /** The number of stored refs that are in memory. Idle pins and removed names are only on disk. */
    carried(): number
  }
  /** The network's names, accessed as buckets of objects. */
  readonly buckets: NodeBuckets
  /** @throws NOT_FOUND, or BAD_REQUEST if `without` names unknown nodes */
  status(options?: StatusOptions): Promise<NodeStatus>
  statusOf(root: CID, options?: DagStatusOptions): Promise<DagStatus>
  /** Read replicas of refs, on this node. */
  readonly mirrors: {
    /** Starts mirroring a ref, or changes the mirror's lag or lease. @throws BAD_REQUEST, FULL */
    add(ref: { owner: PeerId; name: string }, request?: MirrorRequest): Promise<Mirror>
    list(): Promise<Mirror[]>
    /** Removes a mirror and its claims. Blocks that nothing else retains are collected. @throws NOT_FOUND */
    remove(ref: { owner: PeerId; name: string }): Promise<void>
    /**
     * Turns the last completely mirrored root into a ref whose only voter is this node, and removes the
     * mirror. The ref's metadata records its origin.
     * @throws NOT_FOUND, BAD_REQUEST, BUSY
     */
    promote(ref: { owner: PeerId; name: string }, request?: PromoteRequest): Promise<Promotion>
  }
  /**
   * Challenges every holder of every block below the root for a storage proof. @throws the signal's reason
   */
  proofOf(root: CID, options?: ProofOptions): Promise<ProofResult>
  peers(): PeerInfo[]
  /**
   * Hides a node that is permanently lost, unless it returns.
   * @throws NOT_FOUND, or BAD_REQUEST if the node is online
   */
  forget(id: PeerId): Promise<void>
  flow(): Flow
  /** The work that this node has done since its start. */
  counters(): Counters
  /** Storage usage of this disk. */
  stored(): Usage
  /** Storage usage of this node and, in a private network, of the other online nodes. */
  nodeUsages(): Promise<NodeUsage[]>
  /** When each node was on in the last two weeks. Empty unless some node may sleep. */
  uptime(): Promise<UptimeReport>
  /** The paths from one node, by default this one, and the repair that all nodes are receiving. */
  traffic(from?: PeerId): Promise<Traffic>
  /** How other nodes connect to this one. It asks nobody. */
  connection(): Connectivity
  /** In a public network: this node's seat and quota. It asks nobody, so only `status` has the usage. */
  standing(): { seat: SeatProspect; quota: OwnerQuota } | undefined
  /**
   * Checks that these blocks could fit the quota, and stores nothing. `earlierBytes` is the `neededBytes` of
   * the previous batch. @throws QUOTA_EXCEEDED
   */
  checkQuota(
    blocks: readonly SizedBlock[],
    options?: { replicas?: number; earlierBytes?: number }
  ): Promise<QuotaCheck>
  /** The number of copies of each block. It stops looking once it has found `replicas` of one. */
  countCopies(cids: readonly CID[], replicas: number): Promise<number[]>
  /** Sends committed blocks to the online holders that lack them, and returns the copies of each. */
  completeCopies(blocks: readonly { cid: CID; bytes: Uint8Array }[], replicas: number): Promise<Outcome[]>
  /** The local cache of tree metadata, which a node has where other nodes may sleep. */
  readonly treeCache: {
    isEnabled(): boolean
    /** Adds the encrypted blocks of folders, which the node cannot tell from those of files. */
    addEncrypted(blocks: readonly Uint8Array[]): Promise<void>
  }
  /** The revocable links that were shared from this node. */
  readonly links: SharedLinks
  /** The nodes that serve share links. */
  readonly linkServers: NodeLinkServers
  readonly clock: NodeClock
  /** Egress to other nodes, and its limits. */
  lending(): LendingStatus
  /** Limits the rate at which this node sends blocks to others, also after a restart. 0 removes the limit. */
  setUploadRate(bytesPerSecond: number): Promise<void>
  readonly disks: NodeDisks
  /** The blocklist: blocks that this node serves to no reader. It still replicates them to their holders. */
  readonly refused: {
    list(): CID[]
    /** @throws TOO_LARGE */
    add(cids: readonly CID[]): Promise<void>
    remove(cids: readonly CID[]): Promise<void>
  }
  /** Tests this node's reachability by having some peers dial it, and reads clocks and open files. */
  outlook(): Promise<Outlook>
  /**
   * In a public network: finds the other nodes with this node's encryption key, and renews the leases of
   * their names and pins now. The node does so by itself once they are offline. @throws BAD_REQUEST
   */
  renewLeases(request?: LeaseRenewalRequest): Promise<LeaseRenewal>
  /**
   * Verifies every block on this disk. Corrupt replicas are quarantined, and the call waits for replacements
   * as long as they keep arriving.
   * @throws BUSY if a scrub is running, or the signal's reason
   */
  scrub(options?: ScrubOptions): Promise<ScrubResult>
  /**
   * Reports unclaimed blocks on this node. With `now`, collects them without waiting for the grace period,
   * and compacts the files that contained them.
   */
  gc(options?: GcOptions): Promise<GcResult>
  /**
   * Compares the blocks that all names and pins reach with the claims on all nodes of a private network.
   * @throws BAD_REQUEST in another network, BUSY if a check is running, FULL, or the signal's reason
   */
  fsck(options?: FsckOptions): Promise<FsckReport>
  /** Scrubs every online node and sums the results. Nodes of an open network refuse. */
  scrubNetwork(options?: ScrubOptions): Promise<NetworkScrub>
  /**
   * Yields all events from now on. Beyond 1,000 queued events the oldest are dropped, and a log event reports
   * how many.
   */
  events(signal?: AbortSignal): AsyncIterable<NodeEvent>
  /**
   * Decommissions the node: announces its departure, hands over its replicas, and stops. Resolves once it has
   * stopped. Without `force`, the node stays if the others cannot meet the replication factor. If the signal
   * aborts or the handover stalls, the node stays too. A node that stays is a full member again.
   * @throws CairnError TOO_FEW_REPLICAS if it stays or made no progress for `stallMs`, LAST_COPY if some
   * blocks would have no replica left
   */
  leave(options?: LeaveOptions): Promise<void>
  /**
   * Stops the node within a time limit. Pending operations fail with UNREACHABLE. Acknowledged writes are
   * durable.
   */
  stop(): Promise<void>
  /**
   * Resolves when the node has ended, through `stop`, `leave` or a failure. After a failure, `error` is its
   * cause.
   */
  readonly closed: Promise<{ error: CairnError | undefined }>
  /** Startup notices for the operator, one sentence each. */
  readonly notes: readonly string[]
}

export interface ScrubOptions {
  onProgress?: (progress: ScrubProgress) => void
  signal?: AbortSignal
}

export interface WorkOptions {
  onProgress?: OnWork
  signal?: AbortSignal
}
export type OnWork = (progress: WorkProgress) => void

export interface GcOptions extends WorkOptions {
  now?: boolean
}

/** The plausibility of this machine's clock. */
export interface NodeClock {
  /** Undefined if the clock is plausible. May wait a second for the clocks of other nodes. */
  problem(): Promise<ClockProblem | undefined>
  /** A time that most of the nodes' clocks have reached. Undefined if no second node answers. */
  confirmedMs?(): Promise<number | undefined>
  /**
   * Call before an expiry time is set or checked.
   * @param action what would be refused, such as `check the token`
   * @throws CairnError CLOCK_UNCONFIRMED
   */
  check(action: string): Promise<void>
}

export interface FsckOptions {
  /** Claims unclaimed blocks, and ends leaked claims. */
  repair?: boolean
  onProgress?: (progress: FsckProgress) => void
  signal?: AbortSignal
}

export interface LeaveOptions {
  onProgress?: (left: { blocks: number; bytes: number }) => void
  signal?: AbortSignal
  /** Give up the handover after this long without progress, ms. Default: one minute. */
  stallMs?: number
  /**
   * Leave immediately without a handover, however few replicas remain. The other nodes repair from theirs.
   */
  force?: boolean
}

export type { Block } from '@cairn/blocks'
export type * from '@cairn/blocks/api'
export type { Flow } from './flow.ts'
export type { MirrorRequest, PromoteRequest, Promotion } from './mirrors.ts'
export type {
  RefDraft,
  RefOutcome,
  RefReceiptView,
  RefRecordView,
  RefRequest,
  RefUpdate,
  RefView
} from './refs.ts'

export interface UptimeReport {
  /** The start of the first hour, ms since 1970. */
  startMs: number
  /** One character for each hour: `1` if the node was seen, `0` if it was off or out of reach, else `?`. */
  nodes: { id: PeerId; hours: string }[]
}
