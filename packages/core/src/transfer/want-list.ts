/**
 * Want list, indexed so that the next request needs no full scan: reads in a set, ready repairs by number of
 * known replicas (fewest first), and delayed repairs in a timer queue. With thousands of missing blocks, full
 * scans were most of a new member's work.
 */
import type { BlockKey, PeerId } from '../base/block.ts'
import { createQueue, dequeue, enqueue, nextMs, type Queue } from '../base/timer-queue.ts'
import { REPLICAS_MAX } from '../claims/claim.ts'
import type { Transfer } from './transfers.ts'

/** The first ranks of ready repairs are for blocks that are known to have too few copies. */
export const SHORTAGE_RANKS = REPLICAS_MAX

/** The result of requesting a block from one member. `corrupt`: the bytes failed verification. */
export type FetchOutcome = 'held' | 'absent' | 'corrupt' | 'failed'

/** A failed attempt to fetch a block from a member. */
export interface Tried {
  peer: PeerId
  outcome: FetchOutcome | 'silent'
  reason: string | undefined
}

export interface Want {
  key: BlockKey
  /** A caller waits for its bytes. */
  read: boolean
  /**
   * The block belongs on this disk. A block that is wanted for both is fetched as a repair: it is stored, and
   * handed to the reader.
   */
  repair: boolean
  /** The replication factor, which determines its holders. For a read, the network's default. */
  replicas: number
  /** Its reported size, bytes, which is charged to the window. */
  size: number
  /** Members that reported it: its known replicas. */
  sources: Set<PeerId>
  /**
   * Set while the inventories show too few copies: their number on all nodes, awake or asleep, and the
   * sources that are asked last.
   */
  shortage?: { copies: number; overloaded: readonly PeerId[] } | undefined
  /** The only member to ask, while the block is read for a forwarded write alone. */
  forwarder?: PeerId | undefined
  /** When it was first wanted. */
  readonly sinceMs: number
  /** The first member that reported it, whose share of the repair queue it uses. */
  reportedBy: PeerId | undefined
  requestedFrom: Set<PeerId>
  pending: Map<PeerId, Transfer>
  tried: Tried[]
  /** Earliest fetch time: the block may still be in flight, or its last holder may return. */
  notBeforeMs: number
  /** Until when its repair waits for a put that has announced it. Set once, so no member can prolong it. */
  expectedUntilMs?: number
  /** Its read waits far back in a slow member's queue, so another member is to be asked as well. */
  isOutpaced?: boolean
  /** In backoff after all candidates failed. */
  resting: boolean
  deadlineMs: number
  attempts: number
  /** Its place in `Wants.ready`. Undefined while it is not ready. */
  rank: number | undefined
  /** The time of its valid entry in the timer queue. */
  dueMs: number | undefined
}

export interface Wants {
  readonly byKey: Map<BlockKey, Want>
  readonly reads: Set<Want>
  /** Ready repairs, first in first out within a rank: shortages by copies, then others by sources. */
  readonly ready: Set<Want>[]
  /** The repairs that have a `shortage`. */
  readonly shortages: Set<Want>
  /** Delayed repairs. An entry is valid only if its time equals the want's `dueMs`. */
  readonly delayed: Queue<{ atMs: number; known: Want }>
}

export function createWants(): Wants {
  return { byKey: new Map(), reads: new Set(), shortages: new Set(), ready: [], delayed: createQueue() }
}

/** Re-indexes a want after any change of its state. */
export function queueWant(wants: Wants, want: Want, nowMs: number): void {
  removeFromReady(wants, want)
  if (want.read) wants.reads.add(want)
  else wants.reads.delete(want)
  if (want.read || isInFlight(want)) return
  if (want.notBeforeMs > nowMs) {
    if (want.dueMs === want.notBeforeMs) return
    want.dueMs = want.notBeforeMs
    // A constant tie-breaker leaves equal times in arbitrary order, so that members that lack the same blocks
    // do not request them in the same order.
    enqueue(wants.delayed, want.dueMs, { atMs: want.dueMs, known: want }, 0)
    return
  }
  if (want.resting) {
    want.resting = false
    want.requestedFrom.clear()
  }
  const rank = want.shortage?.copies ?? SHORTAGE_RANKS + want.sources.size
  for (let i = wants.ready.length; i <= rank; i++) wants.ready[i] = new Set()
  want.rank = rank
  wants.ready[rank]?.add(want)
}

export function isForwarded(want: Want): want is Want & { forwarder: PeerId } {
  return want.read && want.forwarder !== undefined
}

/** Whether the block is in a transfer that is not late. */
export function isInFlight({ pending }: Want): boolean {
  for (const { late } of pending.values()) if (!late) return true
  return false
}

export function removeFromReady(wants: Wants, want: Want): void {
  if (want.rank === undefined) return
  wants.ready[want.rank]?.delete(want)
  want.rank = undefined
}

export function dropWant(wants: Wants, want: Want): void {
  removeFromReady(wants, want)
  wants.reads.delete(want)
  wants.shortages.delete(want)
  wants.byKey.delete(want.key)
}

/** Moves due repairs from the timer queue to the ready index. */
export function wakeWants(wants: Wants, nowMs: number): void {
  while (nextMs(wants.delayed) <= nowMs) {
    const { known, atMs } = dequeue(wants.delayed) as { known: Want; atMs: number }
    if (known.dueMs !== atMs) continue
    known.dueMs = undefined
    if (wants.byKey.get(known.key) === known && known.rank === undefined) queueWant(wants, known, nowMs)
  }
}

/** When the next delayed repair is due. */
export function wantsDeadline({ delayed }: Wants): number {
  return nextMs(delayed)
}
