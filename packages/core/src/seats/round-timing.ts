/** Length and end time of a seat round. */
import { byAge, type Seats } from './seats.ts'

/** A round of a young network lasts an eighth of its age, with this minimum, ms. */
const ROUND_LEAST_MS = 10_000
const YOUNG_PART = 8
/** Minimum round time per vouched member, ms, because its whole panel dials it in each round. */
const ROUND_A_MEMBER_MS = 300

/**
 * The length and remaining time of the current round. Rounds are aligned to the oldest member's arrival, so
 * that all members end them together; one that recomputed seats late would not know the new panels.
 */
export function roundAt({ rules, attested }: Seats, nowMs: number): { lengthMs: number; leftMs: number } {
  const ageMs = nowMs - (byAge(attested)[0]?.[1].sinceMs ?? nowMs)
  const leastMs = Math.max(attested.size * ROUND_A_MEMBER_MS, ageMs / YOUNG_PART)
  let lengthMs = ROUND_LEAST_MS
  // by doubling, so that members with slightly different counts share most round boundaries
  while (lengthMs < leastMs && lengthMs < rules.roundMs) lengthMs *= 2
  lengthMs = Math.min(lengthMs, rules.roundMs)
  return { lengthMs, leftMs: lengthMs - (ageMs % lengthMs) }
}
