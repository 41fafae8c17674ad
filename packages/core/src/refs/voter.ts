/**
 * Voter (the acceptor of Paxos): judges each proposal by `rules/ballot.ts`, and makes a vote durable before
 * sending it. Before its first vote after a restart it runs rollback detection with the other voters.
 */

import type { PeerId } from '../base/block.ts'
import type { RefMessage } from './messages.ts'
import { judge, LOST_FLOOR, type Proposal } from './rules/ballot.ts'
import { type KnownRef, recordsOf, writeEntry } from './rules/entry.ts'
import { type RefReceipt, signVote } from './rules/receipt.ts'
import { compareRefs, isAcknowledged, type RefRecord } from './rules/record.ts'
import {
  findingOf,
  latestOf,
  newProof,
  noteBoot,
  noteStart,
  peerVotersOf
} from './rules/rollback-detection.ts'
import {
  type AfterKept,
  keep,
  keepSoon,
  learnRecords,
  post,
  type RefAction,
  type RefScene,
  type RefStage,
  type Refs,
  takeRecords
} from './state.ts'
import { type HeldRef, holdRef, learn, readTold } from './table.ts'

/** Proposals queued while rollback detection runs. */
const WAITING_MAX = 16

export function onPropose(
  refs: Refs,
  scene: RefStage,
  from: PeerId,
  message: RefMessage & { type: 'ref-propose' }
): RefAction[] {
  const told = [{ record: message.record, receipts: message.receipts }, ...message.chain]
  const records = readTold(refs.table, { records: told })
  return considerProposal(refs, scene, { from, token: message.token, records })
}

/** @param records the proposed record, then its predecessors */
export function considerProposal(
  refs: Refs,
  scene: RefStage,
  { from, token, records }: { from: PeerId; token: number; records: readonly KnownRef[] }
): RefAction[] {
  const { table } = refs
  const [first, ...chain] = records as [KnownRef, ...KnownRef[]]
  const { record } = first
  if (!record.voters.some((group) => group.includes(table.self))) return []
  const held = holdRef(table, record.id, true)
  const taken = takeRecords(refs, scene, held, records)
  const proposal = { record, chain }
  return [...taken, ...answer(refs, scene, held, { from, token, proposal })]
}

function answer(
  refs: Refs,
  scene: RefStage,
  held: HeldRef,
  asked: { from: PeerId; token: number; proposal: Proposal }
): RefAction[] {
  const { from, token, proposal } = asked
  const { record } = proposal
  const { entry, ballot } = held
  const judgement = judge(ballot, entry, proposal, refs.table.self)
  const mayAsk = judgement.type === 'refuse' && judgement.why === 'unproven' && !ballot.proven
  if (judgement.type === 'refuse' && !mayAsk) {
    const refusal = { token, why: judgement.why, entry: writeEntry(entry) }
    return post(refs, scene, from, { type: 'ref-refuse', ...refusal })
  }
  const known = recordsOf(entry).find((one) => one.record.hash === record.hash)
  const receipt = known?.receipts.get(refs.table.self)
  if (receipt !== undefined) {
    return post(refs, scene, from, { type: 'ref-vote', token, receipt: receipt.bytes })
  }
  if (!ballot.proven) return askPeerVoters(refs, scene, held, asked)
  const after = { type: 'vote', id: entry.id, hash: record.hash, to: from, token } as const
  if (judgement.type === 'again' && isUnderWay(refs, after)) return []
  vote(refs, scene, held, known ?? { record, receipts: new Map() })
  return keep(refs, held, after)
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
function vote(refs: Refs, { nowMs }: RefScene, held: HeldRef, known: KnownRef): void {
  const { epoch, sequence, hash } = known.record
  const { self, network, crypto } = refs.table
  const { clock } = refs.upkeep
  held.ballot.vote = { epoch, sequence, hash }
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
    const told = recordsOf(entry).find((one) => one.record.hash === record.hash)
    for (const [peer, receipt] of told?.receipts ?? []) update.receipts.set(peer, receipt)
    if (isAcknowledged(record, update.receipts)) continue
    update.overtaken = true
    update.untilMs = nowMs
  }
}

/**
 * Votes for a local proposal if rollback detection is done, so that one write stores both. Returns whether it
 * voted.
 */
export function voteAtOnce(refs: Refs, scene: RefScene, held: HeldRef, proposal: Proposal): boolean {
  const { entry, ballot } = held
  const { record } = proposal
  if (!ballot.proven || judge(ballot, entry, proposal, refs.table.self).type !== 'vote') return false
  const known = recordsOf(entry).find((one) => one.record.hash === record.hash)
  vote(refs, scene, held, known ?? { record, receipts: new Map() })
  return true
}

