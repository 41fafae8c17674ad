/** Membership messages. Wire tags 1 to 19. */

import type { PeerId } from '../base/block.ts'
import { bool, type Codec, encode, list, optional, struct, u8, u32, union, varint } from '../base/codec.ts'
import { GOSSIP_LIMITS } from '../base/limits.ts'
import { peerIdCodec, type SettledMember, settledCodec, signatureCodec } from './member.ts'
import { type Rumour, rumoursCodec } from './rumour.ts'
import { type Digest, PARTS } from './table.ts'

/** One entry of a member's table. */
export interface TableEntry {
  member: SettledMember
  /** Seconds since a member that is gone got into this state, so that all forget it at about one time. */
  agoS: number
  signature: Uint8Array | undefined
}

export interface SummaryItem {
  tag: number
  version: number
}

/** Members of one part, without their facts. */
export interface PartSummary {
  part: number
  items: SummaryItem[]
}

/** An entry that is asked for: its part of the table, and its tag in the summary. */
export interface Want {
  part: number
  tag: number
}

export type Gossip =
  /** Are you there, and do you hear me? */
  | { type: 'ping'; seq: number; digest: Digest; rumours: Rumour[] }
  | { type: 'ack'; seq: number; digest: Digest; rumours: Rumour[] }
  /** Ping `target` for me. */
  | { type: 'probe'; seq: number; target: PeerId; rumours: Rumour[] }
  /** "It answered", or "it did not, but I am here to say so" (Lifeguard's nack). */
  | { type: 'probed'; seq: number; heard: boolean }
  | { type: 'news'; rumours: Rumour[] }
  /** Our tables differ: here are digests of 2^bits parts of mine. */
  | { type: 'digests'; bits: number; digests: number[] }
  /** "This is what I have in these parts." `more`: other parts differ, too. */
  | { type: 'summary'; bits: number; parts: PartSummary[]; more: boolean }
  /** "You lack these entries or have others. Send me those." `more`: ask again for the rest. */
  | { type: 'entries'; bits: number; entries: TableEntry[]; wants: Want[]; more: boolean }
  /** "I can't dial `peer`. Tell it, if you are connected to it." This and the rest: `reachability.ts`. */
  | { type: 'call'; peer: PeerId }
  /** "`peer` can't dial you: dial it." */
  | { type: 'called'; peer: PeerId }
  /** "Try to dial me anew, at my addresses, and tell me whether you could." */
  | { type: 'dial-me' }
  | { type: 'dialled'; reached: boolean }

export const entryCodec: Codec<TableEntry> = struct({
  member: settledCodec,
  agoS: varint,
  signature: optional(signatureCodec)
})

const digest: Codec<Digest> = struct({ a: u32, b: u32 })
const item: Codec<SummaryItem> = struct({ tag: u32, version: u32 })
const part: Codec<PartSummary> = struct({ part: u8, items: list(item, GOSSIP_LIMITS.summaryItems) })
const want: Codec<Want> = struct({ part: u8, tag: u32 })

/** The most entries on a page: none is shorter than 8 bytes. */
const ENTRIES = Math.ceil(GOSSIP_LIMITS.pageBytes / 8)

export const GOSSIP_CASES = {
  ping: struct({ seq: u32, digest, rumours: rumoursCodec }),
  ack: struct({ seq: u32, digest, rumours: rumoursCodec }),
  probe: struct({ seq: u32, target: peerIdCodec, rumours: rumoursCodec }),
  probed: struct({ seq: u32, heard: bool }),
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
  dialled: struct({ reached: bool })
}

/** The numbers are on the wire: never use one again. */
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
  dialled: 12
} as const

export const gossipCodec: Codec<Gossip> = union(GOSSIP_CASES, GOSSIP_TAGS)

export function entryBytes(entry: TableEntry): number {
  return encode(entryCodec, entry).length
}
