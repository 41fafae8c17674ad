/** Length and end time of a seat round. */
import { byAge, type Seats } from './seats.ts'

/** A round of a young network is an eighth of its age, but at least so long, ms. */
const ROUND_LEAST_MS = 10_000
const YOUNG_PART = 8
/** More of that for each member that is vouched for, ms: in each round its whole panel dials it. */
const ROUND_A_MEMBER_MS = 300

/**
 * A round's length, and what is left of the present one. All members end their rounds at one time, counted
 * from when the oldest came: who gives the seats later than others hears of panels that it does not know.
 */
export function roundAt({ rules, vouched }: Seats, nowMs: number): { lengthMs: number; leftMs: number } {
  const ageMs = nowMs - (byAge(vouched)[0]?.[1].sinceMs ?? nowMs)
  const leastMs = Math.max(vouched.size * ROUND_A_MEMBER_MS, ageMs / YOUNG_PART)
  let lengthMs = ROUND_LEAST_MS
  // doubled, so that members that count one more or less have most ends in common
  while (lengthMs < leastMs && lengthMs < rules.roundMs) lengthMs *= 2
  lengthMs = Math.min(lengthMs, rules.roundMs)
  return { lengthMs, leftMs: lengthMs - (ageMs % lengthMs) }
}
