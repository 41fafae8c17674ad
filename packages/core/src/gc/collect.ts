/**
 * Garbage collection of unclaimed blocks. A block is deleted once all its known claims are tombstones, the
 * grace period has passed, and a quorum of the slot's holders (a majority of N, or of all members if there
 * are fewer) has the same claims. A holder with no claim on the block does not agree, and one with a live
 * claim reports it.
 * Acknowledged data is safe even without the quorum: a member that signed a receipt has a live claim on its
 * own disk, and never deletes a block under a live claim. The quorum stops a member that missed a claim from
 * deleting its replica.
 */

import type { ClaimSync } from '../anti-entropy/claim-sync.ts'
import {
  type ClaimSyncAction,
  claimsDiffer,
  type KnownClaims,
  notifyNewerClaims,
  UNKNOWN_CLAIMS
} from '../anti-entropy/claim-sync.ts'
import { bitsOf } from '../base/bitset.ts'
import type { BlockKey, PeerId } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import type { Crypto } from '../base/crypto.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { covers, isUnchanged, type Register } from '../claims/claim.ts'
import type { Holders } from '../placement/holders.ts'
import { agreedIn, copiesIn, inParts, mostBatches, type PendingBatches, type QueriedCopy } from './batch.ts'
import { type CollectMessage, type MessageOf, NO_ROUND } from './messages.ts'
import { type Network, type RoundState, selectRound } from './round.ts'
import {
  createScan,
  expediteScan,
  forgetUnclaimed,
  isPageDue,
  postpone,
  recordAgreement,
  recordFound,
  type UnclaimedBlock,
  type UnclaimedListing,
  unclaimedOf
} from './scan.ts'
import {
  type Broadcast,
  type CollectedFound,
  createBroadcast,
  isBroadcastDue,
  nextBroadcast,
  recordCollected
} from './tombstone-broadcast.ts'
import type { SyncContext } from './tombstones.ts'
import type { Copy } from './trim.ts'

/** Time per query to one member, at least, ms. It leaves half of the member's rate limit unused. */
const QUERY_GAP_MS = Math.ceil(2_000 / LIMITS.questionsPerSecond)

/** A peer's query, with the blocks on which our claims are already known to match. */
interface Query {
  from: PeerId
  message: MessageOf<'gc-query-batch'>
  copies: readonly QueriedCopy[]
  agreed: Set<BlockKey>
}

export type CollectAction =
  | { type: 'send'; to: PeerId; message: CollectMessage }
  /** List unclaimed blocks, held or collected, from a slot onwards. Reply with `gc-query`. */
  | {
      type: 'list-unclaimed'
      token: number
      collected: boolean
      fromSlot: number
      /** List only slots that changed since the reply with this `version`. */
      since: number
      limit: number
    }
  /** Drop these claims if they have not changed. */
  | { type: 'forget-claims'; copies: Copy[] }
  /** Look up these blocks, held or collected. Reply with `claims-known`. */
  | { type: 'look-up-claims'; token: number; keys: BlockKey[] }
  /** Delete each block whose claims are unchanged, keeping the claims. Reply `collected` with all keys. */
  | { type: 'collect'; copies: Copy[] }

export interface Collector extends RoundState {
  readonly runId: string
  readonly broadcast: Broadcast
  /** The current lifetime of tombstones (`tombstones.ts`). */
  lifetimeMs: number
  /** Peers' queries that are waiting for a store lookup. */
  readonly queries: Map<number, Query>
  round: number
  roundUntilMs: number
  readonly pending: PendingBatches
  /** Blocks with a quorum, buffered until all replies arrive so that one disk write deletes them. */
  ready: Copy[]
  /** When they are deleted even if replies are missing. */
  readyUntilMs: number
  nextRoundMs: number
  /** `gc --now` is running, so rounds follow quickly as long as they free something. */
  isHurried: boolean
  hasGained: boolean
  nextToken: number
}

