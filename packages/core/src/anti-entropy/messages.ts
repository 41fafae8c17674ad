/** Anti-entropy messages and actions. Wire tags 20 to 29, 52, and 60 to 62. */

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
import { type KeyRange, RANGE_BYTES, SLOT_RANGES } from '../claims/range-sums.ts'
import { replicasCodec } from '../placement/partition.ts'

/** Slots are compared in groups of 256: with 256 groups, two steps lead to any slot. */
export const GROUPS = 256
export const GROUP_SLOTS = SLOTS / GROUPS
/** Bytes of a group's hash in a message. A collision hides a difference until the group changes again. */
export const GROUP_DIGEST_BYTES = 8

/** Each group has 16 parts of 16 slots. Most differences are in a few of them. */
export const PARTS = 16
export const PART_SLOTS = GROUP_SLOTS / PARTS
export const PARTS_BYTES = PARTS * GROUP_DIGEST_BYTES

/** Size of a key digest, which represents a key and its claims in a list request. */
export const KEY_DIGEST_BYTES = 8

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

const slotRequest = struct({
  slot: u16,
  replicas: replicasCodec,
  after: optional(blockKeyCodec),
  /** Digests of the requester's keys, which the reply omits. See `keyDigest`. */
  have: optional(bytes(LIMITS.pageKeys * KEY_DIGEST_BYTES))
})
export type SlotRequest = Decoded<typeof slotRequest>

const rangeRequest = struct({ slot: u16, replicas: replicasCodec, sums: hex(SLOT_RANGES * RANGE_BYTES) })
export type RangeRequest = Decoded<typeof rangeRequest>

const page = struct({
  slot: u16,
  replicas: replicasCodec,
  after: optional(blockKeyCodec),
  /** The slot's fingerprint when the store began to read the page. */
  fingerprint: hex(FINGERPRINT_BYTES),
  entries: list(struct({ key: blockKeyCodec, size: varint, claims: hex(8) }), LIMITS.pageKeys),
  next: optional(blockKeyCodec)
})
export type Page = Decoded<typeof page>

/** 32 bits of a slot's fingerprint, selected by `shortFingerprint`. */
const shortFingerprint = struct({ slot: u16, replicas: replicasCodec, bits: u32 })

const opening = { round: varint, root: hex(FINGERPRINT_BYTES), known: optional(hex(FINGERPRINT_BYTES)) }
const pages = { pages: list(page, LIMITS.pagesPerMessage) }

export const COMPARE_MESSAGES = {
  /**
   * Opens a round with the sender's root hash over the shared slots. `known` is the receiver's root when the
   * sender last knew all differences.
   */
  compare: tagged(20, opening),
  /** The same for fingerprints of the `sum` scheme. */
  'compare-sums': tagged(60, opening),
  /** Reply: the roots are equal. With `still`: they differ, but the sender's root is still `known`. */
  agree: tagged(21, { round: varint, still: bool }),
  /** Reply: the roots differ. Carries the sender's group hashes. */
  groups: tagged(22, { round: varint, digests: fixed(GROUPS * GROUP_DIGEST_BYTES) }),
  /** The part hashes of the differing groups, starting at slot `from`. */
  parts: tagged(28, {
    round: varint,
    from: u16,
    groups: list(struct({ group: u8, digests: fixed(PARTS_BYTES) }), LIMITS.groupsPerRound)
  }),
  /**
   * The differing spans, and short fingerprints of the sender's shared slots in them. `all`: nothing was
   * truncated.
   */
  marks: tagged(29, {
    round: varint,
    spans: list(span, LIMITS.spansPerMessage),
    fingerprints: list(shortFingerprint, LIMITS.shortFingerprintsPerMessage),
    all: bool
  }),
  /**
   * The sender's summaries of the only partitions in these spans that differ. A summary without blocks means
   * an empty partition. `answer` requests the receiver's summaries. `complete`: all differences have now been
   * reported.
   */
  slots: tagged(23, {
    round: varint,
    spans: list(span, LIMITS.spansPerMessage),
    summaries: list(summary, LIMITS.slotsPerMessage),
    answer: bool,
    complete: bool
  }),
  /** Requests the keys of these slots. `nonce` selects the key bytes used for digests. */
  list: tagged(24, { nonce: varint, slots: list(slotRequest, LIMITS.slotsListed) }),
  /** One page per slot: the keys after `after`, and a `next` cursor if more remain. */
  listing: tagged(25, pages),
  /** Requests only the keys in the ranges where the receiver's sums differ from these. */
  'list-ranges': tagged(61, { slots: list(rangeRequest, LIMITS.slotsListed) }),
  /** One page per partition, with `next` if the keys did not fit. It says nothing about the other keys. */
  'range-listing': tagged(62, pages),
  /** Offers surplus replicas, and asks whether the receiver has all of them. */
  offer: tagged(26, { summaries: list(summary, LIMITS.slotsPerMessage) }),
  /** Confirms that the sender has all offered blocks of the partitions with these fingerprints. */
  settled: tagged(27, { summaries: list(summary, LIMITS.slotsPerMessage) })
}

