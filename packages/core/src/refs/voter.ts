/**
 * Voter (the acceptor of Paxos): checks each proposal by `rules/ballot.ts`, and makes a vote durable before
 * sending it. It abstains unless it counts in the record's groups (`eligibility.ts`).
 */

import type { PeerId } from '../base/block.ts'
import { isNewRecovery, isOnlyProposal } from './catch-up.ts'
import { hasLostState, rollbackCheckIn } from './eligibility.ts'
import type { LocalRef } from './local-ref.ts'
import type { RefMessage } from './messages.ts'
import { afterCheck } from './rollback-check.ts'
import { decideVote, type Proposal, type VoteDecision } from './rules/ballot.ts'
import { type KnownRef, recordsOf, writeEntry } from './rules/entry.ts'
import { type RefReceipt, signVote } from './rules/receipt.ts'
import { compareRefs, isAcknowledged, type RefRecord } from './rules/record.ts'
import { isVoid } from './rules/void-pins.ts'
import {
  type AfterPersist,
  type LoopbackContext,
  learnRecords,
  mergeRecords,
  persist,
  type RefAction,
  type RefContext,
  type Refs,
  sendTo,
  writeBack
} from './state.ts'
import { applyRecords, ensureRef, verifyEntry } from './table.ts'

export function onPropose(
  refs: Refs,
  context: LoopbackContext,
  from: PeerId,
  message: RefMessage & { type: 'ref-propose' }
): RefAction[] {
  const received = [{ record: message.record, receipts: message.receipts }, ...message.chain]
  const records = verifyEntry(refs.table, { records: received })
  return considerProposal(refs, context, { from, token: message.token, records })
}

/** @param records the proposed record, then its predecessors */
export function considerProposal(
  refs: Refs,
  context: LoopbackContext,
  { from, token, records }: { from: PeerId; token: number; records: readonly KnownRef[] }
): RefAction[] {
  const { table } = refs
  const [first, ...chain] = records as [KnownRef, ...KnownRef[]]
  const { record } = first
  if (!record.voters.some((group) => group.includes(table.self))) return []
  if (isVoid(table.gone, record)) return []
  const local = ensureRef(table, record.id, true)
  const merged = mergeRecords(refs, context, local, records)
  const request = { from, token, proposal: { record, chain } }
  const answered = afterCheck(refs, context, {
    eligibility: (later) => rollbackCheckIn(refs, later, record.voters),
    respond: (later, isChecked) =>
      table.stored.get(record.id) === local && !isVoid(table.gone, record)
        ? answerProposal(refs, later, local, { ...request, isChecked })
        : []
  })
  return [...merged, ...answered]
}

interface VoteRequest {
  from: PeerId
  proposal: Proposal
  /** Whether the rollback check has passed in the record's groups. */
  isChecked: boolean
}

function decideRequest(refs: Refs, { entry, ballot }: LocalRef, request: VoteRequest): VoteDecision {
  const { from, proposal, isChecked } = request
  const isExempt = isNewRecovery(refs, from, proposal.record) || isOnlyProposal(refs, entry, proposal.record)
  const decision = decideVote(isExempt ? { ...ballot, floor: 0 } : ballot, entry, proposal, refs.table.self)
  const mayVote = isChecked && (isExempt || !hasLostState(refs, entry.id))
  return mayVote || decision.type === 'refuse' ? decision : { type: 'refuse', why: 'unproven' }
}

function answerProposal(
  refs: Refs,
  context: LoopbackContext,
  local: LocalRef,
  request: VoteRequest & { token: number }
): RefAction[] {
  const { from, token, proposal } = request
  const { record } = proposal
  const { entry } = local
  const decision = decideRequest(refs, local, request)
  if (decision.type === 'refuse') {
    const refusal = { token, why: decision.why, entry: writeEntry(entry) }
    return sendTo(refs, context, from, { type: 'ref-refuse', ...refusal })
  }
  const known = recordsOf(entry).find((one) => one.record.hash === record.hash)
  const receipt = known?.receipts.get(refs.table.self)
  if (receipt !== undefined) {
    return sendTo(refs, context, from, { type: 'ref-vote', token, receipt: receipt.bytes })
  }
  const after = { type: 'vote', id: entry.id, hash: record.hash, to: from, token } as const
  if (decision.type === 'again' && isVoteInFlight(refs, after)) return []
  vote(refs, context, local, known ?? { record, receipts: new Map() })
  return persist(refs, local, after)
}

/**
 * Whether this vote is already being written, for a repeated request or with this node's own proposal. It
 * then causes one write and one answer.
 */
