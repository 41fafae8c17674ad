/** Events, actions and state of the state machine in `core.ts`. */

import type { CompareAction, Listed } from './anti-entropy/messages.ts'
import type { Reconciler } from './anti-entropy/state.ts'
import type { AuditEvent, Auditing } from './audits/audits.ts'
import type { AuditAction } from './audits/messages.ts'
import type { BlockKey, PeerId } from './base/block.ts'
import type { Config } from './base/config.ts'
import type { Crypto } from './base/crypto.ts'
import type { SlotSummary } from './claims/fingerprint.ts'
import type { Gc, GcAction, GcEvent } from './gc/gc.ts'
import type { Member } from './membership/member.ts'
import type { Membership, MembershipAction } from './membership/state.ts'
import type { MembershipEvent, MembershipOptions } from './membership/swim.ts'
import type { MirrorDirectory } from './mirrors/discovery.ts'
import type { MirrorAction, MirrorEvent, Mirrors } from './mirrors/mirrors.ts'
import type { Holders } from './placement/holders.ts'
import type { RefOptions } from './refs/refs.ts'
import type { RefAction, RefEvent, Refs } from './refs/state.ts'
import type { Tally } from './safety/replica-count.ts'
import type { ScrubAction } from './safety/scrub.ts'
import type { SurveyAction, SurveyEvent, Surveys } from './safety/survey.ts'
import type { SeatAction, SeatEvent } from './seats/messages.ts'
import type { SeatRules } from './seats/rules.ts'
import type { Rounds } from './seats/state.ts'
import type { FetchAction, Fetches } from './transfer/fetch.ts'
import type { FetchOutcome } from './transfer/want-list.ts'
import type { PutRequest, SendOutcome, WriteAction, Writes } from './transfer/write.ts'
import type { Message } from './wire.ts'

export type CoreEvent =
  | GcEvent
  | Exclude<MembershipEvent, { type: 'message' }>
  | AuditEvent
  | { type: 'message'; from: PeerId; message: Message }
  /** A caller wants blocks kept. */
  | ({ type: 'put' } & PutRequest)
  /** The caller of a put gave up waiting. */
  | { type: 'cancel-put'; put: number }
  /** A member, or our own store, answered for some blocks of a `send-blocks`. */
  | {
      type: 'answered'
      transfer: number
      items: readonly { key: BlockKey; outcome: SendOutcome; reason?: string }[]
    }
  | { type: 'send-ended'; transfer: number; reason: string }
  /** Callers want to read blocks that are not here. `ref`: this ref points to them. */
  | { type: 'want'; keys: readonly BlockKey[]; replicas: number; ref?: string }
  /** No caller waits for it any more. */
  | { type: 'unwant'; key: BlockKey }
  /** This node is serving somebody a read or a write. Need not be said for each. */
  | { type: 'served' }
  | { type: 'fetched'; transfer: number; key: BlockKey; outcome: FetchOutcome; reason?: string }
  | { type: 'fetch-ended'; transfer: number; reason: string | undefined }
  /** These blocks are durable here now, whoever sent them. */
  | { type: 'stored'; keys: readonly BlockKey[] }
  | { type: 'summaries'; summaries: readonly SlotSummary[] }
  /** The store could not be read. No page is sent, and the asker asks again. */
  | { type: 'list-failed'; token: number }
  /** The store's lists for the slots that were asked for, in their order. */
  | { type: 'listed'; token: number; lists: readonly (readonly (Listed & { replicas: number })[])[] }
  | { type: 'looked-up'; token: number; found: ReadonlyMap<BlockKey, { claims: string; held: boolean }> }
  /** A copy here was damaged and was put aside. */
  | { type: 'lost'; key: BlockKey; replicas: number }
  | SurveyEvent
  | SeatEvent
  | RefEvent
  | MirrorEvent

export type CoreAction =
  | { type: 'send'; to: PeerId; message: Message }
  /** Read our copy again, because this member got wrong bytes of us. If it is damaged, answer with `lost`. */
  | { type: 'check-copy'; key: BlockKey; from: PeerId; reason: string }
  | Exclude<
      | (MembershipAction | WriteAction | FetchAction | CompareAction | SurveyAction | GcAction)
      | (RefAction | AuditAction | ScrubAction | MirrorAction | SeatAction),
      { type: 'send' } | { type: 'mirror-look' } | { type: 'missing' } | { type: 'differing' }
    >

export interface CoreOptions extends Omit<MembershipOptions, 'config' | 'isPublic' | 'isVouched'> {
  /** 16 hexadecimal digits that no two runs share. Attempts to let copies go are numbered within it. */
  life: string
  config: Partial<Config>
  crypto: Crypto
  /** The network that refs are signed for, and what the disk kept of them. */
  refs?: RefOptions
  /** By which rules strangers get a seat. Absent in a network in which every member counts. */
  seats?: SeatRules
  /** Whether this member makes the network now. Somebody must have the first seat. */
  founds?: boolean
}

export interface Core {
  readonly self: PeerId
  readonly config: Config
  readonly membership: Membership
  readonly holders: Holders
  readonly writes: Writes
  readonly fetches: Fetches
  readonly reconciler: Reconciler
  readonly surveys: Surveys
  readonly freeing: Gc
  readonly refs: Refs
  readonly auditing: Auditing
  readonly mirrors: Mirrors
  /** This member's part in giving seats to strangers. Undefined where every member counts. */
  readonly rounds: Rounds | undefined
  /** Who mirrors which refs, and how much each is read, as others have told. */
  readonly refsTold: MirrorDirectory
  /** What we last reported of our slots, if some were short, and by which version of the holders. */
  shortTold: { tally: Tally; atMs: number; view: number } | undefined
  /** Our own member as placement last saw it. */
  placed: Member
  /** How long this node was stalled so far, ms. That time counts against no other member. */
  stalledMs: number
  /** When this run began. */
  readonly bornMs: number
  /** When the last event was applied. */
  steppedMs: number
  /** When the data is to be looked at next, in its own time, as was known at the last look. */
  dataDueMs: number
  /** The same without comparing, which is what most events are about. */
  restDueMs: number
  /** The version of the holders when all of the data was last looked at. */
  passVersion: number
  /** The incarnation of each living member. Another one means that it may have restarted. */
  readonly lives: Map<PeerId, number>
  /** How many questions each member has asked in the present second. */
  readonly asked: Map<PeerId, number>
  askedSecond: number
}

/** What a part of the core answers an event with. `core.ts` carries out what concerns other parts. */
export type Effect = CoreAction | CompareAction | MirrorAction
