/**
 * Repair throttle for the disk and CPU, which the send scheduler does not see. While the node serves clients
 * over fast links, repair runs in small batches and pauses after each in proportion to the time it took. It
 * is unthrottled when the node is idle or a block is down to its last replica. An operator's limit in bytes
 * per second applies in addition, and always.
 */
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'

/** The node counts as busy for this long after a client request, ms: its next reads may go elsewhere. */
const BUSY_MS = 3_000
/** Maximum pause, ms. On a slow link a block takes a minute, and a two-minute pause would help nobody. */
const PAUSE_MS_MAX = 1_000

/** Unused allowance of the rate limit is kept for this long, ms. */
const BURST_MS = 500

export interface RepairThrottle {
  /** When the rate limit has allowed for all bytes requested so far. */
  chargedUntilMs: number
  /** Until when the node counts as serving clients. -Infinity before the first request. */
  busyUntilMs: number
  /** When the current batch began. */
  sinceMs: number | undefined
  /** The lowest known replica count among the batch's blocks. */
  replicas: number
  pausedUntilMs: number
}

export function createRepairThrottle(): RepairThrottle {
  const never = Number.NEGATIVE_INFINITY
  return { chargedUntilMs: never, busyUntilMs: never, sinceMs: undefined, replicas: 1, pausedUntilMs: never }
}

export function isBusy({ busyUntilMs }: RepairThrottle, nowMs: number): boolean {
  return nowMs < busyUntilMs
}

/** Records a client read or write. */
export function recordServed(throttle: RepairThrottle, nowMs: number): void {
  // time spent unthrottled does not count towards the pause
  if (!isBusy(throttle, nowMs) && throttle.sinceMs !== undefined) throttle.sinceMs = nowMs
  throttle.busyUntilMs = nowMs + BUSY_MS
}

/** Tracks repair batches, and starts a pause when one ends. */
export function updateThrottle(throttle: RepairThrottle, inFlight: boolean, nowMs: number): void {
  if (inFlight) {
    throttle.sinceMs ??= nowMs
    return
  }
  if (throttle.sinceMs === undefined) return
  const elapsedMs = nowMs - throttle.sinceMs
  throttle.sinceMs = undefined
  // repair gets a third of the time with two replicas left, a quarter with three
  if (isBusy(throttle, nowMs))
    throttle.pausedUntilMs = nowMs + Math.min(elapsedMs * throttle.replicas, PAUSE_MS_MAX)
}

/**
 * The repair window in bytes for a block with this many known replicas; 0 during a pause. Client reads of
 * blocks that belong here also occupy it, so a batch need not wait for an empty window.
 */
export function windowFor(throttle: RepairThrottle, replicas: number, nowMs: number): number {
  if (replicas <= 1 || !isBusy(throttle, nowMs)) return LIMITS.repairWindowBytes
  return nowMs >= throttle.pausedUntilMs ? LIMITS.busyWindowBytes : 0
}

/** Charges a requested block to the rate limit, if there is one (a token bucket). */
export function chargeLimit(
  throttle: RepairThrottle,
  bytes: number,
  bytesPerSecond: number,
  nowMs: number
): void {
  if (bytesPerSecond === 0) return
  throttle.chargedUntilMs =
    Math.max(throttle.chargedUntilMs, nowMs - BURST_MS) + (1_000 * bytes) / bytesPerSecond
}

/** When to continue if the rate limit is used up: once it allows a batch, not just one small block. */
export function limitedUntilMs({ chargedUntilMs }: RepairThrottle, nowMs: number): number | undefined {
  return chargedUntilMs > nowMs ? Math.ceil(chargedUntilMs + BURST_MS / 2) : undefined
}
