/**
 * Quorum reads, for callers and for drafting the next record: their start, replies, timeouts and result.
 * `read-queries.ts` chooses the nodes to ask, and `absence.ts` decides that a ref does not exist.
 */

import type { PeerId } from '../base/block.ts'
import { isPeerOnline } from '../placement/holders.ts'
import { recordLatency } from '../transfer/peer-load.ts'
import { recordGap, rtoMs } from '../transfer/rto.ts'
import {
  excludesSmallQuorum,
  isLookupOutdated,
  isUnknownToServer,
  mustProveAbsence,
  provesAbsence
} from './absence.ts'
import { isDirectoryUnknown } from './directory.ts'
import { buildDraft, draftAfterRead } from './drafting.ts'
import { eligibilityFor } from './eligibility.ts'
import { learnersOf } from './learners.ts'
import { mayBeBehind } from './local-ref.ts'
import { ABSTAINED, isAbstention, type RefMessage } from './messages.ts'
import { currentVoters, isStillKnown, needsLookupAt, queryAction, queryMore, widen } from './read-queries.ts'
import { announce } from './rollback-check.ts'
import { hasMajorities } from './rules/directory.ts'
import { maybeAcknowledged } from './rules/draft.ts'
import { entryDigest, type RefEntry } from './rules/entry.ts'
import { refId } from './rules/record.ts'
import { nextRetryMs, QUORUM_TIMEOUT_MS, RECHECK_MS } from './rules/update.ts'
import { openChanges, unwantedChanges } from './rules/withdrawal.ts'
import {
  mergePeerEntry,
  type QuorumRead,
  type RefAction,
  type RefContext,
  type RefEvent,
  type Refs
} from './state.ts'
import { knownRef, storedRef } from './table.ts'

/** Timeout of a read, ms. After it a majority is enough. */
const READ_TIMEOUT_MS = 1_000

/**
 * Delay before silent nodes are asked again, ms. A read without `latest` ends then if a majority has
 * answered.
 */
const READ_RETRY_MS = 250

/** Minimum wait before more voters are asked, ms. A shorter one would only measure local scheduling. */
const WIDEN_MIN_MS = 10

/** Time after which a node that lost its disk has its own refs back through anti-entropy, ms. */
const OWN_KNOWN_MS = 10_000

/** Time in which a restarted node hears of the online members, also over a slow line, ms. */
export const REJOIN_MS = 5_000

/** Concurrent reads and drafts. */
const READS_MAX = 1_024

export function startRead(
  refs: Refs,
  context: RefContext,
  event: RefEvent & { type: 'ref-read' }
): RefAction[] {
  const { request, id, owner, latest } = event
  const known = storedRef(refs.table, id)
  if (!latest && known?.entry.best !== undefined && !mayBeBehind(known) && isLearner(refs, context, id)) {
    return [{ type: 'ref-read-finished', request, entry: known.entry, quorum: false, begun: [] }]
  }
  if (!latest && event.own === true && known === undefined && hasAllOwnRefs(refs, context)) {
    return [{ type: 'ref-read-finished', request, entry: noEntry(id), quorum: false, begun: [] }]
  }
  return startQuorumRead(refs, context, { request, id, owner, latest, want: undefined })
}

/** Whether this node has every ref that it owns. An owner stores its refs regardless of placement. */
function hasAllOwnRefs(
  { startedMs, voter, table }: Refs,
  { nowMs, isIsolated, isStarting }: RefContext
): boolean {
  if (table.archive?.isAvailable() === false) return false
  return !isIsolated && !isStarting && !voter.isBehind && nowMs >= startedMs + OWN_KNOWN_MS
}

const noEntry = (id: string): RefEntry => ({ id, best: undefined, rivals: [], forks: [] })

function isLearner({ table }: Refs, { holders }: RefContext, id: string): boolean {
  return learnersOf(table, holders, id).includes(table.self)
}

export function startDraft(
  refs: Refs,
  context: RefContext,
  event: RefEvent & { type: 'ref-draft' }
): RefAction[] {
  const { request, want } = event
  const id = refId(want, refs.table.crypto.sha256)
  const entry = knownRef(refs.table, id)?.entry
  const isCurrent = refs.committedHere.has(id) && entry?.best !== undefined && entry.rivals.length === 0
  // All nodes are asked about a missing directory when its first record is registered.
  if (isCurrent || (id === refs.directory?.id && entry?.best === undefined)) {
    return [{ type: 'ref-drafted', request, draft: buildDraft(refs, context, entry ?? noEntry(id), want) }]
  }
  return startQuorumRead(refs, context, { request, id, owner: want.owner, latest: true, want })
}

