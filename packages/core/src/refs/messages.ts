/** Wire messages of the ref protocol. */

import type { PeerId } from '../base/block.ts'
import {
  bool,
  bytes,
  type Codec,
  hex,
  list,
  oneOf,
  optional,
  struct,
  type Tagged,
  tagged,
  text,
  varint
} from '../base/codec.ts'
import { SHA256_BYTES, SIGNATURE_BYTES } from '../base/crypto.ts'
import { DIRECTORY_MESSAGES } from './directory-messages.ts'
import { ENTRY_BYTES_MAX, RIVALS_MAX, refEntryCodec } from './rules/entry.ts'
import { LISTING_KEY_BYTES_MAX, LISTING_KEYS_MAX } from './rules/listing-keys.ts'
import { refReceiptBytes } from './rules/receipt.ts'
import { PREDECESSORS_MAX, REF_BYTES_MAX } from './rules/record.ts'
import { counterCodec, historyCodec, signedCounterCodec } from './rules/rollback-detection.ts'

/** Refs per anti-entropy page, at 40 bytes each. */
export const REF_PAGE = 1_000
/** Ranges of ids in anti-entropy: one for each first byte. */
export const REF_RANGES = 256
const DIGEST_BYTES = 8
const id = hex(SHA256_BYTES)
const digest = hex(DIGEST_BYTES)
const items = list(struct({ id, digest }), REF_PAGE)
const known = struct({ record: bytes(REF_BYTES_MAX), receipts: list(refReceiptBytes, 64) })

const LIST_REQUEST = {
  token: varint,
  owner: optional(text(64) as Codec<string> as Codec<PeerId>),
  after: optional(id)
}

const REFUSALS = ['not-a-voter', 'stale', 'rival', 'bad-ancestry', 'unproven'] as const

export const REF_MESSAGES = {
  ...DIRECTORY_MESSAGES,
  /** Requests a vote for a record. `chain` holds its predecessors with their receipts. */
  'ref-propose': tagged(80, {
    token: varint,
    record: bytes(REF_BYTES_MAX),
    /** The votes that the record already has. */
    receipts: list(refReceiptBytes, 64),
    chain: list(known, Math.max(RIVALS_MAX, PREDECESSORS_MAX) + 1)
  }),
  'ref-vote': tagged(81, { token: varint, receipt: refReceiptBytes }),
  /** Refuses a vote, and returns the voter's entry. */
  'ref-refuse': tagged(82, { token: varint, why: oneOf(REFUSALS), entry: refEntryCodec }),
  /** Requests a node's entry for a ref. */
  'ref-query': tagged(83, { token: varint, id }),
  'ref-entry': tagged(84, { token: varint, id, entry: refEntryCodec }),
  /** A query from a node that has an entry with this digest, and the answer if the receiver has the same. */
  'ref-check': tagged(114, { token: varint, id, digest }),
  'ref-unchanged': tagged(115, { token: varint }),
  /** Pushes an entry. With a `token`, the receiver confirms once it is durable. */
  'ref-push': tagged(85, { token: optional(varint), entry: refEntryCodec }),
  'ref-push-ack': tagged(86, { token: varint }),
  /** Starts anti-entropy with a digest of the refs that both nodes store. */
  'ref-compare': tagged(87, { digest }),
  /** Answers a digest mismatch with one page of per-ref digests. */
  'ref-page': tagged(88, { after: optional(id), items, last: bool }),
  /** Answers a mismatch among many refs with a digest for each range of their ids. */
  'ref-ranges': tagged(116, { digests: list(digest, REF_RANGES) }),
  /** Lists the refs in ranges that differ. */
  'ref-range-list': tagged(117, { ranges: list(varint, REF_RANGES), items }),
  'ref-next': tagged(89, { after: id }),
  'ref-want': tagged(90, { ids: list(id, REF_PAGE) }),
  /** Rollback detection: announces the sender's history, whose last counter is signed. */
  'ref-mark': tagged(97, { history: historyCodec, signature: bytes(SIGNATURE_BYTES), isBehind: bool }),
  /** Answers the announcement of `counter` with the counter that the sender had stored before. */
  'ref-marked': tagged(98, { counter: counterCodec, previous: optional(signedCounterCodec) }),
  /** Lists the refs that the receiver stores, of one owner or of all. */
  'ref-list': tagged(93, LIST_REQUEST),
  'ref-listed': tagged(94, { token: varint, records: list(known, 512), next: optional(id) }),
  /**
   * Asks for the removals among these sorted refs. `ref-listed` answers, with the last id that it covers as
   * `next`. Only a node that has answered with `REMOVALS_OMITTED` gets it.
   */
  'ref-list-removals': tagged(118, { token: varint, ids: list(id, REF_PAGE) }),
  /**
   * Like `ref-list`, from a node that has these sorted records, with the starts of their hashes. The answer
   * has any other record of those refs, even a removal.
   */
  'ref-list-others': tagged(119, { ...LIST_REQUEST, known: items }),
  /** Like `ref-list-others`, but only for the refs that have any of these keys (`rules/listing-keys.ts`). */
  'ref-list-keys': tagged(122, {
    ...LIST_REQUEST,
    known: items,
    keys: list(text(LISTING_KEY_BYTES_MAX), LISTING_KEYS_MAX),
    /** The last id that is wanted. */
    through: optional(id)
  }),
  /** Expiry poll. The receiver stays silent if the record has not expired, or if it knows a later one. */
  'ref-expiry-poll': tagged(95, { token: varint, id, hash: id }),
  'ref-expiry-vote': tagged(96, { token: varint })
  // Tags 91, 92 and 110 to 113 are retired.
}

export type RefMessage = Tagged<typeof REF_MESSAGES>
export type PageRequest = RefMessage & {
  type: 'ref-list' | 'ref-list-others' | 'ref-list-keys' | 'ref-list-removals'
}

/** The start of a record's hash, as `ref-list-others` has it. */
export const shortHashOf = ({ hash }: { hash: string }): string => hash.slice(0, 2 * DIGEST_BYTES)

/** Added to the token of an answer that must not count towards a quorum. Its records are still valid. */
export const ABSTAINED = 2 ** 46
export const isAbstention = (token: number): boolean => hasFlag(token, ABSTAINED)

/**
 * Added to a voter's floor, as the token of a `ref-query` that asks the ref's owner for a new record. A node
 * of `OLDEST_RELEASE` answers it like any query, and that answer is ignored.
 */
export const BELOW_FLOOR = 2 ** 41
/** Added to the token of a `ref-list` that needs no pins. The answer may still have some. */
export const WITHOUT_PINS = 2 ** 40
/** Added to the token of a `ref-list` that needs no removed names. */
export const CURRENT_ONLY = 2 ** 42
/** Added to the token of a `ref-listed` whose sender has left out its removals. */
export const REMOVALS_OMITTED = 2 ** 43
/** Added to the answer to `CURRENT_ONLY`. Nodes of `OLDEST_RELEASE` send `ref-list-others` only after it. */
export const ACCEPTS_KNOWN = 2 ** 45
export const hasFlag = (token: number, flag: number): boolean => Math.floor(token / flag) % 2 === 1

/** Bytes of a page of records. The rest of the message is for its other fields. */
export const REF_LIST_BYTES_MAX = ENTRY_BYTES_MAX
