/** Status and result types of a node, shared by the embedded API and the HTTP client. */
import type {
  FaultKind,
  Member,
  MirrorPhase,
  OwnerQuota,
  PeerId,
  PersonUsage,
  SeatProspect
} from '@cairn/core'
import type { CID } from 'multiformats/cid'

export type * from './fsck-api.ts'

/** How many receipts a put waits for: N, a majority of N, or one. */
export type Ack = 'all' | 'quorum' | 'one'

export interface Holding {
  peer: PeerId
  name: string
  blocks: number
}

/** A block with fewer receipts than requested, and the reason. */
export interface ShortBlock {
  cid: CID
  replicas: number
  reason: string
}

/** A holder's signed `Receipt`, and the `ReceiptItem`s that it covers. */
export interface HeldReceipt {
  receipt: Uint8Array
  items: Uint8Array
}

/** How durable the blocks of one call are, according to the receipts. */
export interface Outcome {
  blocks: number
  bytes: number
  /** The part of `bytes` that compression saves in each copy. Absent if there is none. */
  savedBytes?: number
  /** The lowest number of receipts that any block of the call has. */
  replicas: number
  /** The requested replication factor. */
  wanted: number
  /** The number of receipts that `ack` requires, given the nodes that are online. */
  needed: number
  /** The nodes that signed receipts, with their block counts. */
  holders: Holding[]
  /** Up to 100 under-replicated blocks. Empty when `replicas === wanted`. */
  short: ShortBlock[]
  /** For a claim without bytes: the blocks with too few holders, whose bytes must be sent. */
  absent: CID[]
  /** The receipts received so far. Present only on request. */
  receipts?: HeldReceipt[]
}

/** The copies of some trees on the online nodes. */
export interface CopyCount {
  /** The fewest copies that any block has, up to the replication factor. */
  replicas: number
  /** Whether a block is on no online node. The count ends at the first such block. */
  isMissing: boolean
}

export interface Pin {
  /** The shared key of a private network; elsewhere the node that made the pin. */
  owner: PeerId
  root: CID
  upload: string
  name?: string | undefined
  replicas: number
  blocks: number
  bytes: number
  /** The digest record of its files, retained as long as the pin. */
  digests?: CID
  /** Milliseconds since 1970, by the clock of the node that pinned it. */
  createdMs: number
  /** Lifetime of the pin from its last change, ms. 0 means unlimited. */
  lifetimeMs: number
  /** In a listing: a recovery has found that it had lost blocks. */
  isDamaged?: boolean
}

export type Verdict = 'healthy' | 'under-replicated' | 'at-risk' | 'lost'

/** Replication health of the whole network, or of one DAG. */
export interface Safety {
  verdict: Verdict
  /** A sentence that explains the verdict and what is being done. */
  reason: string
  wanted: number
  blocks: number
  bytes: number
  /** Block counts by their replicas on online and sleeping nodes: [0, 1, 2, …, N or more]. */
  byCopies: number[]
  /** The corresponding byte counts, where known. */
  bytesByCopies: number[]
  /** Blocks that were stored with one copy, and so lack none. Absent if there are none. */
  singleCopyBlocks?: number | undefined
  /** Under-replicated blocks that are being repaired or are queued for repair. */
  repairing: { blocks: number; bytes: number }
  /** Estimated seconds until every block is fully replicated, if known. */
  etaSeconds?: number | undefined
  /** Names and buckets that need attention, at most 800. With any, the verdict is `at-risk` or `lost`. */
  nameProblems?: NameProblem[] | undefined
  /** Set if the verdict would be `healthy` without `nameProblems`: every block has its copies. */
  areBlocksHealthy?: true | undefined
  /** The CIDs of names and pins whose current state has blocks that no online node has. */
  lostRoots?: string[] | undefined
  /** The blocks that cannot be read now, because all their copies are asleep. Absent while none sleeps. */
  unavailable?: { blocks: number; bytes: number } | undefined
  /** The offline nodes that have announced how long they may be off. */
  absent?: AbsentNode[] | undefined
}

export interface AbsentNode {
  peer: PeerId
  name: string
  /** The confirmed copies of a sleeper count. Those of a node that is gone are replaced. */
  state: 'asleep' | 'gone'
  /** Time since any node saw it, ms. */
  lastSeenAgoMs?: number | undefined
  /** Time until it counts as gone, ms. */
  goneInMs: number
}