export type CompareMessage = Tagged<typeof COMPARE_MESSAGES>

export type MessageOf<K extends CompareMessage['type']> = Extract<CompareMessage, { type: K }>

export type CompareAction =
  | { type: 'send'; to: PeerId; message: CompareMessage }
  /** List up to `limit` stored blocks of each slot. Reply with `listed`. */
  | { type: 'list-slots'; token: number; slots: readonly SlotQuery[]; limit: number }
  /** `reconciler.scheme` has changed. Send the summaries of all slots again, in that scheme. */
  | { type: 'summarize' }
  /** Look up these keys in the store. Reply with `lookup-result`. */
  | { type: 'look-up'; token: number; keys: BlockKey[] }
  /** A claim synchronisation notice. */
  | { type: 'send'; to: PeerId; message: ClaimSyncMessage }
  /** The member's claims on these blocks differ from ours. */
  | { type: 'differing'; from: PeerId; blocks: Claimed[] }
  | { type: 'missing'; from: PeerId; slot: number; replicas: number; entries: Listed[] }

/** The blocks of a slot after a key. With `keys`, which are sorted, or `ranges`, only those among them. */
export interface SlotQuery extends Pick<SlotRequest, 'slot' | 'after'> {
  keys?: readonly BlockKey[] | undefined
  ranges?: readonly KeyRange[] | undefined
}

/** A block as another member lists it. */
export interface Listed {
  key: BlockKey
  size: number
  /** The `claimsDigest` of its claims at that member. */
  claims: string
}

/** The store's reply to `list-slots`: one list per slot. `replicas` is 0 for an unclaimed block. */
export type Lists = readonly (readonly (Listed & { replicas: number })[])[]

export function groupOf(slot: number): number {
  return Math.floor(slot / GROUP_SLOTS)
}

export const claimed = struct({ key: blockKeyCodec, claims: hex(8) })

/** A block, and the digest of its claims at a member. */
export type Claimed = Decoded<typeof claimed>

export const CLAIM_SYNC_MESSAGES = {
  /** Notice that the sender has claims on these blocks that the receiver lacks. */
  'more-claims': tagged(52, { blocks: list(claimed, LIMITS.claimedTold) })
}

export type ClaimSyncMessage = Tagged<typeof CLAIM_SYNC_MESSAGES>

/** The `more-claims` notices for these blocks. */
export function claimNotices(to: PeerId, blocks: readonly Claimed[]) {
  const notices: { type: 'send'; to: PeerId; message: ClaimSyncMessage }[] = []
  for (let i = 0; i < blocks.length; i += LIMITS.claimedTold) {
    const some = blocks.slice(i, i + LIMITS.claimedTold)
    notices.push({ type: 'send', to, message: { type: 'more-claims', blocks: some } })
  }
  return notices
}
