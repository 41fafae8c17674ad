/** Messages, actions and events of seat admission and leases. Wire tags 140 to 145. */
import type { BlockKey, PeerId } from '../base/block.ts'
import {
  bool,
  bytes,
  type Codec,
  type Decoded,
  list,
  optional,
  struct,
  type Tagged,
  tagged,
  text,
  varint
} from '../base/codec.ts'
import { CairnError } from '../base/errors.ts'
import type { Register } from '../claims/claim.ts'
import { incarnationCodec, peerIdCodec, signatureCodec } from '../membership/member.ts'

/** Members per message, which keeps it under 64 KiB. Longer lists are paged. */
export const VOUCHERS_PER_MESSAGE = 512
/** The length of the longest IPv6 range. */
const RANGE_BYTES_MAX = 24

/** Expired leases per report, which is one message. Later reports carry the rest. */
export const EXPIRED_MAX = 1_000

const rangeText = text(RANGE_BYTES_MAX)
/** A range as `rangeOf` writes it. */
const range: Codec<string> = {
  write: rangeText.write,
  read(from) {
    const value = rangeText.read(from)
    if (/^[\d.]+\/24$|^[\da-f:]+\/48$/.test(value)) return value
    throw new CairnError('BAD_MESSAGE', 'malformed message: not an address range')
  }
}

/** Maximum age on the wire, ms. It leaves headroom, because receivers keep counting and must re-encode it. */
export const AGE_MAX_MS = 2 ** 48

const age: Codec<number> = {
  write: (out, value) => varint.write(out, Math.min(value, AGE_MAX_MS)),
  read(from) {
    const value = varint.read(from)
    if (value <= AGE_MAX_MS) return value
    throw new CairnError('BAD_MESSAGE', 'malformed message: age out of range')
  }
}

const voucher = struct({
  id: peerIdCodec,
  /** How long the witness or its sources have known the member, ms. */
  knownMs: age,
  /** The range at which the witness reached the member. Undefined if the dial or an audit failed. */
  range: optional(range)
})
/** A witness's statement about a member on whose panel it sits. */
export type Voucher = Readonly<Decoded<typeof voucher>>

export const vouchersCodec = list(voucher, VOUCHERS_PER_MESSAGE)

/** Bytes of reports per message: enough for one report of maximum size. */
export const REPORTS_BYTES = 60_000
/** Each report takes at least 60 bytes. */
const REPORTS_MAX = 1_000

const fields = {
  by: peerIdCodec,
  /** The witness's incarnation, and the report's sequence number within its run. */
  incarnation: incarnationCodec,
  number: varint,
  /** The encoded vouchers. A report arrives several times, and is decoded only once. */
  vouchers: bytes(REPORTS_BYTES)
}
export const unsignedReportCodec = struct(fields)
/** A witness's vouchers, signed so that others can forward them. */
const reportCodec = struct({ ...fields, signature: signatureCodec })
export type Report = Readonly<Decoded<typeof reportCodec>>
/** Upper bound on a report's size without its vouchers. */
export const REPORT_BYTES = 160

const absence = struct({
  id: peerIdCodec,
  /** The owner's participation time, and its time offline since then, ms. */
  tookPartMs: age,
  awayMs: age
})
/** An offline owner of claims. */
export type Absence = Readonly<Decoded<typeof absence>>

export const SEAT_MESSAGES = {
  /** The sender's vouchers for this round. An empty list introduces a member to its panel. */
  vouchers: tagged(140, { vouchers: vouchersCodec }),
  /** Requests the list of vouched members. Sent by a new or returning member. */
  'ask-seats': tagged(141, {}),
  seats: tagged(142, { seats: vouchersCodec, last: bool }),
  /** Reports the owners whose leases have expired. */
  'leases-expired': tagged(143, { owners: list(peerIdCodec, EXPIRED_MAX) }),
  /** In a large network: forwarded reports of witnesses. */
  reports: tagged(145, { reports: list(reportCodec, REPORTS_MAX) }),
  /** The offline owners as counted by the sender. Sent before `seats`. */
  absences: tagged(144, { absences: list(absence, VOUCHERS_PER_MESSAGE) })
}
export type SeatMessage = Tagged<typeof SEAT_MESSAGES>

export type SeatAction =
  | { type: 'send'; to: PeerId; message: SeatMessage }
  /** Open a new connection to a member's advertised addresses. Reply with `reached`. */
  | { type: 'reach'; peer: PeerId; addresses: readonly string[] }
  | { type: 'log'; text: string }
  /**
   * List the owners of claims in these slots, and the blocks claimed only by the owners in `by`. Always reply
   * with `owned`.
   */
  | { type: 'list-owned'; token: number; fromSlot: number; slots: number; by: PeerId[]; limit: number }
  /** Delete each replica whose claims are unchanged. Reply `gone` with all keys. */
  | { type: 'drop-expired'; copies: OwnedCopy[] }

/** A local replica and its owners. */
export interface OwnedCopy {
  key: BlockKey
  replicas: number
  claims: readonly Register[]
  /** The owners of its live claims. */
  owners: readonly PeerId[]
}

export interface OwnedEvent {
  type: 'owned'
  token: number
  /** All owners of claims in these slots. */
  owners: readonly PeerId[]
  copies: readonly OwnedCopy[]
}

export type SeatEvent =
  | OwnedEvent
  /** `address`: where the member was reached. Undefined if it could not be. */
  | { type: 'reached'; peer: PeerId; address: string | undefined }
