/**
 * Confirmation: the second phase of a proposal that is committed but not unanimous. Each voter stores the
 * receipts, which makes it refuse settlements that supersede the record, and then shows its entry. The record
 * is final once a majority of one group has voted for no such settlement.
 */
import type { PeerId } from '../base/block.ts'
import { isPeerOnline } from '../placement/holders.ts'
import type { RefMessage } from './messages.ts'
import { writeEntry } from './rules/entry.ts'
import { hasFastPath, isFinal, isUnanimous, supersedes } from './rules/finality.ts'
import { compareRefs, majorityOf } from './rules/record.ts'
import {
  type Confirmation,
  nextRetryMs,
  PROPOSE_RETRY_MS,
  PROPOSE_TIMEOUT_MS,
  QUORUM_TIMEOUT_MS,
  SPLIT_MS,
  type Update,
  type UpdateOutcome,
  votersOf
} from './rules/update.ts'
import {
  type LoopbackContext,
  mergeRecords,
  type RefAction,
  type RefContext,
  type Refs,
  sendTo
} from './state.ts'
import { ensureRef, knownRef, verifyEntry } from './table.ts'

/** Minimum wait for the remaining votes, ms, which are cheaper than a confirmation. Above a sync. */
const UNANIMITY_MS = 25
/** Added to the request, to tell these tokens from those of reads and handovers. */
const TOKEN_OFFSET = 2 ** 48

export const isConfirmationToken = (token: number): boolean => token >= TOKEN_OFFSET

/** Holds back the outcome `acknowledged` until the record is final. Undefined while that is pending. */
export function confirm(
  refs: Refs,
  context: LoopbackContext,
  update: Update,
  outcome: UpdateOutcome | undefined
): { outcome: UpdateOutcome | undefined; actions: RefAction[] } {
  if (outcome?.type !== 'acknowledged') return { outcome, actions: [] }
  const { record, receipts, request } = update
  const confirmation = update.confirmation ?? beginConfirmation(context, update)
  if (isDecided(refs, update, confirmation)) {
    update.confirmation = undefined
    update.isFinal = true
    return { outcome, actions: [] }
  }
  update.confirmation = confirmation
  const silent = failureOf(refs, context, update, confirmation)
  if (silent !== undefined) return { outcome: { ...outcome, type: 'too-few', silent }, actions: [] }
  if (context.nowMs < confirmation.queryAtMs) return { outcome: undefined, actions: [] }
  confirmation.queryAtMs = nextRetryMs(confirmation, PROPOSE_RETRY_MS + (context.slackMs ?? 0), context.nowMs)
  const entry = writeEntry({ id: record.id, best: { record, receipts }, rivals: [], forks: [] })
  const message = { type: 'ref-push', token: TOKEN_OFFSET + request, entry } as const
  const unanswered = witnessesOf(update).filter((peer) => !confirmation.answers.has(peer))
  return { outcome: undefined, actions: unanswered.flatMap((to) => sendTo(refs, context, to, message)) }
}

const groupsOf = ({ record }: Update) => [...record.voters, record.electorate]
const witnessesOf = (update: Update): PeerId[] => [...new Set(groupsOf(update).flat())]
const isOnline = ({ holders }: RefContext, peer: PeerId) => isPeerOnline(holders, peer)

/** A settlement that supersedes the record needs a majority of each of these groups. */
function hasMajority(update: Update, isCounted: (peer: PeerId) => boolean): boolean {
  return groupsOf(update).some((group) => group.filter(isCounted).length >= majorityOf(group))
}

function beginConfirmation(
  context: RefContext,
  { record, receipts, refusals, startedMs }: Update
): Confirmation {
  const { nowMs } = context
  const mayVote = (peer: PeerId) => receipts.has(peer) || (isOnline(context, peer) && !refusals.has(peer))
  const mayBeUnanimous = hasFastPath(record) && votersOf(record).every(mayVote)
  const waitMs = Math.min(PROPOSE_RETRY_MS, Math.max(UNANIMITY_MS, nowMs - startedMs))
  return { startedMs: nowMs, queryAtMs: nowMs + (mayBeUnanimous ? waitMs : 0), answers: new Map() }
}

function isDecided({ table }: Refs, update: Update, { answers }: Confirmation): boolean {
  if (update.isFinal || isUnanimous(update)) return true
  const { hash } = update.record
  const best = knownRef(table, update.record.id)?.entry.best
  const isBest = best?.record.hash === hash
  const isConfirmed = hasMajority(update, (peer) => answers.get(peer) === true)
  if (isBest && isConfirmed) best.confirmed = true
  // The voters of a successor have stored its predecessor's receipts too.
  return isConfirmed || (isBest && isFinal(best)) || best?.record.predecessors.join() === hash
}

/** The silent voters, if the record cannot be confirmed. It may still become final by other means. */
function failureOf(
  { table }: Refs,
  context: RefContext,
  update: Update,
  { answers, startedMs }: Confirmation
): PeerId[] | undefined {
  const best = knownRef(table, update.record.id)?.entry.best
  if (best !== undefined && compareRefs(best.record, update.record) > 0) return []
  const waitedMs = context.nowMs - startedMs
  const isQuorumPossible = hasMajority(update, (peer) => answers.get(peer) ?? isOnline(context, peer))
  if ([...answers.values()].includes(false) && (!isQuorumPossible || waitedMs >= SPLIT_MS)) return []
  if (context.nowMs < update.startedMs + (isQuorumPossible ? QUORUM_TIMEOUT_MS : PROPOSE_TIMEOUT_MS))
    return undefined
  return witnessesOf(update).filter((peer) => !answers.has(peer))
}

/** A voter has stored the receipts. Only an entry that it shows from now on is conclusive. */
export function onConfirmationAck(
  refs: Refs,
  context: LoopbackContext,
  from: PeerId,
  token: number
): RefAction[] {
  const update = refs.updates.get(token - TOKEN_OFFSET)
  if (update?.confirmation === undefined) return []
  return sendTo(refs, context, from, { type: 'ref-query', token, id: update.record.id })
}

/** Records a voter's answer, and returns the update that it concerns. */
export function onConfirmationEntry(
  refs: Refs,
  context: RefContext,
  from: PeerId,
  { token, id, entry }: RefMessage & { type: 'ref-entry' }
): { update: Update | undefined; actions: RefAction[] } {
  const update = refs.updates.get(token - TOKEN_OFFSET)
  if (update?.confirmation === undefined || update.record.id !== id) return { update: undefined, actions: [] }
  const known = verifyEntry(refs.table, entry)
  const votedForSuperseding = known.some(
    ({ record, receipts }) => receipts.has(from) && supersedes(record, update.record, known)
  )
  update.confirmation.answers.set(from, known[0]?.record.hash === update.record.hash && !votedForSuperseding)
  return { update, actions: mergeRecords(refs, context, ensureRef(refs.table, id, true), known) }
}
