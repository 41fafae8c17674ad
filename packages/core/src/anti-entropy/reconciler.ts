/**
 * Pull-based Merkle anti-entropy (Demers et al. 1987), at a cost proportional to the difference. Two members
 * exchange one root hash over the slots they share. If the roots differ, they descend to the differing slots
 * (`round.ts`) and list their keys in bounded pages (`listing.ts`). Each member learns only what it lacks
 * itself; nothing is pushed.
 */

import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import type { Crypto } from '../base/crypto.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import type { FingerprintScheme, SlotSummary } from '../claims/fingerprint.ts'
import { actingHolders, type Holders, isPeerOnline, onlineMembers } from '../placement/holders.ts'
import { fromPartition, type Partition, partitionOf } from '../placement/partition.ts'
import { recordFullCoverage } from './coverage.ts'
import { offerTo, onOffer, onSettled, recordSurplus, resetHandoff, scheduleOffer } from './handoff.ts'
import { digestsWith } from './hash-tree.ts'
import { serveList } from './list-server.ts'
import { createListings, forgetListings, listingDeadline, onListing, requestListings } from './listing.ts'
import { type CompareAction, type CompareMessage, groupOf } from './messages.ts'
import { expireChanges, limitRecentKeys, recordChange, recordRecentKeys } from './recent-writes.ts'
import {
  expireShrunk,
  finishCycle,
  flagDiffering,
  forgetKnown,
  onGroups,
  onParts,
  onShortFingerprints,
  onSlots,
  queueMissing,
  recordShrunk
} from './round.ts'
import { dueFor, nextPeer, nextRoundAt, recordRoundEnd } from './scheduler.ts'
import { convertSummary } from './scheme.ts'
import { createLocalSummaries, type Peer, peerOf, type Reconciler, setSummary } from './state.ts'
import { endPostponement, postponedUntilMs, recordWrites } from './write-burst.ts'

export function createReconciler(
  self: PeerId,
  config: DataConfig,
  sha256: Crypto['sha256'],
  nowMs: number,
  isDistant: Reconciler['isDistant'] = () => false,
  isIdle: Reconciler['isIdle'] = () => false
): Reconciler {
  const maps = { peers: new Map(), surplusPartitions: new Map(), knownActing: new Map() }
  const burst = { blocks: 0, endsMs: nowMs, limitMs: nowMs, isUndisturbed: false, explainsUntilMs: nowMs }
  const lately = { burst, recent: new Map(), shrunk: new Map(), unsummarized: new Set<number>() }
  const counters = { version: 0, viewVersion: -1, nextRound: 1 }
  const lists = { ...createLocalSummaries(), listings: createListings() }
  const schedule = { nextRoundMs: nowMs, lastRoundMs: nowMs - config.compareIntervalMs }
  const scheme = { scheme: 'sorted' as const, sortedOnly: new Set([self]), unconverted: new Set<Partition>() }
  return {
    self,
    isDistant,
    isIdle,
    config,
    sha256,
    ...scheme,
    ...lists,
    ...maps,
    ...lately,
    ...counters,
    ...schedule,
    isNearlyFull: false,
    backlog: { isSmall: false, untilMs: Number.NEGATIVE_INFINITY },
    refreshUntilMs: Number.NEGATIVE_INFINITY
  }
}

export function onWritten(state: Reconciler, keys: readonly BlockKey[], nowMs: number): void {
  for (const key of keys) state.unsummarized.add(slotOf(key))
  recordWrites(state, keys.length, nowMs)
}

