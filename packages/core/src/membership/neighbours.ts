/**
 * Gossip overlay: the members that a node probes and gossips with. In a small network that is everyone; in a
 * larger one it is a fixed-size subset, so the number of connections stays constant. Two members are
 * neighbours if a hash of both ids is below a threshold, which both compute without coordination. Each member
 * is probed as often as in a full mesh, and rumours spread as in a random graph.
 */

import type { PeerId } from '../base/block.ts'
import type { Membership } from './state.ts'
import { locate, mix } from './table.ts'

/** Average number of neighbours. Among 10,000 members, the least connected has about a dozen. */
const NEIGHBOURS = 32

/**
 * A joining member knows few others, and would connect to most of the network before learning its size. So it
 * trusts the size that peers report, up to this multiple of its own count.
 */
const REPORTED_SIZE_FACTOR = 4

type LocalView = Pick<Membership, 'table' | 'self'> & Partial<Pick<Membership, 'exchange'>>

function sizeOf({ table: { online }, exchange }: LocalView): number {
  // The reported size is an estimate; this is its lower bound.
  const estimate = ((exchange?.size ?? 0) * 2) / 3
  return Math.max(online.length, Math.min(estimate, REPORTED_SIZE_FACTOR * online.length))
}

export function neighboursOf(state: LocalView): PeerId[] {
  const size = sizeOf(state)
  return state.table.online.filter((id) => isNeighbour(state, id, size))
}

/** Whether a member, known or not, is a neighbour. @param size the size of the network */
export function isNeighbour(state: LocalView, id: PeerId, size = sizeOf(state)): boolean {
  const { table, self } = state
  if (id === self) return false
  if (size <= NEIGHBOURS) return true
  const tagOf = (one: PeerId) => (table.known.get(one) ?? locate(one)).tag
  return mix(tagOf(self) ^ tagOf(id)) < (NEIGHBOURS / size) * 2 ** 32
}

/** Whether the overlay is a full mesh. */
export function isSmall(state: LocalView): boolean {
  return sizeOf(state) <= NEIGHBOURS
}
