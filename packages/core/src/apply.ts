/**
 * Event dispatch: routes each event to the module that owns it and returns the immediate effects. Timers and
 * follow-up work run afterwards, in `coreStep`.
 */

import { admitSleepers, forgetOffline, restrictRoster } from './admission/roster.ts'
import { onListed, onListFailed, onLookupResult } from './anti-entropy/listing.ts'
import {
  forgetMergedClaims,
  invalidateCoverage,
  onSummaries,
  onWritten,
  reconcileRestart
} from './anti-entropy/reconciler.ts'
import { onAuditListed } from './audits/auditor.ts'
import { onAuditEvent, onAuditStore } from './audits/audits.ts'
import { recordRemoved, recordStored } from './audits/prover.ts'
import { slotOf } from './base/block.ts'
import { onStoreAnswer } from './base/store-requests.ts'
import { cancelDeletion, isGcEvent, onGcEvent, onLost } from './gc/gc.ts'
import { relayTo } from './membership/routes.ts'
import { step as membershipStep } from './membership/swim.ts'
import { mirrorsOf, recordRead } from './mirrors/discovery.ts'
import { onMirrorEvent, recheckMirrors } from './mirrors/mirrors.ts'
import { isPeerOnline } from './placement/holders.ts'
import { partitionOf } from './placement/partition.ts'
import { receive } from './receive.ts'
import { onRefEvent } from './refs/refs.ts'
import { limitRepair, repairLost, repairShortages } from './repair.ts'
import { onRpcSettled } from './safety/fan-out.ts'
import { onRecountListed } from './safety/recount.ts'
import { startSurvey } from './safety/survey.ts'
import { onDropped } from './seats/lease-expiry.ts'
import { onOwnedListed } from './seats/rounds.ts'
import { onReached } from './seats/witness.ts'
import { cancelRead, onFetchEnd, onFetched, onWantStored, want } from './transfer/fetch.ts'
import { onFetchProgress } from './transfer/fetch-progress.ts'
import { recordServed } from './transfer/repair-throttle.ts'
import { cancelPut, onAnswered, onSendEnd, onSendProgress, startPut } from './transfer/write.ts'
import type { Core, CoreAction, CoreEvent, Effect } from './types.ts'
import {
  currentTombstoneLifetimeMs,
  refContext,
  restorePersisted,
  seatContext,
  surveyContext,
  viewOf
} from './views.ts'
import { REASON_CHARS_MAX } from './wire.ts'

