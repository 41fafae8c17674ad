/**
 * Quorum reads, for callers and for drafting the next record. A linearizable read asks the nearest majority
 * of the voters, and all others as soon as one is late. A ref is only reported absent, or created, once a
 * majority of the directory's registrars has answered; until there is a directory, of its first voters.
 */

import type { PeerId } from '../base/block.ts'
import { onlineMembers } from '../placement/holders.ts'
import { latencyScore, raiseLatency, recordLatency } from '../transfer/peer-load.ts'
import { recordGap, rtoMs } from '../transfer/rto.ts'
import { firstConfiguration, nextConfiguration } from './configuration.ts'
import { draftDirectory, isDirectoryUnknown, isRosterInForce } from './directory.ts'
import { eligibilityFor } from './eligibility.ts'
import { ABSTAINED, isAbstention, type RefMessage } from './messages.ts'
import { announce } from './rollback-check.ts'
import { hasMajorities, isRegistrar, registrarGroups } from './rules/directory.ts'
import { type Draft, draftRef, maybeAcknowledged, type RefWant } from './rules/draft.ts'
import type { RefEntry } from './rules/entry.ts'
import { isInline } from './rules/inline.ts'
import { majorityOf, PIN_MARK, refId } from './rules/record.ts'
import { askAgainAt, QUORUM_TIMEOUT_MS, RECHECK_MS } from './rules/update.ts'
import { type QuorumRead, type RefAction, type RefContext, type RefEvent, type Refs, take } from './state.ts'
import {
  carriersOf,
  copiesOf,
  directoryRecord,
  electorateOf,
  firstVoters,
  knownRef,
  mayBeBehind,
  onlineCarriers,
  slotCarriers
} from './table.ts'

/** Timeout of a read, ms. After it a majority is enough. */
const GATHER_MS = 1_000

/**
 * Delay before silent nodes are asked again, ms. A read without `latest` ends then if a majority has
 * answered.
 */
const ASK_AGAIN_MS = 250

/** Minimum wait before more voters are asked, ms. A shorter one would only measure local scheduling. */
const LATE_MS = 10

/** Time after which a node that lost its disk has its own refs back through anti-entropy, ms. */
const OWN_KNOWN_MS = 10_000

/** Concurrent reads and drafts. */
const GATHERS_MAX = 1_024

export function read(refs: Refs, context: RefContext, event: RefEvent & { type: 'ref-read' }): RefAction[] {
  const { request, id, latest } = event
  const known = refs.table.stored.get(id)
  if (!latest && known?.entry.best !== undefined && !mayBeBehind(known) && isCarrier(refs, context, id)) {
    return [{ type: 'ref-read-finished', request, entry: known.entry, quorum: false, begun: [] }]
  }
  if (!latest && event.own === true && known === undefined && knowsOwn(refs, context)) {
    return [{ type: 'ref-read-finished', request, entry: noEntry(id), quorum: false, begun: [] }]
  }
  return gather(refs, context, { request, id, latest, want: undefined })
}

/** Whether this node has every ref that it owns. An owner carries its refs regardless of placement. */
function knowsOwn({ startedMs, voter }: Refs, { nowMs, apart, young }: RefContext): boolean {
  return !apart && !young && !voter.isBehind && nowMs >= startedMs + OWN_KNOWN_MS
}

const noEntry = (id: string): RefEntry => ({ id, best: undefined, rivals: [], forks: [] })

function isCarrier({ table }: Refs, { holders }: RefContext, id: string): boolean {
  return carriersOf(table, holders, id).includes(table.self)
}

export function draft(refs: Refs, context: RefContext, event: RefEvent & { type: 'ref-draft' }): RefAction[] {
  const { request, want } = event
  const id = refId(want, refs.table.crypto.sha256)
  const entry = knownRef(refs.table, id)?.entry
  const isCurrent = refs.mine.has(id) && entry?.best !== undefined && entry.rivals.length === 0
  // All nodes are asked about a missing directory when its first record is registered.
  if (isCurrent || (id === refs.directory?.id && entry?.best === undefined)) {
    return [{ type: 'ref-drafted', request, draft: drafted(refs, context, entry ?? noEntry(id), want) }]
  }
  return gather(refs, context, { request, id, latest: true, want })
}