/** A name or bucket that has no quorum or an unresolved fork, or a name or pin that has lost data. */
export interface NameProblem {
  owner: PeerId
  name: string
  /** The name as users know it, such as `the S3 keys` for the hidden bucket that stores them. */
  title: string
  problem: 'no-quorum' | 'fork' | 'lost'
  voters: number
  /** Names of the voters that are offline. */
  offline: string[]
  command: string
  /** The problem and its remedy, in one line. */
  message: string
}

export interface DagStatus extends Safety {
  root: CID
  /** Up to 100 blocks that have no replica. */
  lost: CID[]
  holders: (Holding & { state: Member['state'] })[]
  /** Set if only sleeping nodes have some of its folders, so that the blocks below those are not counted. */
  isPartial?: true
  /** Set if blocks have no replica although every node of the network has answered. */
  isLossCertain?: true
}

/** The estimated and the actual duration of a repair. */
export interface Forecast {
  saidSeconds: number
  tookSeconds: number
  /** The blocks that were under-replicated at the time of the estimate. */
  blocks: number
  bytes: number
  atMs: number
}

/** The owner of some names and pins, and their numbers. */
export interface RenewedOwner {
  id: PeerId
  name: string
  names: number
  pins: number
}

/** The result of renewing leases in a public network. */
export interface LeaseRenewal {
  /** The names and pins that now last for as long as this node's lease, by owner. */
  owners: RenewedOwner[]
  /** Those that do not. `name` is in the form that nodes see. */
  failed: { owner: PeerId; name: string; reason: string }[]
  /** Other owners of names that this node can decrypt. Anyone can forge these. */
  orphans: RenewedOwner[]
}

export interface LeaseRenewalRequest {
  /** Signing keys whose names are renewed too. */
  keys?: readonly string[] | undefined
  /** Skips the nodes that are online, as the node does by itself, and looks for no orphans. */
  offlineOnly?: boolean | undefined
  /** Renews nothing, and instead copies the names and pins of this node, whose key is lost. */
  adopt?: string | undefined
}

/** A node's reachability, as seen by other nodes. */
export interface Outlook {
  /** The ports on which it listens for other nodes. */
  ports: number[]
  /** The addresses that it advertises. */
  told: string[]
  /** Per probing node: the address that it observes, and the ports that accepted a new connection. */
  seen: { by: PeerId; name?: string | undefined; host?: string; reached: number[] }[]
  isPublic: boolean
  /** Per connected node: how far its clock is ahead of this node's, give or take `errorMs`. */
  clocks?: { by: PeerId; name: string; aheadMs: number; errorMs: number }[]
  /** The file descriptors of the node's process. Reported on Linux only. */
  openFiles?: { limit: number; used: number }
  /** Advertised DNS names that do not resolve on the node's machine. */
  unresolved?: string[]
  /** Present if the node was off for several nights lately, and the others replace its copies each time. */
  lacksMaxOffline?: true
  /** Each pair among up to 32 online nodes of a private network; elsewhere a few of this node's own paths. */
  paths?: PathCheck[]
}

/** The test of the path between two nodes, by an echo of several packets. */
export interface PathCheck {
  from: PeerId
  to: PeerId
  /** `stalled`: they can connect, but no echo comes back. `untested`: `from` has not reported. */
  result: 'ok' | 'no-path' | 'stalled' | 'untested'
  /** The relay between them. */
  via?: PeerId | undefined
  /** Why the path is relayed or absent, if `from` knows. */
  reason?: string | undefined
}

/** The resources that a node provides to others, and their configured limits. */
export interface LendingStatus {
  /** Disk usage including overhead, and its limit, in bytes. */
  diskBytes: number
  capacity: number
  /** Block bytes uploaded to other nodes in this hour and in the last 24 hours. */
  sentInHour: number
  sentInDay: number
  /** The same in the last 31 days. */
  sentInMonth: number
  hourBytes?: number | undefined
  dayBytes?: number | undefined
  monthBytes?: number | undefined
  /** The limit on the upload rate, if there is one. */
  bytesPerSecond?: number | undefined
}

