/**
 * Gossip overlay: the members that a node probes and gossips with. In a small network that is everyone; in a
 * larger one it is a fixed-size subset, so the number of connections stays constant. Two members are
 * neighbours if a hash of both ids is below a threshold, which both compute without coordination. Each member
 * is probed as often as in a full mesh, and rumours spread as in a random graph.
 */

import type { PeerId } from '../base/block.ts'
import type { Membership } from './state.ts'
import { mix, place } from './table.ts'

/** How many a member has on average. In 10,000 members the loneliest has a dozen. */
const NEIGHBOURS = 32

/**
 * A member that joins knows few at first. If each of these were its neighbour, it would connect to most
 * members before it knows how many there are. So it takes the word of others for the size, up to so many
 * times its own.
 */
const REPORTED_SIZE_FACTOR = 4

type Own = Pick<Membership, 'table' | 'self'> & Partial<Pick<Membership, 'exchange'>>

function sizeOf({ table: { living }, exchange }: Own): number {
  const told = ((exchange?.size ?? 0) * 2) / 3 // what is told is a guess: there are so many at least
  return Math.max(living.length, Math.min(told, REPORTED_SIZE_FACTOR * living.length))
}

export function neighboursOf(state: Own): PeerId[] {
  const size = sizeOf(state)
  return state.table.living.filter((id) => isNeighbour(state, id, size))
}

/** Whether a member is one, or would be one if it were known. @param size how many members there are */
export function isNeighbour(state: Own, id: PeerId, size = sizeOf(state)): boolean {
  const { table, self } = state
  if (id === self) return false
  if (size <= NEIGHBOURS) return true
  const tagOf = (one: PeerId) => (table.known.get(one) ?? place(one)).tag
  return mix(tagOf(self) ^ tagOf(id)) < (NEIGHBOURS / size) * 2 ** 32
}

/** Whether each member has all others as neighbours. */
export function isSmall(state: Own): boolean {
  return sizeOf(state) <= NEIGHBOURS
}