export function createCollector(self: PeerId, runId: string, config: DataConfig): Collector {
  const maps = { queried: new Map(), queries: new Map(), pending: new Map() }
  const parts = { scan: createScan(), broadcast: createBroadcast(), ...maps }
  const rounds = { round: NO_ROUND, roundUntilMs: Number.POSITIVE_INFINITY, nextRoundMs: 0 }
  const gathered = { ready: [], readyUntilMs: Number.POSITIVE_INFINITY, isStuck: false }
  const urgency = { isHurried: false, hasGained: false }
  const lifetimeMs = config.keepEndedMs
  return { self, runId, config, lifetimeMs, ...parts, ...rounds, ...gathered, ...urgency, nextToken: 1 }
}

/** Starts `gc --now`: skips the grace period. `isStuck`: the previous request freed nothing. */
export function expediteCollection(state: Collector, isStuck = false): void {
  expediteScan(state.scan, isStuck)
  state.isHurried = true
  state.hasGained = true
  state.nextRoundMs = Number.NEGATIVE_INFINITY
}

/** The block is needed or being changed, so this round does not collect it. */
export function exemptBlock(state: Collector, key: BlockKey): void {
  if (state.queried.get(key)?.going === false) state.queried.delete(key)
  const unclaimed = unclaimedOf(state.scan, key)
  if (unclaimed !== undefined) unclaimed.isDoubted = true
}

/** @param members the known size of the network */
export function collectTick(
  state: Collector,
  holders: Holders,
  nowMs: number,
  members = Number.POSITIVE_INFINITY
): CollectAction[] {
  const gone = nowMs >= state.readyUntilMs ? takeReady(state) : []
  const asks = beginRound(state, { holders, members }, nowMs)
  return [...gone, ...broadcastTombstones(state, holders, nowMs), ...asks, ...listNext(state, nowMs)]
}

function broadcastTombstones(state: Collector, holders: Holders, nowMs: number): CollectAction[] {
  const { broadcast, config } = state
  if (!isBroadcastDue(broadcast, holders, config, nowMs)) return []
  if (broadcast.queue.length > 0) return broadcastNext(state, holders, nowMs)
  const token = state.nextToken++
  broadcast.listing = token
  const { fromSlot } = broadcast
  return [{ type: 'list-unclaimed', token, collected: true, fromSlot, since: 0, limit: LIMITS.endedListed }]
}

function broadcastNext(state: Collector, holders: Holders, nowMs: number): CollectAction[] {
  const { broadcast, self, config } = state
  return sendQueries(state, nextBroadcast(broadcast, { holders, self, config }, nowMs), NO_ROUND)
}

function listNext(state: Collector, nowMs: number): CollectAction[] {
  const { scan, config } = state
  if (!isPageDue(scan, config, nowMs)) return []
  const token = state.nextToken++
  scan.listing = token
  const { fromSlot, since } = scan
  return [{ type: 'list-unclaimed', token, collected: false, fromSlot, since, limit: LIMITS.endedListed }]
}

export function collectDeadline(state: Collector): number {
  const { scan, broadcast, queried, roundUntilMs, nextRoundMs, ready, readyUntilMs } = state
  const broadcastMs = broadcast.listing === undefined ? broadcast.nextMs : Number.POSITIVE_INFINITY
  const listMs = scan.listing === undefined ? scan.nextMs : Number.POSITIVE_INFINITY
  const idleMs = scan.known.size > 0 ? nextRoundMs : Number.POSITIVE_INFINITY
  const readyMs = ready.length > 0 ? readyUntilMs : Number.POSITIVE_INFINITY
  return Math.min(broadcastMs, listMs, readyMs, queried.size > 0 ? roundUntilMs : idleMs)
}

/** Handles a listing of unclaimed blocks, recording when each was first seen. */
export function onUnclaimed(
  state: Collector,
  sync: SyncContext,
  listed: UnclaimedListing & CollectedFound,
  nowMs: number
): CollectAction[] {
  const { scan, broadcast, config, lifetimeMs } = state
  if (listed.token === scan.listing) recordFound(scan, listed, nowMs, config.collectGraceMs)
  if (listed.token !== broadcast.listing) return []
  const expiredCopies = recordCollected(broadcast, { ...sync, config, lifetimeMs, nowMs }, listed)
  const broadcasts = broadcastNext(state, sync.holders, nowMs)
  return expiredCopies.length === 0
    ? broadcasts
    : [{ type: 'forget-claims', copies: expiredCopies }, ...broadcasts]
}

