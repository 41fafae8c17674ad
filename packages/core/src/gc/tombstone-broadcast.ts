/**
 * Tombstone broadcast. The tombstones of collected blocks are sent to the slot's holders with exponential
 * backoff, and again whenever the holders change; a holder that missed one would otherwise resurrect the
 * block. The same pass finds expired tombstones.
 */
import { type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import { isTombstoneExpired, type SyncContext, type TombstonedCopy } from './tombstones.ts'

/** Minimum number of intervals between full broadcasts under constant churn. An estimate. */
const AGAIN_INTERVALS = 30

export interface Broadcast {
  /** The token of the pending listing. */
  listing: number | undefined
  fromSlot: number
  /** Listed blocks that are still to be broadcast. */
  queue: TombstonedCopy[]
  nextMs: number
  /** When the last full broadcast ended. */
  broadcastMs: number
  viewVersion: number
  /** Complete passes since the holders last changed. */
  rounds: number
}

export function createBroadcast(): Broadcast {
  const times = { nextMs: 0, broadcastMs: Number.NEGATIVE_INFINITY }
  return { listing: undefined, fromSlot: 0, queue: [], ...times, viewVersion: -1, rounds: 0 }
}

/** Whether to send the next tombstones or list the next page. */
export function isBroadcastDue(
  broadcast: Broadcast,
  holders: Holders,
  { collectIntervalMs }: Pick<DataConfig, 'collectIntervalMs'>,
  nowMs: number
): boolean {
  const isBetween = broadcast.fromSlot === 0 && broadcast.queue.length === 0
  if (broadcast.viewVersion !== holders.version && isBetween) {
    broadcast.viewVersion = holders.version
    broadcast.rounds = 0
    const earliestMs = broadcast.broadcastMs + AGAIN_INTERVALS * collectIntervalMs
    broadcast.nextMs = Math.min(broadcast.nextMs, Math.max(nowMs + collectIntervalMs, earliestMs))
  }
  if (nowMs < broadcast.nextMs || broadcast.listing !== undefined) return false
  broadcast.nextMs = nowMs + collectIntervalMs
  return true
}

/** A page of collected blocks, and of live blocks with old tombstones (`spent`). */
export interface CollectedFound {
  copies: readonly TombstonedCopy[]
  spent: readonly TombstonedCopy[]
  next: number | undefined
}

/**
 * Whether this round broadcasts or only expires tombstones. Rounds are `collectedTellMs` apart, and rounds 0,
 * 1, 2, 4, 8 … broadcast.
 */
function isBroadcastRound(round: number): boolean {
  return (round & (round - 1)) === 0
}

/** Applies one page of the listing. Returns the blocks whose tombstones can be dropped. */
export function recordCollected(
  broadcast: Broadcast,
  deps: SyncContext & { config: DataConfig },
  { copies, spent, next }: CollectedFound
): TombstonedCopy[] {
  broadcast.listing = undefined
  broadcast.fromSlot = next ?? 0
  const isBroadcast = isBroadcastRound(broadcast.rounds)
  const expiredCopies: TombstonedCopy[] = []
  for (const copy of copies) {
    if (isTombstoneExpired(copy, deps, deps.config)) expiredCopies.push(copy)
    else if (isBroadcast && copy.claims.length <= LIMITS.releaseClaims) broadcast.queue.push(copy)
  }
  expiredCopies.push(...spent.filter((copy) => isTombstoneExpired(copy, deps, deps.config)))
  return expiredCopies
}

/** The next tombstones for each holder. No reply is expected. */
export function nextBroadcast(
  broadcast: Broadcast,
  { holders, self, config }: { holders: Holders; self: PeerId; config: DataConfig },
  nowMs: number
): Map<PeerId, TombstonedCopy[]> {
  const byPeer = new Map<PeerId, TombstonedCopy[]>()
  for (const copy of broadcast.queue.splice(0, LIMITS.collectPerMember)) {
    for (const id of actingHolders(holders, slotOf(copy.key), copy.replicas)) {
      if (id === self) continue
      const batch = byPeer.get(id)
      if (batch === undefined) byPeer.set(id, [copy])
      else batch.push(copy)
    }
  }
  if (broadcast.fromSlot === 0 && broadcast.queue.length === 0) {
    broadcast.nextMs = nowMs + config.collectedTellMs
    broadcast.broadcastMs = nowMs
    broadcast.rounds++
  }
  return byPeer
}