function isVoteInFlight({ afterPersist, table }: Refs, after: AfterPersist & { type: 'vote' }): boolean {
  const { id, hash, to, token } = after
  return [...afterPersist.values()].some((one) => {
    if (one.type === 'update') return one.voted && to === table.self && one.request === token
    return one.type === 'vote' && one.id === id && one.hash === hash && one.to === to && one.token === token
  })
}

/** Votes and signs the receipt. Both go into the next write, and the receipt is withheld until then. */
function vote(refs: Refs, { nowMs }: RefContext, local: LocalRef, known: KnownRef): void {
  const { epoch, sequence, hash } = known.record
  const { self, network, crypto } = refs.table
  const { clock } = refs.gc
  local.ballot.vote = { epoch, sequence, hash }
  refs.voter.hasVoted = true
  if (isNewRecovery(refs, self, known.record)) {
    local.ballot.floor = 0
    refs.voter.catchUp?.recovered.add(local.entry.id)
  }
  applyRecords(refs.table, local, [known])
  failSuperseded(refs, local, known.record, nowMs)
  const timeMs = clock && Math.round(clock.atMs + nowMs - clock.nowMs)
  local.pendingVote =
    timeMs === undefined ? undefined : signVote({ network, voter: self, hash, timeMs }, crypto)
}

/** Fails the local proposals that a settlement supersedes, unless they are already committed. */
function failSuperseded({ updates }: Refs, { entry }: LocalRef, settlement: RefRecord, nowMs: number): void {
  if (settlement.predecessors.length < 2) return
  for (const update of updates.values()) {
    const { record } = update
    if (record.id !== settlement.id || compareRefs(record, settlement) >= 0) continue
    const received = recordsOf(entry).find((one) => one.record.hash === record.hash)
    for (const [peer, receipt] of received?.receipts ?? []) update.receipts.set(peer, receipt)
    if (isAcknowledged(record, update.receipts)) continue
    update.isSuperseded = true
    update.untilMs = nowMs
  }
}

/**
 * Votes for a local proposal if rollback detection is done, so that one write stores both. Returns whether it
 * voted.
 */
export function voteAtOnce(refs: Refs, context: RefContext, local: LocalRef, proposal: Proposal): boolean {
  const { entry } = local
  const { record } = proposal
  const isChecked = rollbackCheckIn(refs, context, record.voters) === 'counts'
  if (decideRequest(refs, local, { from: refs.table.self, proposal, isChecked }).type !== 'vote') return false
  const known = recordsOf(entry).find((one) => one.record.hash === record.hash)
  vote(refs, context, local, known ?? { record, receipts: new Map() })
  return true
}

/** Sends a vote that has become durable. */
export function onVotePersisted(
  refs: Refs,
  context: LoopbackContext,
  after: AfterPersist & { type: 'vote' },
  atMs: number
): RefAction[] {
  const own = releaseVote(refs, context, after, atMs)
  if (own === undefined) return []
  const voted = { type: 'ref-vote', token: after.token, receipt: own.receipt.bytes } as const
  return [...sendTo(refs, context, after.to, voted), ...own.merged]
}

/** Abstains, because the vote could not be written. The proposer then waits less long for it. */
export function onVoteFailed(
  refs: Refs,
  context: LoopbackContext,
  { to, token }: AfterPersist & { type: 'vote' }
): RefAction[] {
  return sendTo(refs, context, to, { type: 'ref-refuse', token, why: 'unproven', entry: { records: [] } })
}

/** Releases this node's receipt for a record once the vote is durable. */
export function releaseVote(
  refs: Refs,
  context: RefContext,
  { id, hash }: { id: string; hash: string },
  atMs: number
): { receipt: RefReceipt; merged: RefAction[] } | undefined {
  const local = refs.table.stored.get(id)
  const known = local && recordsOf(local.entry).find(({ record }) => record.hash === hash)
  if (local === undefined || known === undefined) return undefined
  const { self, network, crypto } = refs.table
  const { pendingVote } = local
  const withOwnReceipt = (receipt: RefReceipt) => [
    { record: known.record, receipts: new Map([[self, receipt]]) }
  ]
  if (pendingVote?.hash === hash) {
    local.pendingVote = undefined // it is on disk now
    const learned = learnRecords(refs, local, withOwnReceipt(pendingVote)) ?? []
    // The row of the archive does not count it yet.
    const written = local.row === undefined ? [] : writeBack(refs, context, local)
    return { receipt: pendingVote, merged: [...learned, ...written] }
  }
  const receipt = known.receipts.get(self) ?? signVote({ network, voter: self, hash, timeMs: atMs }, crypto)
  return { receipt, merged: mergeRecords(refs, context, local, withOwnReceipt(receipt)) }
}
