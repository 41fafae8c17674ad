/**
 * Anti-entropy for refs (Demers et al. 1987). A node compares with one peer at a time: first a digest of all
 * refs that both should store, then, on a mismatch, a paged list, then the records that differ. A ref that no
 * longer belongs here is handed to its learners, and dropped once all of them have confirmed it.
 */

import type { PeerId } from '../base/block.ts'
import { toHex, toUtf8 } from '../base/bytes.ts'
import { createLru, type Lru } from '../base/lru.ts'
import { type Holders, onlineMembers } from '../placement/holders.ts'
import {
  type ListContext as AntiEntropyContext,
  endListings,
  type ListAction,
  type Listings,
  onListed
} from './listing.ts'
import { REF_PAGE, type RefMessage } from './messages.ts'
import { writeEntry } from './rules/entry.ts'
import {
  digestOf,
  dropRef,
  isStoredBy,
  type LocalRef,
  onlineLearners,
  type RefTable,
  storedIds
} from './table.ts'

/** Interval between anti-entropy rounds, ms. */
export const REF_COMPARE_MS = 1_000
/**
 * The interval after several rounds without a local change, ms. A node that has changes starts its own
 * rounds.
 */
const REF_QUIET_MS = 5_000
const QUIET_ROUNDS = 3
/** Peers that one round skips because they share no ref with this node. Each costs a scan of all refs. */
const SKIPPED_MAX = 16
/** Refs sent or requested per round. The next round finds the rest. */
const ROUND_MAX = 64
/** A ref that a peer keeps leaving out of its list is exchanged at doubling intervals, up to these rounds. */
const UNLISTED = { roundsMax: 16, refsMax: 16_384 }
/** Concurrent handovers, and their timeout, ms. */
const HANDOVERS_MAX = 64
const HANDOVER_MS = 10_000

type AntiEntropyMessage = RefMessage & {
  type: 'ref-push-ack' | 'ref-compare' | 'ref-page' | 'ref-next' | 'ref-want' | 'ref-listed'
}
export type AntiEntropyAction = { type: 'drop-ref'; id: string } | ListAction

interface Handover {
  readonly id: string
  readonly waiting: Set<PeerId>
  readonly untilMs: number
}

export interface AntiEntropy extends Listings {
  roundAtMs: number
  /** Rounds since the last change, and the table and placement versions at that time. */
  quiet: { table: number; view: number; rounds: number }
  nextPeer: number
  readonly handovers: Map<number, Handover>
  /** The versions at which no ref needed a handover. */
  settled: { table: number; view: number } | undefined
  /** Cache of the refs shared with each peer, valid for these versions. */
  readonly shared: Map<PeerId, { table: number; view: number; ids: string[]; digest: string }>
  /** The rounds in which a peer has not listed one version of a ref. */
  readonly unlisted: Lru<string, number>
}

export function createAntiEntropy(nowMs: number): AntiEntropy {
  const none = { handovers: new Map(), listings: new Map(), verified: new Map(), shared: new Map() }
  const quiet = { table: -1, view: -1, rounds: 0 }
  const unlisted = createLru<string, number>({ max: UNLISTED.refsMax })
  return {
    roundAtMs: nowMs + REF_COMPARE_MS,
    quiet,
    unlisted,
    nextPeer: 0,
    nextToken: 1,
    settled: undefined,
    ...none
  }
}

export function antiEntropyDeadline({ roundAtMs }: AntiEntropy): number {
  return roundAtMs
}

/** One round: compares with the next peer, and hands over refs that no longer belong here. */
export function antiEntropyTick(
  antiEntropy: AntiEntropy,
  table: RefTable,
  context: AntiEntropyContext
): AntiEntropyAction[] {
  if (!isUnchanged(antiEntropy, table, context.holders) || antiEntropy.listings.size > 0)
    resetInterval(antiEntropy, context.nowMs)
  if (context.nowMs < antiEntropy.roundAtMs) return []
  antiEntropy.roundAtMs = context.nowMs + nextIntervalMs(antiEntropy, table, context.holders)
  for (const [token, { untilMs }] of antiEntropy.handovers) {
    if (context.nowMs >= untilMs) antiEntropy.handovers.delete(token)
  }
  const actions = [...endListings(antiEntropy, context), ...handOver(antiEntropy, table, context)]
  const shared = nextShared(antiEntropy, table, context.holders)
  if (shared === undefined) return actions
  const { peer, digest } = shared
  return [...actions, { type: 'send', to: peer, message: { type: 'ref-compare', digest } }]
}