/** Applies the store's summaries of changed slots. */
export function onSummaries(
  state: Reconciler,
  holders: Holders,
  summaries: readonly SlotSummary[],
  nowMs: number,
  scheme: FingerprintScheme = state.scheme
): void {
  if (summaries.length === 0) return
  bumpVersion(state)
  expireChanges(state, nowMs)
  expireShrunk(state, nowMs)
  for (const { changedKeys, ...value } of summaries) {
    const partition = partitionOf(value)
    const group = groupOf(value.slot)
    const before = state.mine.get(partition)
    state.unsummarized.delete(value.slot)
    for (const peer of state.peers.values()) peer.outdated.add(group)
    if (scheme === state.scheme || value.blocks === 0) state.unconverted.delete(partition)
    else state.unconverted.add(partition)
    if (changedKeys?.length === 0 && before?.blocks === value.blocks) {
      convertSummary(state, value)
      continue
    }
    if (before !== undefined) recordRecentKeys(state, before, changedKeys)
    if ((before?.blocks ?? 0) > value.blocks) {
      invalidateCoverage(state, partition)
      recordShrunk(state, partition, nowMs)
    }
    setSummary(state, value)
    recordChange(state, partition, nowMs)
    if (value.blocks === 0) {
      state.surplusPartitions.delete(partition)
      state.knownActing.delete(partition)
      for (const peer of state.peers.values()) peer.changed.delete(partition)
    } else {
      updateOwnership(state, holders, partition, value)
      for (const peer of state.peers.values()) recordChanged(state, peer, partition, value.fingerprint)
    }
  }
  limitRecentKeys(state)
}

/** Marks a changed partition as unconfirmed for a peer, unless the peer reported exactly this fingerprint. */
function recordChanged(state: Reconciler, peer: Peer, partition: Partition, fingerprint: string): void {
  peer.round?.touched.add(partition)
  peer.answering?.touched.add(partition)
  if (peer.differing.get(partition)?.fingerprint === fingerprint) {
    peer.differing.delete(partition)
    if (peer.differing.size === 0) peer.fruitless = 0 // confirm the agreement to the peer soon
    return
  }
  if (peer.differing.has(partition) || peer.changed.size >= LIMITS.placesPerMember) return
  if (state.knownActing.get(partition)?.includes(peer.id)) peer.changed.set(partition, state.version)
}

/**
 * After the loss of a replica, discards the record that we hold everything that peers have of the partition.
 */
export function invalidateCoverage(state: Reconciler, partition: Partition): void {
  endPostponement(state)
  for (const peer of state.peers.values()) {
    peer.covered.delete(partition)
    peer.listed.delete(partition)
    forgetKnown(peer)
  }
}

/**
 * Call when a replica is deleted, lost or repaired. Its claims go with it, and it may return with others. A
 * handoff that was confirmed on the strength of an earlier merge would lose the peer's claims.
 */
export function forgetMergedClaims(state: Reconciler, key: BlockKey): void {
  for (const peer of state.peers.values()) peer.claims.delete(key)
}

/** Records a change, so that the next round starts as soon as the interval allows. */
function bumpVersion(state: Reconciler): void {
  state.version++
  state.nextRoundMs = Math.min(state.nextRoundMs, state.lastRoundMs + state.config.compareIntervalMs)
}

/** Updates whether this member is a holder of a partition, and which peers share it. */
function updateOwnership(
  state: Reconciler,
  holders: Holders,
  partition: Partition,
  value: SlotSummary
): void {
  const acting = actingHolders(holders, value.slot, value.replicas)
  const before = state.knownActing.get(partition)
  for (const id of acting) if (id !== state.self) peerOf(state, id).shares = true
  if (acting.includes(state.self)) state.surplusPartitions.delete(partition)
  else if (recordSurplus(state, partition, value.fingerprint)) {
    for (const id of acting) scheduleOffer(peerOf(state, id))
  }
  if (before === acting) return
  state.knownActing.set(partition, acting)
  const others = acting.filter((id) => id !== state.self).map((id) => peerOf(state, id))
  const added = others.filter(({ id }) => !before?.includes(id))
  for (const peer of added) flagDiffering(peer, partition, undefined) // unknown until it is compared
  // A partition that is new here is probably new to the other holders too, and still being written to them.
  if (before === undefined || others.some(({ differing }) => !differing.has(partition))) return
  for (const peer of added) peer.isLastHope = true
}

/** Applies a change of placement. */
export function onView(state: Reconciler, holders: Holders): void {
  if (state.viewVersion === holders.version) return
  state.viewVersion = holders.version
  state.recent.clear()
  endPostponement(state)
  bumpVersion(state)
  for (const peer of state.peers.values()) peer.shares = false
  for (const [partition, value] of state.mine) updateOwnership(state, holders, partition, value)
  for (const [id, peer] of state.peers) {
    peer.digested = false
    forgetKnown(peer)
    peer.round = undefined
    peer.answering = undefined
    peer.fruitless = 0
    for (const partitions of [peer.differing, peer.changed, peer.covered, peer.listed]) {
      for (const partition of partitions.keys()) {
        const { slot, replicas } = fromPartition(partition)
        if (!actingHolders(holders, slot, replicas).includes(id)) partitions.delete(partition)
      }
    }
  }
}