function startQuorumRead(
  refs: Refs,
  context: RefContext,
  options: Pick<QuorumRead, 'request' | 'id' | 'owner' | 'latest' | 'want'>
): RefAction[] {
  const { nowMs } = context
  const times = {
    retryAtMs: nextQueryMs({ ...options, startedMs: nowMs }, context),
    startedMs: nowMs,
    untilMs: nowMs + READ_TIMEOUT_MS + (context.slackMs ?? 0),
    widenAtMs: options.latest ? nowMs + rtoMs(refs.rto, WIDEN_MIN_MS, READ_RETRY_MS) : undefined
  }
  const { entry } = knownRef(refs.table, options.id) ?? {}
  const pending: QuorumRead = {
    known: entry?.best && { entry, digest: entryDigest(entry, refs.table.crypto.sha256) },
    ...options,
    ...times,
    requestedAt: new Map(),
    responders: new Set(),
    abstained: new Set(),
    own: 'checking',
    isLearner: isLearner(refs, context, options.id) || storedRef(refs.table, options.id) !== undefined
  }
  if (refs.reads.size >= READS_MAX) return readResult(refs, context, pending, false)
  refs.reads.set(options.request, pending)
  countSelf(refs, context, pending)
  const announcements = pending.own === 'checking' ? announce(refs, context) : []
  return [
    ...announcements,
    ...queryMore(refs, context, pending),
    ...tryFinishRead(refs, context, pending, true)
  ]
}

/** Counts this node's own entry by the same rule as a peer's answer. Returns whether that has changed. */
function countSelf(refs: Refs, context: RefContext, pending: QuorumRead): boolean {
  const before = pending.own
  pending.own = eligibilityFor(refs, context, pending.id)
  if (pending.own === 'counts' && pending.isLearner) pending.responders.add(refs.table.self)
  else pending.responders.delete(refs.table.self)
  return pending.own !== before
}

/** Ends a read, asks again, or extends the wait for slow voters that are online. */
export function quorumReadTick(refs: Refs, context: RefContext, pending: QuorumRead): RefAction[] {
  const { nowMs, holders } = context
  const more =
    pending.widenAtMs !== undefined && nowMs >= pending.widenAtMs ? widen(refs, context, pending) : []
  if (isLookupOutdated(refs, pending) || awaitsVoters(refs, context, pending))
    more.push(...queryMore(refs, context, pending))
  if (countSelf(refs, context, pending)) more.push(...tryFinishRead(refs, context, pending, true))
  if (!refs.reads.has(pending.request)) return more
  if (nowMs >= pending.untilMs) {
    const isLate = (peer: PeerId) => !hasAnswered(pending, peer) && isPeerOnline(holders, peer)
    const isPending =
      pending.own === 'checking' ||
      awaitsVoters(refs, context, pending) ||
      [...pending.requestedAt.keys()].some(isLate)
    const isQuorumPossible = pending.latest && !isQuorum(refs, context, pending) && isPending
    if (!isQuorumPossible || nowMs >= pending.startedMs + QUORUM_TIMEOUT_MS)
      return tryFinishRead(refs, context, pending, false)
    pending.untilMs = nowMs + RECHECK_MS
  }
  return nowMs >= pending.retryAtMs ? [...more, ...retryQueries(refs, context, pending)] : more
}

/** Whether this node has only just started, and could not ask every voter yet. */
function awaitsVoters(refs: Refs, context: RefContext, { id, requestedAt }: QuorumRead): boolean {
  if (!context.isStarting || context.nowMs >= refs.startedMs + REJOIN_MS) return false
  return currentVoters(refs, context, id).some((peer) => peer !== refs.table.self && !requestedAt.has(peer))
}

const hasAnswered = ({ responders, abstained }: QuorumRead, peer: PeerId) =>
  responders.has(peer) || abstained.has(peer)

/** A quorum read waits until a reply could have arrived, or duplicate replies would fill a slow line. */
function nextQueryMs(read: Pick<QuorumRead, 'startedMs' | 'latest'>, { nowMs, slackMs = 0 }: RefContext) {
  return nextRetryMs(read, READ_RETRY_MS + (read.latest ? slackMs : 0), nowMs)
}

function retryQueries(refs: Refs, context: RefContext, pending: QuorumRead): RefAction[] {
  if (isQuorum(refs, context, pending)) {
    const finished = tryFinishRead(refs, context, pending, pending.latest)
    if (finished.length > 0) return finished
  }
  const { requestedAt, responders } = pending
  pending.retryAtMs = nextQueryMs(pending, context)
  const silent = [...requestedAt.keys()].filter((peer) => !responders.has(peer))
  return [...silent.map((to) => queryAction(refs, pending, to)), ...queryMore(refs, context, pending)]
}

export function onEntryReply(
  refs: Refs,
  context: RefContext,
  from: PeerId,
  message: RefMessage & { type: 'ref-entry' | 'ref-lookup-reply' }
): RefAction[] {
  const pending = refs.reads.get(message.token % ABSTAINED)
  const requestedMs = pending?.requestedAt.get(from)
  if (pending === undefined || pending.id !== message.id || requestedMs === undefined) return []
  const merged = mergePeerEntry(refs, context, message.id, message.entry)
  if (!hasAnswered(pending, from)) {
    recordLatency(refs.loads, from, context.nowMs - requestedMs)
    recordGap(refs.rto, context.nowMs - requestedMs)
  }
  const isLookupReply = message.type === 'ref-lookup-reply' && message.under === pending.lookup?.directoryHash
  if (isAbstention(message.token)) pending.abstained.add(from)
  else {
    pending.abstained.delete(from)
    if (isLookupReply) pending.lookup?.answered.add(from)
    if (isLookupReply || !needsLookupAt(refs, pending, from)) pending.responders.add(from)
  }
  countSelf(refs, context, pending)
  return [...merged, ...queryMore(refs, context, pending), ...tryFinishRead(refs, context, pending, true)]
}