function isUnchanged({ quiet }: AntiEntropy, table: RefTable, holders: Holders): boolean {
  return quiet.table === table.version && quiet.view === holders.version
}

/** Brings the next round forward to the normal interval. */
function resetInterval(antiEntropy: AntiEntropy, nowMs: number): void {
  antiEntropy.roundAtMs = Math.min(antiEntropy.roundAtMs, nowMs + REF_COMPARE_MS)
}

function nextIntervalMs(antiEntropy: AntiEntropy, table: RefTable, holders: Holders): number {
  const rounds = isUnchanged(antiEntropy, table, holders) ? antiEntropy.quiet.rounds + 1 : 0
  antiEntropy.quiet = { table: table.version, view: holders.version, rounds }
  const isQuiet = antiEntropy.quiet.rounds > QUIET_ROUNDS * onlineMembers(holders).length
  return isQuiet ? REF_QUIET_MS : REF_COMPARE_MS
}

/**
 * The next peer that shares any ref with this node. A peer with refs that are missing here starts its own
 * round.
 */
function nextShared(antiEntropy: AntiEntropy, table: RefTable, holders: Holders) {
  if (table.stored.size === 0) return undefined
  const others = onlineMembers(holders).filter((peer) => peer !== table.self)
  for (let tries = 0; tries < Math.min(others.length, SKIPPED_MAX); tries++) {
    const peer = others[antiEntropy.nextPeer++ % others.length] as PeerId
    const { ids, digest } = sharedWith(antiEntropy, table, holders, peer)
    if (ids.length > 0) return { peer, digest }
  }
  return undefined
}

function handOver(
  antiEntropy: AntiEntropy,
  table: RefTable,
  { holders, nowMs }: AntiEntropyContext
): AntiEntropyAction[] {
  const { settled } = antiEntropy
  if (settled?.table === table.version && settled.view === holders.version) return []
  const actions: AntiEntropyAction[] = []
  const busy = new Set([...antiEntropy.handovers.values()].map(({ id }) => id))
  let isSettled = true
  for (const [id, local] of table.stored) {
    if (mustStore(table, holders, local)) continue
    isSettled = false
    if (antiEntropy.handovers.size >= HANDOVERS_MAX) break
    if (busy.has(id)) continue
    const to = onlineLearners(table, holders, id)
    if (to.length === 0 || local.entry.best === undefined) continue
    const token = antiEntropy.nextToken++
    antiEntropy.handovers.set(token, { id, waiting: new Set(to), untilMs: nowMs + HANDOVER_MS })
    const message = { type: 'ref-push' as const, token, entry: writeEntry(local.entry) }
    for (const peer of to) actions.push({ type: 'send', to: peer, message })
  }
  if (isSettled) antiEntropy.settled = { table: table.version, view: holders.version }
  return actions
}

/** Whether this node must store a ref: by placement, as a voter, or to remember its own vote. */
function mustStore(table: RefTable, holders: Holders, { entry, ballot }: LocalRef): boolean {
  if (ballot.vote !== undefined || ballot.floor > 0) return true
  return isStoredBy(table, holders, entry.id, table.self)
}

export function onAntiEntropyMessage(
  antiEntropy: AntiEntropy,
  table: RefTable,
  context: AntiEntropyContext,
  from: PeerId,
  message: AntiEntropyMessage
): AntiEntropyAction[] {
  const shared = () => sharedWith(antiEntropy, table, context.holders, from)
  switch (message.type) {
    case 'ref-compare':
      if (shared().digest === message.digest) return []
      return [{ type: 'send', to: from, message: pageAfter(table, shared().ids, undefined) }]
    case 'ref-next':
      return [{ type: 'send', to: from, message: pageAfter(table, shared().ids, message.after) }]
    case 'ref-page':
      return onPage(antiEntropy, table, { from, ids: shared().ids }, message)
    case 'ref-want':
      return message.ids.slice(0, ROUND_MAX).flatMap((id) => pushEntry(table, from, id))
    case 'ref-push-ack':
      return onPushAck(antiEntropy, table, context, from, message.token)
    case 'ref-listed':
      return onListed(antiEntropy, table, context, from, message)
  }
}

