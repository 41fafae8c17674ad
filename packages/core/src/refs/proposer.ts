/**
 * Proposer: sends a record to its voters until a majority of each group has voted or no longer can. The
 * record is durable here before the caller gets an answer.
 */

import type { PeerId } from '../base/block.ts'
import { isPeerOnline } from '../placement/holders.ts'
import { confirm } from './confirmation.ts'
import { onlineLearners, ownerNodes } from './learners.ts'
import type { RefMessage } from './messages.ts'
import { chainOf } from './rules/draft.ts'
import { ENTRY_BYTES_MAX, recordsOf, writeEntry } from './rules/entry.ts'
import { type RefReceipt, readVote } from './rules/receipt.ts'
import { majorityOf, type RefRecord } from './rules/record.ts'
import {
  isWriteFailure,
  newUpdate,
  outcomeOf,
  UPDATES_MAX,
  type Update,
  votersOf,
  votersToSend
} from './rules/update.ts'
import {
  type AfterPersist,
  type LoopbackContext,
  mergePeerEntry,
  mergeRecords,
  persist,
  type RefAction,
  type RefContext,
  type RefEvent,
  type Refs,
  sendTo
} from './state.ts'
import { ensureRef, knownRef, refusalOf, storeRef } from './table.ts'
import { releaseVote, voteAtOnce } from './voter.ts'

export function propose(
  refs: Refs,
  context: LoopbackContext,
  event: RefEvent & { type: 'ref-propose' }
): RefAction[] {
  const { request, record } = event
  if (refs.updates.size >= UPDATES_MAX) {
    const outcome = {
      type: 'failed',
      reason: `this node already has ${UPDATES_MAX} updates in progress`
    } as const
    return [{ type: 'ref-updated', request, outcome }]
  }
  // The node checks this before it claims any block, but concurrent updates may have reached the limit since.
  const reason = refusalOf(refs.table, record)?.message
  if (reason !== undefined) return [{ type: 'ref-updated', request, outcome: { type: 'failed', reason } }]
  const local = storeRef(refs.table, record.id)
  const merged = mergeRecords(refs, context, local, [{ record, receipts: new Map() }])
  const known = recordsOf(local.entry).find((one) => one.record.hash === record.hash)
  const chain = chainOf(local.entry, record)
  const pending = { request, sendsEarly: maySendBeforePersist(refs, record) }
  const update = newUpdate(pending, known ?? { record, receipts: new Map() }, chain, context.nowMs)
  refs.updates.set(request, update)
  const voted = voteAtOnce(refs, context, local, { record, chain })
  const persisted = persist(refs, local, { type: 'update', request, id: record.id, hash: record.hash, voted })
  return [...merged, ...persisted, ...advanceUpdate(refs, context, update)]
}

/**
 * Whether a record may be sent before it is durable here. After a crash its voters report it like any other.
 * The first record under this node's own key must wait: the node could forget it and create the name twice.
 */
function maySendBeforePersist({ table }: Refs, { owner, predecessors }: RefRecord): boolean {
  return owner !== table.self || predecessors.length > 0
}

export function advanceUpdate(refs: Refs, context: LoopbackContext, update: Update): RefAction[] {
  const actions: RefAction[] = []
  const { record, request } = update
  if (refs.updates.get(request) !== update) return []
  const known = knownRef(refs.table, record.id)?.entry
  const knownRecord = known && recordsOf(known).find((one) => one.record.hash === record.hash)
  for (const [peer, receipt] of knownRecord?.receipts ?? []) update.receipts.set(peer, receipt)
  const targets = votersToSend(update, context.nowMs, context.slackMs)
  if (targets.length > 0) {
    const proposal = proposalOf(update)
    for (const to of targets) actions.push(...sendTo(refs, context, to, proposal))
  }
  const isOnline = (peer: PeerId) => isPeerOnline(context.holders, peer)
  const voteOutcome =
    refs.updates.get(request) === update ? outcomeOf(update, context.nowMs, isOnline) : undefined
  const { outcome, actions: confirming } = confirm(refs, context, update, voteOutcome)
  actions.push(...confirming)
  if (outcome === undefined) return actions
  refs.updates.delete(request)
  if (outcome.type === 'acknowledged') {
    refs.committedHere.add(record.id)
    actions.push(...pushToLearners(refs, context, record.id))
  } else refs.committedHere.delete(record.id)
  return [...actions, { type: 'ref-updated', request, outcome }]
}

/** Bytes of all records and receipts in a proposal. The rest of the message is for its other fields. */
const PROPOSAL_BYTES_MAX = 63 * 1024