function drafted(
  refs: Refs,
  context: RefContext,
  entry: RefEntry,
  want: RefWant
): Draft | { type: 'unknown' } {
  if (entry.id === refs.directory?.id) return draftDirectory(refs, context, entry, want)
  const { holders } = context
  const { network, replicas } = refs.table
  const { roster } = refs
  const { id, best, rivals } = entry
  const before = best?.record.electorate
  const isPin = (want.metadata ?? best?.record.metadata ?? []).some(({ key }) => key === PIN_MARK)
  const electorate = (copies: number): PeerId[] => {
    if (roster === undefined || isPin || want.anew === true) return electorateOf(holders, id, copies, before)
    const most = Math.max(copies, replicas)
    if (want.recover === true) return nextConfiguration({ holders, roster }, id, most, [])
    const current = before ?? rivals[0]?.record.electorate
    if (current === undefined && isRosterInForce(refs)) return firstConfiguration(roster, id, most)
    return nextConfiguration({ holders, roster }, id, most, current ?? firstConfiguration(roster, id, most))
  }
  return draftRef(entry, want, { network, replicas, electorate })
}

function gather(
  refs: Refs,
  context: RefContext,
  ask: Pick<QuorumRead, 'request' | 'id' | 'latest' | 'want'>
): RefAction[] {
  const { nowMs } = context
  const times = {
    againAtMs: nowMs + ASK_AGAIN_MS,
    startedMs: nowMs,
    untilMs: nowMs + GATHER_MS,
    widenAtMs: ask.latest ? nowMs + rtoMs(refs.rto, LATE_MS, ASK_AGAIN_MS) : undefined
  }
  const open: QuorumRead = {
    ...{
      ...ask,
      ...times,
      requestedAt: new Map(),
      responders: new Set(),
      abstained: new Set(),
      own: 'checking'
    },
    isCarrier: isCarrier(refs, context, ask.id) || refs.table.stored.has(ask.id)
  }
  if (refs.gathers.size >= GATHERS_MAX) return over(refs, context, open, false)
  refs.gathers.set(ask.request, open)
  countSelf(refs, context, open)
  const marks = open.own === 'checking' ? announce(refs, context) : []
  return [...marks, ...askMore(refs, context, open), ...finishGather(refs, context, open, true)]
}

/** Counts this node's own entry by the same rule as a peer's answer. Returns whether that has changed. */
function countSelf(refs: Refs, context: RefContext, open: QuorumRead): boolean {
  const before = open.own
  open.own = eligibilityFor(refs, context, open.id)
  if (open.own === 'counts' && open.isCarrier) open.responders.add(refs.table.self)
  else open.responders.delete(refs.table.self)
  return open.own !== before
}

/** Asks the nodes that should know the ref, by what has been learned so far. */
function askMore(refs: Refs, context: RefContext, open: QuorumRead): RefAction[] {
  const { id, requestedAt } = open
  const { holders, nowMs } = context
  const should = onlineCarriers(refs.table, holders, id)
  if (isAbsent(refs, open)) {
    const online = new Set(onlineMembers(holders))
    const first = [...firstVoters(refs.table, holders, id), ...(rosterVoters(refs, id) ?? [])]
    first.push(...startLookup(refs, open))
    should.push(...first.filter((peer) => online.has(peer) && peer !== refs.table.self))
  }
  const others = [...new Set(should)].filter((peer) => !requestedAt.has(peer))
  const next = fewest(refs, context, open, others) ?? others
  for (const peer of next) requestedAt.set(peer, nowMs)
  return next.map((to) => query(refs, open, to))
}

/**
 * Returns the registrars. Under a new directory record they are all asked again, because a new one may have
 * answered before it had adopted the name.
 */
