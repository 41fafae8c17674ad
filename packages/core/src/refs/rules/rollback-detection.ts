/**
 * Rollback detection. Before its first vote in a run, a voter asks its peers for the highest boot counter
 * that they have seen from it. A later one means that its disk was restored and it has forgotten votes. It
 * then abstains wherever it may have voted, up to a floor derived from the peers' votes. Later runs have
 * higher counters again, so it stores that the rollback happened, and with each ballot the boot in which it
 * last passed this check.
 */

import type { PeerId } from '../../base/block.ts'
import { evictOldest } from '../../base/lru.ts'
import { type Ballot, BOOTS_MAX } from './ballot.ts'
import { majorityOf, type RefRecord } from './record.ts'

/** Wait for a majority of the voters, this node included, ms. */
export const PROOF_WAIT_MS = 700
/**
 * Wait for the rest once a majority reports no later boot, ms. Short, so that a frozen voter delays nobody.
 */
export const REST_WAIT_MS = 250

export interface Told {
  /** The highest boot counter that the peer had seen from this node before this question. */
  boot: number
  /** The sequence of its highest vote. */
  sequence: number
}

export interface Proof {
  readonly told: Map<PeerId, Told>
  readonly askedMs: number
  /** When to judge again if nobody else answers. */
  againAtMs: number
}

export type Finding =
  | { type: 'wait' }
  /** No rollback. */
  | { type: 'sound' }
  /** The disk was restored. From this sequence on, no vote was forgotten. */
  | { type: 'floor'; sequence: number; boot: number }
  /** Too few peers have answered to rule out a rollback, or to bound it. This node cannot vote yet. */
  | { type: 'unknown' }

export function newProof(nowMs: number): Proof {
  return { told: new Map(), askedMs: nowMs, againAtMs: nowMs + REST_WAIT_MS }
}

/** The other voters on a record. */
export function peerVotersOf({ voters }: Pick<RefRecord, 'voters'>, self: PeerId): PeerId[] {
  const groups = voters.filter((group) => group.includes(self))
  return [...new Set(groups.flat())].filter((peer) => peer !== self)
}

/** The asking voter's own state. */
interface Asker {
  self: PeerId
  boot: number
  /** The first boot after the disk was restored, if it ever was. */
  restored?: number | undefined
  /** The last boot in which it passed rollback detection for this ref. */
  proven?: number | undefined
  /** Whether its votes on this ref were damaged. */
  lost?: boolean
  isLiving?: (peer: PeerId) => boolean
}

export function findingOf(
  proof: Proof,
  record: Pick<RefRecord, 'voters' | 'sequence'>,
  { self, boot, restored = Infinity, proven = 0, lost = false, isLiving = () => true }: Asker,
  nowMs: number
): Finding {
  const groups = record.voters.filter((group) => group.includes(self))
  const heard = (group: readonly PeerId[]) => group.filter((peer) => proof.told.has(peer)).length
  const all = groups.every((group) => heard(group) === group.length - 1)
  const isSilent = (peer: PeerId) => peer !== self && !proof.told.has(peer) && isLiving(peer)
  const waitedMs = nowMs - proof.askedMs
  const told = [...proof.told.values()]
  const latest = latestOf(proof)
  const isAsLeft = latest < boot && (latest < restored || latest <= proven) && !lost
  const majority = groups.every((group) => heard(group) + 1 >= majorityOf(group))
  // Once a majority has answered, dead voters are not awaited.
  const rest = groups.some((group) => group.some(isSilent)) ? REST_WAIT_MS : 0
  if (!all && waitedMs < (isAsLeft && majority ? rest : PROOF_WAIT_MS)) return { type: 'wait' }
  if (isAsLeft) return { type: majority ? 'sound' : 'unknown' }
  // This many peers intersect every majority that may have committed a forgotten vote.
  const enough = groups.every((group) => heard(group) >= group.length - majorityOf(group) + 1)
  const highest = told.reduce((most, one) => Math.max(most, one.sequence), record.sequence - 1)
  if (!enough || highest > record.sequence) return { type: 'unknown' }
  return { type: 'floor', sequence: above(highest, 2), boot: Math.max(above(latest, 1), boot) }
}

/** The highest boot counter that any peer has seen from the asker. */
export function latestOf({ told }: Proof): number {
  return [...told.values()].reduce((most, { boot }) => Math.max(most, boot), 0)
}

/** Saturating addition: peers may report any number, and the result must fit a message. */
function above(told: number, by: number): number {
  return Math.min(Number.MAX_SAFE_INTEGER, told + by)
}

/**
 * Records a peer's boot counter and returns the highest one seen before. A repeated question from the same
 * start gets the same answer, so that a retransmission does not look like a rollback.
 */
export function noteBoot(
  { boots, asked }: Ballot,
  peer: PeerId,
  { boot, start }: { boot: number; start: string }
): number {
  const before = asked.get(peer)
  if (before?.start === start) return before.known
  const known = boots.get(peer) ?? 0
  asked.delete(peer)
  asked.set(peer, { start, known })
  evictOldest(asked, BOOTS_MAX)
  if (boot > known) noteStart({ boots }, peer, boot)
  return known
}

/** Stores a peer's boot counter, or the boot in which this node last passed rollback detection. */
export function noteStart({ boots }: Pick<Ballot, 'boots'>, peer: PeerId, boot: number): void {
  boots.delete(peer)
  boots.set(peer, boot)
  evictOldest(boots, BOOTS_MAX)
}
