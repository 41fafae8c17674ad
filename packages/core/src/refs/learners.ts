/** The nodes that store a ref. Placement, its electorate, its owner and the directory decide that. */
import type { PeerId } from '../base/block.ts'
import { type Holders, isPeerOnline, onlineMembers, reachableHolders } from '../placement/holders.ts'
import { linkSiblings, nodesOfPerson } from '../seats/persons.ts'
import { isListedEntry, isRegistrar } from './rules/directory.ts'
import { type RefEntry, recordsOf } from './rules/entry.ts'
import type { RefPartition } from './rules/partitions.ts'
import { ELECTORATE_MIN, type RefRecord, refSlot } from './rules/record.ts'
import { votersOf } from './rules/update.ts'
import { knownRef, type RefTable, recordChange } from './table.ts'

/** A ref's replication factor as far as it is known, at least three. */
export function replicasOf(table: RefTable, entry: RefEntry | undefined): number {
  return Math.max(ELECTORATE_MIN, entry?.best?.record.replicas ?? table.replicas)
}

export function slotLearners(table: RefTable, holders: Holders, id: string): readonly PeerId[] {
  return reachableHolders(holders, refSlot(id), replicasOf(table, knownRef(table, id)?.entry))
}

export function onlineSlotLearners(table: RefTable, holders: Holders, id: string): readonly PeerId[] {
  return slotLearners(table, holders, id).filter((peer) => isPeerOnline(holders, peer))
}

/**
 * The nodes that must store the ref: the holders of its slot, its voters, and its owner if that is a node.
 * Without the ref, an isolated owner would take its next record for the first and commit it alone.
 */
export function learnersOf(table: RefTable, holders: Holders, id: string): readonly PeerId[] {
  const local = knownRef(table, id)
  if (local === undefined) return slotLearners(table, holders, id)
  if (local.learners?.view === holders.version) return local.learners.peers
  const { entry } = local
  const voters = recordsOf(entry).flatMap(({ record }) => [record.owner, ...record.electorate])
  const rivals = entry.rivals.flatMap(({ record }) => votersOf(record))
  const peers = [...new Set([...slotLearners(table, holders, id), ...voters, ...rivals])]
  local.learners = { view: holders.version, peers }
  return peers
}

/** The latest committed record of the directory that this node knows. */
export function directoryRecord({ stored, directoryId }: RefTable): RefRecord | undefined {
  return directoryId === undefined ? undefined : stored.get(directoryId)?.entry.best?.record
}

/** Records a node's proven siblings. Their refs count as changed, because other nodes now store them. */
export function addSiblings(table: RefTable, node: PeerId, siblings: readonly PeerId[]): void {
  if (!linkSiblings(table.persons, node, siblings)) return
  table.personsVersion++
  for (const id of table.stored.keys()) if (ownerNodes(table, id).includes(node)) recordChange(table, id)
}

/** The owner of a ref and its siblings. Empty if it has none, or if the ref is unknown. */
export function ownerNodes(table: RefTable, id: string): readonly PeerId[] {
  const entry = table.persons.size === 0 ? undefined : knownRef(table, id)?.entry
  const owner = (entry?.best ?? entry?.rivals[0])?.record.owner
  return (owner && table.persons.get(owner)) ?? []
}

export function isSiblingOf({ persons }: RefTable, node: PeerId, other: PeerId): boolean {
  return other !== node && nodesOfPerson(persons, node).includes(other)
}

/**
 * Whether a node must store the ref: as a learner, as a sibling of its owner, or as a registrar. The last two
 * may get updates only by anti-entropy, so they ask the learners when they read. Every node stores the
 * directory's own record.
 */
export function isStoredBy(table: RefTable, holders: Holders, id: string, peer: PeerId): boolean {
  if (id === table.directoryId || learnersOf(table, holders, id).includes(peer)) return true
  if (ownerNodes(table, id).includes(peer)) return true
  const directory = directoryRecord(table)
  const entry = knownRef(table, id)?.entry
  return (
    directory !== undefined && entry !== undefined && isRegistrar(directory, peer) && isListedEntry(entry)
  )
}

/** The same as `isStoredBy`, for every settled ref of a partition. */
export function isPartitionStoredBy(
  table: RefTable,
  holders: Holders,
  { slot, refClass }: RefPartition,
  peer: PeerId
): boolean {
  const { kind, owner, replicas, electorate } = refClass
  if (owner === peer || electorate.includes(peer) || table.persons.get(owner)?.includes(peer)) return true
  if (reachableHolders(holders, slot, Math.max(ELECTORATE_MIN, replicas)).includes(peer)) return true
  const directory = kind === 'name' ? directoryRecord(table) : undefined
  return directory !== undefined && isRegistrar(directory, peer)
}

/** Changes whenever `isPartitionStoredBy` may give other results. */
export function storageView(table: RefTable, holders: Holders): string {
  return `${holders.version} ${table.personsVersion} ${directoryRecord(table)?.hash}`
}

/** Online learners other than this node. */
export function onlineLearners(table: RefTable, holders: Holders, id: string): PeerId[] {
  const online = new Set(onlineMembers(holders))
  return learnersOf(table, holders, id).filter((peer) => peer !== table.self && online.has(peer))
}
