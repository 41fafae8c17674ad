/**
 * Preference lists by weighted, zone-aware rendezvous hashing: a pure function of the member set. `order` is
 * the readable specification. `createPlacement` gives the same results incrementally, so that a join or leave
 * costs O(slots) instead of O(slots x members).
 * It caches a prefix of each slot's list, filled on first use. After a change the prefix is either updated
 * exactly or truncated to the part that is still certain.
 */

import { type PeerId, SLOTS } from '../base/block.ts'
import { fillPrefix, joinPrefix, leavePrefix, type Prefix } from './prefix.ts'
import { costOf, hashId, type PlacementMember, seedOf, WEIGHT_MAX } from './rendezvous.ts'
import { addMember, emptyRoster, indexIn, type Roster, removeMember } from './roster.ts'

/**
 * A slot's full preference list, by weighted rendezvous hashing with zone spreading.
 * Members are sorted by (rank within their zone, score, id). So the list for a lower replication factor is a
 * prefix of that for a higher one, and a departure moves only the departed member's blocks.
 * @param slot 0 … SLOTS - 1, from `slotOf(key)`
 * @param members in any order, each id once
 */
export function order(slot: number, members: readonly PlacementMember[]): PeerId[] {
  checkSlot(slot)
  const seed = seedOf(slot)
  const byScore = members
    .map(({ id, weight, zone }) => {
      const { low, high } = hashId(id)
      return { id, weight, zone, cost: costOf(low, high, seed), rank: 0 }
    })
    .sort((a, b) => a.cost * b.weight - b.cost * a.weight || (a.id < b.id ? -1 : 1))
  const seen = new Map<string, number>()
  for (const member of byScore) {
    if (member.zone === undefined) continue
    member.rank = seen.get(member.zone) ?? 0
    seen.set(member.zone, member.rank + 1)
  }
  // the sort is stable, so the order by score and id remains
  return byScore.sort((a, b) => a.rank - b.rank).map(({ id }) => id)
}

/**
 * The first `min(n, members.length)` members of a slot's preference list.
 * @throws RangeError if `n` < 1
 */
export function holders(slot: number, members: readonly PlacementMember[], n: number): PeerId[] {
  checkCount(n)
  return order(slot, members).slice(0, n)
}

/** The preference lists of all slots, updated incrementally as members join and leave. */
export interface Placement {
  /** Incremented on each membership change. One version always gives the same lists. */
  readonly version: number
  readonly size: number
  has(id: PeerId): boolean
  /** @throws RangeError if the id is already a member */
  add(member: PlacementMember): void
  /** Updates a member's weight and zone. @throws RangeError if the id is not a member */
  update(member: PlacementMember): void
  /** @throws RangeError if the id is not a member */
  remove(id: PeerId): void
  /**
   * The first `min(count, size)` members of a slot's preference list. The first call for a slot scores all
   * members, as does any call beyond the depth. A pass over all slots can therefore be done in pieces.
   */
  order(slot: number, count: number): PeerId[]
}

/** Slots that share one allocation, so that a node that needs few slots uses little memory. */
const PAGE_SLOTS = 64
/** A list's length is one byte. */
const DEPTH_MAX = 255

/** The cached prefixes of adjacent slots: `depth` member indexes each, and their valid lengths. */
interface Page {
  readonly lists: Uint16Array
  readonly lengths: Uint8Array
}

interface Orders {
  readonly depth: number
  readonly roster: Roster
  readonly pages: (Page | undefined)[]
}

