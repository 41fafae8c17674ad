/**
 * Catch-up of a node that has lost state. It lists the names of every online node and copies their entries,
 * with requests that every version answers. It is behind until that covers the directory, and so all names.
 * Each name then gets a floor (`rules/catch-up.ts`), and copying goes on for those that it still blocks.
 */

import type { PeerId } from '../base/block.ts'
import { onlineMembers } from '../placement/holders.ts'
import { hasAllNames } from './archive-waking.ts'
import { hasLostState } from './eligibility.ts'
import { floorRenewals } from './floor-renewals.ts'
import { directoryRecord, isStoredBy } from './learners.ts'
import { hasRecords } from './local-ref.ts'
import { ABSTAINED, isAbstention, type RefMessage, WITHOUT_PINS } from './messages.ts'
import { isRecovery } from './rules/ballot.ts'
import { floorOf, isBelowFloor, isCovered, openGroups, type Sources } from './rules/catch-up.ts'
import { isListedEntry, registrarGroups } from './rules/directory.ts'
import { type RefEntry, recordsOf } from './rules/entry.ts'
import { claimedRefId, compareRefs, type RefRecord } from './rules/record.ts'
import {
  mergePeerEntry,
  persist,
  persistDue,
  persistSoon,
  type RefAction,
  type RefContext,
  type Refs
} from './state.ts'
import { ensureRef, knownRef, storeRef } from './table.ts'
import { advanceCounter, type CatchUp, latestCounter, type PeerCopy } from './voter-state.ts'

/** Interval between checks and between retransmissions, ms. */
const CHECK_MS = 1_000
/** Wait for online nodes that are not needed, ms. With all nodes copied, no name needs a new record. */
const ALL_SOURCES_MS = 5_000
/** Delay before a source that abstained is copied again, ms. */
const RECOPY_MS = 5_000
/** Added to the tokens of these requests, to tell them from those of reads and listings. */
const TOKEN_OFFSET = 2 ** 44

export const isCatchUpToken = (token: number): boolean => Math.floor(token / TOKEN_OFFSET) % 2 === 1

/** Pins get no floor, and there may be millions. The archived ones come by anti-entropy. */
const nextToken = (refs: Refs): number => TOKEN_OFFSET + WITHOUT_PINS + refs.nextToken++

/** Starts a catch-up if the node is behind, or if its last run left names blocked. */
export function createCatchUp({ table, voter }: Refs): CatchUp | undefined {
  const all = [...table.stored.values()]
  const blocked = new Set(all.filter(isBelowFloor).map(({ entry }) => entry.id))
  if (!voter.isBehind && blocked.size === 0) return undefined
  const none = { running: new Map(), finished: new Map(), recovered: new Set<string>(), epochs: new Map() }
  const catchUp = {
    startedMs: undefined,
    checkAtMs: 0,
    requestAtMs: 0,
    knowsProposals: false,
    blocked,
    ...none
  }
  for (const { entry } of all) recordEpoch(catchUp, entry)
  return catchUp
}

function recordEpoch({ epochs }: CatchUp, entry: RefEntry): void {
  const epoch = Math.max(...recordsOf(entry).map(({ record }) => record.epoch))
  if (epoch > 0) epochs.set(entry.id, epoch)
}

export function catchUpDeadline({ voter: { catchUp, isBehind } }: Refs): number {
  return catchUp?.checkAtMs ?? (isBehind ? 0 : Number.POSITIVE_INFINITY)
}

export function catchUpTick(refs: Refs, context: RefContext): RefAction[] {
  const { voter } = refs
  const { nowMs } = context
  if (voter.isBehind) voter.catchUp ??= createCatchUp(refs)
  const { catchUp } = voter
  if (catchUp === undefined || nowMs < catchUp.checkAtMs) return []
  catchUp.startedMs ??= nowMs
  catchUp.checkAtMs = nowMs + CHECK_MS
  const peers = onlineSources(refs, context)
  const isWaiting =
    peers.some((peer) => !catchUp.finished.has(peer)) && nowMs < catchUp.startedMs + ALL_SOURCES_MS
  const actions = isWaiting ? [] : setFloors(refs, context, catchUp)
  if (!voter.isBehind && catchUp.blocked.size === 0) {
    voter.catchUp = undefined
    return actions
  }
  const requests = peers.flatMap((peer) => advanceCopy(refs, context, catchUp, peer))
  return [
    ...actions,
    ...requests,
    ...(isWaiting || voter.isBehind ? [] : floorRenewals(refs, context, catchUp))
  ]
}

