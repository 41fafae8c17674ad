/** Time series of under-replicated bytes, and the repair rate derived from it. */

export interface Point {
  atMs: number
  /** Under-replicated blocks. */
  blocks: number
  bytes: number
}

/** Time span that is retained and drawn, ms. */
export const HISTORY_MS = 10 * 60_000
/** Window over which the rate is computed, ms. */
const RATE_MS = 10_000
/** Enough for one poll per second, plus those triggered by events. */
const POINTS_MAX = 2_000

export function withPoint(history: readonly Point[], point: Point): readonly Point[] {
  const recent = history.filter(({ atMs }) => atMs > point.atMs - HISTORY_MS)
  // draw a loss as a step just before this poll, not as a slope since the previous one
  const isLoss = recent.at(-1)?.bytes === 0 && point.bytes > 0
  const step = isLoss ? [{ atMs: point.atMs - 1, blocks: 0, bytes: 0 }] : []
  return [...recent, ...step, point].slice(-POINTS_MAX)
}

/** Recent repair rate, bytes per second. 0 while the backlog grows. */
export function rateOf(history: readonly Point[]): number {
  const last = history.at(-1)
  if (last === undefined) return 0
  const recent = history.filter(({ atMs }) => atMs > last.atMs - RATE_MS)
  // A recent failure increased the backlog, so only the time since then counts.
  const peak = recent.reduce((one, other) => (other.bytes >= one.bytes ? other : one), last)
  const seconds = (last.atMs - peak.atMs) / 1_000
  return seconds === 0 ? 0 : (peak.bytes - last.bytes) / seconds
}