/** A node's disk usage. */
export interface Usage {
  blocks: number
  /** The bytes of the blocks alone, uncompressed. */
  bytes: number
  /** The part of `bytes` that compression saves. Absent if there is none. */
  savedBytes?: number
  /** Everything on disk: blocks, claims, padding, index. */
  diskBytes: number
  capacity: number
  /** The last put was rejected for lack of space, and none has been freed since. This is not a fault. */
  full: boolean
  /** The file system has no space left, whatever the capacity. */
  diskFull?: true
  /** Puts and deletes are rejected, because the disk has failed or is mounted read-only. */
  readOnly: boolean
}

/**
 * `full`, `read-only` and `draining` disks serve their blocks. A `missing` disk is not mounted, and is used
 * again once it is. A `failed` one is out of use until it is added again, or, if it hangs, until it answers.
 * A `drained` one can be removed.
 */
export type DiskState = 'ok' | 'full' | 'read-only' | 'draining' | 'drained' | 'missing' | 'failed'

export interface DiskStatus extends Pick<Usage, 'blocks' | 'diskBytes' | 'capacity'> {
  /** The folder on the node's machine. The blocks are in its subfolder `store`. */
  path: string
  state: DiskState
  /** Blocks are being moved from this disk to others. */
  moving: boolean
  /** What is wrong with the disk and what to do, if anything. */
  problem?: string | undefined
}

/** Progress and findings of a node's background scrub. */
export interface ScrubStatus {
  /** Rate limit of the background scrub. */
  bytesPerSecond: number
  /** The oldest scrub time of any segment, ms since 1970. 0 if one was never scrubbed. */
  oldestMs: number
  /** Bytes of segments: how many were verified within the last seven days, and how many there are. */
  verified: number
  total: number
  /** The damaged copies that were found since the node started. */
  lost: number
}

/** Corrupt blocks found on a node's disk over its lifetime, and how many were repaired. */
export interface DamageStatus {
  found: number
  healed: number
  /** The latest finds, the newest first. Times are in milliseconds since 1970. */
  latest: { cid: CID; foundMs: number; healedMs?: number; besides?: boolean }[]
}

export interface NodeStatus extends Safety {
  id: PeerId
  name: string
  /** Number of online nodes, including this one. */
  alive: number
  members: number
  usage: Usage
  disks: DiskStatus[]
  scrub: ScrubStatus
  /** The end of the last background walk of all names, in ms since 1970. Absent before the first. */
  walkedMs?: number | undefined
  damage: DamageStatus
  connection: Connectivity
  /** This node's last repair estimate, and the actual duration. */
  forecast?: Forecast | undefined
  /** In a public network: how long data put through this node is retained while the node is offline, ms. */
  leaseMs?: number | undefined
  /** Present while the node's clock is provably behind. */
  clockProblem?: ClockProblem | undefined
  /** Present if the other nodes refuse this one, because it was expelled or locked out. */
  isExcluded?: true | undefined
  /** Why the node deletes no block at present, as after an upgrade. */
  collectionPause?: string | undefined
  /** In a public network: whether the copies on this node count. */
  seat?: SeatProspect | undefined
  /** Where each person owns their data: how much this node's user may store. */
  quota?: OwnerQuota | undefined
  /** In a network of friends: the space that each person offers and uses. */
  people?: PersonUsage[] | undefined
}

/** A node's clock is behind, as after a boot in 1970. The node refuses whatever depends on the date. */
export interface ClockProblem {
  /** The present is no earlier than this, ms since 1970. */
  earliestMs: number
  /** What the clock shows, and why that cannot be right. */
  message: string
  hint: string
}

export interface QuotaCheck {
  /** The unused quota. There is one only where each person owns their data. */
  freeBytes?: number | undefined
  /** The least that the checked blocks and the earlier ones would use of it. */
  neededBytes: number
  /** What each block counts beyond its size. */
  overheadBytes: number
}

/** How other nodes connect to a node. */
export interface Connectivity {
  /** `outbound`: it is behind NAT and has no relay. `unknown`: no other node has checked yet. */
  type: 'direct' | 'relayed' | 'outbound' | 'unknown'
  /** The nodes that relay for it. */
  relays: PeerId[]
  message: string
  /** Present if nodes behind different routers have fewer than two relays between them. */
  warning?: string | undefined
  /** With `warning`: the one relay on which they depend, if there is one. */
  onlyRelay?: PeerId | undefined
}

export interface ScrubResult {
  /** The blocks that were read and compared. */
  blocks: number
  bytes: number
  /** Copies that do not match their hash. */
  damaged: number
  /** Corrupt copies that were repaired from other nodes. */
  refetched: number
  /** Corrupt copies that were surplus replicas and need no repair. */
  besides: number
}

