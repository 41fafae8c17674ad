/**
 * How long a repair or a put waits for one member before it asks another one, too: longer than 95 % of blocks
 * take now. The estimate is that of TCP for sending again (RFC 6298): the mean and four mean deviations. It
 * is at least twice the mean, because blocks come evenly over a slow link, and one that is a little late
 * there is not missing. So if all members are slow the wait is long, and a single slow member is soon passed
 * by.
 */

export interface RtoEstimator {
  /** Smoothed time to the next block of a transfer, ms. Undefined before the first. */
  meanMs: number | undefined
  devMs: number
}

export function createRtoEstimator(): RtoEstimator {
  return { meanMs: undefined, devMs: 0 }
}

/**
 * A block came this long after the one before it in its transfer, or after the request if it is the first.
 */
export function recordGap(pace: RtoEstimator, tookMs: number): void {
  if (pace.meanMs === undefined) {
    pace.meanMs = tookMs
    pace.devMs = tookMs / 2
    return
  }
  pace.devMs += (Math.abs(tookMs - pace.meanMs) - pace.devMs) / 4
  pace.meanMs += (tookMs - pace.meanMs) / 8
}

/** Before the first block came, the wait is this many times the least one. A guess. */
const UNKNOWN_FACTOR = 3

/** How long to wait for the next block, between `leastMs` and `mostMs`. */
export function rtoMs({ meanMs, devMs }: RtoEstimator, leastMs: number, mostMs: number): number {
  if (meanMs === undefined) return Math.min(mostMs, UNKNOWN_FACTOR * leastMs)
  return Math.min(mostMs, Math.max(leastMs, meanMs + Math.max(meanMs, 4 * devMs)))
}
