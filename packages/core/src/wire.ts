/**
 * Wire format: all peer messages as one closed union. `decodeMessage` validates a peer's bytes once, on
 * arrival; no later code checks their shape again.
 */

import { CLAIM_SYNC_MESSAGES, COMPARE_MESSAGES, type CompareMessage } from './anti-entropy/messages.ts'
import { AUDIT_MESSAGES, type AuditMessage } from './audits/messages.ts'
import { blockKeyCodec } from './base/block.ts'
import { type Codec, decode, encode, type Tagged, tagged, tagsOf, text, union } from './base/codec.ts'
import type { GcMessage } from './gc/gc.ts'
import { COLLECT_MESSAGES } from './gc/messages.ts'
import { TRIM_MESSAGES } from './gc/trim.ts'
import { GOSSIP_CASES, GOSSIP_TAGS, type Gossip } from './membership/messages.ts'
import { HEAT_MESSAGES, type HeatMessage, MIRROR_MESSAGES, type MirrorMessage } from './mirrors/discovery.ts'
import { REF_MESSAGES, type RefMessage } from './refs/messages.ts'
import { AT_RISK_MESSAGES, type AtRiskMessage } from './safety/at-risk.ts'
import { SCRUB_MESSAGES, type ScrubMessage } from './safety/scrub.ts'
import { SURVEY_MESSAGES, type SurveyMessage } from './safety/survey.ts'
import { SEAT_MESSAGES, type SeatMessage } from './seats/messages.ts'

/** The peer protocol version, which must be equal at both ends. */
export const PROTOCOL_VERSION = 3
/** Maximum size of an encoded message. */
export const MESSAGE_BYTES_MAX = 64 * 1024

/** Maximum size of the logged reason for a bad replica. A quarter as many characters always fit. */
const REASON_BYTES_MAX = 256
export const REASON_CHARS_MAX = REASON_BYTES_MAX / 4

const COPY_MESSAGES = {
  /** Reports that the receiver delivered corrupt bytes for this block and should verify its replica. */
  'bad-copy': tagged(36, { key: blockKeyCodec, reason: text(REASON_BYTES_MAX) })
}

export type CopyMessage = Tagged<typeof COPY_MESSAGES>

export type Message =
  | (Gossip | CompareMessage | SurveyMessage | AtRiskMessage | CopyMessage)
  | (GcMessage | RefMessage | AuditMessage | ScrubMessage | MirrorMessage | HeatMessage)
  | SeatMessage

const GC_MESSAGES = { ...TRIM_MESSAGES, ...CLAIM_SYNC_MESSAGES, ...COLLECT_MESSAGES }

const MESSAGES = {
  ...COMPARE_MESSAGES,
  ...SURVEY_MESSAGES,
  ...COPY_MESSAGES,
  ...GC_MESSAGES,
  ...REF_MESSAGES,
  ...AUDIT_MESSAGES,
  ...SCRUB_MESSAGES,
  ...MIRROR_MESSAGES,
  ...HEAT_MESSAGES,
  ...AT_RISK_MESSAGES,
  ...SEAT_MESSAGES
  // Tag 200 is retired.
}
const messageCodec = union(
  { ...GOSSIP_CASES, ...MESSAGES },
  { ...GOSSIP_TAGS, ...tagsOf(MESSAGES) }
) as Codec<unknown> as Codec<Message>

export function encodeMessage(message: Message): Uint8Array {
  return encode(messageCodec, message)
}

/** @throws CairnError BAD_MESSAGE when it is not exactly one message. */
export function decodeMessage(from: Uint8Array): Message {
  return decode(messageCodec, from)
}

/** Builds a type guard for the messages of one module. */
const among =
  <M extends Message>(cases: object) =>
  (message: Message): message is M =>
    Object.hasOwn(cases, message.type)

export const isGossip = among<Gossip>(GOSSIP_CASES)
export const isCompare = among<CompareMessage>(COMPARE_MESSAGES)
export const isGc = among<GcMessage>(GC_MESSAGES)
export const isRef = among<RefMessage>(REF_MESSAGES)
export const isScrub = among<ScrubMessage>(SCRUB_MESSAGES)
export const isAudit = among<AuditMessage>(AUDIT_MESSAGES)
export const isMirror = among<MirrorMessage>(MIRROR_MESSAGES)
export const isHeat = among<HeatMessage>(HEAT_MESSAGES)
export const isSeat = among<SeatMessage>(SEAT_MESSAGES)
