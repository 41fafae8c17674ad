/**
 * Roster of a network by invite: every node that joined and has neither left nor been forgotten, online or
 * not. Unlike placement it never expires, so both sides of a partition compute the same first voters for a
 * name, and at most one side has a majority of them.
 */

import type { PeerId } from '../base/block.ts'
import { evictOldest } from '../base/lru.ts'
import { type Member, offersSpace } from '../membership/member.ts'
import type { KeptMember } from '../membership/state.ts'
import { order } from '../placement/placement.ts'
import { type PlacementMember, weightOf } from '../placement/rendezvous.ts'

/** Limit on roster nodes, and on remembered removals. The largest network that Cairn supports. */
const ROSTER_MAX = 10_000

interface RosterNode extends PlacementMember {
  readonly offersNoSpace?: true
}

export interface NodeRoster {
  readonly nodes: Map<PeerId, RosterNode>
  /** Nodes that left or were forgotten. Gossip that they are dead does not put them back on the roster. */
  readonly removed: Set<PeerId>
  /** Incremented on each removal. */
  version: number
}

export function createNodeRoster(): NodeRoster {
  return { nodes: new Map(), removed: new Set(), version: 0 }
}

/** Applies a change of membership. A removed node that comes online again rejoins the roster. */
export function updateRoster(roster: NodeRoster, { id, state, capacity, zone }: Member): void {
  if (state === 'left') removeFromRoster(roster, id)
  else if (state === 'leaving') roster.nodes.delete(id)
  else if (state !== 'dead' || !(roster.removed.has(id) || roster.nodes.has(id))) {
    roster.removed.delete(id)
    add(roster, { id, weight: weightOf(capacity), zone }, offersSpace({ capacity }))
  }
}

export function removeFromRoster(roster: NodeRoster, id: PeerId): void {
  const { nodes, removed } = roster
  nodes.delete(id)
  removed.add(id)
  evictOldest(removed, ROSTER_MAX)
  roster.version++
}

/** Restores the roster of the previous run. A node without a stored weight gets `ownWeight`. */
export function restoreRoster(roster: NodeRoster, stored: readonly KeptMember[], ownWeight: number): void {
  for (const { id, weight = ownWeight, zone, offersNoSpace } of stored) {
    if (!roster.nodes.has(id) && !roster.removed.has(id)) add(roster, { id, weight, zone }, !offersNoSpace)
  }
}

/** The nodes to store for the next run, with their weights, including those that membership has expired. */
export function withRoster(roster: NodeRoster, self: PeerId, members: readonly KeptMember[]): KeptMember[] {
  const known = new Map(members.map((one) => [one.id, one]))
  const ids = new Set([...known.keys(), ...roster.nodes.keys()])
  ids.delete(self)
  return [...ids]
    .filter((id) => !roster.removed.has(id))
    .map((id) => ({ id, addresses: [], ...known.get(id), ...roster.nodes.get(id) }))
}

/** All nodes of the roster in a slot's preference order, which spreads over zones first. */
export function rosterOrder({ nodes }: NodeRoster, slot: number): PeerId[] {
  return order(slot, [...nodes.values()])
}

function add({ nodes }: NodeRoster, node: PlacementMember, isStoring: boolean): void {
  if (!nodes.has(node.id) && nodes.size >= ROSTER_MAX) return
  nodes.set(node.id, isStoring ? node : { ...node, offersNoSpace: true })
}