/**
 * Discards a peer's reports and schedules it next, because it may have restarted, possibly with a different
 * disk: its connection closed or its incarnation changed.
 */
export function reconcileRestart(state: Reconciler, id: PeerId): void {
  const peer = state.peers.get(id)
  if (peer === undefined) return
  resetHandoff(state, id)
  peer.claims.clear() // a leave also changes the incarnation, so its handoff relies on no earlier merge
  // A listing by range can postpone the next one for minutes, and so stall that handoff.
  for (const [partition, { byRange }] of peer.listing) if (byRange) peer.listing.delete(partition)
  peer.agreedVersion = -1
  forgetKnown(peer)
  peer.comparedMs = Number.NEGATIVE_INFINITY
  peer.offerDueMs = Number.NEGATIVE_INFINITY
  peer.unheeded = 0
  endPostponement(state)
  bumpVersion(state)
}

/** Discards the reports of a member that died or left. */
export function reconcileForget(state: Reconciler, id: PeerId): void {
  const peer = state.peers.get(id)
  if (peer === undefined) return
  forgetListings(state.listings, peer)
  state.peers.delete(id)
  resetHandoff(state, id)
}

/** Starts a round if one is due, and requests as many listings as the limits allow. */
export function reconcileTick(
  state: Reconciler,
  holders: Holders,
  canRepair: (peer: PeerId) => boolean,
  nowMs: number
): CompareAction[] {
  onView(state, holders)
  const actions: CompareAction[] = []
  for (const peer of state.peers.values()) {
    if (peer.toList.size + peer.listing.size === 0) continue
    actions.push(...requestListings(state, peer, { canRepair: canRepair(peer.id), nowMs }))
  }
  if (nowMs < roundDueMs(state)) return actions
  state.lastRoundMs = nowMs
  state.partitionsRead = 0
  const partners = partnersOf(state, holders)
  const peer = state.unconverted.size > 0 ? undefined : nextPeer(state, partners, nowMs)
  if (peer !== undefined) actions.push(...beginRound(state, holders, peer, nowMs))
  let dueMs = nowMs + state.config.compareIdleMs
  for (const partner of partners) dueMs = Math.min(dueMs, dueFor(state, partner))
  state.nextRoundMs = Math.max(dueMs, nowMs + state.config.compareIntervalMs)
  return actions
}

/**
 * The anti-entropy partners: all members in a small network, otherwise those that share partitions with us.
 */
function partnersOf(state: Reconciler, holders: Holders): Peer[] {
  const online = onlineMembers(holders)
  if (online.length <= LIMITS.compareAll) {
    return online.filter((id) => id !== state.self).map((id) => peerOf(state, id))
  }
  return [...state.peers.values()].filter(({ id, shares }) => shares && isPeerOnline(holders, id))
}

function beginRound(state: Reconciler, holders: Holders, peer: Peer, nowMs: number): CompareAction[] {
  const id = state.nextRound++
  const { version, config } = state
  recordRoundEnd(state, peer, peer.round?.untilMs ?? nowMs) // the last one may have timed out
  peer.comparedMs = nowMs
  const untilMs = nowMs + config.compareTimeoutMs
  const wanted = { spans: [], round: true }
  peer.round = { id, version, awaits: 'groups', wanted, complete: false, touched: new Set(), untilMs }
  const { root } = digestsWith(state, holders, peer)
  if (peer.known !== undefined && nowMs >= peer.known.untilMs) peer.known = undefined
  const compare = { type: openingType(state), round: id, root, known: peer.known?.root } as const
  const actions: CompareAction[] = [{ type: 'send', to: peer.id, message: compare }]
  const offer = nowMs < peer.offerDueMs ? [] : offerTo(state, holders, peer, nowMs)
  if (offer.length > 0)
    actions.push({ type: 'send', to: peer.id, message: { type: 'offer', summaries: offer } })
  return actions
}

function openingType({ scheme }: Reconciler) {
  return scheme === 'sum' ? 'compare-sums' : 'compare'
}