function askPeerVoters(
  refs: Refs,
  scene: RefStage,
  held: HeldRef,
  asked: { from: PeerId; token: number; proposal: Proposal }
): RefAction[] {
  const { id } = held.entry
  const waiting = refs.proofs.get(id)
  if (waiting !== undefined) {
    const { hash } = asked.proposal.record
    const again = waiting.proposals.some(
      (one) => one.from === asked.from && one.proposal.record.hash === hash && one.token === asked.token
    )
    if (!again && waiting.proposals.length < WAITING_MAX) waiting.proposals.push(asked)
    return []
  }
  refs.proofs.set(id, { proof: newProof(scene.nowMs), proposals: [asked] })
  const fellows = peerVotersOf(asked.proposal.record, refs.table.self)
  const asking = fellows.map((to): RefAction => {
    return { type: 'send', to, message: { type: 'ref-boot', id, boot: refs.bootKept, start: refs.start } }
  })
  return [...asking, ...judgeWaiting(refs, scene, id)]
}

export function judgeWaiting(refs: Refs, scene: RefStage, id: string): RefAction[] {
  const waiting = refs.proofs.get(id)
  const held = refs.table.carried.get(id)
  const first = waiting?.proposals[0]
  if (waiting === undefined || held === undefined || first === undefined) return []
  const { self } = refs.table
  const { ballot } = held
  const lost = ballot.floor === LOST_FLOOR
  const isLiving = (peer: PeerId) => scene.holders.standing.get(peer)?.living === true
  const { boot, restored } = refs
  const own = { self, boot, restored, proven: ballot.boots.get(self), lost, isLiving }
  const finding = findingOf(waiting.proof, first.proposal.record, own, scene.nowMs)
  if (finding.type === 'wait') return []
  refs.proofs.delete(id)
  const actions: RefAction[] = []
  const isRestored = latestOf(waiting.proof) >= boot && boot < (restored ?? Number.POSITIVE_INFINITY)
  if (isRestored) refs.restored = boot
  if (finding.type === 'floor') {
    ballot.floor = lost ? finding.sequence : Math.max(ballot.floor, finding.sequence)
    refs.bootKept = Math.max(refs.bootKept, finding.boot)
  }
  if (finding.type !== 'unknown') {
    ballot.proven = true
    if (waiting.proof.told.size > 0) noteStart(ballot, self, refs.bootKept)
  }
  if (finding.type === 'floor') actions.push(...keep(refs, held))
  else if (refs.restored !== undefined && ballot.proven) keepSoon(refs, scene, held)
  if (isRestored || finding.type === 'floor') {
    actions.push({ type: 'keep-boot', boot: refs.bootKept, restored: refs.restored })
  }
  for (const { from, token, proposal } of waiting.proposals) {
    if (ballot.proven) actions.push(...answer(refs, scene, held, { from, token, proposal }))
    else {
      const refusal = { token, why: 'unproven' as const, entry: writeEntry(held.entry) }
      actions.push(...post(refs, scene, from, { type: 'ref-refuse', ...refusal }))
    }
  }
  return actions
}

/** Answers a restarted voter with the boot counter last seen from it, and the highest sequence known here. */
export function onBoot(
  refs: Refs,
  scene: RefStage,
  from: PeerId,
  { id, boot, start }: RefMessage & { type: 'ref-boot' }
): RefAction[] {
  const held = refs.table.carried.get(id)
  const known = held === undefined ? 0 : noteBoot(held.ballot, from, { boot, start })
  const sequence = Math.max(held?.ballot.vote?.sequence ?? 0, held?.entry.best?.record.sequence ?? 0)
  const told = post(refs, scene, from, { type: 'ref-booted', id, boot: known, sequence })
  if (held !== undefined && boot > known) keepSoon(refs, scene, held)
  return told
}

/** Sends a vote that has become durable. */
export function onVoteKept(
  refs: Refs,
  scene: RefStage,
  after: AfterKept & { type: 'vote' },
  atMs: number
): RefAction[] {
  const own = releaseVote(refs, scene, after, atMs)
  if (own === undefined) return []
  const voted = { type: 'ref-vote', token: after.token, receipt: own.receipt.bytes } as const
  return [...post(refs, scene, after.to, voted), ...own.taken]
}

/** Releases this node's receipt for a record once the vote is durable. */
export function releaseVote(
  refs: Refs,
  scene: RefScene,
  { id, hash }: { id: string; hash: string },
  atMs: number
): { receipt: RefReceipt; taken: RefAction[] } | undefined {
  const held = refs.table.carried.get(id)
  const known = held && recordsOf(held.entry).find(({ record }) => record.hash === hash)
  if (held === undefined || known === undefined) return undefined
  const { self, network, crypto } = refs.table
  const { pendingVote: sealed } = held
  const mine = (receipt: RefReceipt) => [{ record: known.record, receipts: new Map([[self, receipt]]) }]
  if (sealed?.hash === hash) {
    held.pendingVote = undefined // it is on disk now
    return { receipt: sealed, taken: learnRecords(refs, held, mine(sealed)) ?? [] }
  }
  const receipt = known.receipts.get(self) ?? signVote({ network, voter: self, hash, timeMs: atMs }, crypto)
  return { receipt, taken: takeRecords(refs, scene, held, mine(receipt)) }
}
