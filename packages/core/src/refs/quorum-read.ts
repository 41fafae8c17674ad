/**
 * Quorum reads, for callers and for drafting the next record. A linearizable read asks the nearest majority
 * of the voters, and all others as soon as one is late. A ref is only reported absent, or created, once a
 * majority of the directory's registrars has answered; until there is a directory, of its first voters.
 */

import type { PeerId } from '../base/block.ts'
import { livingMembers } from '../placement/holders.ts'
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
import { askAgainAt, LOOK_AGAIN_MS, PATIENCE_MS } from './rules/update.ts'
import { type QuorumRead, type RefAction, type RefEvent, type RefScene, type Refs, take } from './state.ts'
import {
  carriersOf,
  copiesOf,
  directoryRecord,
  electorateOf,
  firstVoters,
  knownRef,
  livingCarriers,
  mayBeBehind,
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

export function read(refs: Refs, scene: RefScene, event: RefEvent & { type: 'ref-read' }): RefAction[] {
  const { request, id, latest } = event
  const known = refs.table.carried.get(id)
  if (!latest && known?.entry.best !== undefined && !mayBeBehind(known) && isCarrier(refs, scene, id)) {
    return [{ type: 'ref-read-over', request, entry: known.entry, quorum: false, begun: [] }]
  }
  if (!latest && event.own === true && known === undefined && knowsOwn(refs, scene)) {
    return [{ type: 'ref-read-over', request, entry: noEntry(id), quorum: false, begun: [] }]
  }
  return gather(refs, scene, { request, id, latest, want: undefined })
}

/** Whether this node has every ref that it owns. An owner carries its refs regardless of placement. */
function knowsOwn({ startedMs, voter }: Refs, { nowMs, apart, young }: RefScene): boolean {
  return !apart && !young && !voter.isBehind && nowMs >= startedMs + OWN_KNOWN_MS
}

const noEntry = (id: string): RefEntry => ({ id, best: undefined, rivals: [], forks: [] })

function isCarrier({ table }: Refs, { holders }: RefScene, id: string): boolean {
  return carriersOf(table, holders, id).includes(table.self)
}

export function draft(refs: Refs, scene: RefScene, event: RefEvent & { type: 'ref-draft' }): RefAction[] {
  const { request, want } = event
  const id = refId(want, refs.table.crypto.sha256)
  const entry = knownRef(refs.table, id)?.entry
  const isCurrent = refs.mine.has(id) && entry?.best !== undefined && entry.rivals.length === 0
  // All nodes are asked about a missing directory when its first record is registered.
  if (isCurrent || (id === refs.directory?.id && entry?.best === undefined)) {
    return [{ type: 'ref-drafted', request, draft: drafted(refs, scene, entry ?? noEntry(id), want) }]
  }
  return gather(refs, scene, { request, id, latest: true, want })
}

function drafted(refs: Refs, scene: RefScene, entry: RefEntry, want: RefWant): Draft | { type: 'unknown' } {
  if (entry.id === refs.directory?.id) return draftDirectory(refs, scene, entry, want)
  const { holders } = scene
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
  scene: RefScene,
  ask: Pick<QuorumRead, 'request' | 'id' | 'latest' | 'want'>
): RefAction[] {
  const { nowMs } = scene
  const times = {
    againAtMs: nowMs + ASK_AGAIN_MS,
    startedMs: nowMs,
    untilMs: nowMs + GATHER_MS,
    widenAtMs: ask.latest ? nowMs + rtoMs(refs.pace, LATE_MS, ASK_AGAIN_MS) : undefined
  }
  const open: QuorumRead = {
    ...{ ...ask, ...times, asked: new Map(), heard: new Set(), abstained: new Set(), own: 'checking' },
    isCarrier: isCarrier(refs, scene, ask.id) || refs.table.carried.has(ask.id)
  }
  if (refs.gathers.size >= GATHERS_MAX) return over(refs, scene, open, false)
  refs.gathers.set(ask.request, open)
  countSelf(refs, scene, open)
  const marks = open.own === 'checking' ? announce(refs, scene) : []
  return [...marks, ...askMore(refs, scene, open), ...finishGather(refs, scene, open, true)]
}

/** Counts this node's own entry by the same rule as a peer's answer. Returns whether that has changed. */
function countSelf(refs: Refs, scene: RefScene, open: QuorumRead): boolean {
  const before = open.own
  open.own = eligibilityFor(refs, scene, open.id)
  if (open.own === 'counts' && open.isCarrier) open.heard.add(refs.table.self)
  else open.heard.delete(refs.table.self)
  return open.own !== before
}

/** Asks the nodes that should know the ref, by what has been learned so far. */
function askMore(refs: Refs, scene: RefScene, open: QuorumRead): RefAction[] {
  const { id, asked } = open
  const { holders, nowMs } = scene
  const should = livingCarriers(refs.table, holders, id)
  if (isAbsent(refs, open)) {
    const living = new Set(livingMembers(holders))
    const first = [...firstVoters(refs.table, holders, id), ...(rosterVoters(refs, id) ?? [])]
    first.push(...startLookup(refs, open))
    should.push(...first.filter((peer) => living.has(peer) && peer !== refs.table.self))
  }
  const others = [...new Set(should)].filter((peer) => !asked.has(peer))
  const next = fewest(refs, scene, open, others) ?? others
  for (const peer of next) asked.set(peer, nowMs)
  return next.map((to) => question(refs, open, to))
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
    open.asked.delete(peer)
    open.heard.delete(peer)
  }
  return registrars
}

