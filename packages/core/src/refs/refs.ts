/**
 * Entry point of the ref protocol: dispatches events, messages and ticks to the voter, proposer, reader,
 * anti-entropy and garbage collection. A vote is durable before it is sent, and an update before its caller
 * gets an answer.
 */

import type { PeerId } from '../base/block.ts'
import { CairnError } from '../base/errors.ts'
import type { Holders } from '../placement/holders.ts'
import { forgetLoad } from '../transfer/peer-load.ts'
import { createRtoEstimator } from '../transfer/rto.ts'
import { onAdopted, onAdoptionPersisted, onNamed, onNames } from './adoption.ts'
import { onList, onQuery } from './answers.ts'
import {
  antiEntropyDeadline,
  antiEntropyTick,
  createAntiEntropy,
  onAntiEntropyMessage
} from './anti-entropy.ts'
import type { RefArchive } from './archive.ts'
import { onArchiveDamaged } from './archive-damage.ts'
import { mergeArchived } from './archive-merge.ts'
import { onScanned, scanArchive } from './archive-scans.ts'
import { createArchiveState } from './archive-state.ts'
import { archiveView, removedNamesTick, wakeRefs } from './archive-waking.ts'
import { catchUpDeadline, catchUpTick, createCatchUp, isCatchUpToken, onCopied } from './catch-up.ts'
import { isConfirmationToken, onConfirmationAck, onConfirmationEntry } from './confirmation.ts'
import { directoryDeadline, nameDirectoryTick, onFindDirectory, onNoDirectory } from './directory.ts'
import type { DirectoryMessage } from './directory-messages.ts'
import { createNameDirectory, type NameDirectory } from './directory-state.ts'
import { eligibilityToList } from './eligibility.ts'
import { evictionTick } from './eviction.ts'
import { isUnlisted, onRefGcMessage, setClock } from './expiry.ts'
import { isRenewalRequest, onRenewalRequest } from './floor-renewals.ts'
import { onForksClaimed } from './fork-claims.ts'
import { friendsView, isOwnKey, recordDowntime } from './friends.ts'
import { onRefCollected, refGcDeadline, refGcTick } from './gc.ts'
import { createRefGc } from './gc-state.ts'
import { addSiblings } from './learners.ts'
import { startListing } from './listing.ts'
import type { ListAction, ListContext } from './listing-state.ts'
import type { RefMessage } from './messages.ts'
import { deleteVoided, dueRetirements, onGone } from './pin-retirement.ts'
import { advanceUpdate, onRefused, onUpdatePersisted, onVote } from './proposer.ts'
import { onEntryReply, onUnchanged, quorumReadTick, REJOIN_MS, startDraft, startRead } from './quorum-read.ts'
import { dueReconfigurations } from './reconfiguration-schedule.ts'
import { onLookup, onRegister, onRegistered, onReplyNotStored, registerAndPropose } from './registration.ts'
import {
  onCounter,
  onCounterStored,
  onVoterSaved,
  rollbackCheckDeadline,
  rollbackCheckTick
} from './rollback-check.ts'
import { createNodeRoster } from './roster.ts'
import type { RefWant } from './rules/draft.ts'
import type { KnownRef, RefEntry } from './rules/entry.ts'
import { addGone, type GoneSet } from './rules/gone-set.ts'
import { type RefRecord, refId } from './rules/record.ts'
import { DIRECTORY_NAME } from './rules/system-names.ts'
import { updateDeadline } from './rules/update.ts'
import { openChanges } from './rules/withdrawal.ts'
import { storeSiblingRecords } from './sibling-records.ts'
import {
  type LoopbackContext,
  mergePeerEntry,
  mergePushedEntry,
  persistDue,
  persistSoon,
  type RefAction,
  type RefContext,
  type RefEvent,
  type Refs,
  sendTo
} from './state.ts'
import { isStrandedExpiringPin, isStrandedPin } from './stranded-pins.ts'
import { activateRef, createRefTable, knownRef, loadRef, type RefTable, storedRef } from './table.ts'
import { finishingUpdate, unfinishedPin } from './unfinished-pins.ts'
import { onPropose, onVoteFailed, onVotePersisted } from './voter.ts'
import { createVoterState, witnessOf } from './voter-state.ts'
import { createRefWorklist } from './worklist.ts'