function startLookup({ table }: Refs, open: QuorumRead): PeerId[] {
  const directory = directoryRecord(table)
  if (directory === undefined) return []
  const registrars = registrarGroups(directory).flat()
  if (open.lookup?.under === directory.hash) return registrars
  open.lookup = { under: directory.hash, answered: new Set() }
  for (const peer of registrars.filter((one) => one !== table.self)) {
    open.requestedAt.delete(peer)
    open.responders.delete(peer)
  }
  return registrars
}

function query(refs: Refs, open: QuorumRead, to: PeerId): RefAction {
  const { id, request: token, lookup } = open
  const message: RefMessage = needsLookupAt(refs, open, to)
    ? { type: 'ref-lookup', token, id, under: lookup?.under }
    : { type: 'ref-query', token, id }
  return { type: 'send', to, message }
}

function needsLookupAt(refs: Refs, open: QuorumRead, peer: PeerId): boolean {
  const directory = directoryRecord(refs.table)
  return directory !== undefined && isAbsent(refs, open) && isRegistrar(directory, peer)
}

/** Whether this node has learned of a directory record since the read last asked. */
function isLookupOutdated(refs: Refs, open: QuorumRead): boolean {
  return isAbsent(refs, open) && open.lookup?.under !== directoryRecord(refs.table)?.hash
}

/**
 * The nearest voters that complete a majority with those already asked. Undefined if all must be asked: one
 * is late, there are too few, or the ref is unknown.
 */
function fewest(
  refs: Refs,
  context: RefContext,
  open: QuorumRead,
  others: readonly PeerId[]
): readonly PeerId[] | undefined {
  if (open.widenAtMs === undefined || isAbsent(refs, open)) return undefined
  const group = votersNow(refs, context, open.id)
  const sure = group.filter((peer) => open.responders.has(peer) || open.requestedAt.has(peer)).length
  const missing = Math.max(0, majorityOf(group) - sure)
  const voters = others.filter((peer) => group.includes(peer))
  if (voters.length < missing) return undefined
  return voters.sort((a, b) => latencyScore(refs.loads, a) - latencyScore(refs.loads, b)).slice(0, missing)
}

/** The current configuration, as far as is known. */
function votersNow({ table }: Refs, { holders }: RefContext, id: string): readonly PeerId[] {
  return knownRef(table, id)?.entry.best?.record.electorate ?? slotCarriers(table, holders, id)
}

/** Asks all remaining nodes, because one of the first is late. */
function widen(refs: Refs, context: RefContext, open: QuorumRead): RefAction[] {
  open.widenAtMs = undefined
  for (const [peer, requestedMs] of open.requestedAt) {
    if (!open.responders.has(peer)) raiseLatency(refs.loads, peer, context.nowMs - requestedMs)
  }
  return askMore(refs, context, open)
}

/** Ends a read, asks again, or extends the wait for slow voters that are online. */
export function gatherTick(refs: Refs, context: RefContext, open: QuorumRead): RefAction[] {
  const { nowMs, holders } = context
  const more = open.widenAtMs !== undefined && nowMs >= open.widenAtMs ? widen(refs, context, open) : []
  if (isLookupOutdated(refs, open)) more.push(...askMore(refs, context, open))
  if (countSelf(refs, context, open)) more.push(...finishGather(refs, context, open, true))
  if (!refs.gathers.has(open.request)) return more
  if (nowMs >= open.untilMs) {
    const isLate = (peer: PeerId) => !hasAnswered(open, peer) && holders.standing.get(peer)?.online === true
    const isPending = open.own === 'checking' || [...open.requestedAt.keys()].some(isLate)
    const mayCome = open.latest && !isQuorum(refs, context, open) && isPending
    if (!mayCome || nowMs >= open.startedMs + QUORUM_TIMEOUT_MS)
      return finishGather(refs, context, open, false)
    open.untilMs = nowMs + RECHECK_MS
  }
  return nowMs >= open.againAtMs ? [...more, ...askAgain(refs, context, open)] : more
}

