/**
 * Persons: the nodes that have one recovery phrase, and through it each other's keys. A node proves that to a
 * holder with a signature by each sibling's key, so nobody can be made part of another person. The holder
 * then charges a block once per person, to the first of its nodes that claims it. A replacement machine comes
 * last, and so pays only for what it adds. The nodes of a person also store each other's refs.
 */
import type { PeerId } from '../base/block.ts'
import { toUtf8 } from '../base/bytes.ts'
import { evictOldest } from '../base/lru.ts'

/** Nodes whose siblings are remembered. Twice the design size of a network. */
const NODES_MAX = 20_000

/** For each node with siblings: all nodes of its person, in the order in which they pay. */
export type Persons = Map<PeerId, readonly PeerId[]>

/** What a sibling's key signs to show that `node` has it. */
export function siblingStatement(network: string, node: PeerId): Uint8Array {
  return toUtf8(`cairn-sibling/1\0${network} ${node}`)
}

export function nodesOfPerson(persons: Persons, node: PeerId): readonly PeerId[] {
  return persons.get(node) ?? [node]
}

/** The nodes of each person that has one of these, once. */
export function personsAmong(persons: Persons, nodes: Iterable<PeerId>): (readonly PeerId[])[] {
  const groups = [...nodes].map((id) => nodesOfPerson(persons, id))
  return [...new Map(groups.map((group) => [group.toSorted().join(), group])).values()]
}

/** Records proven siblings. Nodes that were linked before keep their order. Returns whether that is news. */
export function linkSiblings(persons: Persons, node: PeerId, siblings: readonly PeerId[]): boolean {
  const proven = new Set([...siblings.filter((id) => id !== node), node])
  const known = nodesOfPerson(persons, node)
  if ([...proven].every((id) => known.includes(id))) return false
  const earlier = siblings.flatMap((id) => persons.get(id) ?? []).filter((id) => proven.has(id))
  const nodes = [...new Set([...earlier, ...proven])]
  for (const id of nodes) persons.set(id, nodes)
  evictOldest(persons, NODES_MAX)
  return true
}

/** The owners of a block's claims that pay for it. */
export function payersAmong(persons: Persons, owners: ReadonlySet<PeerId>): ReadonlySet<PeerId> {
  if (owners.size < 2) return owners
  const pays = (owner: PeerId) => nodesOfPerson(persons, owner).find((id) => owners.has(id)) === owner
  return new Set([...owners].filter(pays))
}
