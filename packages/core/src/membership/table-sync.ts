/**
 * Anti-entropy for the member table (Demers et al. 1987), which repairs what gossip missed at a cost
 * proportional to the difference. Two members exchange digests of parts of the table, then summaries of the
 * differing parts, then the differing entries in pages.
 */

import type { PeerId } from '../base/block.ts'
import { GOSSIP_LIMITS as LIMITS } from '../base/limits.ts'
import { pick } from '../base/random.ts'
import {
  accuse,
  applyMetadata,
  depart,
  ensureCapacity,
  onUntrustedAccusation,
  refute,
  rumourFor,
  updateMember
} from './gossip.ts'
import { isOnline, type OnlineMember, type SettledMember, supersedes } from './member.ts'
import { entryBytes, type Gossip, type PartSummary, type TableEntry, type Want } from './messages.ts'
import { isAuthentic } from './signed-metadata.ts'
import { type Membership, onlineCount, send } from './state.ts'
import {
  type Digest,
  digestOf,
  type Known,
  membersOf,
  PART_BITS,
  partDigests,
  sizeAt,
  usefulBits,
  versionOf
} from './table.ts'

type Message<T extends Gossip['type']> = Extract<Gossip, { type: T }>

/** Starts a rate-limited sync with a member whose table digest differs. */
export function syncIfDifferent(state: Membership, peer: PeerId, theirs: Digest, nowMs: number): void {
  const ours = digestOf(state.table)
  if ((ours.a === theirs.a && ours.b === theirs.b) || nowMs < state.exchange.dueMs) return
  const waitMs = state.config.exchangeIntervalMs * Math.max(1, Math.log10(onlineCount(state)))
  // jitter
  state.exchange.dueMs = nowMs + waitMs * (0.75 + state.random() / 2)
  startSync(state, peer)
}

/** Syncs with a member at once, because only its own entry about itself is trusted. */
export const syncNow = startSync

function startSync(state: Membership, peer: PeerId): void {
  const bits = usefulBits(state.table)
  send(state, peer, { type: 'digests', bits, digests: partDigests(state.table, bits) })
}

export function onDigests(state: Membership, from: PeerId, message: Message<'digests'>): void {
  const { bits, digests } = message
  if (bits > PART_BITS || digests.length !== 2 << bits) return
  // The larger table determines the number of parts.
  if (usefulBits(state.table) > bits) {
    startSync(state, from)
    return
  }
  const ours = partDigests(state.table, bits)
  const parts: PartSummary[] = []
  let itemsLeft = LIMITS.summaryItems
  let more = false
  const first = pick(state.random, 1 << bits)
  for (let i = 0; i < 1 << bits; i++) {
    const part = (first + i) % (1 << bits)
    if (ours[2 * part] === digests[2 * part] && ours[2 * part + 1] === digests[2 * part + 1]) continue
    const items = [...membersOf(state.table, part, bits)].map((known) => ({
      tag: known.tag,
      version: versionOf(known)
    }))
    if (items.length > itemsLeft) {
      more = true
      continue
    }
    itemsLeft -= items.length
    parts.push({ part, items })
  }
  if (parts.length > 0) send(state, from, { type: 'summary', bits, parts, more })
}

export function onSummary(state: Membership, from: PeerId, message: Message<'summary'>, nowMs: number) {
  const { bits, parts, more } = message
  if (bits > PART_BITS) return
  const entries: Known[] = []
  const wants: Want[] = []
  for (const { part, items } of parts) {
    if (part >> bits !== 0) return
    const theirs = new Map(items.map(({ tag, version }) => [tag, version]))
    for (const known of membersOf(state.table, part, bits)) {
      if (theirs.get(known.tag) === versionOf(known)) theirs.delete(known.tag)
      else entries.push(known)
    }
    for (const tag of theirs.keys()) wants.push({ part, tag })
  }
  sendEntries(state, from, { bits, entries, wants, more }, nowMs)
}

export function onEntries(state: Membership, from: PeerId, message: Message<'entries'>, nowMs: number) {
  const before = digestOf(state.table)
  state.exchange.size = sizeAt(Math.min(message.bits, PART_BITS))
  for (const entry of message.entries) merge(state, from, entry, nowMs)
  if (state.isPublic) notifyDeparted(state, from, message.entries)
  const after = digestOf(state.table)
  if (message.wants.length > 0) sendWanted(state, from, message, nowMs)
  // Continue only while the table changes, so that two members that cannot converge do not sync for ever.
  else if (message.more && (before.a !== after.a || before.b !== after.b)) startSync(state, from)
}

