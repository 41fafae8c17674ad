/**
 * Circuit breaker for recovery after a mass failure. When much of the network disappears at once, a partition
 * is the likely cause, and re-replicating its data would waste hours of traffic. While the breaker is open,
 * dead members keep their places and only blocks with a single live replica are repaired (`holders.ts`).
 */
import type { PeerId } from '../base/block.ts'

/** Thresholds for a partition: ten members with over a third of the capacity die within ten minutes. */
const MEMBERS_MIN = 10
const CAPACITY_FRACTION = 1 / 3
const WINDOW_MS = 600_000
/** The breaker closes after this, ms, even if no member returns. */
const OPEN_MS = 600_000

export interface CircuitBreaker {
  /** Members that died within the window and are not back, with the bytes that each offered. */
  readonly lost: Map<PeerId, { atMs: number; capacity: number }>
  /** Until when dead members keep their places. -Infinity while the breaker is closed. */
  untilMs: number
}

export function createCircuitBreaker(): CircuitBreaker {
  return { lost: new Map(), untilMs: Number.NEGATIVE_INFINITY }
}

/** Records a death. `onlineCapacity` is the total capacity of the live members, bytes. */
export function recordDeath(
  breaker: CircuitBreaker,
  member: { id: PeerId; capacity: number },
  onlineCapacity: number,
  nowMs: number
): void {
  for (const [id, { atMs }] of breaker.lost) if (atMs <= nowMs - WINDOW_MS) breaker.lost.delete(id)
  breaker.lost.set(member.id, { atMs: nowMs, capacity: member.capacity })
  if (isMassLoss(breaker, onlineCapacity)) breaker.untilMs = nowMs + OPEN_MS
}

/** Records a return. Once enough members are back, the breaker closes and repair resumes. */
export function recordReturn(breaker: CircuitBreaker, id: PeerId, onlineCapacity: number): void {
  if (!breaker.lost.delete(id) || isMassLoss(breaker, onlineCapacity)) return
  breaker.untilMs = Number.NEGATIVE_INFINITY
}

function isMassLoss({ lost }: CircuitBreaker, onlineCapacity: number): boolean {
  if (lost.size < MEMBERS_MIN) return false
  let lostCapacity = 0
  for (const { capacity } of lost.values()) lostCapacity += capacity
  return lostCapacity > CAPACITY_FRACTION * (lostCapacity + onlineCapacity)
}
