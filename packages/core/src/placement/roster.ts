/**
 * Placement's member set as a struct of arrays, so that scoring all members reads only integers. The index of
 * a departed member is reused.
 */

import type { PeerId } from '../base/block.ts'
import { costOf, hashId, type PlacementMember } from './rendezvous.ts'

/** Sentinel for no member and for no zone. */
export const NONE = -1
const INITIAL_CAPACITY = 16

export interface Roster {
  readonly indexes: Map<PeerId, number>
  readonly members: (PlacementMember | undefined)[]
  readonly freeIndexes: number[]
  readonly zoneIndexes: Map<string, number>
  /** Member count by zone index; 0 for a free index. */
  readonly zoneSizes: number[]
  readonly freeZones: number[]
  /** Halves of each id's hash. */
  lows: Int32Array
  highs: Int32Array
  /** 0 for an index without a member. */
  weights: Int32Array
  zones: Int32Array
  /** Scratch costs and ranks for the current slot, by index. Valid only for members that were just scored. */
  costs: Float64Array
  ranks: Int32Array
}

export function emptyRoster(): Roster {
  return {
    indexes: new Map(),
    members: [],
    freeIndexes: [],
    zoneIndexes: new Map(),
    zoneSizes: [],
    freeZones: [],
    lows: new Int32Array(INITIAL_CAPACITY),
    highs: new Int32Array(INITIAL_CAPACITY),
    weights: new Int32Array(INITIAL_CAPACITY),
    zones: new Int32Array(INITIAL_CAPACITY),
    costs: new Float64Array(INITIAL_CAPACITY),
    ranks: new Int32Array(INITIAL_CAPACITY)
  }
}

/** The index of a member. @throws RangeError if the id is not a member */
export function indexIn(roster: Roster, id: PeerId): number {
  const index = roster.indexes.get(id)
  if (index === undefined) throw new RangeError(`no member: ${id}`)
  return index
}

/** Cached lists store indexes in 16 bits, which is more than `MEMBER_LIMITS.members`. */
const INDEXES = 65_536

/** @returns the new member's index. @throws RangeError if the id is already a member or the roster is full */
export function addMember(roster: Roster, member: PlacementMember): number {
  const { id, weight, zone } = member
  if (roster.indexes.has(id)) throw new RangeError(`a member already: ${id}`)
  const index = roster.freeIndexes.pop() ?? roster.members.length
  if (index >= INDEXES) throw new RangeError(`more than ${INDEXES} members`)
  if (index >= roster.weights.length) grow(roster)
  const { low, high } = hashId(id)
  roster.indexes.set(id, index)
  roster.members[index] = member
  roster.lows[index] = low
  roster.highs[index] = high
  roster.weights[index] = weight
  roster.zones[index] = zone === undefined ? NONE : enterZone(roster, zone)
  return index
}

export function removeMember(roster: Roster, index: number): void {
  const { id, zone } = roster.members[index] as PlacementMember
  roster.indexes.delete(id)
  roster.members[index] = undefined
  roster.weights[index] = 0
  roster.freeIndexes.push(index)
  if (zone !== undefined) leaveZone(roster, zone)
}

function enterZone(roster: Roster, name: string): number {
  const known = roster.zoneIndexes.get(name)
  const zone = known ?? roster.freeZones.pop() ?? roster.zoneSizes.length
  roster.zoneIndexes.set(name, zone)
  roster.zoneSizes[zone] = (roster.zoneSizes[zone] ?? 0) + 1
  return zone
}

function leaveZone(roster: Roster, name: string): void {
  const zone = roster.zoneIndexes.get(name) as number
  const remaining = (roster.zoneSizes[zone] as number) - 1
  roster.zoneSizes[zone] = remaining
  if (remaining > 0) return
  roster.zoneIndexes.delete(name)
  roster.freeZones.push(zone)
}

function grow(roster: Roster): void {
  const capacity = 2 * roster.weights.length
  const grown = (from: Int32Array): Int32Array => {
    const to = new Int32Array(capacity)
    to.set(from)
    return to
  }
  roster.lows = grown(roster.lows)
  roster.highs = grown(roster.highs)
  roster.weights = grown(roster.weights)
  roster.zones = grown(roster.zones)
  roster.costs = new Float64Array(capacity)
  roster.ranks = new Int32Array(capacity)
}

/** Sets the cost of one member for the slot with this seed. */
export function scoreOne(roster: Roster, index: number, seed: number): void {
  roster.costs[index] = costOf(roster.lows[index] as number, roster.highs[index] as number, seed)
}

/** Sets the costs of all members for the slot with this seed. */
export function scoreAll({ lows, highs, costs, members }: Roster, seed: number): void {
  for (let i = 0; i < members.length; i++) costs[i] = costOf(lows[i] as number, highs[i] as number, seed)
}

/** Whether member `a` scores better than `b` for the current slot. Ties are broken by id. */
export function scoresBetter({ costs, weights, members }: Roster, a: number, b: number): boolean {
  const left = (costs[a] as number) * (weights[b] as number)
  const right = (costs[b] as number) * (weights[a] as number)
  if (left !== right) return left < right
  return (members[a] as PlacementMember).id < (members[b] as PlacementMember).id
}

/** Whether `a` precedes `b` in the current slot's list. Both must have a score and a rank. */
export function precedes(roster: Roster, a: number, b: number): boolean {
  const gap = (roster.ranks[a] as number) - (roster.ranks[b] as number)
  return gap === 0 ? scoresBetter(roster, a, b) : gap < 0
}
