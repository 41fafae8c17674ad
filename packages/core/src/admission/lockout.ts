/**
 * Lockout: a revocation excludes every node that it does not list, and a node can join through any member
 * without a quorum. The issuer therefore collects the rosters of the others first. Those that do not answer
 * may know more nodes, so without a majority the operator has to accept that risk.
 */
import type { PeerId } from '../base/block.ts'
import type { NodeRoster } from '../refs/roster.ts'
import { type Admission, isAdmitted } from './ledger.ts'

export interface RosterPoll {
  /** The nodes that remain. */
  members: PeerId[]
  /** Those of them that did not answer. */
  silent: PeerId[]
  /** Whether more than half of `members` answered. */
  hasMajority: boolean
}

/**
 * Adds the nodes that only others know to the planned members.
 * @param rosters the answers of other nodes. That of a node which does not remain is ignored
 */
export function mergeRosters(
  planned: readonly PeerId[],
  rosters: ReadonlyMap<PeerId, readonly PeerId[]>,
  issuer: { self: PeerId; target: PeerId | undefined; roster: NodeRoster | undefined; admission: Admission }
): RosterPoll {
  const { self, target, roster, admission } = issuer
  const reported = planned.flatMap((id) => rosters.get(id) ?? []).filter((id) => !roster?.removed.has(id))
  const members = [...new Set([self, ...planned, ...reported])].filter(
    (id) => id !== target && isAdmitted(admission, id)
  )
  const silent = members.filter((id) => id !== self && !rosters.has(id))
  return { members, silent, hasMajority: 2 * silent.length < members.length }
}

/** Whether a revocation left a node out without expelling it. A new invite admits it again. */
export function isLockedOut(admission: Admission, id: PeerId): boolean {
  return !isAdmitted(admission, id) && !admission.expelled.has(id)
}

/** A peer's statement that this node is no longer a member. */
export type Exclusion = 'expelled' | 'revoked'

/** Starts the reason for a missing copy if this node is excluded, so that no waiting will bring the copy. */
export const EXCLUDED_PREFIX = 'excluded: '

/**
 * The refusal that explains this node's state, if any. A refusal is unproven, so none counts from a stranger
 * or a node that this one has excluded. The remedy for an expulsion discards the node's data, so a reported
 * one counts only while most nodes are out of reach.
 */
export function credibleRefusal(
  refusals: ReadonlyMap<PeerId, Exclusion>,
  { admission, roster, isOnline }: { admission: Admission; roster: NodeRoster; isOnline(id: PeerId): boolean }
): { by: PeerId; reason: Exclusion } | undefined {
  const nodes = [...roster.nodes.keys()]
  const hasMajority = 2 * nodes.filter(isOnline).length > nodes.length
  const credible = [...refusals]
    .map(([by, reason]) => ({ by, reason }))
    .filter(({ by }) => isAdmitted(admission, by) && roster.nodes.has(by))
    .filter(({ reason }) => reason === 'revoked' || !hasMajority)
  return credible.find(({ reason }) => reason === 'expelled') ?? credible[0]
}