export function onUnchanged(refs: Refs, context: RefContext, from: PeerId, token: number): RefAction[] {
  const pending = refs.reads.get(token)
  if (pending === undefined || !isStillKnown(refs, pending)) return [] // the retry asks for the entry
  return onEntryReply(refs, context, from, {
    type: 'ref-entry',
    token,
    id: pending.id,
    entry: { records: [] }
  })
}

/**
 * Whether a majority of the current voters has answered or, for an unknown ref, enough nodes to rule out a
 * committed first record.
 */
function isQuorum(refs: Refs, context: RefContext, pending: QuorumRead): boolean {
  if (isUnknownToServer(refs, context, pending)) return true
  if (mustProveAbsence(refs, pending)) return !context.isIsolated && provesAbsence(refs, context, pending)
  return hasMajorities([currentVoters(refs, context, pending.id)], (peer) => pending.responders.has(peer))
}

function tryFinishRead(refs: Refs, context: RefContext, pending: QuorumRead, mayWait: boolean): RefAction[] {
  const { id, request, latest, requestedAt, responders } = pending
  if (mayWait && context.isStarting && pending.want === undefined && mustProveAbsence(refs, pending))
    return []
  if (mayWait && isDirectoryUnknown(refs) && mustProveAbsence(refs, pending)) return []
  const quorum = isQuorum(refs, context, pending)
  // An abstention may be over in a moment, so a read that needs the vote waits as for a missing answer.
  const needsMore = latest && !quorum && pending.want?.recover !== true
  const isDone = (peer: PeerId) => (needsMore ? responders.has(peer) : hasAnswered(pending, peer))
  const expectsMoreVoters =
    needsMore && (pending.own === 'checking' || refs.voter.isBehind || awaitsVoters(refs, context, pending))
  const hasAllAnswers = [...requestedAt.keys()].every(isDone) && !expectsMoreVoters
  const local = knownRef(refs.table, id)
  const found =
    local?.entry.best !== undefined && [...requestedAt.keys()].some((peer) => hasAnswered(pending, peer))
  // A stored name may have fewer voters, so a bare majority does not cut short the wait for online nodes.
  const isConclusive =
    quorum && (!mustProveAbsence(refs, pending) || excludesSmallQuorum(refs, context, pending))
  const isEnough = latest ? isConclusive : found && !mayBeBehind(local)
  if (mayWait && !hasAllAnswers && !isEnough) return []
  if (mayWait && (isSplit(refs, pending) || mayRuleOutChange(refs, context, pending))) {
    const more = pending.widenAtMs === undefined ? [] : widen(refs, context, pending)
    if (more.length > 0 || !hasAllAnswers) return more
  }
  refs.reads.delete(request)
  if (local !== undefined) local.isUnconfirmed = false
  return readResult(refs, context, pending, quorum)
}

/** Whether several rivals may have been committed, so that more voters must be asked. */
function isSplit({ table }: Refs, { id, latest, want, responders }: QuorumRead): boolean {
  const entry = knownRef(table, id)?.entry
  return (
    latest && want === undefined && entry !== undefined && maybeAcknowledged(entry, responders).length > 1
  )
}

/**
 * Whether the other voters may yet show that an open change has failed, so that it need not be finished. A
 * reader waits for them only briefly, because the change is usually a write in progress.
 */
function mayRuleOutChange({ table }: Refs, context: RefContext, pending: QuorumRead): boolean {
  const { id, latest, want, responders, startedMs } = pending
  const entry = knownRef(table, id)?.entry
  if (!latest || entry === undefined || entry.rivals.length === 0) return false
  if (want === undefined && context.nowMs >= startedMs + READ_RETRY_MS) return false
  const changes = want === undefined ? openChanges(entry) : unwantedChanges(entry, want)
  return maybeAcknowledged(entry, responders).some((record) => changes.includes(record))
}

function readResult(refs: Refs, context: RefContext, pending: QuorumRead, quorum: boolean): RefAction[] {
  const { request, id, want, latest, responders } = pending
  const entry = knownRef(refs.table, id)?.entry ?? noEntry(id)
  if (want === undefined) {
    const undecided = latest ? maybeAcknowledged(entry, responders) : []
    return [{ type: 'ref-read-finished', request, entry, quorum, begun: undecided }]
  }
  const draft = draftAfterRead(refs, context, entry, { want, quorum, responders })
  return [{ type: 'ref-drafted', request, draft }]
}
