/**
 * Pins whose quorum is gone for good. A pin gets the voters that are online when it is made, which at night
 * may be two. If one of them is then forgotten, the pin could never be read, expired or released again. Any
 * update of a pin may skip the quorum, so its reconfiguration does that too.
 *
 * Voters that are merely offline strand nothing: on their side of a partition the pin may have been removed.
 */
import type { PeerId } from '../base/block.ts'
import { type Holders, onlineMembers } from '../placement/holders.ts'
import type { NodeRoster } from './roster.ts'
import { hasMajorities } from './rules/directory.ts'
import { recordType } from './rules/meaning.ts'
import type { RefOutline, RefRecord } from './rules/record.ts'

/** Whether too few of these voters are still among the network's nodes to form a quorum. */
export function isQuorumGone(voters: RefRecord['voters'], nodes: { has(peer: PeerId): boolean }): boolean {
  return !hasMajorities(voters, (peer) => nodes.has(peer))
}

/** A removed pin counts too: without a quorum its removal is never final, and nothing is released. */
export function isStrandedPin(roster: NodeRoster | undefined, record: RefOutline): boolean {
  const { electorate } = record
  if (roster === undefined || recordType(record) !== 'pin') return false
  return isQuorumGone([electorate], roster.nodes)
}

/**
 * The same in a public network, where nobody declares a node gone: placement has replaced most voters. Only a
 * pin with a lifetime counts, because no user comes to remove it. A node that is alone cannot tell.
 */
export function isStrandedExpiringPin(holders: Holders, record: RefRecord): boolean {
  const { root, lifetimeMs, electorate } = record
  if (root === undefined || lifetimeMs === 0 || recordType(record) !== 'pin') return false
  return isQuorumGone([electorate], holders.standing) && onlineMembers(holders).length > 1
}