/** Public tables omit departed members from their digests, so notify a peer that missed a departure. */
function notifyDeparted(state: Membership, to: PeerId, entries: readonly TableEntry[]): void {
  const rumours = entries.flatMap(({ member }) => {
    const known = state.table.known.get(member.id)?.member
    const isMissed = known !== undefined && !isOnline(known.state) && !supersedes(member, known)
    return (isMissed ? rumourFor(state, member.id) : undefined) ?? []
  })
  if (rumours.length > 0) send(state, to, { type: 'news', rumours: rumours.slice(0, DEPARTED_PER_MESSAGE) })
}

/** At most about 160 bytes each. The next sync finds the rest. */
const DEPARTED_PER_MESSAGE = 8

function sendWanted(
  state: Membership,
  to: PeerId,
  { bits, wants, more }: Message<'entries'>,
  nowMs: number
): void {
  if (bits > PART_BITS) return
  const entries: Known[] = []
  for (const { part, tag } of wants) {
    if (part >> bits !== 0) return
    for (const known of membersOf(state.table, part, bits)) if (known.tag === tag) entries.push(known)
  }
  // the member that learns most continues the sync
  sendEntries(state, to, { bits, entries, wants: [], more }, nowMs)
}

function sendEntries(
  state: Membership,
  to: PeerId,
  batch: { bits: number; entries: Known[]; wants: Want[]; more: boolean },
  nowMs: number
): void {
  const { bits } = batch
  const pages: TableEntry[][] = [[]]
  let bytes = 0
  let isTruncated = batch.more || batch.wants.length > LIMITS.wants
  for (const known of batch.entries) {
    const entry = entryOf(known, nowMs)
    bytes += entryBytes(entry)
    if (bytes > LIMITS.pageBytes) {
      isTruncated ||= pages.length === LIMITS.pages
      if (pages.length === LIMITS.pages) break
      pages.push([])
      bytes = entryBytes(entry)
    }
    pages.at(-1)?.push(entry)
  }
  pages.forEach((entries, i) => {
    const wants = i === 0 ? batch.wants.slice(0, LIMITS.wants) : []
    const more = isTruncated && i === pages.length - 1
    if (entries.length + wants.length > 0) send(state, to, { type: 'entries', bits, entries, wants, more })
  })
}

function entryOf(known: Known, nowMs: number): TableEntry {
  const { member, sinceMs, signature } = known
  const settled = member.state === 'suspect' ? 'alive' : member.state
  const agoS = isOnline(member.state) ? 0 : Math.max(0, Math.floor((nowMs - sinceMs) / 1_000))
  return { member: { ...member, state: settled }, agoS, signature }
}

/** Merges one entry of a peer's table. It may be stale, so a death counts only as an accusation. */
function merge(state: Membership, from: PeerId, entry: TableEntry, nowMs: number): void {
  const { member, agoS, signature } = entry
  const known = state.table.known.get(member.id)
  if (member.id === state.self) {
    refute(state, member, nowMs)
    return
  }
  if (member.state === 'alive' || member.state === 'leaving') {
    applyMetadata(state, member as OnlineMember, from, nowMs)
    return
  }
  if (state.isPublic && member.state === 'dead') {
    onUntrustedAccusation(state, member, from, nowMs)
    return
  }
  if (known !== undefined && isOnline(known.member.state) && member.state === 'dead') {
    applyMetadata(state, { ...member, state: 'alive' }, from, nowMs)
    const { id, incarnation } = member
    accuse(state, { id, incarnation, accuser: from }, nowMs)
    return
  }
  const isNewer = supersedes(member, known?.member) && (known !== undefined || !state.isPublic)
  if (!isNewer || (member.state === 'dead' && !isAuthentic(state, member, from, nowMs))) return
  mergeDeparted(state, member, { agoS, signature }, nowMs)
}

/** Records a dead or departed member, with the age that the peer reported. */
function mergeDeparted(
  state: Membership,
  member: SettledMember,
  departure: Omit<TableEntry, 'member'>,
  nowMs: number
): void {
  const sinceMs = nowMs - departure.agoS * 1_000
  if (departure.agoS * 1_000 > state.config.forgetMs / 2) return // the other members are about to forget it
  if (!ensureCapacity(state, member.id)) return
  if (member.state === 'dead') {
    updateMember(state, member, sinceMs)
    return
  }
  if (departure.signature === undefined) return
  const { id, incarnation } = member
  depart(state, { id, incarnation, signature: departure.signature }, sinceMs, member)
}
