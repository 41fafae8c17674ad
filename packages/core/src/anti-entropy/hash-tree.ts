/**
 * Per-peer hash tree over shared slots: root, 256 groups, 16 parts per group. Group hashes are cached between
 * rounds and recomputed only after a change, so an idle round costs almost nothing. A slot is shared if both
 * members are acting holders of it.
 */

import { type PeerId, SLOTS } from '../base/block.ts'
import { concat, toHex, toUtf8 } from '../base/bytes.ts'
import type { Crypto } from '../base/crypto.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { FINGERPRINT_BYTES, type SlotSummary } from '../claims/fingerprint.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import {
  GROUP_DIGEST_BYTES,
  GROUP_SLOTS,
  GROUPS,
  groupOf,
  PART_SLOTS,
  PARTS,
  PARTS_BYTES,
  type Span
} from './messages.ts'
import { type LocalSummaries, PARTITION_BYTES, type Peer, packedGroup, type Reconciler } from './state.ts'

/** The partitions in a group that are shared with a peer, in slot order. */
export function sharedIn(
  local: LocalSummaries,
  holders: Holders,
  { self, peer, group }: { self: PeerId; peer: PeerId; group: number }
): SlotSummary[] {
  const groupSummaries = local.byGroup[group] as SlotSummary[]
  local.partitionsRead += groupSummaries.length
  return groupSummaries.filter(({ slot, replicas }) => {
    const acting = actingHolders(holders, slot, replicas)
    return acting.includes(self) && acting.includes(peer)
  })
}

/** The hash of each group, and the hash over all groups. */
export function digestsWith(
  state: DigestState,
  holders: Holders,
  peer: Peer
): { digests: Uint8Array; root: string } {
  if (!peer.digested) for (const one of state.peers.values()) invalidateDigests(state, one)
  for (const group of peer.outdated) rehashGroup(state, holders, group)
  const { digests } = peer
  peer.root ??= rootOf(digests, state.sha256)
  return { digests, root: peer.root }
}

type DigestState = Pick<Reconciler, 'self' | 'sha256' | 'peers' | 'partitionsRead' | 'byGroup' | 'packed'>

function invalidateDigests({ byGroup }: DigestState, peer: Peer): void {
  if (peer.digested) return
  peer.digested = true
  for (const [group, { length }] of byGroup.entries()) if (length > 0) peer.outdated.add(group)
}

/** Recomputes a group's hash for all peers that need it, reading each partition once. */
function rehashGroup(state: DigestState, holders: Holders, group: number): void {
  const bytes = packedGroup(state, group)
  state.partitionsRead += bytes.length / PARTITION_BYTES
  const shared = new Map<PeerId, number[]>()
  for (const peer of state.peers.values()) if (peer.outdated.delete(group)) shared.set(peer.id, [])
  for (let at = 0; at < bytes.length; at += PARTITION_BYTES) {
    const acting = actingHolders(holders, slotAt(bytes, at), bytes[at + 2] as number)
    if (acting.includes(state.self)) for (const id of acting) shared.get(id)?.push(at)
  }
  for (const [id, offsets] of shared) {
    const peer = state.peers.get(id) as Peer
    if (setDigest(peer.digests, group, digestOf(bytes, offsets, state.sha256))) peer.root = undefined
  }
}

function slotAt(bytes: Uint8Array, at: number): number {
  return ((bytes[at] as number) << 8) | (bytes[at + 1] as number)
}

/** Returns whether the digest changed. */
function setDigest(digests: Uint8Array, group: number, digest: Uint8Array): boolean {
  const from = group * GROUP_DIGEST_BYTES
  let isOther = false
  for (let i = 0; i < GROUP_DIGEST_BYTES; i++) {
    isOther ||= digests[from + i] !== digest[i]
    digests[from + i] = digest[i] as number
  }
  return isOther
}

const ROOT_CONTEXT = toUtf8('cairn-compare/1')

export function rootOf(digests: Uint8Array, sha256: Crypto['sha256']): string {
  return toHex(sha256(concat([ROOT_CONTEXT, digests])).subarray(0, FINGERPRINT_BYTES))
}

/** The hashes of a group's parts. */
export function partDigests(
  local: LocalSummaries,
  holders: Holders,
  { sha256, self, peer, group }: { self: PeerId; peer: PeerId; group: number; sha256: Crypto['sha256'] }
): Uint8Array {
  const bytes = packedGroup(local, group)
  local.partitionsRead += bytes.length / PARTITION_BYTES
  const parts: number[][] = Array.from({ length: PARTS }, () => [])
  for (let at = 0; at < bytes.length; at += PARTITION_BYTES) {
    const slot = slotAt(bytes, at)
    const acting = actingHolders(holders, slot, bytes[at + 2] as number)
    if (acting.includes(self) && acting.includes(peer)) parts[Math.floor(slot / PART_SLOTS) % PARTS]?.push(at)
  }
  const digests = new Uint8Array(PARTS_BYTES)
  for (const [i, part] of parts.entries()) digests.set(digestOf(bytes, part, sha256), i * GROUP_DIGEST_BYTES)
  return digests
}

