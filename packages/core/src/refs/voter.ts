/**
 * Voter (the acceptor of Paxos): judges each proposal by `rules/ballot.ts`, and makes a vote durable before
 * sending it. It abstains unless it counts in the record's groups (`eligibility.ts`).
 */

import type { PeerId } from '../base/block.ts'
import { isNewRecovery } from './catch-up.ts'
import { checkIn, hasLost } from './eligibility.ts'
import type { RefMessage } from './messages.ts'
import { afterCheck } from './rollback-check.ts'
import { type Judgement, judge, type Proposal } from './rules/ballot.ts'
import { type KnownRef, recordsOf, writeEntry } from './rules/entry.ts'
import { type RefReceipt, signVote } from './rules/receipt.ts'
import { compareRefs, isAcknowledged, type RefRecord } from './rules/record.ts'
import {
  type AfterKept,
  learnRecords,
  persist,
  post,
  type RefAction,
  type RefContext,
  type RefStage,
  type Refs,
  takeRecords
} from './state.ts'
import { type HeldRef, holdRef, learn, verifyEntry } from './table.ts'

export function onPropose(
  refs: Refs,
  context: RefStage,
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
  context: RefStage,
  { from, token, records }: { from: PeerId; token: number; records: readonly KnownRef[] }
): RefAction[] {
  const { table } = refs
  const [first, ...chain] = records as [KnownRef, ...KnownRef[]]
  const { record } = first
  if (!record.voters.some((group) => group.includes(table.self))) return []
  const held = holdRef(table, record.id, true)
  const taken = takeRecords(refs, context, held, records)
  const request = { from, token, proposal: { record, chain } }
  const answered = afterCheck(refs, context, {
    eligibility: (now) => checkIn(refs, now, record.voters),
    respond: (now, isChecked) =>
      table.stored.get(record.id) === held ? answer(refs, now, held, { ...request, isChecked }) : []
  })
  return [...taken, ...answered]
}

interface VoteRequest {
  from: PeerId
  proposal: Proposal
  /** Whether the rollback check has passed in the record's groups. */
  isChecked: boolean
}

function judgeRequest(refs: Refs, { entry, ballot }: HeldRef, request: VoteRequest): Judgement {
  const { from, proposal, isChecked } = request
  const isExempt = isNewRecovery(refs, from, proposal.record)
  const judgement = judge(isExempt ? { ...ballot, floor: 0 } : ballot, entry, proposal, refs.table.self)
  const mayVote = isChecked && (isExempt || !hasLost(refs, entry.id))
  return mayVote || judgement.type === 'refuse' ? judgement : { type: 'refuse', why: 'unproven' }
}

function answer(
  refs: Refs,
  context: RefStage,
  held: HeldRef,
  request: VoteRequest & { token: number }
): RefAction[] {
  const { from, token, proposal } = request
  const { record } = proposal
  const { entry } = held
  const judgement = judgeRequest(refs, held, request)
  if (judgement.type === 'refuse') {
    const refusal = { token, why: judgement.why, entry: writeEntry(entry) }
    return post(refs, context, from, { type: 'ref-refuse', ...refusal })
  }
  const known = recordsOf(entry).find((one) => one.record.hash === record.hash)
  const receipt = known?.receipts.get(refs.table.self)
  if (receipt !== undefined) {
    return post(refs, context, from, { type: 'ref-vote', token, receipt: receipt.bytes })
  }
  const after = { type: 'vote', id: entry.id, hash: record.hash, to: from, token } as const
  if (judgement.type === 'again' && isUnderWay(refs, after)) return []
  vote(refs, context, held, known ?? { record, receipts: new Map() })
  return persist(refs, held, after)
}

/**
 * Whether this vote is already being written, for a repeated request or with this node's own proposal. It
 * then causes one write and one answer.
 */
