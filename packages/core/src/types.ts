/** Events, actions and state of the state machine in `core.ts`. */

import type { CompareAction, Listed } from './anti-entropy/messages.ts'
import type { Reconciler } from './anti-entropy/state.ts'
import type { AuditEvent, Auditing } from './audits/audits.ts'
import type { AuditAction } from './audits/messages.ts'
import type { BlockKey, PeerId } from './base/block.ts'
import type { Config } from './base/config.ts'
import type { Crypto } from './base/crypto.ts'
import type { FingerprintScheme, SlotSummary } from './claims/fingerprint.ts'
import type { Gc, GcAction, GcEvent } from './gc/gc.ts'
import type { Member } from './membership/member.ts'
import type { Membership, MembershipAction } from './membership/state.ts'
import type { MembershipEvent, MembershipOptions } from './membership/swim.ts'
import type { MirrorDirectory } from './mirrors/discovery.ts'
import type { MirrorAction, MirrorEvent, Mirrors } from './mirrors/mirrors.ts'
import type { Holders } from './placement/holders.ts'
import type { SleepingMember } from './placement/sleepers.ts'
import type { RefOptions } from './refs/refs.ts'
import type { NodeRoster } from './refs/roster.ts'
import type { RefAction, RefEvent, Refs } from './refs/state.ts'
import type { ShortBlock } from './repair.ts'
import type { Tally } from './safety/replica-count.ts'
import type { ScrubAction } from './safety/scrub.ts'
import type { RpcEvent, SurveyAction, SurveyEvent, Surveys } from './safety/survey.ts'
import type { SeatAction, SeatEvent } from './seats/messages.ts'
import type { SeatRules } from './seats/rules.ts'
import type { Rounds } from './seats/state.ts'
import type { FetchAction, Fetches } from './transfer/fetch.ts'
import type { FetchProgress } from './transfer/fetch-progress.ts'
import type { FetchOutcome } from './transfer/want-list.ts'
import type { PutRequest, SendOutcome, WriteAction, Writes } from './transfer/write.ts'
import type { Uplink } from './uplink/uplink.ts'
import type { Message } from './wire.ts'

export type CoreEvent =
  | GcEvent
  | Exclude<MembershipEvent, { type: 'message' }>
  | AuditEvent
  | { type: 'message'; from: PeerId; message: Message }
  /** A caller's request to store blocks. */
  | ({ type: 'put' } & PutRequest)
  /** The caller of a put gave up waiting. */
  | { type: 'cancel-put'; put: number }
  /** Replies of a member or the local store for some blocks of a `send-blocks`. */
  | {
      type: 'answered'
      transfer: number
      items: readonly { key: BlockKey; outcome: SendOutcome; reason?: string }[]
    }
  /** A `send-blocks` is moving, or only waits for this node's uplink. */
  | { type: 'send-progress'; transfer: number; writtenBytes: number }
  | { type: 'send-finished'; transfer: number; reason: string }
  /**
   * A request to read blocks that are not stored locally. `ref`: the ref that points to them. `forwarder`:
   * they belong to a write, and only this member is asked.
   */
  | { type: 'want'; keys: readonly BlockKey[]; replicas: number; ref?: string; forwarder?: PeerId }
  /** A block is arriving slowly. */
  | ({ type: 'fetch-progress' } & FetchProgress)
  /** Cancels the read of a block. */
  | { type: 'unwant'; key: BlockKey }
  /** This node is serving a client. Need not be sent for every request. */
  | { type: 'served' }
  | { type: 'fetched'; transfer: number; key: BlockKey; outcome: FetchOutcome; reason?: string }
  /** `fetched` with the outcome `held` for each of these blocks of a read, in one step. */
  | { type: 'delivered'; transfer: number; keys: readonly BlockKey[] }
  /** `fetched` with the outcome `held` for each of these blocks, and then `stored`, in one step. */
  | { type: 'repaired'; transfer: number; keys: readonly BlockKey[] }
  | { type: 'fetch-finished'; transfer: number; reason: string | undefined }
  /** These blocks are now durable locally, from any source. */
  | { type: 'stored'; keys: readonly BlockKey[] }
  /** `scheme`: that of the fingerprints. Default: the current `reconciler.scheme`. */
  | { type: 'summaries'; summaries: readonly SlotSummary[]; scheme?: FingerprintScheme }
  /** The store could not be read. No page is sent, and the requester retries. */
  | { type: 'list-failed'; token: number }
  /** The store's listings of the requested slots, in request order. */
  | { type: 'listed'; token: number; lists: readonly (readonly (Listed & { replicas: number })[])[] }
  | {
      type: 'lookup-result'
      token: number
      found: ReadonlyMap<BlockKey, { claims: string; held: boolean; hasLiveClaim?: boolean }>
    }
  /** A local replica was corrupt and has been quarantined. */
  | { type: 'lost'; key: BlockKey; replicas: number }
  /** An operator has declared these nodes lost for good. Nothing waits for them any more. */
  | { type: 'ref-forget-nodes'; ids: readonly PeerId[] }
  /** The peers that keep their places while they are offline (`sleep/README.md`). */
  | { type: 'may-sleep'; members: readonly SleepingMember[] }
  /** All blocks with too few copies that this member is to fetch now (`sleep/shortages.ts`). */
  | { type: 'shortages'; blocks: readonly ShortBlock[] }
  | SurveyEvent
  | RpcEvent
  | SeatEvent
  | RefEvent
  | MirrorEvent