function proposalOf({
  request,
  record,
  receipts,
  chain: ancestors
}: Update): RefMessage & { type: 'ref-propose' } {
  const votes = [...receipts.values()].map(({ bytes }) => bytes)
  const ownBytes = votes.reduce((sum, { length }) => sum + length + 2, record.bytes.length)
  const bytesMax = Math.min(ENTRY_BYTES_MAX, PROPOSAL_BYTES_MAX - ownBytes)
  const chain = writeEntry(
    { id: record.id, best: undefined, rivals: [...ancestors], forks: [] },
    bytesMax
  ).records
  return { type: 'ref-propose', token: request, record: record.bytes, receipts: votes, chain }
}

export function onVote(
  refs: Refs,
  context: LoopbackContext,
  from: PeerId,
  { token, receipt: bytes }: RefMessage & { type: 'ref-vote' }
): RefAction[] {
  const update = refs.updates.get(token)
  const { table } = refs
  const receipt = readVote(bytes, table.network, table.crypto)
  if (receipt.voter !== from) return []
  if (update === undefined) return onLateVote(refs, context, receipt)
  if (receipt.hash !== update.record.hash || !votersOf(update.record).includes(from)) return []
  update.receipts.set(from, receipt)
  const local = ensureRef(table, update.record.id, true)
  const merged = mergeRecords(refs, context, local, [
    { record: update.record, receipts: new Map([[from, receipt]]) }
  ])
  return [...merged, ...advanceUpdate(refs, context, update)]
}

/**
 * A vote that arrives after the commit. Once all are in, the learners get them in one message, which is
 * several times cheaper than anti-entropy.
 */
function onLateVote(refs: Refs, context: LoopbackContext, receipt: RefReceipt): RefAction[] {
  const { table } = refs
  const { hash, voter } = receipt
  const local = table.stored.get(table.recent.get(hash) ?? '')
  const best = local?.entry.best
  if (local === undefined || best?.record.hash !== hash || best.receipts.has(voter)) return []
  const voters = votersOf(best.record)
  if (!voters.includes(voter)) return []
  const merged = mergeRecords(refs, context, local, [
    { record: best.record, receipts: new Map([[voter, receipt]]) }
  ])
  if (!voters.every((peer) => best.receipts.has(peer))) return merged
  // A single late voter already has all other receipts.
  const isOnlyLateVoter = voters.length - majorityOf(voters) === 1
  return [...merged, ...pushToLearners(refs, context, local.entry.id, isOnlyLateVoter ? [voter] : [])]
}

/** Pushes the entry to its learners and to its owner's siblings. Anti-entropy reaches those that miss it. */
function pushToLearners(
  refs: Refs,
  { holders }: RefContext,
  id: string,
  except: readonly PeerId[] = []
): RefAction[] {
  const entry = knownRef(refs.table, id)?.entry
  if (entry === undefined) return []
  const { table } = refs
  const isOnline = (peer: PeerId) => peer !== table.self && isPeerOnline(holders, peer)
  const peers = new Set([...onlineLearners(table, holders, id), ...ownerNodes(table, id).filter(isOnline)])
  const to = [...peers].filter((peer) => !except.includes(peer))
  if (to.length === 0) return []
  const message = { type: 'ref-push' as const, token: undefined, entry: writeEntry(entry) }
  return to.map((peer) => ({ type: 'send', to: peer, message }))
}

/** The local write of a proposed record has finished or failed. */
export function onUpdatePersisted(
  refs: Refs,
  context: LoopbackContext,
  after: AfterPersist & { type: 'update' },
  { atMs, failed }: { atMs: number; failed?: string }
): RefAction[] {
  const { request, id, voted } = after
  const update = refs.updates.get(request)
  if (failed === undefined) {
    // The vote counts even if the update has ended meanwhile.
    const merged = (voted ? releaseVote(refs, context, after, atMs)?.merged : undefined) ?? []
    if (update === undefined) return merged
    update.isDurable = true
    return [...merged, ...advanceUpdate(refs, context, update)]
  }
  if (update === undefined) return []
  refs.updates.delete(request)
  refs.committedHere.delete(id)
  const reason = update.sendsEarly
    ? `${failed}; the outcome is unknown, and the update may still take effect`
    : failed
  return [{ type: 'ref-updated', request, outcome: { type: 'failed', reason } }]
}

export function onRefused(
  refs: Refs,
  context: LoopbackContext,
  from: PeerId,
  message: RefMessage & { type: 'ref-refuse' }
): RefAction[] {
  const update = refs.updates.get(message.token)
  if (update === undefined) return []
  const merged = mergePeerEntry(refs, context, update.record.id, message.entry)
  update.refusals.set(from, message.why)
  if (message.why === 'unproven' && isWriteFailure(message)) update.failedWriters.add(from)
  else update.failedWriters.delete(from)
  return [...merged, ...advanceUpdate(refs, context, update)]
}