function sendQueries(
  { runId, pending }: Collector,
  byPeer: ReadonlyMap<PeerId, readonly QueriedCopy[]>,
  round: number
): CollectAction[] {
  return [...byPeer].flatMap(([to, copies]) =>
    inParts(copies).map((groups): CollectAction => {
      const part = pending.size
      if (round !== NO_ROUND) pending.set(part, { to, keys: groups.flatMap(({ keys }) => keys) })
      return { type: 'send', to, message: { type: 'gc-query-batch', runId, round, part, groups } }
    })
  )
}

/**
 * Starts a round if none is running. Blocks without a quorum are queried again later. Full rounds follow each
 * other quickly while they free something, so that collection keeps up with a mass deletion.
 */
function beginRound(state: Collector, network: Network, nowMs: number): CollectAction[] {
  if (nowMs >= state.roundUntilMs) endRound(state)
  if (nowMs < state.nextRoundMs || state.queried.size > 0) return []
  const { collectHurryMs, collectTimeoutMs } = state.config
  const { queries, alone } = selectRound(state, network, nowMs)
  const isDraining = state.hasGained && state.queried.size >= LIMITS.collectMany
  state.isHurried &&= state.hasGained || state.scan.hurried > 0
  state.hasGained = alone.length > 0
  state.pending.clear()
  const actions = state.queried.size === 0 ? [] : sendQueries(state, queries, ++state.round)
  state.nextRoundMs = nowMs + pauseMs(state, isDraining)
  if (state.queried.size === 0) return []
  state.roundUntilMs = nowMs + collectTimeoutMs
  state.readyUntilMs = nowMs + collectHurryMs
  state.isStuck = actions.length > 0
  return alone.length === 0 ? actions : [...actions, { type: 'collect', copies: alone }]
}

/** The time until the next round. While a backlog drains, the peers' rate limit bounds it from below. */
function pauseMs({ config, isHurried, pending }: Collector, isDraining: boolean): number {
  if (!isDraining) return isHurried ? config.collectHurryMs : config.collectIntervalMs
  return Math.max(isHurried ? 0 : config.collectHurryMs, QUERY_GAP_MS * mostBatches(pending))
}

/** Emits the deletion of the blocks that have a quorum. */
function takeReady(state: Collector): CollectAction[] {
  const copies = state.ready
  state.ready = []
  return copies.length === 0 ? [] : [{ type: 'collect', copies }]
}

/** Ends the round. Blocks that are being deleted stay in it until the store is done. */
function endRound(state: Collector): void {
  state.pending.clear()
  for (const [key, { going }] of state.queried) {
    if (going) continue
    state.queried.delete(key)
    postpone(state.scan, key)
  }
  state.roundUntilMs = Number.POSITIVE_INFINITY
}

export function onCollectMessage(
  state: Collector,
  from: PeerId,
  message: CollectMessage,
  nowMs: number
): CollectAction[] {
  if (message.type === 'gc-agree-batch') return onAgreed(state, from, message, nowMs)
  const copies = copiesIn(message.groups)
  if (copies.length > LIMITS.collectMany) return []
  const agreed = matchingTombstones(state, from, copies, nowMs)
  const query = { from, message, copies, agreed }
  if (agreed.size === copies.length) return replyTo(query)
  const fromPeer = [...state.queries.values()].filter((one) => one.from === from).length
  if (fromPeer >= LIMITS.trimChecksPerMember || state.queries.size >= LIMITS.trimChecks) return []
  const token = -state.nextToken++ // `claim-sync.ts` uses the positive tokens
  state.queries.set(token, query)
  const keys = copies.map(({ key }) => key).filter((key) => !agreed.has(key))
  return [{ type: 'look-up-claims', token, keys }]
}

/**
 * The queried blocks that are unclaimed here with the same tombstones, by the last scan. The query also
 * counts as the sender's agreement, so we need not ask it.
 */