export type CoreAction =
  | { type: 'send'; to: PeerId; message: Message }
  /** Verify our replica, because this member received wrong bytes from us. If corrupt, reply with `lost`. */
  | { type: 'check-copy'; key: BlockKey; from: PeerId; reason: string }
  | Exclude<
      | (MembershipAction | WriteAction | FetchAction | CompareAction | SurveyAction | GcAction)
      | (RefAction | AuditAction | ScrubAction | MirrorAction | SeatAction),
      { type: 'send' } | { type: 'mirror-poll' } | { type: 'missing' } | { type: 'differing' }
    >

export interface CoreOptions
  extends Omit<MembershipOptions, 'config' | 'isPublic' | 'isVouched' | 'isOnRoster'> {
  /** A unique id of this run, 16 hexadecimal digits. Trim attempts are numbered within it. */
  life: string
  config: Partial<Config>
  crypto: Crypto
  /** The network that refs are signed for, and their persisted state. */
  refs?: RefOptions
  /** Admission rules of a public network. Absent if every member counts. */
  seats?: SeatRules
  /** Whether nodes join by invite. A shared key in `refs` implies it. */
  byInvite?: boolean
  /** Whether this is a network of friends: by invite, and each person owns their data. */
  isAmongFriends?: boolean
  /** Among friends, the node whose invite this one has used. */
  inviter?: PeerId | undefined
  /** Whether this member is founding the network, and so takes the first seat. */
  founds?: boolean
  /** The send scheduler, which the transport drives. Without it, bandwidth counts as free. */
  uplink?: Uplink
}

export interface Core {
  readonly self: PeerId
  readonly config: Config
  readonly membership: Membership
  /** Undefined if anyone may join, because nodes then come and go without notice. */
  readonly roster: NodeRoster | undefined
  readonly holders: Holders
  readonly uplink: Uplink
  readonly writes: Writes
  readonly fetches: Fetches
  readonly reconciler: Reconciler
  readonly surveys: Surveys
  readonly gc: Gc
  readonly refs: Refs
  readonly auditing: Auditing
  readonly mirrors: Mirrors
  /** Seat admission. Undefined in a private network. */
  readonly rounds: Rounds | undefined
  /** Known mirrors and read rates of refs. */
  readonly mirrorDirectory: MirrorDirectory
  /** Cached replication report, if it showed under-replication, and the placement version it is for. */
  cachedTally: { tally: Tally; atMs: number; view: number } | undefined
  /** The local member's record as last applied to placement. */
  placementRecord: Member
  /** This node's total stall time, ms, which is not counted against other members. */
  stalledMs: number
  /** When this run began. */
  readonly bornMs: number
  /** When the last event was applied. */
  steppedMs: number
  /** The next deadline of the data modules, on the data clock. */
  dataDueMs: number
  /** The same without anti-entropy, which most events concern. */
  restDueMs: number
  /** The placement version at the last full pass over the data modules. */
  passVersion: number
  /** The incarnation of each live member. A change means that it may have restarted. */
  readonly incarnations: Map<PeerId, number>
  /** Requests received from each member in the current second. */
  readonly requestCounts: Map<PeerId, number>
  requestSecond: number
}

/** A module's output. `core.ts` routes the effects that are meant for other modules. */
export type Effect = CoreAction | CompareAction | MirrorAction