function question(refs: Refs, open: QuorumRead, to: PeerId): RefAction {
  const { id, request: token, lookup } = open
  const message: RefMessage = isLookedUpAt(refs, open, to)
    ? { type: 'ref-lookup', token, id, under: lookup?.under }
    : { type: 'ref-ask', token, id }
  return { type: 'send', to, message }
}

function isLookedUpAt(refs: Refs, open: QuorumRead, peer: PeerId): boolean {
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
  scene: RefScene,
  open: QuorumRead,
  others: readonly PeerId[]
): readonly PeerId[] | undefined {
  if (open.widenAtMs === undefined || isAbsent(refs, open)) return undefined
  const group = votersNow(refs, scene, open.id)
  const sure = group.filter((peer) => open.heard.has(peer) || open.asked.has(peer)).length
  const missing = Math.max(0, majorityOf(group) - sure)
  const voters = others.filter((peer) => group.includes(peer))
  if (voters.length < missing) return undefined
  return voters.sort((a, b) => latencyScore(refs.loads, a) - latencyScore(refs.loads, b)).slice(0, missing)
}

/** The current configuration, as far as is known. */
function votersNow({ table }: Refs, { holders }: RefScene, id: string): readonly PeerId[] {
  return knownRef(table, id)?.entry.best?.record.electorate ?? slotCarriers(table, holders, id)
}

/** Asks all remaining nodes, because one of the first is late. */
function widen(refs: Refs, scene: RefScene, open: QuorumRead): RefAction[] {
  open.widenAtMs = undefined
  for (const [peer, askedMs] of open.asked) {
    if (!open.heard.has(peer)) raiseLatency(refs.loads, peer, scene.nowMs - askedMs)
  }
  return askMore(refs, scene, open)
}

/** Ends a read, asks again, or extends the wait for slow voters that are online. */
export function gatherTick(refs: Refs, scene: RefScene, open: QuorumRead): RefAction[] {
  const { nowMs, holders } = scene
  const more = open.widenAtMs !== undefined && nowMs >= open.widenAtMs ? widen(refs, scene, open) : []
  if (isLookupOutdated(refs, open)) more.push(...askMore(refs, scene, open))
  if (countSelf(refs, scene, open)) more.push(...finishGather(refs, scene, open, true))
  if (!refs.gathers.has(open.request)) return more
  if (nowMs >= open.untilMs) {
    const isLate = (peer: PeerId) => !hasAnswered(open, peer) && holders.standing.get(peer)?.living === true
    const isPending = open.own === 'checking' || [...open.asked.keys()].some(isLate)
    const mayCome = open.latest && !isQuorum(refs, scene, open) && isPending
    if (!mayCome || nowMs >= open.startedMs + PATIENCE_MS) return finishGather(refs, scene, open, false)
    open.untilMs = nowMs + LOOK_AGAIN_MS
  }
  return nowMs >= open.againAtMs ? [...more, ...askAgain(refs, scene, open)] : more
}