const hasAnswered = ({ responders, abstained }: QuorumRead, peer: PeerId) =>
  responders.has(peer) || abstained.has(peer)

function askAgain(refs: Refs, context: RefContext, open: QuorumRead): RefAction[] {
  const { nowMs } = context
  if (!open.latest && isQuorum(refs, context, open)) return finishGather(refs, context, open, false)
  const { requestedAt, responders } = open
  open.againAtMs = askAgainAt(open, ASK_AGAIN_MS, nowMs)
  const silent = [...requestedAt.keys()].filter((peer) => !responders.has(peer))
  return [...silent.map((to) => query(refs, open, to)), ...askMore(refs, context, open)]
}

export function onEntryReply(
  refs: Refs,
  context: RefContext,
  from: PeerId,
  message: RefMessage & { type: 'ref-entry' | 'ref-lookup-reply' }
): RefAction[] {
  const open = refs.gathers.get(message.token % ABSTAINED)
  const requestedMs = open?.requestedAt.get(from)
  if (open === undefined || open.id !== message.id || requestedMs === undefined) return []
  const taken = take(refs, context, message.id, message.entry)
  if (!hasAnswered(open, from)) {
    recordLatency(refs.loads, from, context.nowMs - requestedMs)
    recordGap(refs.rto, context.nowMs - requestedMs)
  }
  const isLookupReply = message.type === 'ref-lookup-reply' && message.under === open.lookup?.under
  if (isAbstention(message.token)) open.abstained.add(from)
  else {
    open.abstained.delete(from)
    if (isLookupReply) open.lookup?.answered.add(from)
    if (isLookupReply || !needsLookupAt(refs, open, from)) open.responders.add(from)
  }
  countSelf(refs, context, open)
  return [...taken, ...askMore(refs, context, open), ...finishGather(refs, context, open, true)]
}

/** Whether the read must prove that the ref does not exist. */
function isAbsent({ table, roster }: Refs, { id, latest, want }: QuorumRead): boolean {
  const isExempt = want !== undefined && (roster === undefined || want.anew === true || want.recover === true)
  return latest && !isExempt && knownRef(table, id)?.entry.best === undefined
}

/** The voters on the name's first record, online or not. Undefined in a public network. */
export function rosterVoters({ roster, table }: Refs, id: string): readonly PeerId[] | undefined {
  return roster && firstConfiguration(roster, id, table.replicas)
}

/** Whether too few nodes of the slot are silent to have committed a first record with max(3, N) voters. */
function excludesSmallQuorum({ table }: Refs, { holders }: RefContext, open: QuorumRead): boolean {
  const { id, responders, own } = open
  const voters = firstVoters(table, holders, id)
  const silent = voters.filter((peer) => !responders.has(peer)).length + (own === 'counts' ? 0 : 1)
  return silent < majorityOf(voters.slice(0, copiesOf(table, undefined)))
}

/**
 * Whether a majority of the current voters has answered or, for an unknown ref, enough nodes to rule out a
 * committed first record.
 */
function isQuorum(refs: Refs, context: RefContext, open: QuorumRead): boolean {
  if (isAbsent(refs, open)) return !context.apart && provesAbsence(refs, context, open)
  return hasMajorities([votersNow(refs, context, open.id)], (peer) => open.responders.has(peer))
}

function provesAbsence(refs: Refs, context: RefContext, open: QuorumRead): boolean {
  const { table } = refs
  const { id, responders, lookup } = open
  if (refs.roster === undefined) return excludesSmallQuorum(refs, context, open)
  if (isDirectoryUnknown(refs) || isLookupOutdated(refs, open)) return false
  const directory = directoryRecord(table)
  const registrars = directory === undefined ? [] : registrarGroups(directory)
  const isSelf = (peer: PeerId) => peer === table.self && open.own === 'counts'
  if (!hasMajorities(registrars, (peer) => isSelf(peer) || lookup?.answered.has(peer) === true)) return false
  // A registrar may know only the proposal of a name that its voters have long since committed.
  const voters = (knownRef(table, id)?.entry.rivals ?? []).flatMap(({ record }) => record.voters)
  const first = isRosterInForce(refs) ? [firstConfiguration(refs.roster, id, table.replicas)] : []
  return hasMajorities([...voters, ...first], (peer) => isSelf(peer) || responders.has(peer))
}