/** The refs that both nodes should store, and their digest. */
function sharedWith(antiEntropy: AntiEntropy, table: RefTable, holders: Holders, peer: PeerId) {
  const known = antiEntropy.shared.get(peer)
  if (known?.table === table.version && known.view === holders.version) return known
  const ids = storedIds(table).filter((id) => {
    return isStoredBy(table, holders, id, peer) && isStoredBy(table, holders, id, table.self)
  })
  const lines = ids.map((id) => `${id} ${digestOf(table, table.stored.get(id) as LocalRef)}`)
  const digest = toHex(table.crypto.sha256(toUtf8(lines.join('\n'))).subarray(0, 8))
  const shared = { table: table.version, view: holders.version, ids, digest }
  antiEntropy.shared.set(peer, shared)
  return shared
}

function pageAfter(table: RefTable, ids: readonly string[], after: string | undefined): RefMessage {
  const rest = after === undefined ? ids : ids.filter((id) => id > after)
  const items = rest.slice(0, REF_PAGE).map((id) => {
    return { id, digest: digestOf(table, table.stored.get(id) as LocalRef) }
  })
  return { type: 'ref-page', after, items, last: rest.length <= REF_PAGE }
}

/**
 * Exchanges the refs that are missing or differ on either side. This includes refs that only one side
 * considers shared: after a partition a node may have an old record that names none of the current voters.
 * Those differ for as long as the placements do, so their exchange backs off.
 */
function onPage(
  { unlisted }: AntiEntropy,
  table: RefTable,
  { from, ids }: { from: PeerId; ids: readonly string[] },
  { after, items, last }: RefMessage & { type: 'ref-page' }
): AntiEntropyAction[] {
  const theirs = new Map(items.map(({ id, digest }) => [id, digest]))
  const upTo = last ? undefined : items.at(-1)?.id
  const ours = ids.filter((id) => (after === undefined || id > after) && (upTo === undefined || id <= upTo))
  const isDue = (id: string): boolean => {
    const local = table.stored.get(id)
    if (local === undefined) return true
    const digest = digestOf(table, local)
    const key = `${from} ${id} ${digest}`
    if (theirs.has(id)) {
      unlisted.delete(key)
      return digest !== theirs.get(id)
    }
    const rounds = unlisted.get(key) ?? 0
    unlisted.set(key, rounds + 1)
    return isPowerOfTwo(rounds) || rounds % UNLISTED.roundsMax === 0
  }
  const differing: string[] = []
  for (const id of new Set([...theirs.keys(), ...ours]))
    if (differing.length < ROUND_MAX && isDue(id)) differing.push(id)
  const actions: AntiEntropyAction[] = differing.flatMap((id) => pushEntry(table, from, id))
  if (differing.length > 0)
    actions.push({ type: 'send', to: from, message: { type: 'ref-want', ids: differing } })
  if (upTo !== undefined) actions.push({ type: 'send', to: from, message: { type: 'ref-next', after: upTo } })
  return actions
}

const isPowerOfTwo = (n: number): boolean => (n & (n - 1)) === 0

function pushEntry(table: RefTable, to: PeerId, id: string): AntiEntropyAction[] {
  const local = table.stored.get(id)
  if (local === undefined) return []
  const message = { type: 'ref-push' as const, token: undefined, entry: writeEntry(local.entry) }
  return [{ type: 'send', to, message }]
}

function onPushAck(
  antiEntropy: AntiEntropy,
  table: RefTable,
  { holders }: AntiEntropyContext,
  from: PeerId,
  token: number
): AntiEntropyAction[] {
  const handover = antiEntropy.handovers.get(token)
  if (handover === undefined || !handover.waiting.delete(from) || handover.waiting.size > 0) return []
  antiEntropy.handovers.delete(token)
  const local = table.stored.get(handover.id)
  if (local === undefined || mustStore(table, holders, local)) return []
  dropRef(table, handover.id)
  return [{ type: 'drop-ref', id: handover.id }]
}
