/**
 * Anti-entropy for refs (Demers et al. 1987). A node compares with one peer at a time (`comparison.ts`). A
 * ref that no longer belongs here is handed to its learners, and dropped once all of them have confirmed it.
 */

import type { PeerId } from '../base/block.ts'
import { IDLE_COMPARE_FACTOR } from '../membership/idle.ts'
import { type Holders, onlineMembers } from '../placement/holders.ts'
import { mayStandIn } from '../placement/sleepers.ts'
import {
  type ComparisonContext,
  type ComparisonMessage,
  type Comparisons,
  createComparisons,
  onComparisonMessage,
  startComparison
} from './comparison.ts'
import { createKeyIndex } from './key-index.ts'
import { isStoredBy, onlineLearners, replicasOf } from './learners.ts'
import { listingsTick, onListed } from './listing.ts'
import { createListingIndex } from './listing-index.ts'
import type { ListAction, ListContext, Listings } from './listing-state.ts'
import type { LocalRef } from './local-ref.ts'
import type { RefMessage } from './messages.ts'
import { writeEntry } from './rules/entry.ts'
import { refSlot } from './rules/record.ts'
import { dropRef, type RefTable } from './table.ts'
import { createRefWorklist, type RefWorklist, refsToVisit } from './worklist.ts'

/** Interval between anti-entropy rounds, ms. */
export const REF_COMPARE_MS = 1_000
/**
 * The interval after several rounds without a local change, ms. A node that has changes starts its own
 * rounds.
 */
const REF_QUIET_MS = 5_000
const QUIET_ROUNDS = 3
/** Peers that one round skips because they share no ref with this node. Each may cost a scan. */
const SKIPPED_MAX = 16
/** Concurrent handovers, and their timeout, ms. */
const HANDOVERS_MAX = 64
const HANDOVER_MS = 10_000

type AntiEntropyContext = ListContext & ComparisonContext & { isIdle?: boolean }
type AntiEntropyMessage = ComparisonMessage | (RefMessage & { type: 'ref-push-ack' | 'ref-listed' })
export type AntiEntropyAction = { type: 'drop-ref'; id: string } | ListAction

interface Handover {
  readonly id: string
  readonly waiting: Set<PeerId>
  readonly untilMs: number
}

export interface AntiEntropy extends Listings, Comparisons {
  roundAtMs: number
  /** Rounds since the last change, and the table and placement versions at that time. */
  quiet: { table: number; view: number; rounds: number }
  nextPeer: number
  readonly handovers: Map<number, Handover>
  /** The refs that may need a handover. */
  readonly misplaced: RefWorklist
}

export function createAntiEntropy(nowMs: number): AntiEntropy {
  const listings = { listings: new Map(), verified: new Map() }
  const none = { handovers: new Map(), ...listings, ...createComparisons() }
  const quiet = { table: -1, view: -1, rounds: 0 }
  return {
    roundAtMs: nowMs + REF_COMPARE_MS,
    quiet,
    nextPeer: 0,
    nextToken: 1,
    index: createListingIndex(),
    keyIndex: createKeyIndex(),
    misplaced: createRefWorklist(),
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
  antiEntropy.roundAtMs = context.nowMs + nextIntervalMs(antiEntropy, table, context)
  for (const [token, { untilMs }] of antiEntropy.handovers) {
    if (context.nowMs >= untilMs) antiEntropy.handovers.delete(token)
  }
  return [
    ...listingsTick(antiEntropy, table, context),
    ...handOver(antiEntropy, table, context),
    ...compareWithNext(antiEntropy, table, context)
  ]
}

function isUnchanged({ quiet }: AntiEntropy, table: RefTable, holders: Holders): boolean {
  return quiet.table === table.version && quiet.view === holders.version
}

/** Brings the next round forward to the normal interval. */
function resetInterval(antiEntropy: AntiEntropy, nowMs: number): void {
  antiEntropy.roundAtMs = Math.min(antiEntropy.roundAtMs, nowMs + REF_COMPARE_MS)
}

function nextIntervalMs(
  antiEntropy: AntiEntropy,
  table: RefTable,
  { holders, isIdle }: AntiEntropyContext
): number {
  const rounds = isUnchanged(antiEntropy, table, holders) ? antiEntropy.quiet.rounds + 1 : 0
  antiEntropy.quiet = { table: table.version, view: holders.version, rounds }
  const isQuiet = antiEntropy.quiet.rounds > QUIET_ROUNDS * onlineMembers(holders).length
  if (!isQuiet) return REF_COMPARE_MS
  return isIdle && antiEntropy.misplaced.ids.size === 0 ? IDLE_COMPARE_FACTOR * REF_QUIET_MS : REF_QUIET_MS
}

/**
 * Compares with the next peer that shares any ref with this node. A peer with refs that are missing here
 * starts its own round.
 */
function compareWithNext(
  antiEntropy: AntiEntropy,
  table: RefTable,
  context: AntiEntropyContext
): AntiEntropyAction[] {
  if (table.stored.size === 0) return []
  const others = onlineMembers(context.holders).filter((peer) => peer !== table.self)
  for (let tries = 0; tries < Math.min(others.length, SKIPPED_MAX); tries++) {
    const to = others[antiEntropy.nextPeer++ % others.length] as PeerId
    const message = startComparison(antiEntropy, table, context, to)
    if (message !== undefined) return [{ type: 'send', to, message }]
  }
  return []
}

function handOver(
  antiEntropy: AntiEntropy,
  table: RefTable,
  { holders, nowMs }: AntiEntropyContext
): AntiEntropyAction[] {
  const { misplaced } = antiEntropy
  const actions: AntiEntropyAction[] = []
  const busy = new Set([...antiEntropy.handovers.values()].map(({ id }) => id))
  for (const local of refsToVisit(misplaced, table, holders.version)) {
    const { id } = local.entry
    if (mustStore(table, holders, local)) {
      misplaced.ids.delete(id)
      continue
    }
    if (antiEntropy.handovers.size >= HANDOVERS_MAX) break
    if (busy.has(id)) continue
    const to = onlineLearners(table, holders, id)
    if (to.length === 0 || local.entry.best === undefined) continue
    const token = antiEntropy.nextToken++
    antiEntropy.handovers.set(token, { id, waiting: new Set(to), untilMs: nowMs + HANDOVER_MS })
    const message = { type: 'ref-push' as const, token, entry: writeEntry(local.entry) }
    for (const peer of to) actions.push({ type: 'send', to: peer, message })
  }
  return actions
}

/**
 * Whether this node must store a ref: by placement, as a voter, or to remember its own vote. A stand-in for
 * sleepers keeps it too, or it would receive every ref each night, and hand it back each morning.
 */
export function mustStore(table: RefTable, holders: Holders, { entry, ballot }: LocalRef): boolean {
  if (ballot.vote !== undefined || ballot.floor > 0) return true
  const partition = { slot: refSlot(entry.id), replicas: replicasOf(table, entry) }
  return isStoredBy(table, holders, entry.id, table.self) || mayStandIn(holders, table.self, partition)
}

export function onAntiEntropyMessage(
  antiEntropy: AntiEntropy,
  table: RefTable,
  context: AntiEntropyContext,
  from: PeerId,
  message: AntiEntropyMessage
): AntiEntropyAction[] {
  if (message.type === 'ref-push-ack') return onPushAck(antiEntropy, table, context, from, message.token)
  if (message.type === 'ref-listed') return onListed(antiEntropy, table, context, from, message)
  const replies = onComparisonMessage(antiEntropy, table, context, from, message)
  return replies.map((reply) => ({ type: 'send', to: from, message: reply }))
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
