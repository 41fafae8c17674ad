/** Time series of under-replicated bytes, and the repair rate derived from it. */

export interface Point {
  atMs: number
  /** How many blocks have fewer copies than wanted. */
  blocks: number
  bytes: number
}

/** For how long the course is kept and drawn, ms. */
export const COURSE_MS = 10 * 60_000
/** The rate is that of the looks within this time, ms. */
const RATE_MS = 10_000
/** Enough for a look each second, and for those that follow events. */
const POINTS_MAX = 2_000

export function followed(course: readonly Point[], point: Point): readonly Point[] {
  const recent = course.filter(({ atMs }) => atMs > point.atMs - COURSE_MS)
  // a loss is a step: it came just before it was seen, and not all the time since the last look
  const isLoss = recent.at(-1)?.bytes === 0 && point.bytes > 0
  const step = isLoss ? [{ atMs: point.atMs - 1, blocks: 0, bytes: 0 }] : []
  return [...recent, ...step, point].slice(-POINTS_MAX)
}

/** Bytes a second that became safe lately; 0 while there are more and more that are not. */
export function rateOf(course: readonly Point[]): number {
  const last = course.at(-1)
  if (last === undefined) return 0
  const recent = course.filter(({ atMs }) => atMs > last.atMs - RATE_MS)
  // A node that died lately added to the bytes: only the time since then counts.
  const most = recent.reduce((one, other) => (other.bytes >= one.bytes ? other : one), last)
  const seconds = (last.atMs - most.atMs) / 1_000
  return seconds === 0 ? 0 : (most.bytes - last.bytes) / seconds
}
