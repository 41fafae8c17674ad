/** Status and result types of a node, shared by the embedded API and the HTTP client. */
import type { FaultKind, Member, MirrorPhase, PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** How many receipts a put waits for: N, a majority of N, or one. */
export type Ack = 'all' | 'quorum' | 'one'

export interface Holding {
  peer: PeerId
  name: string
  blocks: number
}

/** A block that has fewer receipts than asked for, and the reason. */
export interface ShortBlock {
  cid: CID
  replicas: number
  reason: string
}

/** What a holder signed (core's `Receipt`), and the blocks that it covers (`ReceiptItem`s). */
export interface HeldReceipt {
  receipt: Uint8Array
  items: Uint8Array
}

/** How durable the blocks of one call are, according to the receipts. */
export interface Outcome {
  blocks: number
  bytes: number
  /** The number of receipts that every block of the call has at least: "3 of 3". */
  replicas: number
  /** The N that was asked for. */
  wanted: number
  /** The number of receipts that `ack` needs, given the members that are alive now. */
  needed: number
  /** Who gave receipts, and for how many blocks each. */
  holders: Holding[]
  /** The blocks with fewer than N receipts, at most 100 of them named. Empty when `replicas === wanted`. */
  short: ShortBlock[]
  /** For blocks to be kept without their bytes: those with fewer than N holders. Their bytes must be sent. */
  absent: CID[]
  /** The receipts that came until now. Only when asked for. */
  receipts?: HeldReceipt[]
}

export interface Pin {
  root: CID
  upload: string
  name?: string | undefined
  replicas: number
  blocks: number
  bytes: number
  /** The record of its files' digests. It is kept as long as the pin is. */
  digests?: CID
  /** Milliseconds since 1970, by the clock of the node that pinned it. */
  createdMs: number
  /** How long the pin lasts from its last change, ms. 0 means without end. */
  lifetimeMs: number
}

export type Verdict = 'healthy' | 'under-replicated' | 'at-risk' | 'lost'

/** How safe the data is: of the whole network as its members see it, or of one DAG. */
export interface Safety {
  verdict: Verdict
  /** One plain sentence that says why, and what is being done. */
  reason: string
  wanted: number
  blocks: number
  bytes: number
  /** The number of blocks by living copies: [0 copies, 1 copy, 2, …, N or more]. */
  byCopies: number[]
  /** Their bytes, as far as they are known. */
  bytesByCopies: number[]
  /** Blocks below N: the bytes that are being copied now or will be. */
  repairing: { blocks: number; bytes: number }
  /** Seconds until every block has N copies, when that can be said. */
  etaSeconds?: number | undefined
}

export interface DagStatus extends Safety {
  root: CID
  /** Blocks without a copy, at most 100 of them named. */
  lost: CID[]
  holders: (Holding & { state: Member['state'] })[]
}

/** How long it was expected to take until no block is short, and how long it took. */
export interface Forecast {
  saidSeconds: number
  tookSeconds: number
  /** The blocks that were short of copies when the forecast was made. */
  blocks: number
  bytes: number
  atMs: number
}

/** How other members see a node. */
export interface Outlook {
  /** Where it listens for members. */
  ports: number[]
  /** What it tells them of that. */
  told: string[]
  /** Of some members: where they see it, and at which of its ports a new connection got through. */
  seen: { by: PeerId; name?: string | undefined; host?: string; reached: number[] }[]
  isPublic: boolean
}

/** What a node gives to other members, and how much its owner lets it. */
export interface LendingStatus {
  /** Blocks on this disk, whoever put them: bytes with all that belongs to them, and how many it may take. */
  diskBytes: number
  capacity: number
  /** Bytes of blocks that went to others in this hour, and in the last 24. */
  sentInHour: number
  sentInDay: number
  hourBytes?: number | undefined
  dayBytes?: number | undefined
}

/** What is on a node's disk. */
export interface Usage {
  blocks: number
  /** The bytes of the blocks alone. */
  bytes: number
  /** Everything on disk: blocks, claims, padding, index. */
  diskBytes: number
  capacity: number
  /** The last put was refused for want of room, and no room was made since. This is a healthy state. */
  full: boolean
  /** Puts and deletes are refused because the disk failed for good, or is mounted read-only for now. */
  readOnly: boolean
}

/** How much of a node's disk was verified lately, and what was found. */
export interface ScrubStatus {
  /** The bytes a second that the scrub in the background may read. */
  bytesPerSecond: number
  /** When the longest unverified part was last verified, in milliseconds since 1970. 0 if it never was. */
  oldestMs: number
  /** Bytes of segments: how many were verified within the last seven days, and how many there are. */
  verified: number
  total: number
  /** The damaged copies that were found since the node started. */
  lost: number
}

/** What was found damaged on a node's disk since it was first used, and how much of it is whole again. */
export interface DamageStatus {
  found: number
  healed: number
  /** The latest finds, the newest first. Times are in milliseconds since 1970. */
  latest: { cid: CID; foundMs: number; healedMs?: number; besides?: boolean }[]
}

export interface NodeStatus extends Safety {
  id: PeerId
  name: string
  /** The members that are alive, with this one. */
  alive: number
  members: number
  usage: Usage
  scrub: ScrubStatus
  damage: DamageStatus
  /** This node's last forecast of when all would be safe, and what became of it. */
  forecast?: Forecast | undefined
  /** In a network for strangers: how long what was put through this node stays once it is away, ms. */
  leaseMs?: number | undefined
}

export interface ScrubResult {
  /** The blocks that were read and compared. */
  blocks: number
  bytes: number
  /** The copies whose bytes do not match their name. */
  damaged: number
  /** How many of the damaged copies were fetched again from other members. */
  refetched: number
  /** How many of the damaged copies were spare: N other members hold the block. */
  besides: number
}

/** How far a node is with an answer that takes long. */
export interface WorkProgress {
  /** The blocks that are looked at or done so far. */
  blocks?: number
  /** The names that are done so far, out of `of`. */
  names?: number
  /** The number of blocks or names in all, where it is known. */
  of?: number
}

export interface ScrubProgress extends ScrubResult {
  /** The bytes of blocks to read in all. */
  total: number
}

/** `silent` means that the member did not answer, or not to the end. */
export interface MemberScrub extends ScrubResult {
  peer: PeerId
  name: string
  state: 'done' | 'refused' | 'silent'
}

/** The sum over all members, and what each member said. */
export interface NetworkScrub extends ScrubResult {
  members: MemberScrub[]
}

/** How much a node holds that nobody claims any more, and how much of that is deleted by now. */
export interface GcResult {
  blocks: number
  bytes: number
  collected: number
}

/** What a name or a pin keeps. Bytes are those of blocks, each block counted once whatever its copies. */
export interface NameUsage {
  owner: PeerId
  /** For a pin: what it is called. */
  name: string
  kind: 'ref' | 'pin'
  sequence: number
  replicas: number
  root?: CID
  /** The number of roots: the present one, earlier ones that the name keeps, and records of digests. */
  roots: number
  blocks: number
  bytes: number
  /** What no other name keeps. */
  own: { blocks: number; bytes: number }
  /** The roots that could not be read whole. */
  unread: number
}

export interface UsageReport {
  names: NameUsage[]
  /** The sum over all names, each block counted once. */
  blocks: number
  bytes: number
}

/** What became of the blocks that a holder was asked to prove just now. */
export interface ProofCount {
  asked: number
  proven: number
  /** The holder says itself that it does not have them. */
  absent: number
  /** The answer is signed, and does not match the block. */
  wrong: number
  silent: number
}

/** What holders proved of a DAG. Each was asked for a random range of every block that it must hold. */
export interface ProofResult {
  root: CID
  /** The N of the DAG. */
  wanted: number
  blocks: number
  bytes: number
  /** Blocks whose bytes nobody gave, so that no proof of them could be checked. */
  unread: number
  /** The number of blocks by the holders that proved them: [none, one, …, N or more]. */
  byProofs: number[]
  holders: ({ peer: PeerId; name: string; state: Member['state'] } & ProofCount)[]
}

/** How often a member was asked to prove a range of a block since the node started, and what came of it. */
export interface AuditState {
  proven: number
  /** The member said itself that it no longer has the block. */
  absent: number
  wrong: number
  /** Audits without an answer. They are no evidence of anything. */
  silent: number
  secondsAgo?: number | undefined
  /** Set when the member lied about what it holds. Its copies are then not counted. */
  fault?: { kind: FaultKind; cid: CID; by: PeerId } | undefined
}

export interface PeerInfo extends Omit<Member, 'signature'> {
  /** The round trip of control messages, ms. Absent before the first one. */
  rttMs?: number | undefined
  connected: boolean
  self: boolean
  /** How long ago the member was last there, ms. Absent while it is there, and until this node has met it. */
  goneMs?: number | undefined
  /** What audits showed of the member. Absent before the first one. */
  audit?: AuditState | undefined
  /**
   * In a public network: how much of what the member offers counts, bytes, in which address range it is, and
   * whether it is of the older half. Absent while it has no seat.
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
  /** No block is short any more. Tells the forecast that somebody was given, and how long it took. */
  | ({ type: 'safe' } & Forecast)
  | { type: 'block-lost'; cid: CID; reason: string; atMs: number }
  /** A member lied about what it holds. Its copies are no longer counted. */
  | { type: 'fault'; peer: PeerId; name: string; kind: FaultKind; cid: CID; by: PeerId; atMs: number }
  | { type: 'pin'; root: CID; removed: boolean; atMs: number }
  /** The acknowledged state of a ref has changed, as far as the node knows. */
  | { type: 'ref'; owner: PeerId; name: string; sequence: number; root?: CID; forks: number; atMs: number }
  | { type: 'log'; level: 'info' | 'warn' | 'error'; text: string; atMs: number }

/** A read replica of a ref on a node. */
export interface Mirror {
  owner: PeerId
  name: string
  /** The latest root of which every block is there. Absent until there is one. */
  whole?: {
    sequence: number
    epoch: number
    root: CID
    blocks: number
    bytes: number
    /** The records of its files' digests, and of the roots before it, the latest first. */
    digests: CID[]
  }
  /** The state of the ref itself, as far as the node knows. Without a root, the ref was removed. */
  primary?: { sequence: number; epoch: number; root?: CID }
  lag: {
    /** How far behind the mirror may be at most. */
    wantedMs: number
    /** How long ago the first update was seen that is not there yet. 0 when there is none. */
    ms: number
    /** The number of updates after the whole root. Absent while there is no whole root. */
    updates?: number
    /** How long ago a majority of the ref's voters last told of it. Absent when none has since the start. */
    heardMs?: number
  }
  phase: MirrorPhase
  /**
   * Set when it mirrors only while the ref is read much: how long it does after a read, and how much is left.
   */
  lease?: { ms: number; leftMs: number }
  /** Why the mirror rests. */
  reason?: string
  /** How much is there of the root that is being fetched. */
  fetching?: { sequence: number; blocks: number; bytes: number }
}

/** What a promoted ref was made from, and what the node knew of later updates. */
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
    /** How long ago a majority of the old voters told of the old ref. Later updates are not known. */
    heardMs?: number
    /** The later updates whose roots are known. */
    beyond: { sequence: number; root?: CID }[]
    /** Updates that were begun, and are not known to be acknowledged. */
    begun: number
  }
}
