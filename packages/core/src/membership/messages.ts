/** Membership messages. Wire tags 1 to 19. */

import type { PeerId } from '../base/block.ts'
import {
  bool,
  type Codec,
  encode,
  list,
  optional,
  struct,
  text,
  u8,
  u32,
  union,
  varint
} from '../base/codec.ts'
import { GOSSIP_LIMITS, MEMBER_LIMITS } from '../base/limits.ts'
import { peerIdCodec, type SettledMember, settledCodec, signatureCodec } from './member.ts'
import { type Rumour, rumoursCodec } from './rumour.ts'
import { type Digest, PARTS } from './table.ts'

export interface TableEntry {
  member: SettledMember
  /** Seconds since the member died or left, so that all members forget it at about the same time. */
  agoS: number
  signature: Uint8Array | undefined
}

export interface SummaryItem {
  tag: number
  version: number
}

/** The tags and versions of the members in one part of the table. */
export interface PartSummary {
  part: number
  items: SummaryItem[]
}

/** A requested entry: its part of the table and its tag in the summary. */
export interface Want {
  part: number
  tag: number
}

export type Gossip =
  /** Direct probe. */
  | { type: 'ping'; seq: number; digest: Digest; rumours: Rumour[] }
  | { type: 'ack'; seq: number; digest: Digest; rumours: Rumour[] }
  /** Requests an indirect probe of `target`. */
  | { type: 'probe'; seq: number; target: PeerId; rumours: Rumour[] }
  /** The result of an indirect probe. `reached: false` is Lifeguard's nack. */
  | { type: 'probed'; seq: number; reached: boolean }
  | { type: 'news'; rumours: Rumour[] }
  /** Opens a table sync with the digests of 2^bits parts of the sender's table. */
  | { type: 'digests'; bits: number; digests: number[] }
  /** The sender's members in the differing parts. `more`: further parts differ. */
  | { type: 'summary'; bits: number; parts: PartSummary[]; more: boolean }
  /** Entries that differ at the receiver, and entries wanted in return. `more`: sync again for the rest. */
  | { type: 'entries'; bits: number; entries: TableEntry[]; wants: Want[]; more: boolean }
  /** Asks the receiver to pass a reverse-dial request on to `peer`. */
  | { type: 'call'; peer: PeerId }
  /** The request as it is passed on: `peer` cannot dial the receiver, which should dial `peer` instead. */
  | { type: 'called'; peer: PeerId }
  /** Requests a dial-back to the sender's advertised addresses. The reply is `observed` or `dialled`. */
  | { type: 'dial-me' }
  | { type: 'dialled'; reached: boolean }
  /** `host` is where the receiver's connection comes from. */
  | { type: 'observed'; reached: boolean; host: string }

export const entryCodec: Codec<TableEntry> = struct({
  member: settledCodec,
  agoS: varint,
  signature: optional(signatureCodec)
})

const digest: Codec<Digest> = struct({ a: u32, b: u32 })
const item: Codec<SummaryItem> = struct({ tag: u32, version: u32 })
const part: Codec<PartSummary> = struct({ part: u8, items: list(item, GOSSIP_LIMITS.summaryItems) })
const want: Codec<Want> = struct({ part: u8, tag: u32 })

/** Maximum entries per page: each takes at least 8 bytes. */
const ENTRIES = Math.ceil(GOSSIP_LIMITS.pageBytes / 8)

export const GOSSIP_CASES = {
  ping: struct({ seq: u32, digest, rumours: rumoursCodec }),
  ack: struct({ seq: u32, digest, rumours: rumoursCodec }),
  probe: struct({ seq: u32, target: peerIdCodec, rumours: rumoursCodec }),
  probed: struct({ seq: u32, reached: bool }),
  news: struct({ rumours: rumoursCodec }),
  digests: struct({ bits: u8, digests: list(u32, 2 * PARTS) }),
  summary: struct({ bits: u8, parts: list(part, PARTS), more: bool }),
  entries: struct({
    bits: u8,
    entries: list(entryCodec, ENTRIES),
    wants: list(want, GOSSIP_LIMITS.wants),
    more: bool
  }),
  call: struct({ peer: peerIdCodec }),
  called: struct({ peer: peerIdCodec }),
  'dial-me': struct({}),
  dialled: struct({ reached: bool }),
  observed: struct({ reached: bool, host: text(MEMBER_LIMITS.addressChars) })
}

/** Wire tags. Never reuse one. */
export const GOSSIP_TAGS = {
  ping: 1,
  ack: 2,
  probe: 3,
  probed: 4,
  news: 5,
  digests: 6,
  summary: 7,
  entries: 8,
  call: 9,
  called: 10,
  'dial-me': 11,
  dialled: 12,
  observed: 13
} as const

export const gossipCodec: Codec<Gossip> = union(GOSSIP_CASES, GOSSIP_TAGS)

export function entryBytes(entry: TableEntry): number {
  return encode(entryCodec, entry).length
}
