/**
 * Tombstone broadcast. The tombstones of collected blocks are sent to the slot's holders with exponential
 * backoff, and again whenever the holders change; a holder that missed one would otherwise resurrect the
 * block. The same pass finds expired tombstones.
 */
import { type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import { type EndedCopy, isTombstoneExpired, type SyncContext } from './tombstones.ts'

/** Minimum number of intervals between full broadcasts under constant churn. An estimate. */
const AGAIN_INTERVALS = 30

export interface Broadcast {
  /** The token of the pending listing. */
  listing: number | undefined
  fromSlot: number
  /** Listed blocks that are still to be broadcast. */
  queue: EndedCopy[]
  nextMs: number
  /** When the last full broadcast ended. */
  toldMs: number
  viewVersion: number
  /** Complete passes since the holders last changed. */
  rounds: number
}

export function createBroadcast(): Broadcast {
  const times = { nextMs: 0, toldMs: Number.NEGATIVE_INFINITY }
  return { listing: undefined, fromSlot: 0, queue: [], ...times, viewVersion: -1, rounds: 0 }
}

/** Whether to send the next tombstones or list the next page. */
export function isBroadcastDue(
  telling: Broadcast,
  holders: Holders,
  { collectIntervalMs }: Pick<DataConfig, 'collectIntervalMs'>,
  nowMs: number
): boolean {
  const isBetween = telling.fromSlot === 0 && telling.queue.length === 0
  if (telling.viewVersion !== holders.version && isBetween) {
    telling.viewVersion = holders.version
    telling.rounds = 0
    const soonestMs = telling.toldMs + AGAIN_INTERVALS * collectIntervalMs
    telling.nextMs = Math.min(telling.nextMs, Math.max(nowMs + collectIntervalMs, soonestMs))
  }
  if (nowMs < telling.nextMs || telling.listing !== undefined) return false
  telling.nextMs = nowMs + collectIntervalMs
  return true
}

/** A page of collected blocks, and of live blocks with old tombstones (`spent`). */
export interface CollectedFound {
  copies: readonly EndedCopy[]
  spent: readonly EndedCopy[]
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
export function noteCollected(
  telling: Broadcast,
  around: SyncContext & { config: DataConfig },
  { copies, spent, next }: CollectedFound
): EndedCopy[] {
  telling.listing = undefined
  telling.fromSlot = next ?? 0
  const isTold = isBroadcastRound(telling.rounds)
  const outlived: EndedCopy[] = []
  for (const copy of copies) {
    if (isTombstoneExpired(copy, around, around.config)) outlived.push(copy)
    else if (isTold && copy.claims.length <= LIMITS.releaseClaims) telling.queue.push(copy)
  }
  outlived.push(...spent.filter((copy) => isTombstoneExpired(copy, around, around.config)))
  return outlived
}

/** The next tombstones for each holder. No reply is expected. */
export function nextBroadcast(
  telling: Broadcast,
  { holders, self, config }: { holders: Holders; self: PeerId; config: DataConfig },
  nowMs: number
): Map<PeerId, EndedCopy[]> {
  const byPeer = new Map<PeerId, EndedCopy[]>()
  for (const copy of telling.queue.splice(0, LIMITS.collectPerMember)) {
    for (const id of actingHolders(holders, slotOf(copy.key), copy.replicas)) {
      if (id === self) continue
      const told = byPeer.get(id)
      if (told === undefined) byPeer.set(id, [copy])
      else told.push(copy)
    }
  }
  if (telling.fromSlot === 0 && telling.queue.length === 0) {
    telling.nextMs = nowMs + config.collectedTellMs
    telling.toldMs = nowMs
    telling.rounds++
  }
  return byPeer
}