export function apply(core: Core, event: CoreEvent, nowMs: number, dataMs: number): readonly Effect[] {
  const { holders, writes, fetches, reconciler, surveys } = core
  if (isGcEvent(event)) {
    if (event.type === 'gone' || event.type === 'collected')
      recordRemoved(core.auditing.holding, event.keys, dataMs)
    if (event.type === 'gone' && core.rounds !== undefined) onDropped(core.rounds.leaseExpiry, event.keys)
    if (event.type === 'unclaimed-listed')
      core.gc.collecting.lifetimeMs = currentTombstoneLifetimeMs(core, nowMs)
    const cancelled = event.type === 'free-space' ? limitRepair(core, event.isNearlyFull === true) : []
    return [...cancelled, ...onGcEvent(core.gc, core, event, dataMs)]
  }
  switch (event.type) {
    case 'message':
      return receive(core, event, nowMs, dataMs)
    case 'put':
      onServed(core, dataMs)
      cancelDeletion(
        core.gc,
        event.entries.map(({ key }) => key)
      )
      return startPut(writes, holders, event, dataMs)
    case 'cancel-put':
      return cancelPut(writes, event.put, dataMs)
    case 'answered':
      return onAnswered(writes, holders, event, dataMs)
    case 'send-progress':
      onSendProgress(writes, event, dataMs)
      return []
    case 'fetch-progress':
      onFetchProgress(fetches, holders, event, dataMs)
      return []
    case 'send-finished':
      return onSendEnd(writes, holders, event, dataMs)
    case 'want':
      onWant(core, event, dataMs)
      return []
    case 'served':
      onServed(core, dataMs)
      return []
    case 'unwant':
      return cancelRead(fetches, event.key, dataMs)
    case 'fetched':
      return onFetchedEvent(core, event, dataMs)
    case 'delivered':
      return event.keys.flatMap((key) => onFetched(fetches, { ...event, key, outcome: 'held' }, dataMs))
    case 'repaired': {
      const { transfer, keys } = event
      const fetched = { type: 'fetched', transfer, outcome: 'held' } as const
      const actions = keys.flatMap((key) => onFetchedEvent(core, { ...fetched, key }, dataMs))
      return [...actions, ...apply(core, { type: 'stored', keys }, nowMs, dataMs)]
    }
    case 'fetch-finished':
      onFetchEnd(fetches, event, dataMs)
      return []
    case 'stored':
      cancelDeletion(core.gc, event.keys)
      recordStored(core.auditing.holding, event.keys)
      onWritten(reconciler, event.keys, dataMs)
      return event.keys.flatMap((key) => onWantStored(fetches, key))
    case 'summaries':
      onSummaries(reconciler, holders, event.summaries, dataMs, event.scheme)
      return []
    case 'listed':
      onRecountListed(surveys.recounts, event)
      return [
        ...onStoreAnswer(surveys.lookups, event, undefined),
        ...onAuditListed(core.auditing.audits, event, dataMs),
        ...onListed(reconciler, event)
      ]
    case 'list-failed':
      onListFailed(reconciler.listings, event.token)
      surveys.lookups.open.delete(event.token) // the requester times out
      return []
    case 'lookup-result':
      return [
        ...onStoreAnswer(surveys.lookups, event, undefined),
        ...onAuditStore(core.auditing, event, viewOf(core, dataMs)),
        ...onLookupResult(reconciler.listings, (id) => reconciler.peers.get(id), event, dataMs)
      ]
    case 'lost':
      cancelDeletion(core.gc, [event.key])
      onLost(core.gc, event.key)
      forgetMergedClaims(reconciler, event.key)
      invalidateCoverage(reconciler, partitionOf({ slot: slotOf(event.key), replicas: event.replicas }))
      repairLost(fetches, holders, event, dataMs)
      recordRemoved(core.auditing.holding, [event.key], dataMs)
      recheckMirrors(core.mirrors)
      return []
    case 'reached':
      if (core.rounds !== undefined) onReached(core.rounds, seatContext(core), event, dataMs)
      return []
    case 'owned':
      return core.rounds === undefined ? [] : onOwnedListed(core.rounds, seatContext(core), event, dataMs)
    case 'remember':
      return membershipStep(
        core.membership,
        { ...event, members: restorePersisted(core, event, dataMs) },
        nowMs
      )
    case 'ref-forget-nodes':
      if (core.roster !== undefined) forgetOffline(core.roster, core.holders, event.ids)
      return []
    case 'may-sleep':
      admitSleepers(core, event.members)
      return []
    case 'shortages':
      repairShortages(core, event.blocks, dataMs)
      return []
    case 'admit-only':
      if (core.roster !== undefined) restrictRoster(core.roster, event)
      return membershipStep(core.membership, event, nowMs)
    case 'path':
      // The rate and the delay of a relay say nothing of a direct path.
      if (relayTo(core.membership, event.peer) !== undefined) core.uplink.paths.delete(event.peer)
      return membershipStep(core.membership, event, nowMs)
    case 'disconnected':
      reconcileRestart(reconciler, event.peer)
      return membershipStep(core.membership, event, nowMs)
    case 'survey':
    case 'inquire':
    case 'list-at-risk':
    case 'query':
      return startSurvey(surveys, surveyContext(core, dataMs), event)
    case 'rpc-settled':
      return onRpcSettled(surveys.open, surveyContext(core, dataMs), event)
    case 'ref-read':
    case 'ref-draft':
    case 'ref-propose':
    case 'ref-list':
    case 'ref-persisted':
    case 'ref-collected':
    case 'forks-claimed':
    case 'ref-siblings':
    case 'ref-clock':
    case 'ref-archived':
    case 'ref-archive-scanned':
    case 'ref-archive-damaged':
    case 'ref-wake':
    case 'ref-gone':
    case 'ref-merge':
      return onRefEvent(core.refs, refContext(core, dataMs), event)
    case 'mirror':
    case 'mirror-hold':
    case 'unmirror':
    case 'mirror-fetched':
    case 'mirror-persisted':
    case 'mirror-freed':
      return onMirrorEvent(core.mirrors, event, dataMs)
    case 'challenge':
    case 'challenge-made':
    case 'proved':
    case 'requested':
      return onAuditEvent(core.auditing, event, viewOf(core, dataMs))
    default:
      return membershipStep(core.membership, event, nowMs)
  }
}

/** Requests blocks for a reader. Mirrors of the ref are candidates like the holders, by latency. */
function onWant(
  core: Core,
  { keys, replicas, ref, forwarder }: CoreEvent & { type: 'want' },
  nowMs: number
): void {
  onServed(core, nowMs)
  if (ref !== undefined) recordRead(core.mirrorDirectory, ref, keys.length, nowMs)
  const advertised = ref === undefined ? [] : mirrorsOf(core.mirrorDirectory, ref, nowMs)
  const online = advertised.filter((peer) => peer !== core.self && isPeerOnline(core.holders, peer))
  for (const key of keys) {
    const request = { key, replicas, forwarder, purpose: 'read', notBeforeMs: nowMs } as const
    want(core.fetches, request, nowMs)
    for (const source of online) want(core.fetches, { ...request, source }, nowMs)
  }
}

function onFetchedEvent(core: Core, event: CoreEvent & { type: 'fetched' }, dataMs: number): CoreAction[] {
  const transfer = core.fetches.transfers.get(event.transfer)
  if (transfer?.purpose === 'repair' && event.outcome === 'held') {
    forgetMergedClaims(core.reconciler, event.key)
  }
  const actions = onFetched(core.fetches, event, dataMs)
  if (transfer === undefined || event.outcome !== 'corrupt') return actions
  const { key, reason = '' } = event
  const message = { type: 'bad-copy', key, reason: reason.slice(0, REASON_CHARS_MAX) } as const
  return [...actions, { type: 'send', to: transfer.from, message }]
}

/** Records a client's read or write: repair yields to it, and audits resume. */
function onServed({ fetches, auditing }: Core, nowMs: number): void {
  recordServed(fetches.throttle, nowMs)
  auditing.audits.servedMs = nowMs
}