export function onCompareMessage(
  state: Reconciler,
  holders: Holders,
  { from, canRepair }: { from: PeerId; canRepair: boolean },
  message: CompareMessage,
  nowMs: number
): CompareAction[] {
  const peer = peerOf(state, from)
  const send = (answer: CompareMessage): CompareAction[] => [{ type: 'send', to: from, message: answer }]
  onView(state, holders)
  switch (message.type) {
    case 'compare':
    case 'compare-sums': {
      peer.hasOtherScheme = message.type !== openingType(state) || state.unconverted.size > 0
      if (peer.hasOtherScheme) return []
      const { round } = message
      const { root, digests } = digestsWith(state, holders, peer)
      if (root === message.root) {
        agreed(state, peer, state.version)
        recordFullCoverage(peer, nowMs)
        return send({ type: 'agree', round, still: false })
      }
      peer.shares = true
      if (root === message.known) return send({ type: 'agree', round, still: true })
      peer.answering = { round, root: message.root, awaits: 'parts', touched: new Set() }
      return send({ type: 'groups', round, digests: digests.slice() })
    }
    case 'agree':
      if (message.round !== peer.round?.id) return []
      recordRoundEnd(state, peer, nowMs)
      recordFullCoverage(peer, nowMs)
      if (!message.still) {
        agreed(state, peer, peer.round.version)
        state.partitionsRead = 0 // no pause: the next peer needs the same hashes, which are now cached
      } else if (peer.round.awaits === 'groups') stillDiffers(state, holders, peer, nowMs)
      endRound(state, peer)
      return requestListings(state, peer, { canRepair, nowMs })
    case 'groups':
      return onGroups({ state, holders, peer, nowMs }, message)
    case 'parts':
      return onParts({ state, holders, peer, nowMs }, message)
    case 'marks':
      return onShortFingerprints({ state, holders, peer, nowMs }, message)
    case 'slots': {
      const actions = onSlots({ state, holders, peer, nowMs }, message)
      if (actions === undefined) return []
      if (!message.answer) {
        recordRoundEnd(state, peer, nowMs)
        endRound(state, peer)
      }
      return [...actions, ...requestListings(state, peer, { canRepair, nowMs })]
    }
    case 'list':
    case 'list-ranges':
      return serveList(state.listings, state, from, message)
    case 'listing':
    case 'range-listing':
      return onListing(state.listings, peer, message, nowMs)
    case 'offer':
      if (peer.hasOtherScheme) return []
      return onOffer(state, holders, peer, { summaries: message.summaries, canRepair, nowMs })
    case 'settled':
      onSettled(state, peer, message.summaries, nowMs)
      return []
  }
}

function agreed(state: Reconciler, peer: Peer, version: number): void {
  peer.fruitless = 0
  peer.agreedVersion = version
  for (const [partition, at] of peer.changed) if (at <= version) peer.changed.delete(partition)
  if (version === state.version) {
    for (const map of [peer.differing, peer.rangeListings, peer.listed]) map.clear()
  }
  endRound(state, peer)
}

/** The peer is unchanged since it reported all differences, so request the missing blocks again. */
function stillDiffers(state: Reconciler, holders: Holders, peer: Peer, nowMs: number): void {
  if (peer.toList.size > LIMITS.listQueue / 2) return // enough is queued, and a new member differs everywhere
  for (const value of [...peer.differing.values()]) {
    if (value !== undefined) queueMissing({ state, holders, peer, nowMs }, value)
  }
  finishCycle(peer)
}

/** Ends a round, so that the next one need not wait for the timeout. */
function endRound(state: Reconciler, peer: Peer): void {
  peer.round = undefined
  peer.isLastHope = false
  const earliestMs = state.lastRoundMs + state.config.compareIntervalMs
  state.nextRoundMs = Math.min(state.nextRoundMs, Math.max(earliestMs, dueFor(state, peer)))
}

function roundDueMs(state: Reconciler): number {
  return Math.max(nextRoundAt(state), postponedUntilMs(state))
}

export function reconcileDeadline(state: Reconciler): number {
  let next = roundDueMs(state)
  for (const peer of state.peers.values()) next = Math.min(next, listingDeadline(peer))
  return next
}
