/**
 * The node's state machine: one deterministic function from events to actions, driven either by libp2p and a
 * disk or by the simulator. It never blocks, reads a clock, draws its own random numbers or does I/O.
 * The caller must: (1) pass every event to `coreStep` with a monotonic time; (2) perform the returned actions
 * in order; (3) report finished I/O as events; (4) send a `tick` at `coreDeadline`.
 */

import { dropRemovedSleepers } from './admission/roster.ts'
import type { CompareAction } from './anti-entropy/messages.ts'
import {
  reconcileDeadline,
  reconcileForget,
  reconcileRestart,
  reconcileTick
} from './anti-entropy/reconciler.ts'
import { apply } from './apply.ts'
import { auditDeadline, auditMember, auditTick } from './audits/audits.ts'
import { recordRequested } from './audits/prover.ts'
import type { BlockKey, PeerId } from './base/block.ts'
import { recordAttendance } from './gc/attendance.ts'
import { gcDeadline, gcForget, gcTick, isBeingTrimmed, onDiffering } from './gc/gc.ts'
import { recordWork } from './membership/idle.ts'
import { recordRequest } from './membership/isolation.ts'
import { isOnline, type Member } from './membership/member.ts'
import { ownMember } from './membership/state.ts'
import { members, deadline as membershipDeadline, step as membershipStep } from './membership/swim.ts'
import { directoryTick } from './mirrors/discovery.ts'
import { isPoll, mirrorsDeadline, mirrorsTick, onMirrorPolled, pollRequest } from './mirrors/mirrors.ts'
import { applyMember, removeExpiredMembers, vacancyDeadline } from './placement/holders.ts'
import { onlineLearners } from './refs/learners.ts'
import { onRefEvent, refsDeadline, refsTick } from './refs/refs.ts'
import { updateRoster } from './refs/roster.ts'
import { type Missing, mayList, repairMissing } from './repair.ts'
import { type Departure, departureOf } from './safety/decommission.ts'
import { queriesForget, queriesTick } from './safety/fan-out.ts'
import type { Count } from './safety/replica-count.ts'
import { answerRecounts, surveysDeadline } from './safety/survey.ts'
import { isDropped } from './seats/lease-expiry.ts'
import { forgetMember, observeMember, roundsDeadline, roundsTick } from './seats/rounds.ts'
import { fetchDeadline, fetchForget, fetchTick } from './transfer/fetch.ts'
import { writesDeadline, writesForget, writesTick } from './transfer/write.ts'
import type { Core, CoreAction, CoreEvent, Effect } from './types.ts'
import { setReporting } from './uplink/uplink.ts'
import {
  membersKnown,
  mirrorContext,
  refContext,
  seatContext,
  surveyContext,
  updateScheme,
  viewOf,
  withSeats
} from './views.ts'
import { isGossip } from './wire.ts'

/** When the next `tick` is due. */
export function coreDeadline(core: Core): number {
  return Math.min(membershipDeadline(core.membership), core.dataDueMs + core.stalledMs)
}

function otherModulesDeadline(core: Core): number {
  return Math.min(
    vacancyDeadline(core.holders),
    writesDeadline(core.writes),
    fetchDeadline(core.fetches),
    gcDeadline(core.gc, core),
    surveysDeadline(core.surveys),
    refsDeadline(core.refs),
    mirrorsDeadline(core.mirrors),
    core.mirrorDirectory.advertiseAtMs,
    core.mirrorDirectory.reportReadsAtMs,
    auditDeadline(core.auditing),
    core.rounds === undefined ? Number.POSITIVE_INFINITY : roundsDeadline(core.rounds)
  )
}

