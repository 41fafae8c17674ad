/** Anti-entropy messages and actions. Wire tags 20 to 29, and 52. */

import { type BlockKey, blockKeyCodec, type PeerId, SLOTS } from '../base/block.ts'
import {
  bool,
  bytes,
  type Decoded,
  fixed,
  hex,
  list,
  optional,
  struct,
  type Tagged,
  tagged,
  u8,
  u16,
  u32,
  varint
} from '../base/codec.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { FINGERPRINT_BYTES } from '../claims/fingerprint.ts'
import { replicasCodec } from '../placement/place.ts'

/** Slots are compared in groups of 256: with 256 groups, two steps lead to any slot. */
export const GROUPS = 256
export const GROUP_SLOTS = SLOTS / GROUPS
/** Bytes of a group's hash in a message. A collision hides a difference until the group changes again. */
export const GROUP_DIGEST_BYTES = 8

/** Each group has 16 parts of 16 slots. Most differences are in a few of them. */
export const PARTS = 16
export const PART_SLOTS = GROUP_SLOTS / PARTS
export const PARTS_BYTES = PARTS * GROUP_DIGEST_BYTES

/** Bytes of the mark that stands for a key and its claims when a member asks for the keys of a slot. */
export const KEY_MARK_BYTES = 8

const summary = struct({
  slot: u16,
  replicas: replicasCodec,
  fingerprint: hex(FINGERPRINT_BYTES),
  blocks: varint,
  bytes: varint
})

/** Slots within one group, including both ends. */
const span = struct({ from: u16, to: u16 })
export type Span = Decoded<typeof span>

const asked = struct({
  slot: u16,
  replicas: replicasCodec,
  after: optional(blockKeyCodec),
  /** Marks of the keys that the asker has, which the answer leaves out. See `keyMark`. */
  have: optional(bytes(LIMITS.pageKeys * KEY_MARK_BYTES))
})
/** A slot whose keys are asked for. */
export type Asked = Decoded<typeof asked>

const page = struct({
  slot: u16,
  replicas: replicasCodec,
  after: optional(blockKeyCodec),
  /** The slot's fingerprint when the page was begun. The member had all of that then. */
  fingerprint: hex(FINGERPRINT_BYTES),
  entries: list(struct({ key: blockKeyCodec, size: varint, claims: hex(8) }), LIMITS.pageKeys),
  next: optional(blockKeyCodec)
})
export type Page = Decoded<typeof page>

/** 32 bits of a slot's fingerprint. `markOf` says which. */
const mark = struct({ slot: u16, replicas: replicasCodec, mark: u32 })

export const COMPARE_MESSAGES = {
  /**
   * "This is the hash of all that we share, as I see it. `known` is your hash of when I last knew every
   * difference between us."
   */
  compare: tagged(20, {
    round: varint,
    root: hex(FINGERPRINT_BYTES),
    known: optional(hex(FINGERPRINT_BYTES))
  }),
  /** "Mine is the same." With `still`: "Mine differs, and it is the one that you know." */
  agree: tagged(21, { round: varint, still: bool }),
  /** "Mine differs. These are the hashes of my groups." */
  groups: tagged(22, { round: varint, digests: fixed(GROUPS * GROUP_DIGEST_BYTES) }),
  /** "These groups differ. These are the hashes of their parts, beginning at a slot." */
  parts: tagged(28, {
    round: varint,
    from: u16,
    groups: list(struct({ group: u8, digests: fixed(PARTS_BYTES) }), LIMITS.groupsPerRound)
  }),
  /** "They differ in these slots, and I share this with you there." `all`: nothing had to be cut. */
  marks: tagged(29, {
    round: varint,
    spans: list(span, LIMITS.spansPerMessage),
    marks: list(mark, LIMITS.marksPerMessage),
    all: bool
  }),
  /**
   * "In these slots only this differs, and I have this there." An entry without blocks says that there is
   * nothing. `answer` asks for the same in return. `whole`: every difference has now been told.
   */
  slots: tagged(23, {
    round: varint,
    spans: list(span, LIMITS.spansPerMessage),
    summaries: list(summary, LIMITS.slotsPerMessage),
    answer: bool,
    whole: bool
  }),
  /** "Which keys do you have in these slots?" `nonce` says which bytes of a key its mark has. */
  list: tagged(24, { nonce: varint, slots: list(asked, LIMITS.slotsListed) }),
  /** A page of each slot: the keys after the one that was asked for, and where to go on if there are more. */
  listing: tagged(25, { pages: list(page, LIMITS.pagesPerMessage) }),
  /** "I have surplus replicas of these. Do you have all of them?" */
  offer: tagged(26, { summaries: list(summary, LIMITS.slotsPerMessage) }),
  /** "I have all that you offered there, by these fingerprints." */
  settled: tagged(27, { summaries: list(summary, LIMITS.slotsPerMessage) })
}

export type CompareMessage = Tagged<typeof COMPARE_MESSAGES>

export type MessageOf<K extends CompareMessage['type']> = Extract<CompareMessage, { type: K }>

export type CompareAction =
  | { type: 'send'; to: PeerId; message: CompareMessage }
  /** List what this store has of each slot, after a key, at most `limit` each; answer with `listed`. */
  | {
      type: 'list-slots'
      token: number
      slots: readonly Pick<Asked, 'slot' | 'after'>[]
      limit: number
    }
  /** See which of these the store has; answer with `looked-up`. */
  | { type: 'look-up'; token: number; keys: BlockKey[] }
  /** A claim synchronisation notice. */
  | { type: 'send'; to: PeerId; message: ClaimSyncMessage }
  /** This member has other claims on these blocks than we have. */
  | { type: 'differing'; from: PeerId; blocks: Claimed[] }
  | { type: 'missing'; from: PeerId; slot: number; replicas: number; entries: Listed[] }

/** A block as another member lists it. */
export interface Listed {
  key: BlockKey
  size: number
  /** The `claimsDigest` of its claims at that member. */
  claims: string
}

export function groupOf(slot: number): number {
  return Math.floor(slot / GROUP_SLOTS)
}

export const claimed = struct({ key: blockKeyCodec, claims: hex(8) })

/** A block, and the digest of its claims at a member. */
export type Claimed = Decoded<typeof claimed>

export const CLAIM_SYNC_MESSAGES = {
  /** "I know of claims on these blocks that you do not have." */
  'more-claims': tagged(52, { blocks: list(claimed, LIMITS.claimedTold) })
}

export type ClaimSyncMessage = Tagged<typeof CLAIM_SYNC_MESSAGES>
