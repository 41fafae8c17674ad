/**
 * State and timeouts of one proposal. Every voter gets the same bytes until a majority of each group has sent
 * receipts or no longer can. It succeeds once the record is also durable on the proposer.
 */

import type { PeerId } from '../../base/block.ts'
import type { Refusal } from './ballot.ts'
import type { KnownRef, RefEntryBytes } from './entry.ts'
import type { RefReceipt } from './receipt.ts'
import { isAcknowledged, majorityOf, type RefRecord } from './record.ts'

/**
 * First retransmission delay, ms. It doubles, to spare an overloaded voter. Above a round trip and two syncs.
 */
export const PROPOSE_RETRY_MS = 500
/**
 * Timeout of a proposal while too few voters are online, ms. It allows three retransmissions, in case they
 * have just returned. The next update proposes the same record again.
 */
export const PROPOSE_TIMEOUT_MS = 3_000
/** The timeout while a quorum is online, ms: on an overloaded machine a vote takes seconds. */
export const QUORUM_TIMEOUT_MS = 30_000
/** The wait for a voter that has reported a failed write, ms. Its disk is probably full, and stays so. */
const FAILED_WRITE_TIMEOUT_MS = 10_000
/**
 * Wait for silent voters after others have voted for a rival, ms. Then the rivals are settled, or two writers
 * would wait for each other. Above a vote on a busy machine; too short a wait only costs another round.
 */
export const SPLIT_MS = 1_000
/** Interval between checks of which voters are online, ms. */
export const RECHECK_MS = 1_000
const RETRY_MAX_MS = 4_000
/** Concurrent proposals per node. */
export const UPDATES_MAX = 256

export type UpdateOutcome =
  | { type: 'acknowledged'; record: RefRecord; receipts: RefReceipt[] }
  /**
   * Voters chose rivals or know later records. Only silent voters could still commit it, so the next draft
   * settles it.
   */
  | { type: 'refused'; record: RefRecord; receipts: RefReceipt[]; refusals: [PeerId, Refusal][] }
  /** Too few voters answered. It may still be acknowledged if the same record is sent again. */
  | { type: 'too-few'; record: RefRecord; receipts: RefReceipt[]; silent: PeerId[] }

/** The second phase of a record that is committed but not yet final. */
export interface Confirmation {
  readonly startedMs: number
  queryAtMs: number
  /** Whether each voter that has answered confirms the record. */
  readonly answers: Map<PeerId, boolean>
}

export interface Update {
  readonly request: number
  readonly record: RefRecord
  readonly chain: readonly KnownRef[]
  readonly receipts: Map<PeerId, RefReceipt>
  readonly refusals: Map<PeerId, Refusal>
  /** The voters that could not store the record when they last answered. */
  readonly failedWriters: Set<PeerId>
  /** Whether the record is durable here. No commit is reported to the caller before that. */
  isDurable: boolean
  /** Whether voters are asked while it is still being written here. */
  readonly sendsEarly: boolean
  /**
   * Whether this node has voted for a settlement that supersedes this record. Later votes do not count, or
   * the caller would see a commit that was replaced.
   */
  isSuperseded: boolean
  confirmation?: Confirmation | undefined
  isFinal?: boolean
  retryAtMs: number
  readonly startedMs: number
  untilMs: number
}

export function newUpdate(
  { request, sendsEarly }: Pick<Update, 'request' | 'sendsEarly'>,
  known: KnownRef,
  chain: readonly KnownRef[],
  nowMs: number
): Update {
  const untilMs = nowMs + PROPOSE_TIMEOUT_MS
  const { record, receipts } = known
  const own = new Map([...receipts].filter(([peer]) => votersOf(record).includes(peer)))
  return {
    request,
    record,
    chain,
    receipts: own,
    refusals: new Map(),
    failedWriters: new Set(),
    isDurable: false,
    sendsEarly,
    isSuperseded: false,
    retryAtMs: nowMs,
    startedMs: nowMs,
    untilMs
  }
}