/** Applies one event and returns what the caller must do, in order. */
export function coreStep(core: Core, event: CoreEvent, nowMs: number): CoreAction[] {
  const actions: CoreAction[] = []
  const dataMs = dataTime(core, nowMs)
  const scope = scopeOf(core, event)
  const emit = (more: readonly Effect[]): void => {
    for (const action of more) {
      if (action.type === 'fetch-blocks') emit(recordRequested(core.auditing.holding, action, dataMs))
      if (action.type === 'missing')
        repairMissing(core.fetches, core.holders, withoutExpired(core, action), dataMs)
      else if (action.type === 'differing') onDiffering(core.gc, action.from, action.blocks)
      else if (action.type === 'mirror-poll')
        emit(onRefEvent(core.refs, refContext(core, dataMs), pollRequest(core.mirrors, action.id)))
      else if (action.type === 'ref-read-finished' && isPoll(action.request))
        onMirrorPolled(core.mirrors, action, dataMs)
      else actions.push(action.type === 'persist-members' ? withSeats(core, action, dataMs) : action)
      if (action.type === 'member')
        emit([...memberChanged(core, action.member, dataMs), ...updateScheme(core.reconciler, action.member)])
      if (action.type === 'forget') core.gc.attendance.delete(action.id)
      if (action.type === 'forget' && core.rounds !== undefined)
        forgetMember(core.rounds, seatContext(core), action.id)
    }
  }
  emit(apply(core, event, nowMs, dataMs))
  const hasMemberChanged = actions.some(({ type }) => type === 'member')
  if (hasMemberChanged || isWork(event)) recordWork(core.membership, nowMs)
  if (isWork(event)) recordRequest(core.membership, nowMs)
  const dueMs = Math.min(core.restDueMs, core.fetches.wakeMs) // the progress of a fetch can start a hedge
  const isDue = dataMs >= dueMs || scope === 'all' || core.passVersion !== core.holders.version
  if (!isDue && !hasMemberChanged) {
    if (scope === 'comparing' || dataMs >= core.dataDueMs) emit(compareTick(core, dataMs))
    return actions
  }
  if (core.placementRecord !== ownMember(core.membership)) {
    core.placementRecord = ownMember(core.membership)
    applyMember(core.holders, core.placementRecord, dataMs)
    if (core.roster !== undefined) updateRoster(core.roster, core.placementRecord)
    emit(updateScheme(core.reconciler, core.placementRecord))
  }
  if (core.rounds !== undefined) {
    const { attested } = core.rounds.seats
    const before = attested.size
    emit(roundsTick(core.rounds, seatContext(core), dataMs))
    if (attested.size > before) emit(membershipStep(core.membership, { type: 'attested' }, nowMs))
  }
  dropRemovedSleepers(core)
  removeExpiredMembers(core.holders, dataMs)
  emit(writesTick(core.writes, core.holders, dataMs))
  emit(compareTick(core, dataMs))
  emit(gcTick(core.gc, core, dataMs, membersKnown(core, dataMs)))
  emit(fetchTick(core.fetches, core.holders, dataMs))
  emit(answerRecounts(core.surveys, core, dataMs))
  emit(queriesTick(core.surveys.open, surveyContext(core, dataMs)))
  emit(refsTick(core.refs, refContext(core, dataMs)))
  emit(mirrorsTick(core.mirrors, mirrorContext(core, dataMs), dataMs))
  const learnersOf = (id: string) => onlineLearners(core.refs.table, core.holders, id)
  emit(
    directoryTick(core.mirrorDirectory, { self: core.self, mirrors: core.mirrors, learnersOf, nowMs: dataMs })
  )
  core.passVersion = core.holders.version
  emit(auditTick(core.auditing, core.reconciler, viewOf(core, dataMs)))
  core.restDueMs = otherModulesDeadline(core)
  core.dataDueMs = Math.min(core.restDueMs, reconcileDeadline(core.reconciler))
  return actions
}

const WORK: ReadonlySet<CoreEvent['type']> = new Set([
  'served',
  'put',
  'want',
  'stored',
  'ref-draft',
  'ref-propose'
])

/** Whether an event stems from a request or a repair, and not from a periodic check. */
function isWork(event: CoreEvent): boolean {
  return event.type === 'ref-read' ? event.latest : WORK.has(event.type)
}

/** Missing blocks, except those just deleted because their owner's lease expired. */
function withoutExpired({ rounds }: Core, missing: Missing): Missing {
  if (rounds === undefined || rounds.leaseExpiry.dropped.size === 0) return missing
  return { ...missing, entries: missing.entries.filter((entry) => !isDropped(rounds.leaseExpiry, entry)) }
}

/** Starts an anti-entropy round if one is due, and updates the data deadline. */
function compareTick(core: Core, dataMs: number): CompareAction[] {
  const { reconciler, holders, fetches } = core
  const actions = reconcileTick(reconciler, holders, (peer) => mayList(fetches, peer, dataMs), dataMs)
  core.dataDueMs = Math.min(core.restDueMs, reconcileDeadline(reconciler))
  return actions
}

