/** The roster's part in admission: who remains after a revocation, and the removal of everyone else. */
import type { PeerId } from '../base/block.ts'
import { type Member, offersSpace } from '../membership/member.ts'
import type { Membership } from '../membership/state.ts'
import { type Holders, isPeerOnline } from '../placement/holders.ts'
import { weightOf } from '../placement/rendezvous.ts'
import { allowSleep, endSleep, type SleepingMember } from '../placement/sleepers.ts'
import { directoryPhase } from '../refs/directory.ts'
import { type NodeRoster, removeFromRoster, restoreRoster } from '../refs/roster.ts'
import type { Refs } from '../refs/state.ts'

interface Node {
  refs: Refs
  roster: NodeRoster | undefined
  holders: Holders
  membership: Membership
}

export type RevocationPlan =
  | { type: 'ready'; members: PeerId[] }
  /** The roster may lack members, which a revocation would lock out. */
  | { type: 'incomplete' }

/** Decides whether the secret can be replaced now, and which nodes get the new one. */
export function planRevocation(
  { refs, roster, holders, membership }: Node,
  target: PeerId | undefined
): RevocationPlan {
  if (directoryPhase(refs, holders) === 'unknown') return { type: 'incomplete' }
  const { known } = membership.table
  const leaving = [...known].flatMap(([id, { member }]) => (member.state === 'leaving' ? [id] : []))
  const members = new Set([...(roster?.nodes.keys() ?? []), ...leaving])
  return { type: 'ready', members: [...members].filter((id) => id !== target) }
}

/** Removes every node that is not a member from the roster. */
export function restrictRoster(
  roster: NodeRoster,
  { members, expelled }: { members: ReadonlySet<PeerId>; expelled: ReadonlySet<PeerId> }
): void {
  for (const id of [...roster.nodes.keys(), ...expelled]) {
    if (!members.has(id) && !roster.removed.has(id)) removeFromRoster(roster, id)
  }
}

export function forgetOffline(roster: NodeRoster, holders: Holders, ids: readonly PeerId[]): void {
  for (const id of ids) if (!isPeerOnline(holders, id)) removeFromRoster(roster, id)
}

/** Lets these members sleep. One that this node has never met joins its roster. */
export function admitSleepers(
  { roster, holders, membership }: Node,
  members: readonly SleepingMember[]
): void {
  if (roster === undefined) return
  const isLeaving = (id: PeerId) => membership.table.known.get(id)?.member.state === 'leaving'
  const admitted = members.filter(({ id }) => !roster.removed.has(id) && !isLeaving(id))
  const stored = admitted.map(({ id, capacity, zone }) => {
    return { id, addresses: [], weight: weightOf(capacity), zone, offersNoSpace: !offersSpace({ capacity }) }
  })
  restoreRoster(roster, stored, 1)
  allowSleep(holders, admitted)
}

/** A sleeper that has left the roster is gone at once. */
export function dropRemovedSleepers({ roster, holders }: Node): void {
  for (const id of holders.maySleep) if (roster?.nodes.has(id) !== true) endSleep(holders, id)
}

/**
 * Whether another node's report that a node was forgotten still holds. It does not if that node is online or
 * has been back since. Incarnation 0 means that the reporter did not know it.
 */
export function isStillLost(report: Pick<Member, 'incarnation'>, known: Member | undefined): boolean {
  if (known === undefined) return true
  return known.state !== 'alive' && (report.incarnation === 0 || known.incarnation <= report.incarnation)
}
