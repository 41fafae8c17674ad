/**
 * The time that object lock relies on: the median of several nodes' clocks. Invariant: with two or more
 * nodes, one wrong clock can neither end a retention early nor start one in the past.
 */
import { CLOCK_TOLERANCE_MS } from '../base/clock.ts'

/** Bounds on the present, ms since 1970. With an odd number of clocks they are equal. */
export interface AgreedTime {
  /** A majority of the clocks has reached this time. A retention has ended if it does not last beyond. */
  readonly earliestMs: number
  /** A majority of the clocks has not passed this time. A default retention counts from here. */
  readonly latestMs: number
}

/**
 * Undefined if the network has several nodes and only one clock was read.
 * @param clocksMs one reading per node
 * @param nodes the number of nodes in the network, including those that are offline
 */
export function agreeOnTime(clocksMs: readonly number[], nodes: number): AgreedTime | undefined {
  const sorted = [...clocksMs].sort((a, b) => a - b)
  const earliestMs = sorted[Math.floor((sorted.length - 1) / 2)]
  const latestMs = sorted[Math.floor(sorted.length / 2)]
  if (earliestMs === undefined || latestMs === undefined || (sorted.length < 2 && nodes > 1)) return undefined
  return { earliestMs, latestMs }
}

/** The estimate after a reading. Two clocks that disagree prove nothing, so it moves only if it must. */
export function nearestAgreedTime(
  estimateMs: number | undefined,
  { earliestMs, latestMs }: AgreedTime
): number {
  return Math.min(Math.max(estimateMs ?? earliestMs, earliestMs), latestMs)
}

/** The majority's time if a node's own clock is too far behind it to date objects. */
export function timeIfSlow(ownMs: number, majorityMs: number): number | undefined {
  return majorityMs - ownMs > CLOCK_TOLERANCE_MS ? majorityMs : undefined
}
