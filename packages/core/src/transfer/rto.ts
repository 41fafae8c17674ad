/**
 * Timeout estimator after TCP's RTO (RFC 6298): the smoothed mean plus four mean deviations, and at least
 * twice the mean, because blocks arrive at an even rate on a slow link and a slightly late one is not lost.
 * If all members are slow the timeout is long, while a single slow member is soon bypassed.
 */

export interface RtoEstimator {
  /** Smoothed time to the next block of a transfer, ms. Undefined before the first. */
  meanMs: number | undefined
  devMs: number
}

export function createRtoEstimator(): RtoEstimator {
  return { meanMs: undefined, devMs: 0 }
}

/** Records the time since the transfer's previous block, or since the request for its first block. */
export function recordGap(rto: RtoEstimator, elapsedMs: number): void {
  if (rto.meanMs === undefined) {
    rto.meanMs = elapsedMs
    rto.devMs = elapsedMs / 2
    return
  }
  rto.devMs += (Math.abs(elapsedMs - rto.meanMs) - rto.devMs) / 4
  rto.meanMs += (elapsedMs - rto.meanMs) / 8
}

/** The timeout before the first sample, as a multiple of the minimum. An estimate. */
const UNKNOWN_FACTOR = 3

/** How long to wait for the next block, between `minMs` and `maxMs`. */
export function rtoMs({ meanMs, devMs }: RtoEstimator, minMs: number, maxMs: number): number {
  if (meanMs === undefined) return Math.min(maxMs, UNKNOWN_FACTOR * minMs)
  return Math.min(maxMs, Math.max(minMs, meanMs + Math.max(meanMs, 4 * devMs)))
}