const hasAnswered = ({ heard, abstained }: QuorumRead, peer: PeerId) => heard.has(peer) || abstained.has(peer)

function askAgain(refs: Refs, scene: RefScene, open: QuorumRead): RefAction[] {
  const { nowMs } = scene
  if (!open.latest && isQuorum(refs, scene, open)) return finishGather(refs, scene, open, false)
  const { asked, heard } = open
  open.againAtMs = askAgainAt(open, ASK_AGAIN_MS, nowMs)
  const silent = [...asked.keys()].filter((peer) => !heard.has(peer))
  return [...silent.map((to) => question(refs, open, to)), ...askMore(refs, scene, open)]
}

export function onTold(
  refs: Refs,
  scene: RefScene,
  from: PeerId,
  message: RefMessage & { type: 'ref-told' | 'ref-looked-up' }
): RefAction[] {
  const open = refs.gathers.get(message.token % ABSTAINED)
  const askedMs = open?.asked.get(from)
  if (open === undefined || open.id !== message.id || askedMs === undefined) return []
  const taken = take(refs, scene, message.id, message.entry)
  if (!hasAnswered(open, from)) {
    recordLatency(refs.loads, from, scene.nowMs - askedMs)
    recordGap(refs.pace, scene.nowMs - askedMs)
  }
  const isLookedUp = message.type === 'ref-looked-up' && message.under === open.lookup?.under
  if (isAbstention(message.token)) open.abstained.add(from)
  else {
    open.abstained.delete(from)
    if (isLookedUp) open.lookup?.answered.add(from)
    if (isLookedUp || !isLookedUpAt(refs, open, from)) open.heard.add(from)
  }
  countSelf(refs, scene, open)
  return [...taken, ...askMore(refs, scene, open), ...finishGather(refs, scene, open, true)]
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
function excludesSmallQuorum({ table }: Refs, { holders }: RefScene, open: QuorumRead): boolean {
  const { id, heard, own } = open
  const voters = firstVoters(table, holders, id)
  const silent = voters.filter((peer) => !heard.has(peer)).length + (own === 'counts' ? 0 : 1)
  return silent < majorityOf(voters.slice(0, copiesOf(table, undefined)))
}

/**
 * Whether a majority of the current voters has answered or, for an unknown ref, enough nodes to rule out a
 * committed first record.
 */
function isQuorum(refs: Refs, scene: RefScene, open: QuorumRead): boolean {
  if (isAbsent(refs, open)) return !scene.apart && provesAbsence(refs, scene, open)
  return hasMajorities([votersNow(refs, scene, open.id)], (peer) => open.heard.has(peer))
}

function provesAbsence(refs: Refs, scene: RefScene, open: QuorumRead): boolean {
  const { table } = refs
  const { id, heard, lookup } = open
  if (refs.roster === undefined) return excludesSmallQuorum(refs, scene, open)
  if (isDirectoryUnknown(refs) || isLookupOutdated(refs, open)) return false
  const directory = directoryRecord(table)
  const registrars = directory === undefined ? [] : registrarGroups(directory)
  const isSelf = (peer: PeerId) => peer === table.self && open.own === 'counts'
  if (!hasMajorities(registrars, (peer) => isSelf(peer) || lookup?.answered.has(peer) === true)) return false
  // A registrar may know only the proposal of a name that its voters have long since committed.
  const voters = (knownRef(table, id)?.entry.rivals ?? []).flatMap(({ record }) => record.voters)
  const first = isRosterInForce(refs) ? [firstConfiguration(refs.roster, id, table.replicas)] : []
  return hasMajorities([...voters, ...first], (peer) => isSelf(peer) || heard.has(peer))
}

function finishGather(refs: Refs, scene: RefScene, open: QuorumRead, mayWait: boolean): RefAction[] {
  const { id, request, latest, asked, heard } = open
  if (mayWait && scene.young && open.want === undefined && isAbsent(refs, open)) return []
  if (mayWait && isDirectoryUnknown(refs) && isAbsent(refs, open)) return []
  const quorum = isQuorum(refs, scene, open)
  // An abstention may be over in a moment, so a read that needs the vote waits as for a missing answer.
  const needsMore = latest && !quorum && open.want?.recover !== true
  const isDone = (peer: PeerId) => (needsMore ? heard.has(peer) : hasAnswered(open, peer))
  const isOwnPending = needsMore && (open.own === 'checking' || refs.voter.isBehind)
  const all = [...asked.keys()].every(isDone) && !isOwnPending
  const held = knownRef(refs.table, id)
  const found = held?.entry.best !== undefined && [...asked.keys()].some((peer) => hasAnswered(open, peer))
  // Version 0.1.0 gave names fewer voters, so a bare majority does not cut short the wait for online nodes.
  const isSure = quorum && (!isAbsent(refs, open) || excludesSmallQuorum(refs, scene, open))
  const isEnough = latest ? isSure : found && !mayBeBehind(held)
  if (mayWait && !all && !isEnough) return []
  if (mayWait && isSplit(refs, open)) {
    const more = open.widenAtMs === undefined ? [] : widen(refs, scene, open)
    if (more.length > 0 || !all) return more
  }
  refs.gathers.delete(request)
  if (held !== undefined) held.reopened = false
  return over(refs, scene, open, quorum)
}

/** Whether several rivals may have been committed, so that more voters must be asked. */
function isSplit({ table }: Refs, { id, latest, want, heard }: QuorumRead): boolean {
  const entry = knownRef(table, id)?.entry
  return latest && want === undefined && entry !== undefined && maybeAcknowledged(entry, heard).length > 1
}

function over(refs: Refs, scene: RefScene, open: QuorumRead, quorum: boolean): RefAction[] {
  const { request, id, want, latest, heard } = open
  const entry = knownRef(refs.table, id)?.entry ?? noEntry(id)
  if (want === undefined) {
    const begun = latest ? maybeAcknowledged(entry, heard) : []
    return [{ type: 'ref-read-over', request, entry, quorum, begun }]
  }
  if (!mayDraft(refs, scene, entry, { want, quorum }))
    return [{ type: 'ref-drafted', request, draft: { type: 'unknown' } }]
  const basis = quorum && isAbandoned(entry, heard) ? { ...entry, rivals: [] } : entry
  return [{ type: 'ref-drafted', request, draft: drafted(refs, scene, basis, want) }]
}

/**
 * Whether the only rival is an inline record for which none of a quorum has voted. It is not committed and
 * its blocks may be lost, so the next record competes with it instead of finishing it.
 */
function isAbandoned({ rivals: [rival, other] }: RefEntry, heard: ReadonlySet<PeerId>): boolean {
  if (rival === undefined || other !== undefined || !isInline(rival.record)) return false
  return ![...heard].some((peer) => rival.receipts.has(peer))
}

/** Refuses a draft that could mistake an existing ref for a new one. */
function mayDraft(
  { table }: Refs,
  { apart }: RefScene,
  { best, rivals }: RefEntry,
  { want, quorum }: { want: RefWant; quorum: boolean }
): boolean {
  if (want.anew === true) return true
  if (best === undefined && rivals.length === 0) return quorum && !apart
  // An isolated node would make itself the only voter. That is only correct if it already was.
  return !apart || want.recover === true || best?.record.electorate.join() === table.self
}
