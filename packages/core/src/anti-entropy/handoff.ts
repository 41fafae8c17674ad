/**
 * Handoff of surplus replicas. A member offers them to the slot's holders until each confirms that it has all
 * of them. Only then may `../gc/surplus.ts` delete them.
 */
import type { PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import type { SlotSummary } from '../claims/fingerprint.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import { fromPartition, type Partition, partitionOf } from '../placement/partition.ts'
import { headroomAllows } from './headroom.ts'
import { queueList, requestListings, wasListed } from './listing.ts'
import type { CompareAction } from './messages.ts'
import { areActingHolders, wantsList } from './round.ts'
import type { Peer, Reconciler } from './state.ts'

/** Records surplus replicas at a partition. Returns false if nothing changed. */
export function recordSurplus(
  { surplusPartitions }: Reconciler,
  partition: Partition,
  fingerprint: string
): boolean {
  if (surplusPartitions.get(partition)?.fingerprint === fingerprint) return false
  surplusPartitions.set(partition, { fingerprint, settled: new Map() })
  return true
}

/** Makes the next offer due at once, unless the peer ignored the last one. */
export function scheduleOffer(peer: Peer): void {
  if (peer.unheeded === 0) peer.offerDueMs = Number.NEGATIVE_INFINITY
}

/** Discards a member's handoff confirmations. */
export function resetHandoff({ surplusPartitions }: Reconciler, id: PeerId): void {
  for (const { settled } of surplusPartitions.values()) settled.delete(id)
}

/** A confirmed partition is offered again after this, ms, in case the member has lost it. An estimate. */
const SETTLED_MS = 300_000
/** The same where nodes sleep. Stand-ins then keep surplus replicas in most slots, for months. */
const SETTLED_WITH_SLEEPERS_MS = 86_400_000
/** Offers in a row without a confirmation, after which a handoff has stalled. A healthy one takes four. */
const STALLED_OFFERS = 5
/** Idle intervals in which a holder gets an offer, merges our claims, and reports its own at the next. */
const REFRESH_INTERVALS = 4

/**
 * The surplus partitions to offer to one of their holders. Offers cycle over all partitions, so that those it
 * cannot accept do not block the rest, and back off while it accepts nothing.
 */
export function offerTo(state: Reconciler, holders: Holders, peer: Peer, nowMs: number): SlotSummary[] {
  const { compareIntervalMs, compareChangedMs, compareIdleMs } = state.config
  const offer: SlotSummary[] = []
  const isLeaving = !holders.standing.has(state.self)
  const isFull = holders.standing.get(peer.id)?.full === true
  const settledMs = holders.maySleep.size === 0 || isLeaving ? SETTLED_MS : SETTLED_WITH_SLEEPERS_MS
  for (const [partition, { settled }] of state.surplusPartitions) {
    if (nowMs < (settled.get(peer.id) ?? -Infinity) + settledMs || peer.offered.has(partition)) continue
    const value = state.mine.get(partition)
    if (value === undefined || !actingHolders(holders, value.slot, value.replicas).includes(peer.id)) continue
    // A full member fetches nothing, so it is asked only while its confirmation is needed.
    if (isFull && !isLeaving && !settled.has(peer.id) && settled.size >= value.replicas) continue
    if (offer.length === LIMITS.slotsPerMessage) {
      peer.offerDueMs = nowMs + compareIntervalMs
      return offer
    }
    offer.push(value)
    peer.offered.add(partition)
  }
  const isIdle = peer.offered.size === 0
  if (isLeaving && !isIdle && peer.unheeded === STALLED_OFFERS) refreshClaims(state, peer, nowMs)
  peer.offered.clear()
  // With nothing to offer, the idle interval suffices: any change starts a round, which checks again.
  const waitMs = Math.min(compareChangedMs * 2 ** peer.unheeded, compareIdleMs)
  peer.offerDueMs = nowMs + (isIdle ? compareIdleMs : waitMs)
  if (!isIdle) peer.unheeded++
  return offer
}

/**
 * A leaving member merges no claims, so it may offer a block under an outdated replication factor, to a node
 * that does not keep it. Once per stall it therefore offers the unfinished partitions to all their holders
 * again, and merges the claims that they report.
 */
function refreshClaims(state: Reconciler, { offered }: Peer, nowMs: number): void {
  for (const partition of offered) {
    const settled = state.surplusPartitions.get(partition)?.settled
    if (settled === undefined || settled.size >= fromPartition(partition).replicas) continue
    settled.clear()
    state.refreshUntilMs = nowMs + REFRESH_INTERVALS * state.config.compareIdleMs
  }
}

/** Handles an offer of surplus replicas: lists the partitions that we must hold and lack. */
export function onOffer(
  state: Reconciler,
  holders: Holders,
  peer: Peer,
  { summaries, canRepair, nowMs }: { summaries: readonly SlotSummary[]; canRepair: boolean; nowMs: number }
): CompareAction[] {
  const alike: SlotSummary[] = []
  for (const value of summaries) {
    if (!areActingHolders(holders, value, [state.self])) continue
    const partition = partitionOf(value)
    const has = state.mine.get(partition)?.fingerprint === value.fingerprint
    if (has || peer.covered.get(partition) === value.fingerprint) alike.push(value)
    else if (!wantsList(state, holders, peer, value)) continue
    else if (wasListed(peer, partition, value.fingerprint, nowMs)) continue
    else if (headroomAllows({ state, holders, peer, nowMs }, value))
      queueList(peer, { partition, blocks: value.blocks }, true)
  }
  for (const value of alike) peer.waitingOffers.delete(partitionOf(value))
  const actions = requestListings(state, peer, { canRepair, nowMs })
  if (alike.length > 0) {
    actions.push({ type: 'send', to: peer.id, message: { type: 'settled', summaries: alike } })
  }
  return actions
}

export function onSettled(
  state: Reconciler,
  peer: Peer,
  summaries: readonly SlotSummary[],
  nowMs: number
): void {
  for (const value of summaries) {
    const stray = state.surplusPartitions.get(partitionOf(value))
    if (stray?.fingerprint !== value.fingerprint) continue
    if (!stray.settled.has(peer.id)) peer.unheeded = 0
    stray.settled.set(peer.id, nowMs)
  }
}