function finishGather(refs: Refs, context: RefContext, open: QuorumRead, mayWait: boolean): RefAction[] {
  const { id, request, latest, requestedAt, responders } = open
  if (mayWait && context.young && open.want === undefined && isAbsent(refs, open)) return []
  if (mayWait && isDirectoryUnknown(refs) && isAbsent(refs, open)) return []
  const quorum = isQuorum(refs, context, open)
  // An abstention may be over in a moment, so a read that needs the vote waits as for a missing answer.
  const needsMore = latest && !quorum && open.want?.recover !== true
  const isDone = (peer: PeerId) => (needsMore ? responders.has(peer) : hasAnswered(open, peer))
  const isOwnPending = needsMore && (open.own === 'checking' || refs.voter.isBehind)
  const all = [...requestedAt.keys()].every(isDone) && !isOwnPending
  const held = knownRef(refs.table, id)
  const found =
    held?.entry.best !== undefined && [...requestedAt.keys()].some((peer) => hasAnswered(open, peer))
  // Version 0.1.0 gave names fewer voters, so a bare majority does not cut short the wait for online nodes.
  const isSure = quorum && (!isAbsent(refs, open) || excludesSmallQuorum(refs, context, open))
  const isEnough = latest ? isSure : found && !mayBeBehind(held)
  if (mayWait && !all && !isEnough) return []
  if (mayWait && isSplit(refs, open)) {
    const more = open.widenAtMs === undefined ? [] : widen(refs, context, open)
    if (more.length > 0 || !all) return more
  }
  refs.gathers.delete(request)
  if (held !== undefined) held.reopened = false
  return over(refs, context, open, quorum)
}

/** Whether several rivals may have been committed, so that more voters must be asked. */
function isSplit({ table }: Refs, { id, latest, want, responders }: QuorumRead): boolean {
  const entry = knownRef(table, id)?.entry
  return (
    latest && want === undefined && entry !== undefined && maybeAcknowledged(entry, responders).length > 1
  )
}

function over(refs: Refs, context: RefContext, open: QuorumRead, quorum: boolean): RefAction[] {
  const { request, id, want, latest, responders } = open
  const entry = knownRef(refs.table, id)?.entry ?? noEntry(id)
  if (want === undefined) {
    const begun = latest ? maybeAcknowledged(entry, responders) : []
    return [{ type: 'ref-read-finished', request, entry, quorum, begun }]
  }
  if (!mayDraft(refs, context, entry, { want, quorum }))
    return [{ type: 'ref-drafted', request, draft: { type: 'unknown' } }]
  const basis = quorum && isAbandoned(entry, responders) ? { ...entry, rivals: [] } : entry
  return [{ type: 'ref-drafted', request, draft: drafted(refs, context, basis, want) }]
}

/**
 * Whether the only rival is an inline record for which none of a quorum has voted. It is not committed and
 * its blocks may be lost, so the next record competes with it instead of finishing it.
 */
function isAbandoned({ rivals: [rival, other] }: RefEntry, responders: ReadonlySet<PeerId>): boolean {
  if (rival === undefined || other !== undefined || !isInline(rival.record)) return false
  return ![...responders].some((peer) => rival.receipts.has(peer))
}

/** Refuses a draft that could mistake an existing ref for a new one. */
function mayDraft(
  { table }: Refs,
  { apart }: RefContext,
  { best, rivals }: RefEntry,
  { want, quorum }: { want: RefWant; quorum: boolean }
): boolean {
  if (want.anew === true) return true
  if (best === undefined && rivals.length === 0) return quorum && !apart
  // An isolated node would make itself the only voter. That is only correct if it already was.
  return !apart || want.recover === true || best?.record.electorate.join() === table.self
}
