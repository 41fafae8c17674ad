/**
 * Incremental maintenance of a prefix of one slot's preference list, without rescoring the other members.
 * This is exact with zones too. The list is sorted by rank within the zone, score and id, so a prefix
 * contains the best members of every zone it contains at all, and its ranks are the true ranks. A member
 * outside the prefix comes after its last entry, the bound, whatever its score.
 */

import { NONE, precedes, type Roster, scoreAll, scoreOne, scoresBetter } from './roster.ts'

/** The first `length` members of a preference list, as member indexes in `list` starting at `from`. */
export interface Prefix {
  readonly seed: number
  readonly list: Uint16Array
  readonly from: number
  readonly capacity: number
  length: number
  /** Whether it has every member. */
  complete: boolean
}

/** Computes as much of the list as fits, by inserting members one at a time. */
export function fillPrefix(roster: Roster, prefix: Prefix): void {
  const { costs, ranks, weights, members } = roster
  const { list, from } = prefix
  prefix.length = 0
  prefix.complete = true
  scoreAll(roster, prefix.seed)
  let lastCost = 0
  let lastWeight = 0
  for (let index = 0; index < members.length; index++) {
    const weight = weights[index] as number
    // Fast path for nearly all members of a large network: their score is worse than that of a rank-0 bound.
    // Until there is such a bound, `lastWeight` is 0 and no member is rejected.
    if (weight === 0 || (costs[index] as number) * lastWeight > lastCost * weight) continue
    admit(roster, prefix, index)
    const last = list[from + prefix.length - 1] as number
    if (prefix.complete || ranks[last] !== 0) {
      lastWeight = 0
    } else {
      lastCost = costs[last] as number
      lastWeight = weights[last] as number
    }
  }
}

/** Inserts a new member if its position is within the prefix. The prefix never gets shorter. */
export function joinPrefix(roster: Roster, prefix: Prefix, newcomer: number): void {
  const { seed, list, from } = prefix
  const end = from + prefix.length
  scoreOne(roster, newcomer, seed)
  if (!prefix.complete) {
    if (prefix.length === 0) return // an empty prefix cannot locate the new member
    const bound = list[end - 1] as number
    scoreOne(roster, bound, seed)
    if (rankWithin(roster, prefix, end - 1) === 0 && !scoresBetter(roster, newcomer, bound)) return
  }
  for (let at = from; at < end; at++) scoreAt(roster, prefix, at)
  admit(roster, prefix, newcomer)
}

/**
 * Removes the member at `position`. Later members of its zone move up one rank. If the zone has members
 * outside the prefix, the best of them moves up too, to somewhere after the old position of the zone's last
 * listed member. The prefix is truncated there, because the rest is no longer certain.
 */
export function leavePrefix(roster: Roster, prefix: Prefix, position: number): void {
  const { list, from } = prefix
  const { ranks, zones, zoneSizes } = roster
  const zone = zones[list[position] as number] as number
  let end = from + prefix.length
  if (zone !== NONE) {
    let listed = 0
    let lastOfZone = position
    for (let at = from; at < end; at++) {
      if (zones[list[at] as number] !== zone) continue
      listed++
      lastOfZone = at
    }
    if (listed < (zoneSizes[zone] as number)) end = lastOfZone + 1
  }
  const remaining: number[] = []
  for (let at = from; at < end; at++) {
    if (at === position) continue
    const index = list[at] as number
    scoreAt(roster, prefix, at)
    if (zone !== NONE && at > position && zones[index] === zone) ranks[index] = (ranks[index] as number) - 1
    remaining.push(index)
  }
  writeSorted(roster, prefix, remaining)
}

/** Computes the cost and rank of the member at a position. */
function scoreAt(roster: Roster, prefix: Prefix, position: number): void {
  const index = prefix.list[position] as number
  scoreOne(roster, index, prefix.seed)
  roster.ranks[index] = rankWithin(roster, prefix, position)
}

