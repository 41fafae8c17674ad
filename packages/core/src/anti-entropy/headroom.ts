/**
 * The headroom: the last tenth of a member's capacity, which is reserved for new data. Without it, the repair
 * after one long absence fills every disk. A member that has reached its headroom is *nearly full*. It defers
 * the repair of whole partitions, and decides that from their summaries, so waiting costs no listing.
 */
import type { PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import type { SlotSummary } from '../claims/fingerprint.ts'
import {
  actingHolders,
  type Holders,
  isAsleep,
  isPeerOnline,
  isWriteTarget,
  onlineStoringMembers,
  onlyCounted,
  sleepingHolders
} from '../placement/holders.ts'
import { partitionOf } from '../placement/partition.ts'
import { isBacklogSmall, wasBacklogSmall } from './backlog.ts'
import { postponeListing } from './listing.ts'
import type { Peer, Reconciler, RoundContext } from './state.ts'

/** The time for a write that is on its way to the other holders, ms. An estimate. */
export const WRITE_WAIT_MS = 30_000
/** The longest wait for a holder that completes no cycle, ms. At 256 kbit/s, one takes over 70 s. */
const CYCLE_WAIT_MS_MAX = 900_000

export function hasReachedHeadroom({
  freeBytes,
  capacity
}: {
  freeBytes: number
  capacity: number
}): boolean {
  return 100 * freeBytes < LIMITS.headroomPercent * capacity
}

/** Sets whether this member is nearly full. If it is, the listings that were started earlier are dropped. */
export function setNearlyFull(state: Reconciler, isNearlyFull: boolean): void {
  state.isNearlyFull = isNearlyFull
  if (!isNearlyFull) return
  for (const { toList, listing } of state.peers.values()) {
    toList.clear()
    listing.clear()
  }
}

/** Whether the headroom lets this member list a peer's partition now, and fetch what it lacks. */
export function headroomAllows(context: RoundContext, theirs: SlotSummary): boolean {
  const { state, holders, peer, nowMs } = context
  const isAdditional = repairsOnlyShortages(holders, state.self, theirs)
  const defers = isAdditional || reservesHeadroom(state, holders, theirs)
  if (!defers || isExempt(state, holders, peer, theirs)) return true
  const catchesUp =
    !isAdditional && peer.differing.has(partitionOf(theirs)) && wasBacklogSmall(state, holders, nowMs)
  if (!catchesUp && !mustSaveLastReplica(state, holders, peer, theirs)) return false
  // Both reasons rest on what the other holders have, so their reports must be complete.
  const partition = partitionOf(theirs)
  const isOffer = !actingHolders(holders, theirs.slot, theirs.replicas).includes(peer.id)
  const listed = isOffer ? peer.waitingOffers : peer.listed
  const postponed = listed.get(partition)
  if (postponed?.fingerprint === theirs.fingerprint)
    return haveOthersReported(context, theirs, postponed.untilMs - WRITE_WAIT_MS)
  postponeListing({ listed }, partition, theirs.fingerprint, nowMs + WRITE_WAIT_MS)
  return false
}

/**
 * New data needs space on N members, so a member with N larger ones that accept writes needs no headroom.
 * Once repair has filled it, they take its place. The N largest always keep theirs.
 */
function reservesHeadroom(
  { isNearlyFull, self }: Reconciler,
  holders: Holders,
  theirs: SlotSummary
): boolean {
  if (!isNearlyFull) return false
  const capacityOf = (id: PeerId): number => holders.standing.get(id)?.capacity ?? 0
  let larger = 0
  for (const id of onlineStoringMembers(holders)) {
    if (capacityOf(id) > capacityOf(self) && isWriteTarget(holders, id)) larger++
    if (larger === theirs.replicas) return false
  }
  return true
}

/**
 * Whether a member holds this partition only because another is full, in a network with inventories. Those
 * show which blocks the full member lacks (`../sleep/shortages.ts`). A listing would copy all others too.
 */
function repairsOnlyShortages(holders: Holders, id: PeerId, { slot, replicas }: SlotSummary): boolean {
  if (holders.maySleep.size === 0) return false
  const first = holders.placement.order(slot, replicas)
  return (
    !first.includes(id) &&
    first.some((one) => holders.standing.get(one)?.full) &&
    first.every((one) => isPeerOnline(holders, one) || isAsleep(holders, one))
  )
}

/** Whether a cycle with each other holder has passed since this time, and so would have shown its replica. */
function haveOthersReported(
  { state, holders, peer, nowMs }: RoundContext,
  { slot, replicas }: SlotSummary,
  sinceMs: number
): boolean {
  if (nowMs >= sinceMs + CYCLE_WAIT_MS_MAX) return true
  return onlyCounted(holders, actingHolders(holders, slot, replicas))
    .filter((id) => id !== state.self && id !== peer.id)
    .every((id) => (state.peers.get(id)?.cycledMs ?? Number.NEGATIVE_INFINITY) >= sinceMs)
}

/** Whether this member lacks replicas that it does not fetch, because it is nearly full but not full. */
export function isDeferringRepair({
  reconciler,
  holders
}: {
  reconciler: Reconciler
  holders: Holders
}): boolean {
  if (!reconciler.isNearlyFull || !isWriteTarget(holders, reconciler.self)) return false
  if (isBacklogSmall(reconciler, holders)) return false
  for (const peer of reconciler.peers.values()) {
    for (const theirs of peer.differing.values()) {
      if (theirs === undefined || !reservesHeadroom(reconciler, holders, theirs)) continue
      if (isExempt(reconciler, holders, peer, theirs)) continue
      if (!mustSaveLastReplica(reconciler, holders, peer, theirs)) return true
    }
  }
  return false
}

/**
 * A member that has at least half of a partition has missed only writes, which are new data. The replicas of
 * a leaving peer are taken over, because it waits for that.
 */
function isExempt({ mine }: Reconciler, { standing }: Holders, peer: Peer, theirs: SlotSummary): boolean {
  const ownBlocks = mine.get(partitionOf(theirs))?.blocks ?? 0
  return 2 * ownBlocks >= theirs.blocks || !standing.has(peer.id)
}

/**
 * Whether the peer may have the only replica of some block, and this member is to make the second. That is
 * the duty of the first other holder that has space, so that two members do not both use their headroom. A
 * sleeping holder probably has a replica.
 */
function mustSaveLastReplica(state: Reconciler, holders: Holders, peer: Peer, theirs: SlotSummary): boolean {
  if (sleepingHolders(holders, theirs.slot, theirs.replicas).length > 0) return false
  const acting = actingHolders(holders, theirs.slot, theirs.replicas)
  const others = onlyCounted(holders, acting).filter((id) => id !== peer.id)
  if (others.find((id) => isWriteTarget(holders, id)) !== state.self) return false
  const partition = partitionOf(theirs)
  return !others.some(
    (id) => state.peers.get(id)?.differing.get(partition)?.fingerprint === theirs.fingerprint
  )
}