/** Progress of a long-running request. */
export interface WorkProgress {
  /** Blocks processed so far. */
  blocks?: number
  /** Files deleted, moved or restored so far. */
  files?: number
  /** Names processed so far, out of `of`. */
  names?: number
  /** The total number of blocks or names, if known. */
  of?: number
}

export interface ScrubProgress extends ScrubResult {
  /** The total block bytes to read. */
  total: number
}

/** One node's scrub result. `silent`: the node did not answer, or did not finish. */
export interface MemberScrub extends ScrubResult {
  peer: PeerId
  name: string
  state: 'done' | 'refused' | 'silent'
}

/** The totals, and each node's result. */
export interface NetworkScrub extends ScrubResult {
  members: MemberScrub[]
}

/** A node's unclaimed blocks, and how many of them have been garbage-collected. */
export interface GcResult {
  blocks: number
  bytes: number
  collected: number
  /** Some work continues in the background, so another run may free more. */
  inProgress?: boolean
  /** If deleted data may remain: the names of the nodes that failed, did not answer or are offline. */
  failedNodes?: string[]
  /** Bytes of collected blocks that are still on disk, because the run reached a limit on rewriting. */
  uncompactedBytes?: number
  /** Why the check of the names has withheld some of the blocks. */
  withheldBecause?: string | undefined
  /** Why the node deletes no block at present, as after an upgrade. */
  collectionPause?: string | undefined
}

/** Storage used by a name or pin. Each block counts once, regardless of its replicas. */
export interface NameUsage {
  owner: PeerId
  /** The name, or the pin's label. */
  name: string
  kind: 'ref' | 'pin'
  /** For a trash entry: its id, and the name whose deleted files it retains. */
  trash?: { id: string; name: string }
  /** Set in the row that sums an owner's names, or pins, beyond the limit of rows: their number. */
  summed?: number
  sequence: number
  replicas: number
  root?: CID
  /** Number of roots: the current one, retained earlier versions, and digest records. */
  roots: number
  blocks: number
  bytes: number
  /** The share that no other name references. */
  own: { blocks: number; bytes: number }
  /** Roots that could not be read completely. */
  unread: number
}

export interface UsageReport {
  names: NameUsage[]
  /** The sum over all names, each block counted once. */
  blocks: number
  bytes: number
  /** The size of every version of every name, as if none shared a block. */
  logicalBytes: number
  /**
   * Set beyond about 20,000 pins: an estimate of those that were not walked. Only `stored` includes their
   * blocks, and `own` may include blocks that they share.
   */
  skippedPins?: number
  /**
   * The blocks on the nodes that answered, with every copy counted: their size on disk, and what compression
   * saves. In an open network, only the answering node counts.
   */
  stored: { nodes: number; bytes: number; savedBytes: number }
  /** The unclaimed blocks on the answering node, which await collection. */
  garbage: { blocks: number; bytes: number }
  /** In a network of friends: the space that each person offers and uses. */
  people?: PersonUsage[] | undefined
}

/** Results of one holder's storage challenges. */
export interface ProofCount {
  asked: number
  proven: number
  /** The holder reported that it lacks the block. */
  absent: number
  /** The answer is signed, and does not match the block. */
  wrong: number
  silent: number
}

/** Storage proofs for a DAG. Each holder is challenged on a random range of every block that it must hold. */
export interface ProofResult {
  root: CID
  /** The DAG's replication factor. */
  wanted: number
  blocks: number
  bytes: number
  /** Blocks that could not be fetched, so their proofs could not be checked. */
  unread: number
  /** The number of blocks by the holders that proved them: [none, one, …, N or more]. */
  byProofs: number[]
  holders: ({ peer: PeerId; name: string; state: Member['state'] } & ProofCount)[]
}

/** Audit results for a peer since this node started. */
export interface AuditState {
  proven: number
  /** The peer reported that it no longer has the block. */
  absent: number
  wrong: number
  /** Unanswered audits. They prove nothing. */
  silent: number
  secondsAgo?: number | undefined
  /** Set when the peer was proven dishonest. Its replicas no longer count. */
  fault?: { kind: FaultKind; cid: CID; by: PeerId } | undefined
}