/** Interval between scans for refs that need reconfiguration, ms. */
const RENEW_POLL_MS = 2_000

export interface RefOptions {
  network: string
  /** Boot counter, including this start. */
  boot: number
  /** The bytes of the last `persist-boot`. */
  voter?: Uint8Array | undefined
  /** Set if the storage has lost state, to the boot in which that was found. The node then catches up. */
  restored?: number | undefined
  /** Random id of this start, 16 hexadecimal digits. Unique even if the disk was restored. */
  start: string
  /** The stored state of each ref, without damaged files. */
  states: readonly Uint8Array[]
  /** With the refs that are loaded at once. They include all that are due at a start. */
  archive?: { port: RefArchive; loaded: readonly string[] } | undefined
  /** The gone set, as far as it is on the disk. */
  gone?: GoneSet | undefined
  /** The caller has checked `states` for damage, so their signatures are not verified again. */
  areStatesVerified?: boolean
  /** Ids of refs whose files were damaged. Any has the same effect as `restored`. */
  lost?: readonly string[]
  /** The key that all nodes share, if any. It owns the pins and ends the claims of all refs. */
  shared?: PeerId | undefined
  /** Whether this is a private network, whose nodes stay on a roster until they leave or are forgotten. */
  hasRoster?: boolean
  /**
   * Runs the directory of names, if there is a roster. `joined`: this node was added to its network by a
   * version that has the directory.
   */
  directory?: { joined: boolean } | undefined
}

export function createRefs(
  options: RefOptions,
  {
    cacheMax = 0,
    ...table
  }: Pick<RefTable, 'self' | 'crypto' | 'replicas'> & { cacheMax?: number; dropRemovedPinsMs?: number },
  nowMs: number
): Refs {
  const directory = directoryOf(options, table, nowMs)
  const refs: Refs = {
    table: createRefTable({
      ...table,
      network: options.network,
      directoryId: directory?.id,
      archive: options.archive?.port
    }),
    directory,
    antiEntropy: createAntiEntropy(nowMs),
    gc: createRefGc(options.shared, nowMs),
    archiving: createArchiveState(cacheMax),
    roster: options.hasRoster === true ? createNodeRoster() : undefined,
    voter: createVoterState(options, options.restored !== undefined || Boolean(options.lost?.length), nowMs),
    deferred: [],
    counterReplies: [],
    startedMs: nowMs,
    updates: new Map(),
    reads: new Map(),
    loads: new Map(),
    rto: createRtoEstimator(),
    afterPersist: new Map(),
    dirty: new Map(),
    committedHere: new Set(),
    nextToken: 1,
    renewAtMs: nowMs + RENEW_POLL_MS,
    renewals: new Map(),
    toReconfigure: createRefWorklist()
  }
  addGone(refs.table.gone, options.gone ?? [])
  for (const state of options.states) {
    const merged = loadRef(refs.table, state, options.areStatesVerified)
    if (merged !== undefined) persistSoon(refs, { nowMs }, merged)
  }
  for (const id of options.archive?.loaded ?? []) {
    const local = storedRef(refs.table, id)
    if (local !== undefined) activateRef(refs.table, local)
  }
  for (const { entry } of refs.table.stored.values()) {
    const voters = entry.best?.record.electorate ?? []
    if (voters.includes(table.self))
      for (const peer of voters) if (peer !== table.self) witnessOf(refs.voter, peer)
  }
  refs.voter.catchUp = createCatchUp(refs)
  return refs
}

function directoryOf(
  { shared: owner, hasRoster, directory }: RefOptions,
  { crypto }: Pick<RefTable, 'crypto'>,
  nowMs: number
): NameDirectory | undefined {
  if (owner === undefined || hasRoster !== true || directory === undefined) return undefined
  const id = refId({ owner, name: DIRECTORY_NAME }, crypto.sha256)
  return createNameDirectory({ id, owner, ...directory }, nowMs)
}