function isUnderWay({ kept, table }: Refs, after: AfterKept & { type: 'vote' }): boolean {
  const { id, hash, to, token } = after
  return [...kept.values()].some((one) => {
    if (one.type === 'update') return one.voted && to === table.self && one.request === token
    return one.type === 'vote' && one.id === id && one.hash === hash && one.to === to && one.token === token
  })
}

/** Votes and signs the receipt. Both go into the next write, and the receipt is withheld until then. */
function vote(refs: Refs, { nowMs }: RefContext, held: HeldRef, known: KnownRef): void {
  const { epoch, sequence, hash } = known.record
  const { self, network, crypto } = refs.table
  const { clock } = refs.upkeep
  held.ballot.vote = { epoch, sequence, hash }
  refs.voter.hasVoted = true
  if (isNewRecovery(refs, self, known.record)) {
    held.ballot.floor = 0
    refs.voter.catchUp?.recovered.add(held.entry.id)
  }
  learn(refs.table, held, [known])
  overtake(refs, held, known.record, nowMs)
  const timeMs = clock && Math.round(clock.atMs + nowMs - clock.nowMs)
  held.pendingVote =
    timeMs === undefined ? undefined : signVote({ network, voter: self, hash, timeMs }, crypto)
}

/** Fails the local proposals that a settlement supersedes, unless they are already committed. */
function overtake({ updates }: Refs, { entry }: HeldRef, by: RefRecord, nowMs: number): void {
  if (by.predecessors.length < 2) return
  for (const update of updates.values()) {
    const { record } = update
    if (record.id !== by.id || compareRefs(record, by) >= 0) continue
    const received = recordsOf(entry).find((one) => one.record.hash === record.hash)
    for (const [peer, receipt] of received?.receipts ?? []) update.receipts.set(peer, receipt)
    if (isAcknowledged(record, update.receipts)) continue
    update.overtaken = true
    update.untilMs = nowMs
  }
}

/**
 * Votes for a local proposal if rollback detection is done, so that one write stores both. Returns whether it
 * voted.
 */
export function voteAtOnce(refs: Refs, context: RefContext, held: HeldRef, proposal: Proposal): boolean {
  const { entry } = held
  const { record } = proposal
  const isChecked = checkIn(refs, context, record.voters) === 'counts'
  if (judgeRequest(refs, held, { from: refs.table.self, proposal, isChecked }).type !== 'vote') return false
  const known = recordsOf(entry).find((one) => one.record.hash === record.hash)
  vote(refs, context, held, known ?? { record, receipts: new Map() })
  return true
}

/** Sends a vote that has become durable. */
export function onVoteKept(
  refs: Refs,
  context: RefStage,
  after: AfterKept & { type: 'vote' },
  atMs: number
): RefAction[] {
  const own = releaseVote(refs, context, after, atMs)
  if (own === undefined) return []
  const voted = { type: 'ref-vote', token: after.token, receipt: own.receipt.bytes } as const
  return [...post(refs, context, after.to, voted), ...own.taken]
}

/** Releases this node's receipt for a record once the vote is durable. */
export function releaseVote(
  refs: Refs,
  context: RefContext,
  { id, hash }: { id: string; hash: string },
  atMs: number
): { receipt: RefReceipt; taken: RefAction[] } | undefined {
  const held = refs.table.stored.get(id)
  const known = held && recordsOf(held.entry).find(({ record }) => record.hash === hash)
  if (held === undefined || known === undefined) return undefined
  const { self, network, crypto } = refs.table
  const { pendingVote } = held
  const mine = (receipt: RefReceipt) => [{ record: known.record, receipts: new Map([[self, receipt]]) }]
  if (pendingVote?.hash === hash) {
    held.pendingVote = undefined // it is on disk now
    return { receipt: pendingVote, taken: learnRecords(refs, held, mine(pendingVote)) ?? [] }
  }
  const receipt = known.receipts.get(self) ?? signVote({ network, voter: self, hash, timeMs: atMs }, crypto)
  return { receipt, taken: takeRecords(refs, context, held, mine(receipt)) }
}