/** The number of members of the same zone before a position. */
function rankWithin({ zones }: Roster, { list, from }: Prefix, position: number): number {
  const zone = zones[list[position] as number]
  let rank = 0
  if (zone !== NONE) for (let at = from; at < position; at++) if (zones[list[at] as number] === zone) rank++
  return rank
}

/** Inserts a scored member into the prefix, if it belongs there. */
function admit(roster: Roster, prefix: Prefix, newcomer: number): void {
  if (!prefix.complete && isBeyondBound(roster, prefix, newcomer)) return
  const { ranks, zones } = roster
  const { list, from } = prefix
  const zone = zones[newcomer] as number
  const end = from + prefix.length
  let rank = 0
  if (zone !== NONE) {
    for (let at = from; at < end; at++) {
      const index = list[at] as number
      if (zones[index] !== zone) continue
      if (scoresBetter(roster, newcomer, index)) {
        displace(roster, prefix, { newcomer, rank })
        return
      }
      rank++
    }
  }
  ranks[newcomer] = rank
  let at = end
  if (prefix.length < prefix.capacity) {
    prefix.length++
  } else {
    prefix.complete = false
    if (!precedes(roster, newcomer, list[end - 1] as number)) return
    at--
  }
  for (; at > from && precedes(roster, newcomer, list[at - 1] as number); at--)
    list[at] = list[at - 1] as number
  list[at] = newcomer
}

/** Whether a member that is not in the prefix comes after its bound. */
function isBeyondBound(roster: Roster, { list, from, length }: Prefix, member: number): boolean {
  const { ranks, zones } = roster
  const zone = zones[member] as number
  const bound = list[from + length - 1] as number
  let rank = 0
  for (let at = from + length - 1; zone !== NONE && at >= from; at--) {
    const index = list[at] as number
    if (zones[index] !== zone) continue
    if (scoresBetter(roster, member, index)) return false // it takes that member's position or an earlier one
    rank = (ranks[index] as number) + 1
    break
  }
  const gap = rank - (ranks[bound] as number)
  return gap > 0 || (gap === 0 && !scoresBetter(roster, member, bound))
}

/**
 * Inserts a new member before others of its zone, which each move down one rank, at most to the old position
 * of the zone's next member. The last may fall beyond the bound, where the order is unknown, and is removed.
 */
function displace(
  roster: Roster,
  prefix: Prefix,
  { newcomer, rank }: { newcomer: number; rank: number }
): void {
  const { ranks, zones } = roster
  const { list, from, length, complete } = prefix
  const bound = list[from + length - 1] as number
  const boundRank = ranks[bound] as number
  const remaining = [newcomer]
  ranks[newcomer] = rank
  for (let at = from; at < from + length; at++) {
    const index = list[at] as number
    if (zones[index] === zones[newcomer] && scoresBetter(roster, newcomer, index)) {
      const lower = (ranks[index] as number) + 1
      ranks[index] = lower
      const isOut = lower > boundRank || (lower === boundRank && !scoresBetter(roster, index, bound))
      if (isOut && !complete) continue
    }
    remaining.push(index)
  }
  writeSorted(roster, prefix, remaining)
}

/** Sorts by insertion (the members are few and nearly in order), and keeps as many as fit. */
function writeSorted(roster: Roster, prefix: Prefix, indexes: number[]): void {
  for (let i = 1; i < indexes.length; i++) {
    const index = indexes[i] as number
    let at = i
    for (; at > 0 && precedes(roster, index, indexes[at - 1] as number); at--) {
      indexes[at] = indexes[at - 1] as number
    }
    indexes[at] = index
  }
  prefix.length = Math.min(indexes.length, prefix.capacity)
  if (indexes.length > prefix.capacity) prefix.complete = false
  for (let i = 0; i < prefix.length; i++) prefix.list[prefix.from + i] = indexes[i] as number
}