/** The update that a `renew-ref` asks for: it decides the open proposals, and changes only the voters. */
export function reconfigurationOf(
  refs: Refs,
  { owner, name }: Pick<RefWant, 'owner' | 'name'>,
  holders?: Holders
): RefWant {
  const entry = knownEntry(refs, refId({ owner, name }, refs.table.crypto.sha256))
  const proposal = entry && unfinishedPin(entry)
  if (entry !== undefined && proposal !== undefined)
    return finishingUpdate(proposal, entry, { roster: refs.roster, holders })
  const best = entry?.best?.record
  const hasOpenChange = entry !== undefined && openChanges(entry).length > 0
  // Pending proposals under the shared key may be superseded, and a withdrawal may split the votes.
  const want = { owner, name, settle: !isOwnKey(refs.table, owner) || hasOpenChange, isMaintenance: true }
  const isStranded = (pin: RefRecord): boolean =>
    refs.roster === undefined && holders !== undefined
      ? isStrandedExpiringPin(holders, pin)
      : isStrandedPin(refs.roster, pin)
  if (best !== undefined && isStranded(best)) return { ...want, root: best.root && 'same', recover: true }
  const isAbsent = best === undefined ? hasOpenChange : best.root === undefined
  return isAbsent ? { ...want, root: undefined, ifSequence: best?.sequence ?? 0 } : { ...want, root: 'same' }
}

/** What this node knows of a ref, whether it stores it or has only read it. */
export function knownEntry({ table }: Refs, id: string): RefEntry | undefined {
  return knownRef(table, id)?.entry
}

/** The latest committed record that this node knows. */
export function bestRef(refs: Refs, id: string): RefRecord | undefined {
  return knownEntry(refs, id)?.best?.record
}

export function onRefEvent(refs: Refs, outer: RefContext, event: RefEvent): RefAction[] {
  const context = withLoopback(refs, outer)
  switch (event.type) {
    case 'ref-read':
      return startRead(refs, context, event)
    case 'ref-draft':
      return startDraft(refs, context, event)
    case 'ref-propose':
      return registerAndPropose(refs, context, event)
    case 'ref-list':
      return startListing(refs.antiEntropy, refs.table, antiEntropyContext(refs, context), event)
    case 'ref-persisted':
      setClock(refs.gc, event.atMs, context.nowMs)
      return onPersisted(refs, context, event)
    case 'ref-collected':
      onRefCollected(refs.gc, event, context.nowMs)
      return []
    case 'forks-claimed':
      onForksClaimed(refs.gc, event, context.nowMs)
      return []
    case 'ref-siblings':
      addSiblings(refs.table, event.node, event.siblings)
      return []
    case 'ref-clock':
      setClock(refs.gc, event.atMs, context.nowMs)
      return []
    case 'ref-archived':
      refs.archiving.writtenThrough = event.token
      return []
    case 'ref-archive-scanned':
      return onScanned(refs, context, event)
    case 'ref-archive-damaged':
      onArchiveDamaged(refs)
      return []
    case 'ref-wake':
      wakeRefs(refs, context, event.ids)
      return []
    case 'ref-gone':
      return onGone(refs, context, event.added)
    case 'ref-merge':
      return mergeArchived(refs, context, event)
  }
}

/** Handles a ref message. One with an invalid signature is dropped, whoever sent it. */
export function onRefMessage(
  refs: Refs,
  context: RefContext,
  from: PeerId,
  message: RefMessage
): RefAction[] {
  // An archived ref would be taken for an unknown one. Requests are repeated.
  if (refs.table.archive?.isAvailable() === false) return []
  try {
    return receive(refs, withLoopback(refs, context), from, message)
  } catch (error) {
    if (CairnError.is(error)) return []
    throw error
  }
}

function withLoopback(refs: Refs, context: RefContext): LoopbackContext {
  const loopback: LoopbackContext = {
    ...context,
    receive(from, message) {
      try {
        return receive(refs, loopback, from, message)
      } catch (error) {
        // A full node answers itself as it answers its peers: not at all. The request then fails.
        if (CairnError.is(error, 'FULL')) return []
        throw error
      }
    }
  }
  return loopback
}

/**
 * This node can confirm no expiry and is no source for an adoption, and drops no name before it has a floor.
 */
const IGNORED_WHILE_BEHIND: readonly RefMessage['type'][] = ['ref-expiry-poll', 'ref-names', 'ref-push-ack']

