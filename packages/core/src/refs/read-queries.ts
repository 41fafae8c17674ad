/**
 * The queries of a quorum read. A linearizable read asks the nearest majority of the voters, and all others
 * as soon as one is late. The registrars get a lookup if the ref may be absent.
 */

import type { PeerId } from '../base/block.ts'
import { isPeerOnline, onlineMembers } from '../placement/holders.ts'
import { latencyScore, raiseLatency } from '../transfer/peer-load.ts'
import { mustProveAbsence, regularVoters, rosterVoters } from './absence.ts'
import { firstVoters } from './electorates.ts'
import { directoryRecord, onlineLearners, slotLearners } from './learners.ts'
import type { RefMessage } from './messages.ts'
import { isRegistrar, registrarGroups } from './rules/directory.ts'
import { majorityOf } from './rules/record.ts'
import type { QuorumRead, RefAction, RefContext, Refs } from './state.ts'
import { knownRef } from './table.ts'

/** Asks the nodes that should know the ref, by what has been learned so far. */
export function queryMore(refs: Refs, context: RefContext, pending: QuorumRead): RefAction[] {
  const { id, requestedAt } = pending
  const { holders, nowMs } = context
  const targets = onlineLearners(refs.table, holders, id)
  const regular = regularVoters(refs, holders, pending)
  targets.push(...regular.filter((peer) => isPeerOnline(holders, peer)))
  if (mustProveAbsence(refs, pending)) {
    const online = new Set(onlineMembers(holders))
    const first = [...firstVoters(refs.table, holders, id), ...(rosterVoters(refs, id) ?? [])]
    first.push(...startLookup(refs, pending))
    targets.push(...first.filter((peer) => online.has(peer) && peer !== refs.table.self))
  }
  const others = [...new Set(targets)].filter((peer) => !requestedAt.has(peer))
  const next = nearestMajority(refs, context, pending, others) ?? others
  for (const peer of next) requestedAt.set(peer, nowMs)
  const { request: token, known } = pending
  return next.map((to) =>
    isStillKnown(refs, pending) && known !== undefined
      ? { type: 'send', to, message: { type: 'ref-check', token, id, digest: known.digest } }
      : queryAction(refs, pending, to)
  )
}

/** Asks all remaining nodes, because one of the first is late. */
export function widen(refs: Refs, context: RefContext, pending: QuorumRead): RefAction[] {
  pending.widenAtMs = undefined
  for (const [peer, requestedMs] of pending.requestedAt) {
    if (!pending.responders.has(peer)) raiseLatency(refs.loads, peer, context.nowMs - requestedMs)
  }
  return queryMore(refs, context, pending)
}

/**
 * The nearest voters that complete a majority with those already asked. Undefined if all must be asked: one
 * is late, there are too few, or the ref is unknown.
 */
function nearestMajority(
  refs: Refs,
  context: RefContext,
  pending: QuorumRead,
  others: readonly PeerId[]
): readonly PeerId[] | undefined {
  if (pending.widenAtMs === undefined || mustProveAbsence(refs, pending)) return undefined
  const group = currentVoters(refs, context, pending.id)
  const covered = group.filter((peer) => pending.responders.has(peer) || pending.requestedAt.has(peer)).length
  const missing = Math.max(0, majorityOf(group) - covered)
  const voters = others.filter((peer) => group.includes(peer))
  if (voters.length < missing) return undefined
  return voters.sort((a, b) => latencyScore(refs.loads, a) - latencyScore(refs.loads, b)).slice(0, missing)
}

/** The current configuration, as far as is known. */
export function currentVoters({ table }: Refs, { holders }: RefContext, id: string): readonly PeerId[] {
  return knownRef(table, id)?.entry.best?.record.electorate ?? slotLearners(table, holders, id)
}

/** An entry only learns, so it contains what it did when the read began, unless it has been evicted. */
export function isStillKnown({ table }: Refs, { id, known }: QuorumRead): boolean {
  return known !== undefined && knownRef(table, id)?.entry === known.entry
}

/**
 * Returns the registrars. Under a new directory record they are all asked again, because a new one may have
 * answered before it had adopted the name.
 */
function startLookup({ table }: Refs, pending: QuorumRead): PeerId[] {
  const directory = directoryRecord(table)
  if (directory === undefined) return []
  const registrars = registrarGroups(directory).flat()
  if (pending.lookup?.directoryHash === directory.hash) return registrars
  pending.lookup = { directoryHash: directory.hash, answered: new Set() }
  for (const peer of registrars.filter((one) => one !== table.self)) {
    pending.requestedAt.delete(peer)
    pending.responders.delete(peer)
  }
  return registrars
}

export function queryAction(refs: Refs, pending: QuorumRead, to: PeerId): RefAction {
  const { id, request: token, lookup } = pending
  const message: RefMessage = needsLookupAt(refs, pending, to)
    ? { type: 'ref-lookup', token, id, under: lookup?.directoryHash }
    : { type: 'ref-query', token, id }
  return { type: 'send', to, message }
}

export function needsLookupAt(refs: Refs, pending: QuorumRead, peer: PeerId): boolean {
  const directory = directoryRecord(refs.table)
  return directory !== undefined && mustProveAbsence(refs, pending) && isRegistrar(directory, peer)
}
