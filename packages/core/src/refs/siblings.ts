/**
 * Renewal of names among siblings: nodes that have the same encryption key, and through it
 * each other's node keys. A name keeps its owner. A lease belongs to the node that signed the claims, so a
 * sibling renews it by claiming the name's blocks as well. That needs nothing new of the holders, and the
 * blocks count against the quota of the node that renews.
 */

import type { PeerId } from '../base/block.ts'
import { predatesCorrection } from '../base/clock.ts'
import { type Holders, isAsleep, isPeerOnline } from '../placement/holders.ts'
import { checkIntervalMs } from '../seats/leases.ts'
import type { SeatRules } from '../seats/rules.ts'
import { mayHaveMoreVoters } from './electorates.ts'
import type { KnownRef } from './rules/entry.ts'
import { facetsOf } from './rules/meaning.ts'
import { ELECTORATE_MIN, type RefRecord } from './rules/record.ts'
import { isStrandedExpiringPin } from './stranded-pins.ts'

/** Bounds of the interval between two rounds of renewal, ms. Each round asks every online node. */
const ROUND_MIN_MS = 5_000
const ROUND_MAX_MS = 3_600_000

export interface SiblingContext {
  readonly self: PeerId
  readonly siblings: readonly PeerId[]
  readonly holders: Holders
  /** Among friends a name has three voters, whatever its replication factor. */
  readonly isAmongFriends?: boolean
  /** Set if a user has requested the renewal. A lost machine seems to be asleep for days. */
  readonly replacesSleepers?: boolean
}

/** Many rounds fit into the shortest lease, so that some may fail. */
export function siblingRoundMs(rules: SeatRules | undefined): number {
  if (rules === undefined) return ROUND_MAX_MS
  return Math.min(ROUND_MAX_MS, Math.max(ROUND_MIN_MS, checkIntervalMs({ rules })))
}

const isOffline = (holders: Holders, peer: PeerId): boolean => !isPeerOnline(holders, peer)

/**
 * Whether this node must claim the blocks of a name. While its owner is online, they are charged to the owner
 * alone. This node's own names count too, because an offline sibling may have written their latest state.
 * Among friends no lease ends, so a sleeping sibling's claims suffice. Further ones would reach only the
 * online holders, and the blocks would seem to lack copies.
 */
export function needsRenewal(context: SiblingContext, owner: PeerId): boolean {
  const { self, siblings, holders, isAmongFriends = false } = context
  const isAway = (peer: PeerId) => isOffline(holders, peer) && !(isAmongFriends && isAsleep(holders, peer))
  return owner === self ? siblings.some(isAway) : siblings.includes(owner) && isAway(owner)
}

/** Whether this node must replace the offline voters of a name, which is otherwise left to its owner. */
export function needsVotersFromSibling(context: SiblingContext, record: RefRecord): boolean {
  const { siblings, holders, isAmongFriends = false, replacesSleepers = false } = context
  if (!siblings.includes(record.owner) || !isOffline(holders, record.owner)) return false
  if (facetsOf(record.metadata).soleVoter !== undefined) return false
  // A reconfiguration restarts a lifetime, so it is the last resort.
  if (record.lifetimeMs > 0) return isStrandedExpiringPin(holders, record)
  const electorate = record.electorate.filter((peer) => !(replacesSleepers && isAsleep(holders, peer)))
  const replicas = isAmongFriends ? ELECTORATE_MIN : record.replicas
  return mayHaveMoreVoters(holders, { electorate, replicas }, true)
}

/**
 * Whether a lifetime is over, for a node that does not store the name. Such a node must also see that no
 * learner lists the name any more, so that one wrong clock releases nothing.
 */
export function hasOutlived({ record, receipts }: KnownRef, wallMs: number, marginMs = 0): boolean {
  const times = [...receipts.values()].map(({ timeMs }) => timeMs).sort((a, b) => a - b)
  const committedMs = times[Math.floor(times.length / 2)]
  if (committedMs === undefined || predatesCorrection(committedMs, wallMs)) return false
  return record.lifetimeMs > 0 && wallMs >= committedMs + record.lifetimeMs + marginMs
}