function receive(refs: Refs, context: LoopbackContext, from: PeerId, message: RefMessage): RefAction[] {
  if (message.type === 'ref-push-ack' && isConfirmationToken(message.token))
    return onConfirmationAck(refs, context, from, message.token)
  if (message.type === 'ref-entry' && isConfirmationToken(message.token)) {
    const { update, actions } = onConfirmationEntry(refs, context, from, message)
    return update === undefined ? actions : [...actions, ...advanceUpdate(refs, context, update)]
  }
  if ((message.type === 'ref-entry' || message.type === 'ref-listed') && isCatchUpToken(message.token))
    return onCopied(refs, context, from, message)
  if (refs.voter.isBehind && IGNORED_WHILE_BEHIND.includes(message.type)) return []
  if (message.type === 'ref-query' && isRenewalRequest(message))
    return onRenewalRequest(refs, context, from, message)
  switch (message.type) {
    case 'ref-propose':
      return onPropose(refs, context, from, message)
    case 'ref-vote':
      return onVote(refs, context, from, message)
    case 'ref-refuse':
      return onRefused(refs, context, from, message)
    case 'ref-query':
    case 'ref-check':
      return onQuery(refs, context, from, message)
    case 'ref-list':
    case 'ref-list-others':
    case 'ref-list-keys':
    case 'ref-list-removals': {
      const isExpired = isCatchUpToken(message.token)
        ? () => false
        : antiEntropyContext(refs, context).isExpired
      return onList(refs, context, { from, message }, isExpired)
    }
    case 'ref-entry':
      return onEntryReply(refs, context, from, message)
    case 'ref-unchanged':
      return onUnchanged(refs, context, from, message.token)
    case 'ref-mark':
      return onCounter(refs, context, from, message)
    case 'ref-marked':
      return onCounterStored(refs, context, from, message)
    case 'ref-push': {
      const { token, entry } = message
      const after = token === undefined ? undefined : ({ type: 'taken', to: from, token } as const)
      return mergePushedEntry(refs, context, entry, after)
    }
    case 'ref-expiry-poll':
    case 'ref-expiry-vote':
      return onRefGcMessage(refs.gc, refs.table, context, from, message)
    case 'ref-listed':
    case 'ref-push-ack':
    case 'ref-compare':
    case 'ref-ranges':
    case 'ref-range-list':
    case 'ref-page':
    case 'ref-next':
    case 'ref-want': {
      const merged = message.type === 'ref-listed' ? storeSiblingRecords(refs, context, message) : []
      const actions = onAntiEntropyMessage(
        refs.antiEntropy,
        refs.table,
        antiEntropyContext(refs, context),
        from,
        message
      )
      for (const { id } of actions.filter((action) => action.type === 'drop-ref')) {
        refs.committedHere.delete(id)
        refs.renewals.delete(id)
      }
      return [...merged, ...actions]
    }
    default:
      return refs.directory === undefined
        ? []
        : receiveForDirectory(refs, context, refs.directory, { from, message })
  }
}

function receiveForDirectory(
  refs: Refs,
  context: LoopbackContext,
  directory: NameDirectory,
  { from, message }: { from: PeerId; message: DirectoryMessage }
): RefAction[] {
  switch (message.type) {
    case 'ref-lookup':
      return onLookup(refs, context, directory, { from, message })
    case 'ref-register':
      return onRegister(refs, context, directory, { from, message })
    case 'ref-lookup-reply':
      return [
        ...mergePeerEntry(refs, context, directory.id, message.directory),
        ...onRegistered(refs, context, directory, { from, message }),
        ...onEntryReply(refs, context, from, message)
      ]
    case 'ref-find-directory':
      return sendTo(refs, context, from, onFindDirectory(refs, context, directory))
    case 'ref-no-directory':
      onNoDirectory(directory, from, message)
      return []
    case 'ref-names':
      return onNames(refs, context, directory, { from, message })
    case 'ref-named':
      return onNamed(refs, context, directory, { from, message })
    case 'ref-adopted':
      return onAdopted(refs, context, directory, { from, message })
  }
}