/** @param depth the cached length of each list, 1 … 255: the replication factor plus fallbacks */
export function createPlacement({ depth }: { depth: number }): Placement {
  if (!Number.isInteger(depth) || depth < 1 || depth > DEPTH_MAX) {
    throw new RangeError(`depth must be 1 to ${DEPTH_MAX}: ${depth}`)
  }
  const roster = emptyRoster()
  const orders: Orders = { depth, roster, pages: new Array(SLOTS / PAGE_SLOTS).fill(undefined) }
  let version = 0
  return {
    get version() {
      return version
    },
    get size() {
      return roster.indexes.size
    },
    has: (id) => roster.indexes.has(id),
    add(member) {
      join(orders, member)
      version++
    },
    update(member) {
      checkWeight(member)
      const known = roster.members[indexIn(roster, member.id)] as PlacementMember
      if (known.weight === member.weight && known.zone === member.zone) return
      depart(orders, member.id)
      join(orders, member)
      version++
    },
    remove(id) {
      depart(orders, id)
      version++
    },
    order: (slot, count) => firstOf(orders, slot, count)
  }
}

function join(orders: Orders, member: PlacementMember): void {
  checkWeight(member)
  const before = orders.roster.indexes.size
  const newcomer = addMember(orders.roster, member)
  eachFilled(orders, (prefix) => {
    prefix.complete = prefix.length === before
    joinPrefix(orders.roster, prefix, newcomer)
  })
}

function depart(orders: Orders, id: PeerId): void {
  const departed = indexIn(orders.roster, id)
  eachFilled(orders, (prefix) => {
    const { list, from, length } = prefix
    let position = from
    while (position < from + length && list[position] !== departed) position++
    if (position < from + length) leavePrefix(orders.roster, prefix, position)
  })
  removeMember(orders.roster, departed)
}

/** Applies `change` to each cached prefix. A slot that was never looked up has none. */
function eachFilled({ depth, pages }: Orders, change: (prefix: Prefix) => void): void {
  for (const [at, page] of pages.entries()) {
    if (page === undefined) continue
    for (let i = 0; i < PAGE_SLOTS; i++) {
      if (page.lengths[i] === 0) continue
      const prefix = prefixIn(page, at * PAGE_SLOTS + i, depth)
      change(prefix)
      page.lengths[i] = prefix.length
    }
  }
}

function prefixIn({ lists, lengths }: Page, slot: number, depth: number): Prefix {
  const i = slot % PAGE_SLOTS
  const length = lengths[i] as number
  return { seed: seedOf(slot), list: lists, from: i * depth, capacity: depth, length, complete: false }
}

function firstOf({ depth, roster, pages }: Orders, slot: number, count: number): PeerId[] {
  checkSlot(slot)
  checkCount(count)
  const wanted = Math.min(count, roster.indexes.size)
  if (wanted > depth) return holders(slot, allMembers(roster), count)
  const page = pageOf(pages, slot, depth)
  const i = slot % PAGE_SLOTS
  if ((page.lengths[i] as number) < wanted) {
    const prefix = prefixIn(page, slot, depth)
    fillPrefix(roster, prefix)
    page.lengths[i] = prefix.length
  }
  const first = new Array<PeerId>(wanted)
  for (let k = 0; k < wanted; k++) {
    first[k] = (roster.members[page.lists[i * depth + k] as number] as PlacementMember).id
  }
  return first
}

function allMembers({ members }: Roster): PlacementMember[] {
  return members.filter((member) => member !== undefined)
}

function pageOf(pages: (Page | undefined)[], slot: number, depth: number): Page {
  const at = Math.floor(slot / PAGE_SLOTS)
  const known = pages[at]
  if (known !== undefined) return known
  const page = { lists: new Uint16Array(PAGE_SLOTS * depth), lengths: new Uint8Array(PAGE_SLOTS) }
  pages[at] = page
  return page
}

function checkSlot(slot: number): void {
  if (!Number.isInteger(slot) || slot < 0 || slot >= SLOTS) throw new RangeError(`not a slot: ${slot}`)
}

function checkCount(count: number): void {
  if (!Number.isInteger(count) || count < 1) throw new RangeError(`not a number of members: ${count}`)
}

function checkWeight({ weight }: PlacementMember): void {
  if (!Number.isInteger(weight) || weight < 1 || weight > WEIGHT_MAX) {
    throw new RangeError(`weight must be an integer, 1 to ${WEIGHT_MAX}: ${weight}`)
  }
}