/** Without a roster, only fellow voters are copied, and the voters of the names that are still blocked. */
function onlineSources({ table, roster, voter }: Refs, { holders }: RefContext): PeerId[] {
  const peers = onlineMembers(holders).filter((peer) => peer !== table.self)
  if (roster !== undefined) return peers
  const blocked = [...(voter.catchUp?.blocked ?? [])].flatMap((id) => table.stored.get(id)?.entry ?? [])
  const needed = new Set(blocked.flatMap(openGroups).flat())
  return peers.filter((peer) => voter.witnesses.has(peer) || needed.has(peer))
}

function sourcesFor({ table }: Refs, { finished }: CatchUp, id: string): Sources {
  const isReliable = (peer: PeerId): boolean => {
    const abstained = finished.get(peer)?.abstained ?? 'all'
    return abstained !== 'all' && !abstained.has(id)
  }
  return { self: table.self, isCopied: (peer) => finished.has(peer), isReliable }
}

/** Whether the copies include every name. Without a directory, any majority of the roster may have one. */
function knowsAllNames(refs: Refs, context: RefContext, catchUp: CatchUp): boolean {
  const { table, roster, directory } = refs
  if (context.isIsolated || directory?.hasRoster === false) return false
  const record = directoryRecord(table)
  if (record === undefined) {
    if (roster === undefined) return onlineSources(refs, context).every((peer) => catchUp.finished.has(peer))
    return isCovered([[...roster.nodes.keys()]], sourcesFor(refs, catchUp, ''))
  }
  const groups = [...registrarGroups(record), ...openGroups(ensureRef(table, record.id, true).entry)]
  return catchUp.recovered.has(record.id) || isCovered(groups, sourcesFor(refs, catchUp, record.id))
}

function setFloors(refs: Refs, context: RefContext, catchUp: CatchUp): RefAction[] {
  const { table, voter, roster, directory } = refs
  const { blocked, finished, recovered } = catchUp
  const { isBehind } = voter
  if (isBehind && !(hasAllNames(refs) && knowsAllNames(refs, context, catchUp))) return []
  const isCopied = (peer: PeerId) => peer === table.self || finished.has(peer)
  const hasRoster = roster !== undefined && directory?.hasRoster !== false && !context.isIsolated
  const knowsProposals = hasRoster && [...roster.nodes.keys()].every(isCopied)
  catchUp.knowsProposals = knowsProposals
  const actions: RefAction[] = []
  for (const id of isBehind ? [...table.stored.keys()] : [...blocked]) {
    const local = storeRef(table, id)
    const { entry, ballot } = local
    if (recordsOf(entry).length === 0) continue
    // All records of a pin have one root, and nothing would repair a pin that lacks a quorum.
    const isExempt = recovered.has(id) || !isListedEntry(entry)
    const computed = isExempt ? 0 : floorOf(entry, sourcesFor(refs, catchUp, id), knowsProposals)
    const floor = isBehind ? computed : Math.min(computed, ballot.floor)
    // Only damage leaves a vote above all records. The floor takes its place.
    const isVoteCorrupt =
      isBehind && recordsOf(entry).every(({ record }) => compareRefs(ballot.vote ?? record, record) > 0)
    if (floor !== ballot.floor || isVoteCorrupt) {
      ballot.floor = floor
      if (isVoteCorrupt) ballot.vote = undefined
      actions.push(...persist(refs, local))
    }
    if (isBelowFloor(local)) blocked.add(id)
    else blocked.delete(id)
  }
  if (!isBehind) return actions
  // The write that ends the catch-up on disk follows those of all entries and floors.
  voter.isBehind = false
  advanceCounter(voter)
  voter.lineage = `${voter.start}${latestCounter(voter).count}`
  return [...actions, ...persistDue(refs, Number.POSITIVE_INFINITY)]
}