/**
 * The modules that an event can affect, and which must therefore run. Most events are gossip or anti-entropy
 * rounds that find no difference.
 */
function scopeOf(core: Core, event: CoreEvent): 'nothing' | 'comparing' | 'all' {
  if (event.type === 'tick' || event.type === 'served' || event.type === 'fetch-progress') return 'nothing'
  if (event.type === 'path' || event.type === 'path-failed') return 'nothing'
  if (event.type !== 'message') return 'all'
  if (isGossip(event.message)) return 'nothing'
  const { type } = event.message
  if (core.auditing.faults.cases.length > 0) return 'all' // any message proves that its sender is alive
  if (type === 'ref-compare' || type === 'ref-query' || type === 'ref-check') return 'nothing' // read-only
  const isViewCurrent = core.reconciler.viewVersion === core.holders.version
  return isViewCurrent && (type === 'compare' || type === 'compare-sums' || type === 'agree')
    ? 'comparing'
    : 'all'
}

/**
 * The clock for data timeouts: local time minus the time this node was stalled or suspended. Replies that
 * arrived meanwhile are still queued, and would otherwise seem late.
 */
function dataTime(core: Core, nowMs: number): number {
  // Probing is continuous, so the membership deadline is never far away. `steppedMs` prevents counting one
  // stall twice.
  const lateMs = nowMs - Math.max(core.steppedMs, membershipDeadline(core.membership))
  if (lateMs > core.config.gapMs) core.stalledMs += lateMs
  core.steppedMs = nowMs
  return nowMs - core.stalledMs
}

function memberChanged(core: Core, member: Member, dataMs: number): CoreAction[] {
  if (member.id === core.self) return []
  if (core.rounds !== undefined) observeMember(core.rounds, member, dataMs)
  applyMember(core.holders, member, dataMs)
  if (core.roster !== undefined) updateRoster(core.roster, member)
  recordAttendance(core.gc.attendance, member, core.config, core)
  setReporting(core.uplink, member.id, isOnline(member.state))
  const audit = auditMember(core.auditing, member.id, isOnline(member.state))
  if (isOnline(member.state)) {
    if (core.incarnations.get(member.id) !== member.incarnation) {
      reconcileRestart(core.reconciler, member.id)
    }
    core.incarnations.set(member.id, member.incarnation)
    return audit
  }
  core.incarnations.delete(member.id)
  reconcileForget(core.reconciler, member.id)
  gcForget(core.gc, member.id)
  return [
    ...audit,
    ...queriesForget(core.surveys.open, member.id),
    ...writesForget(core.writes, core.holders, member.id, dataMs),
    ...fetchForget(core.fetches, member.id, dataMs)
  ]
}

/**
 * The number of members lost together, and how much longer repair is limited to last replicas. Undefined if
 * repair is not paused.
 */
export function repairPausedFor(core: Core): { members: number; ms: number } | undefined {
  const { lost, untilMs } = core.holders.circuitBreaker
  const ms = untilMs - (core.steppedMs - core.stalledMs)
  return ms > 0 ? { members: lost.size, ms } : undefined
}

/**
 * Whether this member may leave permanently. Checked before it announces that, and again before it goes,
 * because others may be leaving too.
 * @param silent members that have not confirmed, since this one began to leave, that they are staying
 */
export function mayLeave(
  { reconciler, holders, membership }: Core,
  silent: readonly PeerId[] = []
): Departure {
  const leaving = members(membership).filter(({ state }) => state === 'leaving')
  const isFirst = leaving.length > 1 && leaving.every(({ id }) => id >= reconciler.self)
  return departureOf({ reconciler, holders, isFirst }, new Set(silent))
}

/** The blocks that a leaving member has not yet handed over. */
export function pendingHandoff(core: Core): Count {
  return mayLeave(core).left
}

/** Whether a replica is being deleted. Writes of that block must not be acknowledged meanwhile. */
export function isDeleting({ gc, rounds }: Core, key: BlockKey): boolean {
  return isBeingTrimmed(gc, key) || rounds?.leaseExpiry.deleting.has(key) === true
}
