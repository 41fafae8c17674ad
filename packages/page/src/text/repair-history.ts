/** Time series of under-replicated bytes. */

export interface Point {
  atMs: number
  /** Under-replicated blocks. */
  blocks: number
  bytes: number
}

/** Time span that is retained and drawn, ms. */
export const HISTORY_MS = 10 * 60_000
/** Enough for one poll per second, plus those triggered by events. */
const POINTS_MAX = 2_000

export function withPoint(history: readonly Point[], point: Point): readonly Point[] {
  const recent = history.filter(({ atMs }) => atMs > point.atMs - HISTORY_MS)
  // draw a loss as a step just before this poll, not as a slope since the previous one
  const isLoss = recent.at(-1)?.bytes === 0 && point.bytes > 0
  const step = isLoss ? [{ atMs: point.atMs - 1, blocks: 0, bytes: 0 }] : []
  return [...recent, ...step, point].slice(-POINTS_MAX)
}