/** Starts the copy of a node, or repeats its unanswered requests. */
function advanceCopy(
  refs: Refs,
  context: RefContext,
  { running, finished }: CatchUp,
  peer: PeerId
): RefAction[] {
  const previous = finished.get(peer)
  if (previous !== undefined && previous.abstained !== 'all' && previous.abstained.size === 0) return []
  const copy: PeerCopy = running.get(peer) ?? {
    token: nextToken(refs),
    after: undefined,
    wanted: new Set(),
    abstained: new Set(),
    againAtMs: previous === undefined ? 0 : context.nowMs + RECOPY_MS
  }
  running.set(peer, copy)
  return context.nowMs < copy.againAtMs ? [] : requestsOf(context, peer, copy)
}

/** The entries of the last page, or else the next page. */
function requestsOf({ nowMs }: RefContext, to: PeerId, copy: PeerCopy): RefAction[] {
  const { token, after, wanted } = copy
  copy.againAtMs = nowMs + CHECK_MS
  const messages: RefMessage[] =
    wanted.size > 0
      ? [...wanted].map((id) => ({ type: 'ref-query', token, id }))
      : [{ type: 'ref-list', token, owner: undefined, after: after ?? undefined }]
  return messages.map((message) => ({ type: 'send', to, message }))
}

export function onCopied(
  refs: Refs,
  context: RefContext,
  from: PeerId,
  message: RefMessage & { type: 'ref-listed' | 'ref-entry' }
): RefAction[] {
  const { catchUp } = refs.voter
  const copy = catchUp?.running.get(from)
  if (catchUp === undefined || copy?.token !== message.token % ABSTAINED) return []
  const actions: RefAction[] = []
  if (message.type === 'ref-listed') {
    if (isAbstention(message.token)) copy.abstained = 'all'
    for (const { record } of message.records) copy.wanted.add(claimedRefId(record, refs.table.crypto.sha256))
    copy.after = message.next ?? null
  } else {
    if (!copy.wanted.has(message.id)) return []
    if (isAbstention(message.token) && copy.abstained !== 'all') copy.abstained.add(message.id)
    actions.push(...mergePeerEntry(refs, context, message.id, message.entry))
    storeCopiedRef(refs, context, catchUp, message.id)
    copy.wanted.delete(message.id)
    if (copy.wanted.size > 0) return actions
  }
  copy.token = nextToken(refs)
  if (copy.wanted.size > 0 || copy.after !== null) return [...actions, ...requestsOf(context, from, copy)]
  catchUp.running.delete(from)
  catchUp.finished.set(from, copy)
  catchUp.checkAtMs = context.nowMs
  return actions
}

/**
 * Until the floors are set, a private node stores every name: an outdated entry may not name it as a voter.
 */
function storeCopiedRef(refs: Refs, context: RefContext, catchUp: CatchUp, id: string): void {
  const { table, roster, voter } = refs
  const local = knownRef(table, id)
  if (local === undefined || !hasRecords(local)) return
  recordEpoch(catchUp, local.entry)
  const mayBeVoter = voter.isBehind && roster !== undefined && isListedEntry(local.entry)
  if (!local.stored && (mayBeVoter || isStoredBy(table, context.holders, id, table.self)))
    persistSoon(refs, context, storeRef(table, id))
}

/**
 * Whether the record is a recovery that began after the loss. It does not build on any vote, so this node may
 * vote for it. An earlier one, proposed again, may have successors that this node has forgotten.
 */
export function isNewRecovery({ voter: { catchUp }, table }: Refs, from: PeerId, record: RefRecord): boolean {
  if (catchUp === undefined || !isRecovery(record)) return false
  const isCopied = from === table.self || catchUp.finished.has(from)
  return isCopied && record.epoch > (catchUp.epochs.get(record.id) ?? 0)
}

/**
 * Whether a forgotten vote above `best` can only have been for this record, so that the floor need not bar
 * it. Otherwise a proposal that is made while a majority is below its floor could never be finished.
 */
export function isOnlyProposal(refs: Refs, { id, best, rivals }: RefEntry, record: RefRecord): boolean {
  if (refs.voter.catchUp?.knowsProposals !== true || hasLostState(refs, id)) return false
  const isSuccessor = !isRecovery(record) && record.predecessors.join() === best?.record.hash
  return isSuccessor && rivals.every((rival) => rival.record.hash === record.hash)
}
