/**
 * Tombstone broadcast. The tombstones of collected blocks are sent to the slot's holders with exponential
 * backoff, and again whenever the holders change; a holder that missed one would otherwise resurrect the
 * block. The same pass finds expired tombstones. Where members sleep, the holders change many times a day,
 * so only the tombstones of blocks that some inventory still lists are sent.
 */
import { type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { type Holders, reachableHolders } from '../placement/holders.ts'
import { isTombstoneExpired, type SyncContext, type TombstonedCopy } from './tombstones.ts'

/** Minimum number of intervals between full broadcasts under constant churn. An estimate. */
const AGAIN_INTERVALS = 30
/** Broadcasts per `keepEndedMs` of the tombstones that are older than that: one a day. They may be many. */
const OLD_BROADCASTS = 8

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
  /** The lifetime of tombstones when this pass began. */
  lifetimeMs: number
  /** The lifetime has just become shorter, so this pass hands old tombstones over and expires none. */
  isHandingOver: boolean
  /** Whether this pass also broadcasts old tombstones, and from when the next pass may. */
  includesOld: boolean
  oldDueMs: number
}

export function createBroadcast(): Broadcast {
  const times = { nextMs: 0, broadcastMs: Number.NEGATIVE_INFINITY }
  const old = { lifetimeMs: 0, isHandingOver: false, includesOld: false, oldDueMs: Number.NEGATIVE_INFINITY }
  return { listing: undefined, fromSlot: 0, queue: [], ...times, ...old, viewVersion: -1, rounds: 0 }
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

interface PassContext extends SyncContext {
  config: DataConfig
  lifetimeMs: number
  nowMs: number
}

/**
 * Decides what a pass does with old tombstones. A member that stood in for absent holders may have the only
 * ones, so it broadcasts them once more after the holders have returned.
 */
function beginPass(broadcast: Broadcast, { config, lifetimeMs, nowMs }: PassContext): void {
  broadcast.isHandingOver = lifetimeMs < broadcast.lifetimeMs
  broadcast.lifetimeMs = lifetimeMs
  const isDue = isBroadcastRound(broadcast.rounds) && nowMs >= broadcast.oldDueMs
  broadcast.includesOld = isDue || broadcast.isHandingOver
  if (broadcast.includesOld) broadcast.oldDueMs = nowMs + config.keepEndedMs / OLD_BROADCASTS
}

/** Applies one page of the listing. Returns the blocks whose tombstones can be dropped. */
export function recordCollected(
  broadcast: Broadcast,
  deps: PassContext,
  { copies, spent, next }: CollectedFound
): TombstonedCopy[] {
  if (broadcast.fromSlot === 0) beginPass(broadcast, deps)
  const isExpired = (copy: TombstonedCopy): boolean =>
    !broadcast.isHandingOver && isTombstoneExpired(copy, deps, broadcast.lifetimeMs)
  broadcast.listing = undefined
  broadcast.fromSlot = next ?? 0
  const isBroadcast = isBroadcastRound(broadcast.rounds)
  // The holders have just changed, and those that have returned must not wait for the daily broadcast.
  const isHandedBack = ({ key, replicas }: TombstonedCopy): boolean =>
    broadcast.rounds === 0 &&
    !reachableHolders(deps.holders, slotOf(key), replicas).includes(deps.reconciler.self)
  const expiredCopies: TombstonedCopy[] = []
  for (const copy of copies) {
    const isDue =
      copy.forMs < deps.config.keepEndedMs ? isBroadcast : broadcast.includesOld || isHandedBack(copy)
    if (isExpired(copy)) expiredCopies.push(copy)
    else if (isDue && copy.isSettled !== true && copy.claims.length <= LIMITS.trimClaims)
      broadcast.queue.push(copy)
  }
  expiredCopies.push(...spent.filter(isExpired))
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
    for (const id of reachableHolders(holders, slotOf(copy.key), copy.replicas)) {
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
