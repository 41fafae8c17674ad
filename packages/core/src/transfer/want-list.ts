/**
 * Want list, indexed so that the next request needs no full scan: reads in a set, ready repairs by number of
 * known replicas (fewest first), and delayed repairs in a timer queue. With thousands of missing blocks, full
 * scans were most of a new member's work.
 */
import type { BlockKey, PeerId } from '../base/block.ts'
import { createQueue, dequeue, enqueue, nextMs, type Queue } from '../base/timer-queue.ts'
import type { Transfer } from './transfers.ts'

/** What came of asking one member for a block. `corrupt`: it sent other bytes. */
export type FetchOutcome = 'held' | 'absent' | 'corrupt' | 'failed'

/** A member that was asked for a block, and what went wrong. */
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
  /** N, which says who its holders are. For a read, that of the network. */
  replicas: number
  /** Bytes, as the member said that told of it. It takes as much of the window. */
  size: number
  /** Members that said that they have it. So many copies are known. */
  sources: Set<PeerId>
  /** When it was first wanted. */
  readonly sinceMs: number
  /** The first member that told of it. It counts towards that member's limit. */
  toldBy: PeerId | undefined
  asked: Set<PeerId>
  pending: Map<PeerId, Transfer>
  tried: Tried[]
  /** Not to be fetched before this: it may be on its way, or its last holder may come back. */
  notBeforeMs: number
  /** All members were asked in vain. They are asked again after the wait. */
  resting: boolean
  deadlineMs: number
  attempts: number
  /** The number of known copies when it became ready. Undefined while it is not. */
  rank: number | undefined
  /** When it is looked at again. The heap has the same time. */
  dueMs: number | undefined
}

export interface Wants {
  readonly byKey: Map<BlockKey, Want>
  readonly reads: Set<Want>
  /** Repairs that can start, by the number of known copies. Equal ones are in the order of becoming ready. */
  readonly ready: Set<Want>[]
  /** Repairs by time. An entry counts only if the want still has that time. */
  readonly later: Queue<{ atMs: number; known: Want }>
}

export function createWants(): Wants {
  return { byKey: new Map(), reads: new Set(), ready: [], later: createQueue() }
}

/** Sorts a want in again, after any change of what it waits for. */
export function queueWant(wants: Wants, known: Want, nowMs: number): void {
  unready(wants, known)
  if (known.read) wants.reads.add(known)
  else wants.reads.delete(known)
  if (known.read || isUnderWay(known)) return
  if (known.notBeforeMs > nowMs) {
    if (known.dueMs === known.notBeforeMs) return
    known.dueMs = known.notBeforeMs
    // In random order among those of one time. Members that lack the same blocks should not ask for them in
    // the same order.
    enqueue(wants.later, known.dueMs, { atMs: known.dueMs, known }, 0)
    return
  }
  if (known.resting) {
    known.resting = false
    known.asked.clear()
  }
  const rank = known.sources.size
  for (let i = wants.ready.length; i <= rank; i++) wants.ready[i] = new Set()
  known.rank = rank
  wants.ready[rank]?.add(known)
}

/** Whether a member was asked for it and is not late. */
export function isUnderWay({ pending }: Want): boolean {
  for (const { late } of pending.values()) if (!late) return true
  return false
}

/** The block was asked for or dropped. */
export function unready(wants: Wants, known: Want): void {
  if (known.rank === undefined) return
  wants.ready[known.rank]?.delete(known)
  known.rank = undefined
}

export function dropWant(wants: Wants, known: Want): void {
  unready(wants, known)
  wants.reads.delete(known)
  wants.byKey.delete(known.key)
}

/** Makes those repairs ready that have waited long enough. */
export function wakeWants(wants: Wants, nowMs: number): void {
  while (nextMs(wants.later) <= nowMs) {
    const { known, atMs } = dequeue(wants.later) as { known: Want; atMs: number }
    if (known.dueMs !== atMs) continue
    known.dueMs = undefined
    if (wants.byKey.get(known.key) === known && known.rank === undefined) queueWant(wants, known, nowMs)
  }
}

/** When the first is to be made ready. */
export function wantsDeadline({ later }: Wants): number {
  return nextMs(later)
}
