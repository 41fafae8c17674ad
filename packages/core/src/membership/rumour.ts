/**
 * Rumour queue for SWIM's infection-style dissemination (§4.1). Rumours are piggybacked on other messages,
 * least-sent first, and each is retransmitted O(log n) times.
 */

import type { PeerId } from '../base/block.ts'
import { type Codec, encode, list, struct, union } from '../base/codec.ts'
import { GOSSIP_LIMITS } from '../base/limits.ts'
import {
  incarnationCodec,
  type OnlineMember,
  peerIdCodec,
  signatureCodec,
  signedMemberCodec
} from './member.ts'

export type Rumour =
  | { type: 'metadata'; member: OnlineMember }
  | { type: 'suspect'; id: PeerId; incarnation: number; accuser: PeerId }
  | { type: 'dead'; id: PeerId; incarnation: number }
  | { type: 'left'; id: PeerId; incarnation: number; signature: Uint8Array }

export const rumourCodec: Codec<Rumour> = union(
  {
    metadata: struct({ member: signedMemberCodec }),
    suspect: struct({ id: peerIdCodec, incarnation: incarnationCodec, accuser: peerIdCodec }),
    dead: struct({ id: peerIdCodec, incarnation: incarnationCodec }),
    left: struct({ id: peerIdCodec, incarnation: incarnationCodec, signature: signatureCodec })
  },
  { metadata: 1, suspect: 2, dead: 3, left: 4 }
)

/** The count limit follows from the byte limit: a rumour takes over 3 bytes, and `piggyback` may add two. */
export const rumoursCodec: Codec<Rumour[]> = list(rumourCodec, Math.floor(GOSSIP_LIMITS.rumourBytes / 3) + 2)

export function subjectOf(rumour: Rumour): PeerId {
  return rumour.type === 'metadata' ? rumour.member.id : rumour.id
}

interface Item {
  rumour: Rumour
  bytes: number
}

/** Rumours by transmission count, oldest first within each count. */
export interface Rumours {
  levels: Map<string, Item>[]
  size: number
}

export function createRumours(): Rumours {
  return { levels: [], size: 0 }
}

/** The replacement key: one rumour per member, plus one suspicion per accuser. */
function keyOf(rumour: Rumour): string {
  return rumour.type === 'suspect' ? `${rumour.id} ${rumour.accuser}` : subjectOf(rumour)
}

/** Queues a rumour, replacing an earlier one with the same key. */
export function enqueueRumour(rumours: Rumours, rumour: Rumour): void {
  drop(rumours, keyOf(rumour))
  const first = rumours.levels[0] ?? new Map<string, Item>()
  rumours.levels[0] = first
  first.set(keyOf(rumour), { rumour, bytes: encode(rumourCodec, rumour).length })
  rumours.size++
  if (rumours.size > GOSSIP_LIMITS.rumours) dropMostSent(rumours)
}

/** Drops all queued rumours about a member. */
export function dropRumoursOf(rumours: Rumours, id: PeerId, accusers: readonly PeerId[]): void {
  drop(rumours, id)
  for (const accuser of accusers) drop(rumours, `${id} ${accuser}`)
}

function drop(rumours: Rumours, key: string): void {
  for (const level of rumours.levels) if (level?.delete(key)) rumours.size--
}

function dropMostSent(rumours: Rumours): void {
  for (let i = rumours.levels.length - 1; i >= 0; i--) {
    for (const key of rumours.levels[i]?.keys() ?? []) {
      drop(rumours, key)
      return
    }
  }
}

/**
 * Transmissions of a rumour in dedicated messages. By then all but one member in four hundred have it, and it
 * continues by piggybacking only.
 */
const FRESH_TRANSMISSIONS = 6

/** Whether any rumour has been sent only a few times. */
export function hasFresh({ levels }: Rumours): boolean {
  for (let i = 0; i < FRESH_TRANSMISSIONS; i++) if ((levels[i]?.size ?? 0) > 0) return true
  return false
}

export function retransmitLimit(members: number, factor: number): number {
  return Math.ceil(factor * Math.log2(members + 1))
}

/**
 * The rumours for one message: at most `bytes`, metadata first, each sent at most `transmissionsMax` overall.
 */
export function takeRumours(rumours: Rumours, bytes: number, transmissionsMax: number): Rumour[] {
  const taken: Rumour[] = []
  const sent: Sent[] = []
  let bytesLeft = bytes
  for (let i = 0; i < rumours.levels.length && bytesLeft > 0; i++) {
    for (const [key, item] of rumours.levels[i] ?? []) {
      // Strictly in order, or short rumours would starve a long one. The first is always taken.
      if (item.bytes > bytesLeft && taken.length > 0) return finish(rumours, taken, sent, transmissionsMax)
      bytesLeft -= item.bytes
      taken.push(item.rumour)
      sent.push({ key, item, level: i })
    }
  }
  return finish(rumours, taken, sent, transmissionsMax)
}

interface Sent {
  key: string
  item: Item
  level: number
}

function finish(
  rumours: Rumours,
  taken: Rumour[],
  sent: readonly Sent[],
  transmissionsMax: number
): Rumour[] {
  for (const { key, item, level } of sent) countTransmission(rumours, key, item, level + 1, transmissionsMax)
  // Metadata first: a member ignores accusations against an incarnation that it does not know.
  return taken.sort((a, b) => Number(a.type !== 'metadata') - Number(b.type !== 'metadata'))
}

function countTransmission(
  rumours: Rumours,
  key: string,
  item: Item,
  level: number,
  transmissionsMax: number
): void {
  rumours.levels[level - 1]?.delete(key)
  if (level >= transmissionsMax) {
    rumours.size--
    return
  }
  const next = rumours.levels[level] ?? new Map<string, Item>()
  rumours.levels[level] = next
  next.set(key, item)
}
