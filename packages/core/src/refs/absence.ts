/**
 * The proof that a ref does not exist. It is only reported absent, or created, once a majority of the
 * directory's registrars has answered; until there is a directory, a majority of its first voters.
 */
import type { PeerId } from '../base/block.ts'
import type { Holders } from '../placement/holders.ts'
import { firstConfiguration } from './configuration.ts'
import { isDirectoryUnknown, isRosterInForce } from './directory.ts'
import { firstVoters } from './electorates.ts'
import { friendsView, serversOf } from './friends.ts'
import { directoryRecord, replicasOf } from './learners.ts'
import { hasMajorities, registrarGroups } from './rules/directory.ts'
import { majorityOf } from './rules/record.ts'
import type { QuorumRead, RefContext, Refs } from './state.ts'
import { knownRef } from './table.ts'

/** Whether the read must prove that the ref does not exist. */
export function mustProveAbsence({ table, roster }: Refs, { id, latest, want }: QuorumRead): boolean {
  const isExempt = want !== undefined && (roster === undefined || want.anew === true || want.recover === true)
  return latest && !isExempt && knownRef(table, id)?.entry.best === undefined
}

export function provesAbsence(refs: Refs, context: RefContext, pending: QuorumRead): boolean {
  const { table } = refs
  const { id, responders, lookup } = pending
  if (refs.roster === undefined) return excludesSmallQuorum(refs, context, pending)
  if (isDirectoryUnknown(refs) || isLookupOutdated(refs, pending)) return false
  const directory = directoryRecord(table)
  const registrars = directory === undefined ? [] : registrarGroups(directory)
  const isSelf = (peer: PeerId) => peer === table.self && pending.own === 'counts'
  if (!hasMajorities(registrars, (peer) => isSelf(peer) || lookup?.answered.has(peer) === true)) return false
  // A registrar may know only the proposal of a name that its voters have long since committed.
  const voters = (knownRef(table, id)?.entry.rivals ?? []).flatMap(({ record }) => record.voters)
  const first = isRosterInForce(refs) ? [firstConfiguration(refs.roster, id, table.replicas)] : []
  return hasMajorities([...voters, ...first], (peer) => isSelf(peer) || responders.has(peer))
}

/** Whether this node has learned of a directory record since the read last asked. */
export function isLookupOutdated(refs: Refs, pending: QuorumRead): boolean {
  return (
    mustProveAbsence(refs, pending) && pending.lookup?.directoryHash !== directoryRecord(refs.table)?.hash
  )
}

/** The voters on the name's first record, online or not. Undefined in a public network. */
export function rosterVoters({ roster, table }: Refs, id: string): readonly PeerId[] | undefined {
  return roster && firstConfiguration(roster, id, table.replicas)
}

/** Whether too few nodes of the slot are silent to have committed a first record with max(3, N) voters. */
export function excludesSmallQuorum(refs: Refs, { holders }: RefContext, pending: QuorumRead): boolean {
  const { table } = refs
  const { id, responders, own } = pending
  const voters = [...new Set([...firstVoters(table, holders, id), ...regularVoters(refs, holders, pending)])]
  const silent = voters.filter((peer) => !responders.has(peer)).length + (own === 'counts' ? 0 : 1)
  return silent < majorityOf(voters.slice(0, replicasOf(table, undefined)))
}

/** Among friends, the other nodes that would vote on an unknown ref in any slot: its owner and the server. */
export function regularVoters(refs: Refs, holders: Holders, { id, owner }: QuorumRead): PeerId[] {
  const friends = friendsView(refs, holders)
  if (friends === undefined || knownRef(refs.table, id)?.entry.best !== undefined) return []
  const isOtherNode = owner !== undefined && owner !== refs.table.self && holders.standing.has(owner)
  return isOtherNode ? [owner, ...serversOf(friends)] : serversOf(friends)
}

/**
 * Among friends, whether a ref of this node is unknown to itself, to the server, and to all others that were
 * asked. A node stores its own refs, so sleeping friends need not answer. That does not hold for those of a
 * sibling, which may have been created without the server.
 */
export function isUnknownToServer(refs: Refs, { holders }: RefContext, pending: QuorumRead): boolean {
  const { id, owner, own, requestedAt, responders } = pending
  const friends = friendsView(refs, holders)
  if (friends === undefined || owner !== refs.table.self) return false
  const { best, rivals = [] } = knownRef(refs.table, id)?.entry ?? {}
  if (best !== undefined || rivals.length > 0 || own !== 'counts') return false
  const hasResponded = (peer: PeerId) => responders.has(peer)
  return serversOf(friends).some(hasResponded) && [...requestedAt.keys()].every(hasResponded)
}