/** The slot spans of a group's differing parts, starting at `fromSlot`. */
export function differingParts(
  group: number,
  { mine, theirs }: { mine: Uint8Array; theirs: Uint8Array },
  fromSlot: number
): Span[] {
  const spans: Span[] = []
  for (let part = 0; part < PARTS; part++) {
    const first = group * GROUP_SLOTS + part * PART_SLOTS
    const to = first + PART_SLOTS - 1
    if (isSameGroup(mine, theirs, part) || to < fromSlot) continue
    const last = spans.at(-1)
    if (last !== undefined && last.to + 1 === first) last.to = to
    else spans.push({ from: Math.max(first, fromSlot), to })
  }
  return spans
}

/**
 * 32 bits of a fingerprint. Each round uses different bits, so a collision in one round is resolved in the
 * next.
 */
export function shortFingerprint(fingerprint: string, round: number): number {
  const at = 2 * (round % (FINGERPRINT_BYTES - 3))
  return Number.parseInt(fingerprint.slice(at, at + 8), 16)
}

const EMPTY_GROUP = new Uint8Array(GROUP_DIGEST_BYTES)

/** The hash of the packed partitions at these ascending offsets. */
function digestOf(packed: Uint8Array, offsets: readonly number[], sha256: Crypto['sha256']): Uint8Array {
  const [first] = offsets
  if (first === undefined) return EMPTY_GROUP
  const length = offsets.length * PARTITION_BYTES
  const isContiguous = offsets.at(-1) === first + length - PARTITION_BYTES
  const bytes = isContiguous ? packed.subarray(first, first + length) : new Uint8Array(length)
  if (!isContiguous) {
    let to = 0
    for (const at of offsets) for (let i = 0; i < PARTITION_BYTES; i++) bytes[to++] = packed[at + i] as number
  }
  return sha256(bytes).subarray(0, GROUP_DIGEST_BYTES)
}

/**
 * The next spans to examine, from `cursor` and wrapping around: as many differing groups as fit one message.
 * `round` is true if they cover all differing groups. A full message always starts at the cursor, because the
 * peer treats the groups between the listed ones as equal.
 */
export function differingSpans(mine: Uint8Array, theirs: Uint8Array, cursor: number) {
  const spans: Span[] = []
  const first = groupOf(cursor)
  for (let i = 0; i < GROUPS; i++) {
    const group = (first + i) % GROUPS
    if (i > 0 && isSameGroup(mine, theirs, group)) continue
    if (spans.length === LIMITS.groupsPerRound) return { spans, round: false }
    const from = group === first ? cursor : group * GROUP_SLOTS
    spans.push({ from, to: group * GROUP_SLOTS + GROUP_SLOTS - 1 })
  }
  return { spans: isSameGroup(mine, theirs, first) ? spans.slice(1) : spans, round: true }
}

export function isSameGroup(mine: Uint8Array, theirs: Uint8Array, group: number): boolean {
  for (let i = group * GROUP_DIGEST_BYTES; i < (group + 1) * GROUP_DIGEST_BYTES; i++) {
    if (mine[i] !== theirs[i]) return false
  }
  return true
}

/** Whether spans are well formed: each within one group, ascending and disjoint. */
export function areValidSpans(spans: readonly Span[]): boolean {
  const ends = new Map<number, number>()
  for (const { from, to } of spans) {
    const group = groupOf(from)
    if (from > to || group !== groupOf(to) || from <= (ends.get(group) ?? -1)) return false
    ends.set(group, to)
  }
  return true
}

/**
 * The shared summaries in the spans, as far as they fit one message. Spans are cut at a slot boundary, so a
 * slot that is inside the returned spans and not listed is empty.
 */
export function summariesIn(
  local: LocalSummaries,
  holders: Holders,
  { self, peer, spans }: { self: PeerId; peer: PeerId; spans: readonly Span[] }
): { spans: Span[]; summaries: SlotSummary[]; all: boolean } {
  const shared = new Map<number, SlotSummary[]>()
  for (const { from } of spans) {
    const group = groupOf(from)
    if (!shared.has(group)) shared.set(group, sharedIn(local, holders, { self, peer, group }))
  }
  return fitting(spans, LIMITS.shortFingerprintsPerMessage, ({ from, to }) => {
    const inGroup = shared.get(groupOf(from)) ?? []
    return inGroup.filter(({ slot }) => slot >= from && slot <= to)
  })
}

/** The items in the spans, in slot order, as far as they fit. */
export function fitting<T extends { slot: number }>(
  spans: readonly Span[],
  most: number,
  inSpan: (span: Span) => T[]
): { spans: Span[]; summaries: T[]; all: boolean } {
  const listed: Span[] = []
  const summaries: T[] = []
  for (const span of spans) {
    const { from, to } = span
    const within = inSpan(span)
    const available = most - summaries.length
    if (within.length <= available) {
      listed.push({ from, to })
      summaries.push(...within)
      continue
    }
    const { slot: cutAt } = within[available] as T
    if (cutAt > from) {
      listed.push({ from, to: cutAt - 1 })
      summaries.push(...within.filter(({ slot }) => slot < cutAt))
    }
    return { spans: listed, summaries, all: false }
  }
  return { spans: listed, summaries, all: true }
}

/** The slot after these spans, where the next round begins. */
export function cursorAfter(spans: readonly Span[], cursor: number): number {
  const last = spans.at(-1)
  return last === undefined ? cursor : (last.to + 1) % SLOTS
}
