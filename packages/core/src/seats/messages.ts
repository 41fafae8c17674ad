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

/** Members in one message, which then stays under 64 KiB. For more, several are sent. */
export const VOUCHERS_PER_MESSAGE = 512
/** The longest is that of an IPv6 range. */
const RANGE_BYTES_MAX = 24

/** Owners of which one member may say that their lease is over: one message. The others follow in time. */
export const LAPSED_MAX = 1_000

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

/**
 * The longest age on the wire, ms. Members go on counting from it, and then must still be able to encode it.
 */
export const AGE_MAX_MS = 2 ** 48

const age: Codec<number> = {
  write: (out, value) => varint.write(out, Math.min(value, AGE_MAX_MS)),
  read(from) {
    const value = varint.read(from)
    if (value <= AGE_MAX_MS) return value
    throw new CairnError('BAD_MESSAGE', 'malformed message: no age is so high')
  }
}

const voucher = struct({
  id: peerIdCodec,
  /** How long the witness, or those that it learned from, have known the member, ms. */
  knownMs: age,
  /** Where it reached the member anew in this round. Undefined if it could not, or found a fault. */
  range: optional(range)
})
/** What a witness says of a member on whose panel it is. */
export type Voucher = Readonly<Decoded<typeof voucher>>

export const vouchersCodec = list(voucher, VOUCHERS_PER_MESSAGE)

/** Bytes of the reports in one message: enough for one with as many vouchers as it may have. */
export const REPORTS_BYTES = 60_000
/** None is shorter than 60 bytes. */
const REPORTS_MAX = 1_000

const said = {
  by: peerIdCodec,
  /** The witness's incarnation when it said this, and the number of the report in this run of it. */
  life: incarnationCodec,
  number: varint,
  /** Vouchers. Each report comes from several sides, and only one of them reads what is in it. */
  vouchers: bytes(REPORTS_BYTES)
}
export const unsignedReportCodec = struct(said)
/** What a witness found, signed, so that others can pass it on. */
const reportCodec = struct({ ...said, signature: signatureCodec })
export type Report = Readonly<Decoded<typeof reportCodec>>
/** Of a report without its vouchers: an upper limit. */
export const REPORT_BYTES = 160

const absence = struct({
  id: peerIdCodec,
  /** How long the owner of claims took part, and for how long it has been offline since, ms. */
  tookPartMs: age,
  awayMs: age
})
/** An owner of claims that is not there. */
export type Absence = Readonly<Decoded<typeof absence>>

export const SEAT_MESSAGES = {
  /** "I looked at these members in this round." With none it is a greeting to those who will look at us. */
  vouchers: tagged(140, { vouchers: vouchersCodec }),
  /** "I am new, or have been offline. Who was vouched for?" */
  'ask-seats': tagged(141, {}),
  seats: tagged(142, { seats: vouchersCodec, last: bool }),
  /** "The leases of these owners are over." */
  lapsed: tagged(143, { owners: list(peerIdCodec, LAPSED_MAX) }),
  /** In a large network: what witnesses say, passed on by others. */
  reports: tagged(145, { reports: list(reportCodec, REPORTS_MAX) }),
  /** Told before `seats`: who is offline, as the asked member has counted. */
  absences: tagged(144, { absences: list(absence, VOUCHERS_PER_MESSAGE) })
}
export type SeatMessage = Tagged<typeof SEAT_MESSAGES>

export type SeatAction =
  | { type: 'send'; to: PeerId; message: SeatMessage }
  /** Dial a member anew at the addresses that it states. Answered with `reached`. */
  | { type: 'reach'; peer: PeerId; addresses: readonly string[] }
  | { type: 'log'; text: string }
  /**
   * Say who claims blocks in these slots, and which are claimed by nobody but these owners. Answer with
   * `owned`, whatever came of it.
   */
  | { type: 'list-owned'; token: number; fromSlot: number; slots: number; by: PeerId[]; limit: number }
  /** Delete these copies if their claims are the same. Answer with `gone` for all of them. */
  | { type: 'drop-lapsed'; copies: OwnedCopy[] }

/** A block here, and who claims it. */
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
  /** All that claim something in these slots. */
  owners: readonly PeerId[]
  copies: readonly OwnedCopy[]
}

export type SeatEvent =
  | OwnedEvent
  /** `address`: where the member was reached. Undefined if it could not be. */
  | { type: 'reached'; peer: PeerId; address: string | undefined }
