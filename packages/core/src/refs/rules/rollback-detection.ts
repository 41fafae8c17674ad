/**
 * Before its first vote in a run, a member asks the other voters whether they know of a later run of its own.
 * If one does, this member's disk was restored from an older state, and it has forgotten votes. Then it does
 * not vote wherever it may have voted before. Once enough of the others have answered, their votes show how
 * far that can reach. Later runs have higher numbers. So it writes down that this has happened, and with each
 * ballot in which run it last found out that it may vote.
 */

import type { PeerId } from '../../base/block.ts'
import { type Ballot, BOOTS_MAX } from './ballot.ts'
import { majorityOf, type RefRecord } from './record.ts'

/** How long to wait for other voters until there is a majority, this member included, ms. */
export const PROOF_WAIT_MS = 700
/** How long to wait for the rest, if a majority knows of no later run, ms. A frozen voter delays nobody. */
export const REST_WAIT_MS = 250

export interface Told {
  /** The highest start of this member that the voter knew of before this question. */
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
  /** The disk is as this member left it. */
  | { type: 'sound' }
  /** The disk was restored. From this sequence on, no vote was forgotten. */
  | { type: 'floor'; sequence: number; boot: number }
  /** The disk was restored, and too few have answered. This member can't vote yet. */
  | { type: 'unknown' }

export function newProof(nowMs: number): Proof {
  return { told: new Map(), askedMs: nowMs, againAtMs: nowMs + REST_WAIT_MS }
}

/** The other voters on a record. */
export function peerVotersOf({ voters }: Pick<RefRecord, 'voters'>, self: PeerId): PeerId[] {
  const groups = voters.filter((group) => group.includes(self))
  return [...new Set(groups.flat())].filter((peer) => peer !== self)
}

/** The member that asks, and what it knows. */
interface Asker {
  self: PeerId
  boot: number
  /** The first start after the disk was restored, if it ever was. */
  restored?: number | undefined
  /** The last start in which it found out that it may vote on this ref. */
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
  // The dead are not waited for, once a majority has answered.
  const rest = groups.some((group) => group.some(isSilent)) ? REST_WAIT_MS : 0
  if (!all && waitedMs < (isAsLeft && majority ? rest : PROOF_WAIT_MS)) return { type: 'wait' }
  if (isAsLeft) return { type: majority ? 'sound' : 'unknown' }
  // Each majority that may have acknowledged what we forgot has a member among this many.
  const enough = groups.every((group) => heard(group) >= group.length - majorityOf(group) + 1)
  const highest = told.reduce((most, one) => Math.max(most, one.sequence), record.sequence - 1)
  if (!enough || highest > record.sequence) return { type: 'unknown' }
  return { type: 'floor', sequence: above(highest, 2), boot: Math.max(above(latest, 1), boot) }
}

/** The latest start of the asker that others know of. */
export function latestOf({ told }: Proof): number {
  return [...told.values()].reduce((most, { boot }) => Math.max(most, boot), 0)
}

/** Others may tell any number, and the next must fit a message, too. */
function above(told: number, by: number): number {
  return Math.min(Number.MAX_SAFE_INTEGER, told + by)
}

/**
 * Notes how often another voter has started, so that a later run of it is recognised. Returns the highest
 * number that was known before. A voter that asks again, because our answer was late or lost, gets the same
 * answer: its own question is no later run.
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
  if (asked.size > BOOTS_MAX) asked.delete(asked.keys().next().value as PeerId)
  if (boot > known) noteStart({ boots }, peer, boot)
  return known
}

/** Notes a start of another voter, or the last one in which this member found out that it may vote. */
export function noteStart({ boots }: Pick<Ballot, 'boots'>, peer: PeerId, boot: number): void {
  boots.delete(peer)
  boots.set(peer, boot)
  if (boots.size > BOOTS_MAX) boots.delete(boots.keys().next().value as PeerId)
}