export function votersOf({ voters }: Pick<RefRecord, 'voters'>): PeerId[] {
  return [...new Set(voters.flat())]
}

/** When to ask silent voters again: after as long as they have been waited for, within limits. */
export function nextRetryMs({ startedMs }: { startedMs: number }, minMs: number, nowMs: number): number {
  return nowMs + Math.min(RETRY_MAX_MS, Math.max(minMs, nowMs - startedMs))
}

/** The time of the update's next retransmission or timeout. */
export function updateDeadline({ isDurable, sendsEarly, retryAtMs, untilMs, confirmation }: Update): number {
  if (confirmation !== undefined) return Math.min(retryAtMs, confirmation.queryAtMs)
  return isDurable || sendsEarly ? Math.min(retryAtMs, untilMs) : untilMs
}

/** The voters to ask now. */
export function votersToSend(update: Update, nowMs: number, slackMs = 0): PeerId[] {
  if (!(update.isDurable || update.sendsEarly) || update.isSuperseded || nowMs < update.retryAtMs) return []
  update.retryAtMs = nextRetryMs(update, PROPOSE_RETRY_MS + slackMs, nowMs)
  return votersOf(update.record).filter((peer) => !update.receipts.has(peer))
}

/** An abstention has no records if its sender could not write. A node that is catching up sends its entry. */
export function isWriteFailure(abstention: { entry: RefEntryBytes }): boolean {
  return abstention.entry.records.length === 0
}

/** Whether it is still worth waiting for a voter or a registrar to store the record. */
export function mayStillWrite(
  { failedWriters, startedMs }: Pick<Update, 'failedWriters' | 'startedMs'>,
  peer: PeerId,
  nowMs: number
): boolean {
  return !failedWriters.has(peer) || nowMs < startedMs + FAILED_WRITE_TIMEOUT_MS
}

/** The proposal's outcome. Undefined while it is pending. */
export function outcomeOf(
  update: Update,
  nowMs: number,
  isOnline: (peer: PeerId) => boolean
): UpdateOutcome | undefined {
  const { record, receipts, refusals } = update
  const result = { record, receipts: [...receipts.values()] }
  if (update.isSuperseded) return { type: 'refused', ...result, refusals: [...refusals] }
  if (update.isDurable && isAcknowledged(record, receipts)) return { type: 'acknowledged', ...result }
  if (isRefused(update, nowMs, isOnline)) return { type: 'refused', ...result, refusals: [...refusals] }
  if (nowMs < update.untilMs) return undefined
  const mayVote = (peer: PeerId): boolean => isOnline(peer) && mayStillWrite(update, peer, nowMs)
  const isQuorumPossible = record.voters.every((group) => {
    return group.filter((peer) => receipts.has(peer) || mayVote(peer)).length >= majorityOf(group)
  })
  if (isQuorumPossible && nowMs < update.startedMs + QUORUM_TIMEOUT_MS) {
    update.untilMs = nowMs + RECHECK_MS
    return undefined
  }
  const silent = votersOf(record).filter((peer) => !receipts.has(peer) && !isFinalRefusal(refusals.get(peer)))
  return { type: 'too-few', ...result, silent }
}

/** Whether so many voters of a group have refused that the rest cannot form a majority. */
function isRefused(
  { record, receipts, refusals, startedMs }: Update,
  nowMs: number,
  isOnline: (peer: PeerId) => boolean
): boolean {
  const isWaitedFor = (peer: PeerId) => nowMs < startedMs + SPLIT_MS && isOnline(peer)
  return record.voters.some((group) => {
    const notRefusing = group.filter((peer) => receipts.has(peer) || !isFinalRefusal(refusals.get(peer)))
    const possibleVoters = notRefusing.filter((peer) => receipts.has(peer) || isWaitedFor(peer))
    return notRefusing.length < group.length && possibleVoters.length < majorityOf(group)
  })
}

/** A voter that abstains may still vote later. All other refusals of a record are final. */
function isFinalRefusal(refusal: Refusal | undefined): boolean {
  return refusal !== undefined && refusal !== 'unproven'
}
