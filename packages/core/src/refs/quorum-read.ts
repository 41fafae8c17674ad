/**
 * Quorum reads, for callers and for drafting the next record. A linearizable read asks the nearest majority
 * of the voters, and all others as soon as one is late. A ref is only reported absent, or created, once a
 * majority of the directory's registrars has answered; until there is a directory, of its first voters.
 */

import type { PeerId } from '../base/block.ts'
import { type Holders, isPeerOnline, onlineMembers } from '../placement/holders.ts'
import { latencyScore, raiseLatency, recordLatency } from '../transfer/peer-load.ts'
import { recordGap, rtoMs } from '../transfer/rto.ts'
import { firstConfiguration } from './configuration.ts'
import { isDirectoryUnknown, isRosterInForce } from './directory.ts'
import { buildDraft, draftAfterRead } from './drafting.ts'
import { eligibilityFor } from './eligibility.ts'
import { friendsView, serversOf } from './friends.ts'
import { ABSTAINED, isAbstention, type RefMessage } from './messages.ts'
import { announce } from './rollback-check.ts'
import { hasMajorities, isRegistrar, registrarGroups } from './rules/directory.ts'
import { maybeAcknowledged } from './rules/draft.ts'
import { entryDigest, type RefEntry } from './rules/entry.ts'
import { majorityOf, refId } from './rules/record.ts'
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
import {
  directoryRecord,
  firstVoters,
  knownRef,
  learnersOf,
  mayBeBehind,
  onlineLearners,
  replicasOf,
  slotLearners
} from './table.ts'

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
  const known = refs.table.stored.get(id)
  if (!latest && known?.entry.best !== undefined && !mayBeBehind(known) && isLearner(refs, context, id)) {
    return [{ type: 'ref-read-finished', request, entry: known.entry, quorum: false, begun: [] }]
  }
  if (!latest && event.own === true && known === undefined && hasAllOwnRefs(refs, context)) {
    return [{ type: 'ref-read-finished', request, entry: noEntry(id), quorum: false, begun: [] }]
  }
  return startQuorumRead(refs, context, { request, id, owner, latest, want: undefined })
}

