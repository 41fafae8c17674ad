/** Length and end time of a seat round. */
import { byAge, type Seats } from './seats.ts'

/** A round of a young network lasts an eighth of its age, with this minimum, ms. */
const ROUND_MIN_MS = 10_000
const ROUNDS_PER_AGE = 8
/** Minimum round time per vouched member, ms, because its whole panel dials it in each round. */
const ROUND_MS_PER_MEMBER = 300

/**
 * The length and remaining time of the current round. Rounds are aligned to the oldest member's arrival, so
 * that all members end them together; one that recomputed seats late would not know the new panels.
 */
export function roundAt({ rules, attested }: Seats, nowMs: number): { lengthMs: number; leftMs: number } {
  const ageMs = nowMs - (byAge(attested)[0]?.[1].sinceMs ?? nowMs)
  const minMs = Math.max(attested.size * ROUND_MS_PER_MEMBER, ageMs / ROUNDS_PER_AGE)
  let lengthMs = ROUND_MIN_MS
  // by doubling, so that members with slightly different counts share most round boundaries
  while (lengthMs < minMs && lengthMs < rules.roundMs) lengthMs *= 2
  lengthMs = Math.min(lengthMs, rules.roundMs)
  return { lengthMs, leftMs: lengthMs - (ageMs % lengthMs) }
}