export interface PeerInfo extends Omit<Member, 'signature'> {
  /** The round trip of control messages, ms. Absent before the first one. */
  rttMs?: number | undefined
  /** The rate of the latest transfers to it. Absent before the first large one. */
  bytesPerSecond?: number | undefined
  /** Present if the peer is behind NAT: the nodes that relay for it. */
  relays?: PeerId[] | undefined
  /** The relay of this node's connection to it. Absent if that is direct. */
  via?: PeerId | undefined
  /** How this node is connected to it. `punched` is direct, through routers. Absent without a connection. */
  path?: 'lan' | 'direct' | 'punched' | 'relayed' | undefined
  /** Why the path is relayed or absent. Absent until a search for a path has failed. */
  pathReason?: string | undefined
  connected: boolean
  self: boolean
  /** Time since the peer was last online, ms. Absent while it is online, or if it was never seen. */
  goneMs?: number | undefined
  /** How long it may be offline before it counts as gone, ms. Absent unless it has announced that. */
  maxOfflineMs?: number | undefined
  /** Present if it is offline within that time. Its `state` is then `dead`. */
  asleep?: true | undefined
  /** The peer's audit results. Absent before the first audit. */
  audit?: AuditState | undefined
  /**
   * In a public network: the peer's accepted capacity in bytes, its address range, and whether it is in the
   * older half of the nodes. Absent while it has no seat.
   */
  seat?: { bytes: number; range: string; isElder: boolean } | undefined
}

export type NodeEvent =
  | {
      type: 'member'
      peer: PeerId
      name: string
      state: Member['state']
      was?: Member['state'] | undefined
      atMs: number
    }
  | { type: 'repair'; blocks: number; bytes: number; left: number; atMs: number }
  /** Repair has finished. Carries the estimated and the actual duration. */
  | ({ type: 'safe' } & Forecast)
  | { type: 'block-lost'; cid: CID; reason: string; atMs: number }
  /** A peer was proven dishonest. Its replicas no longer count. */
  | { type: 'fault'; peer: PeerId; name: string; kind: FaultKind; cid: CID; by: PeerId; atMs: number }
  | { type: 'pin'; root: CID; removed: boolean; atMs: number }
  /** The acknowledged state of a ref has changed, as far as the node knows. */
  | { type: 'ref'; owner: PeerId; name: string; sequence: number; root?: CID; forks: number; atMs: number }
  /** `connection` is present if the text reports how this node is connected. */
  | {
      type: 'log'
      level: 'info' | 'warn' | 'error'
      text: string
      connection?: Connectivity['type'] | undefined
      atMs: number
    }

/** A read replica of a ref on a node. */
export interface Mirror {
  owner: PeerId
  name: string
  /** The latest root that is completely mirrored. Absent until there is one. */
  whole?: {
    sequence: number
    epoch: number
    root: CID
    blocks: number
    bytes: number
    /** The digest records of this root and of earlier ones, newest first. */
    digests: CID[]
  }
  /** The state of the ref itself, as far as the node knows. Without a root, the ref was removed. */
  primary?: { sequence: number; epoch: number; root?: CID }
  lag: {
    /** The configured maximum lag. */
    wantedMs: number
    /** Age of the oldest update that is not mirrored yet. 0 if there is none. */
    ms: number
    /** The number of updates after the completely mirrored root. Absent while there is none. */
    updates?: number
    /** Time since a quorum of the ref's voters last confirmed its state. Absent if none has since startup. */
    heardMs?: number
  }
  phase: MirrorPhase
  /** Set for an on-demand mirror: its lifetime after a read, and the time remaining. */
  lease?: { ms: number; leftMs: number }
  /** The reason why the mirror is paused. */
  reason?: string
  /** Progress of the root that is being fetched. */
  fetching?: { sequence: number; blocks: number; bytes: number }
}

/** The state that a promotion has continued or copied, and the later updates known to the node. */
export interface Promoted {
  owner: PeerId
  name: string
  epoch: number
  sequence: number
  root: CID
  /** The hash of the record that it was made from. */
  record: string
  behind: {
    /** The number of acknowledged updates after that record, as far as the node knew. */
    updates: number
    /** How long ago the first of these updates was seen. */
    ms: number
    /** Time since a quorum of the old voters last confirmed the name. Later updates are unknown. */
    heardMs?: number
    /** The later updates whose roots are known. */
    beyond: { sequence: number; root?: CID }[]
    /** Updates that were started but are not known to be acknowledged. */
    begun: number
  }
}