function matchingTombstones(
  { scan, config }: Collector,
  from: PeerId,
  copies: readonly Copy[],
  nowMs: number
): Set<BlockKey> {
  const matching: UnclaimedBlock[] = []
  for (const { key, claims } of copies) {
    const own = unclaimedOf(scan, key)
    if (own !== undefined && !own.isDoubted && isUnchanged(own.claims, claims)) matching.push(own)
  }
  recordAgreement(matching, from, { nowMs, freshMs: config.collectTimeoutMs })
  return new Set(matching.map(({ key }) => key))
}

/** A broadcast gets no reply. A query always gets one, even if it names no block. */
function replyTo({ from: to, message, copies, agreed }: Query): CollectAction[] {
  const { runId, round } = message
  if (round === NO_ROUND) return []
  const same = { part: message.part, same: bitsOf(copies, ({ key }) => agreed.has(key)) }
  return [{ type: 'send', to, message: { type: 'gc-agree-batch', runId, round, ...same } }]
}

/**
 * Counts an agreement. Blocks with a quorum wait for the remaining replies, at most `collectHurryMs`, so that
 * one disk write deletes them all.
 */
function onAgreed(
  state: Collector,
  from: PeerId,
  reply: MessageOf<'gc-agree-batch'>,
  nowMs: number
): CollectAction[] {
  if (reply.runId !== state.runId || reply.round !== state.round) return []
  const keys = agreedIn(state.pending, from, reply)
  if (keys === undefined) return []
  for (const key of keys) {
    const own = state.queried.get(key)
    if (own === undefined || own.going || !own.acting.includes(from) || own.agreed.includes(from)) continue
    own.agreed = own.agreed.concat(from)
    if (own.agreed.length < own.needed) continue
    own.going = true
    state.ready.push({ key, replicas: own.replicas, claims: own.claims })
  }
  if (state.ready.length > 0) {
    state.hasGained = true
    state.isStuck = false
  }
  if (state.pending.size === 0) endRound(state)
  return state.pending.size === 0 || nowMs >= state.readyUntilMs ? takeReady(state) : []
}

/**
 * Handles the store lookup for a peer's query: agrees where the claims match, and merges where they differ.
 */
export function onQueryLookupResult(
  state: Collector,
  claiming: ClaimSync,
  { token, known }: { token: number; known: ReadonlyMap<BlockKey, KnownClaims> },
  {
    sha256,
    isHolder
  }: { sha256: Crypto['sha256']; isHolder: (block: Pick<Copy, 'key' | 'replicas'>) => boolean }
): (CollectAction | ClaimSyncAction)[] {
  const query = state.queries.get(token)
  state.queries.delete(token)
  if (query === undefined) return []
  const { from, copies, agreed } = query
  const more: { key: BlockKey; claims: readonly Register[] }[] = []
  for (const { key, replicas, claims, forMs: tombstoneAgeMs = 0 } of copies) {
    if (agreed.has(key)) continue
    const own = known.get(key)
    if (own === undefined) {
      // We know no claims on it, so we do not agree. A holder that never got the block fetches its
      // tombstones.
      if (!isHolder({ key, replicas }) || tombstoneAgeMs >= state.lifetimeMs) continue
      claimsDiffer(claiming, from, [{ key, claims: UNKNOWN_CLAIMS, tombstoneAgeMs }])
      continue
    }
    if (isUnchanged(own.claims, claims)) agreed.add(key)
    if (!covers(claims, own.claims)) more.push({ key, claims: own.claims })
    if (!covers(own.claims, claims)) claimsDiffer(claiming, from, [{ key, claims: UNKNOWN_CLAIMS }])
  }
  return [...replyTo(query), ...notifyNewerClaims(from, more, sha256)]
}

/** Handles the store's reply to `collect`. A later scan finds any block that was not deleted. */
export function onCollected(state: Collector, keys: readonly BlockKey[]): void {
  for (const key of keys) {
    state.queried.delete(key)
    forgetUnclaimed(state.scan, key)
  }
  if (state.queried.size === 0) state.roundUntilMs = Number.POSITIVE_INFINITY
}