/** Runs what is due: read timeouts, retransmissions, reconfiguration, garbage collection and anti-entropy. */
export function refsTick(refs: Refs, outer: RefContext): RefAction[] {
  const context = withLoopback(refs, outer)
  const { nowMs } = context
  const actions = [
    ...removedNamesTick(refs, context),
    ...catchUpTick(refs, context),
    ...rollbackCheckTick(refs, context)
  ]
  for (const update of [...refs.updates.values()]) actions.push(...advanceUpdate(refs, context, update))
  for (const quorumRead of [...refs.reads.values()])
    actions.push(...quorumReadTick(refs, context, quorumRead))
  if (nowMs >= refs.renewAtMs) {
    refs.renewAtMs = nowMs + RENEW_POLL_MS
    const friends = friendsView(refs, context.holders)
    if (friends !== undefined && nowMs >= refs.startedMs + REJOIN_MS) recordDowntime(friends, RENEW_POLL_MS)
    actions.push(...dueReconfigurations(refs, context))
    if (refs.table.archive?.isAvailable() === true) {
      const retired = dueRetirements(refs, context)
      actions.push(...deleteVoided(refs), ...evictionTick(refs, context))
      actions.push({ type: 'tend-archive', view: archiveView(refs, context), retired })
    }
    const { standing } = context.holders
    for (const peer of refs.loads.keys()) if (!standing.has(peer)) forgetLoad(refs.loads, peer)
    const { shared } = refs.antiEntropy
    for (const peer of shared.keys()) if (!standing.has(peer)) shared.delete(peer)
  }
  if (refs.directory !== undefined) actions.push(...nameDirectoryTick(refs, context, refs.directory))
  actions.push(...refGcTick(refs.gc, refs.table, context))
  actions.push(...persistDue(refs, nowMs))
  return [...actions, ...antiEntropyTick(refs.antiEntropy, refs.table, antiEntropyContext(refs, context))]
}

function antiEntropyContext(refs: Refs, context: LoopbackContext): ListContext & LoopbackContext {
  const { gc, table } = refs
  const { nowMs } = context
  const eligibility = () => eligibilityToList(refs, context)
  return {
    ...context,
    eligibility,
    limitsPages: refs.roster === undefined,
    isExpired: (known: KnownRef) => isUnlisted(gc, table, known, nowMs),
    scan: (query, resume) =>
      scanArchive(refs, context, query, (result, later) =>
        resume(result, antiEntropyContext(refs, later))
      ) as ListAction[]
  }
}

export function refsDeadline(refs: Refs): number {
  let next = Math.min(refs.renewAtMs, antiEntropyDeadline(refs.antiEntropy), refGcDeadline(refs.gc))
  for (const update of refs.updates.values()) next = Math.min(next, updateDeadline(update))
  for (const { untilMs, retryAtMs, widenAtMs = untilMs } of refs.reads.values()) {
    next = Math.min(next, untilMs, retryAtMs, widenAtMs)
  }
  next = Math.min(next, rollbackCheckDeadline(refs), catchUpDeadline(refs))
  if (refs.directory !== undefined) next = Math.min(next, directoryDeadline(refs.directory))
  const [persistAtMs = next] = refs.dirty.values()
  return Math.min(next, persistAtMs)
}

function onPersisted(
  refs: Refs,
  context: LoopbackContext,
  event: RefEvent & { type: 'ref-persisted' }
): RefAction[] {
  const after = refs.afterPersist.get(event.token)
  refs.afterPersist.delete(event.token)
  if (after === undefined) return []
  switch (after.type) {
    case 'taken':
      if (event.failed !== undefined) return []
      return sendTo(refs, context, after.to, { type: 'ref-push-ack', token: after.token })
    case 'reply':
      return event.failed === undefined
        ? sendTo(refs, context, after.to, after.message)
        : onReplyNotStored(refs, context, after)
    case 'directory':
      if (refs.directory !== undefined && event.failed === undefined) refs.directory.durable = after.hash
      return []
    case 'adopted':
      onAdoptionPersisted(refs, after.hash, event.failed === undefined)
      return []
    case 'voter':
      return onVoterSaved(refs, context, after, event.failed === undefined)
    case 'update':
      return onUpdatePersisted(refs, context, after, event)
    case 'vote':
      return event.failed === undefined
        ? onVotePersisted(refs, context, after, event.atMs)
        : onVoteFailed(refs, context, after)
  }
}