/** Whether this node has every ref that it owns. An owner stores its refs regardless of placement. */
function hasAllOwnRefs({ startedMs, voter }: Refs, { nowMs, isIsolated, isStarting }: RefContext): boolean {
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
    isLearner: isLearner(refs, context, options.id) || refs.table.stored.has(options.id)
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

/** Asks the nodes that should know the ref, by what has been learned so far. */
function queryMore(refs: Refs, context: RefContext, pending: QuorumRead): RefAction[] {
  const { id, requestedAt } = pending
  const { holders, nowMs } = context
  const targets = onlineLearners(refs.table, holders, id)
  const regular = regularVoters(refs, holders, pending)
  targets.push(...regular.filter((peer) => isPeerOnline(holders, peer)))
  if (mustProveAbsence(refs, pending)) {
    const online = new Set(onlineMembers(holders))
    const first = [...firstVoters(refs.table, holders, id), ...(rosterVoters(refs, id) ?? [])]
    first.push(...startLookup(refs, pending))
    targets.push(...first.filter((peer) => online.has(peer) && peer !== refs.table.self))
  }
  const others = [...new Set(targets)].filter((peer) => !requestedAt.has(peer))
  const next = nearestMajority(refs, context, pending, others) ?? others
  for (const peer of next) requestedAt.set(peer, nowMs)
  const { request: token, known } = pending
  return next.map((to) =>
    isStillKnown(refs, pending) && known !== undefined
      ? { type: 'send', to, message: { type: 'ref-check', token, id, digest: known.digest } }
      : queryAction(refs, pending, to)
  )
}

/** Among friends, the other nodes that would vote on an unknown ref in any slot: its owner and the server. */
function regularVoters(refs: Refs, holders: Holders, { id, owner }: QuorumRead): PeerId[] {
  const friends = friendsView(refs, holders)
  if (friends === undefined || knownRef(refs.table, id)?.entry.best !== undefined) return []
  const isOtherNode = owner !== undefined && owner !== refs.table.self && holders.standing.has(owner)
  return isOtherNode ? [owner, ...serversOf(friends)] : serversOf(friends)
}

/**
 * Among friends, whether a ref of this node is unknown to itself, to the server, and to all others that were
 * asked. A node stores its own refs, so sleeping friends need not answer. That does not hold for those of a
 * sibling, which may have been created without the server.
 */
function isUnknownToServer(refs: Refs, { holders }: RefContext, pending: QuorumRead): boolean {
  const { id, owner, own, requestedAt, responders } = pending
  const friends = friendsView(refs, holders)
  if (friends === undefined || owner !== refs.table.self) return false
  const { best, rivals = [] } = knownRef(refs.table, id)?.entry ?? {}
  if (best !== undefined || rivals.length > 0 || own !== 'counts') return false
  const hasResponded = (peer: PeerId) => responders.has(peer)
  return serversOf(friends).some(hasResponded) && [...requestedAt.keys()].every(hasResponded)
}

/** An entry only learns, so it contains what it did when the read began, unless it has been evicted. */
function isStillKnown({ table }: Refs, { id, known }: QuorumRead): boolean {
  return known !== undefined && knownRef(table, id)?.entry === known.entry
}

/**
 * Returns the registrars. Under a new directory record they are all asked again, because a new one may have
 * answered before it had adopted the name.
 */
function startLookup({ table }: Refs, pending: QuorumRead): PeerId[] {
  const directory = directoryRecord(table)
  if (directory === undefined) return []
  const registrars = registrarGroups(directory).flat()
  if (pending.lookup?.directoryHash === directory.hash) return registrars
  pending.lookup = { directoryHash: directory.hash, answered: new Set() }
  for (const peer of registrars.filter((one) => one !== table.self)) {
    pending.requestedAt.delete(peer)
    pending.responders.delete(peer)
  }
  return registrars
}

function queryAction(refs: Refs, pending: QuorumRead, to: PeerId): RefAction {
  const { id, request: token, lookup } = pending
  const message: RefMessage = needsLookupAt(refs, pending, to)
    ? { type: 'ref-lookup', token, id, under: lookup?.directoryHash }
    : { type: 'ref-query', token, id }
  return { type: 'send', to, message }
}

function needsLookupAt(refs: Refs, pending: QuorumRead, peer: PeerId): boolean {
  const directory = directoryRecord(refs.table)
  return directory !== undefined && mustProveAbsence(refs, pending) && isRegistrar(directory, peer)
}

/** Whether this node has learned of a directory record since the read last asked. */
function isLookupOutdated(refs: Refs, pending: QuorumRead): boolean {
  return (
    mustProveAbsence(refs, pending) && pending.lookup?.directoryHash !== directoryRecord(refs.table)?.hash
  )
}

/**
 * The nearest voters that complete a majority with those already asked. Undefined if all must be asked: one
 * is late, there are too few, or the ref is unknown.
 */
function nearestMajority(
  refs: Refs,
  context: RefContext,
  pending: QuorumRead,
  others: readonly PeerId[]
): readonly PeerId[] | undefined {
  if (pending.widenAtMs === undefined || mustProveAbsence(refs, pending)) return undefined
  const group = currentVoters(refs, context, pending.id)
  const covered = group.filter((peer) => pending.responders.has(peer) || pending.requestedAt.has(peer)).length
  const missing = Math.max(0, majorityOf(group) - covered)
  const voters = others.filter((peer) => group.includes(peer))
  if (voters.length < missing) return undefined
  return voters.sort((a, b) => latencyScore(refs.loads, a) - latencyScore(refs.loads, b)).slice(0, missing)
}

/** The current configuration, as far as is known. */
function currentVoters({ table }: Refs, { holders }: RefContext, id: string): readonly PeerId[] {
  return knownRef(table, id)?.entry.best?.record.electorate ?? slotLearners(table, holders, id)
}

/** Asks all remaining nodes, because one of the first is late. */
function widen(refs: Refs, context: RefContext, pending: QuorumRead): RefAction[] {
  pending.widenAtMs = undefined
  for (const [peer, requestedMs] of pending.requestedAt) {
    if (!pending.responders.has(peer)) raiseLatency(refs.loads, peer, context.nowMs - requestedMs)
  }
  return queryMore(refs, context, pending)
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

/** Whether the read must prove that the ref does not exist. */
function mustProveAbsence({ table, roster }: Refs, { id, latest, want }: QuorumRead): boolean {
  const isExempt = want !== undefined && (roster === undefined || want.anew === true || want.recover === true)
  return latest && !isExempt && knownRef(table, id)?.entry.best === undefined
}

/** The voters on the name's first record, online or not. Undefined in a public network. */
export function rosterVoters({ roster, table }: Refs, id: string): readonly PeerId[] | undefined {
  return roster && firstConfiguration(roster, id, table.replicas)
}

/** Whether too few nodes of the slot are silent to have committed a first record with max(3, N) voters. */
function excludesSmallQuorum(refs: Refs, { holders }: RefContext, pending: QuorumRead): boolean {
  const { table } = refs
  const { id, responders, own } = pending
  const voters = [...new Set([...firstVoters(table, holders, id), ...regularVoters(refs, holders, pending)])]
  const silent = voters.filter((peer) => !responders.has(peer)).length + (own === 'counts' ? 0 : 1)
  return silent < majorityOf(voters.slice(0, replicasOf(table, undefined)))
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

function provesAbsence(refs: Refs, context: RefContext, pending: QuorumRead): boolean {
  const { table } = refs
  const { id, responders, lookup } = pending
  if (refs.roster === undefined) return excludesSmallQuorum(refs, context, pending)
  if (isDirectoryUnknown(refs) || isLookupOutdated(refs, pending)) return false
  const directory = directoryRecord(table)
  const registrars = directory === undefined ? [] : registrarGroups(directory)
  const isSelf = (peer: PeerId) => peer === table.self && pending.own === 'counts'
  if (!hasMajorities(registrars, (peer) => isSelf(peer) || lookup?.answered.has(peer) === true)) return false
  // A registrar may know only the proposal of a name that its voters have long since committed.
  const voters = (knownRef(table, id)?.entry.rivals ?? []).flatMap(({ record }) => record.voters)
  const first = isRosterInForce(refs) ? [firstConfiguration(refs.roster, id, table.replicas)] : []
  return hasMajorities([...voters, ...first], (peer) => isSelf(peer) || responders.has(peer))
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
