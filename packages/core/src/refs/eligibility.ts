/**
 * Whether this node counts in a quorum. After a start it does once a majority of the group has answered its
 * counter (`rollback-check.ts`). After a rollback it does once it has caught up (`catch-up.ts`). Votes,
 * reads, lookups, listings and confirmations all pass through here, and so does the node's own entry.
 */
import type { PeerId } from '../base/block.ts'
import { onlineMembers } from '../placement/holders.ts'
import { directoryRecord } from './learners.ts'
import { LOST_FLOOR } from './rules/ballot.ts'
import { isBelowFloor } from './rules/catch-up.ts'
import { hasMajorities, registrarGroups } from './rules/directory.ts'
import type { RefContext, Refs } from './state.ts'
import { knownRef } from './table.ts'
import { type Eligibility, witnessOf } from './voter-state.ts'

/** Wait for the other online voters once a majority has answered, ms. Short, because one may be frozen. */
export const STRAGGLER_WAIT_MS = 250

/** Nodes that are asked in place of the registrars. As many as a name has voters by default. */
const STAND_INS = 5

type Group = readonly PeerId[]

/** A voter remains one after it has lost its seat, so it must remain a witness too. */
export function canWitness({ holders, isAlive }: RefContext, peer: PeerId): boolean {
  return holders.standing.get(peer)?.online ?? isAlive?.(peer) ?? false
}

/** The result of the rollback check in these groups, whose members become witnesses. */
export function rollbackCheckIn(
  { voter, table }: Refs,
  context: RefContext,
  groups: readonly Group[]
): Eligibility {
  const { self } = table
  const own = groups.filter((group) => group.includes(self))
  const hasAnswered = (peer: PeerId) => peer === self || witnessOf(voter, peer).hasAnswered
  const silent = (own.length > 0 ? own : groups).flat().filter((peer) => !hasAnswered(peer))
  if (silent.length === 0) return 'counts'
  const online = silent.filter((peer) => canWitness(context, peer))
  if (!hasMajorities(own, hasAnswered)) {
    return hasMajorities(own, (peer) => hasAnswered(peer) || online.includes(peer)) ? 'checking' : 'abstains'
  }
  const isAwaited = (peer: PeerId) =>
    context.nowMs < (witnessOf(voter, peer).firstSentMs ?? context.nowMs) + STRAGGLER_WAIT_MS
  return online.some(isAwaited) ? 'checking' : 'counts'
}

/** Whether this node may lack commits of the name that it has voted for. */
export function hasLostState({ voter, table }: Refs, id: string): boolean {
  if (table.archive?.isAvailable() === false) return true
  if (voter.isBehind) return voter.catchUp?.recovered.has(id) !== true
  return table.stored.get(id)?.ballot.floor === LOST_FLOOR
}

/** Whether this node's entry of a name counts, or the fact that it has none. */
export function eligibilityFor(refs: Refs, context: RefContext, id: string): Eligibility {
  const best = knownRef(refs.table, id)?.entry.best // this read may find damage
  if (hasLostState(refs, id)) return 'abstains'
  return rollbackCheckIn(
    refs,
    context,
    best === undefined ? registrarsOf(refs, context) : [best.record.electorate]
  )
}

/** Whether this node's list of names counts. */
export function eligibilityToList(refs: Refs, context: RefContext): Eligibility {
  const { isBehind, catchUp } = refs.voter
  if (refs.table.archive?.isAvailable() === false) return 'abstains'
  if (isBehind || [...(catchUp?.blocked ?? [])].some((id) => hasLostState(refs, id))) return 'abstains'
  return rollbackCheckIn(refs, context, registrarsOf(refs, context))
}

/** A node without a directory may have lost it, so some online nodes stand in for its registrars. */
function registrarsOf({ table }: Refs, { holders }: RefContext): Group[] {
  const directory = directoryRecord(table)
  if (directory !== undefined) return registrarGroups(directory)
  return [[...new Set([table.self, ...onlineMembers(holders).slice(0, STAND_INS)])]]
}

/**
 * Whether a node would vote on the name's next record if it is online. Of a peer only its last report is
 * known.
 */
export function canVote(refs: Refs, peer: PeerId, id: string): boolean {
  if (peer !== refs.table.self) return refs.voter.witnesses.get(peer)?.isBehind !== true
  const local = refs.table.stored.get(id)
  return !hasLostState(refs, id) && (local === undefined || !isBelowFloor(local))
}

/**
 * The ids of these owners' refs on whose next record this node may not vote. Sorted, so that the truncated
 * lists of several nodes overlap.
 */
export function barredRefs({ voter, table }: Refs, owners: readonly PeerId[]): string[] {
  const isBarred = (id: string): boolean => {
    const local = table.stored.get(id)
    const owner = local?.entry.best?.record.owner
    return local !== undefined && owner !== undefined && owners.includes(owner) && isBelowFloor(local)
  }
  return [...(voter.catchUp?.blocked ?? [])].filter(isBarred).sort()
}

/** The nodes that count in no quorum until they have caught up, this one included. They may be offline. */
export function catchingUp({ voter, table }: Refs): PeerId[] {
  const others = [...voter.witnesses].flatMap(([peer, { isBehind }]) => (isBehind ? [peer] : []))
  return voter.isBehind ? [table.self, ...others] : others
}
