/** Read-only views that each core module gets of the others, so that modules need not import each other. */

import type { CompareAction } from './anti-entropy/messages.ts'
import { setSortedOnly } from './anti-entropy/scheme.ts'
import type { Reconciler } from './anti-entropy/state.ts'
import type { PeerId } from './base/block.ts'
import { distancesOf } from './buckets/distances.ts'
import type { LogView, NamedLog } from './buckets/log/ports.ts'
import { hasAttended } from './gc/attendance.ts'
import { tombstoneLifetimeMs } from './gc/tombstones.ts'
import { missedMembers } from './membership/join.ts'
import { isOnline, type Member, offersSpace } from './membership/member.ts'
import { isSmall, neighboursOf } from './membership/neighbours.ts'
import { requestSlackMs } from './membership/round-trips.ts'
import type { KeptMember } from './membership/state.ts'
import { members } from './membership/swim.ts'
import { hasFingerprintSums, hasRefArchive } from './membership/version.ts'
import { isWorthMirroring } from './mirrors/discovery.ts'
import type { MirrorContext } from './mirrors/mirrors.ts'
import { isAsleep, isPeerOnline, onlineMembers } from './placement/holders.ts'
import { wakingRule } from './refs/archive-waking.ts'
import { eligibilityFor } from './refs/eligibility.ts'
import { restoreDowntime, withDowntime } from './refs/friends.ts'
import { restoreRoster, withRoster } from './refs/roster.ts'
import { facetsOf } from './refs/rules/meaning.ts'
import type { RefPartition } from './refs/rules/partitions.ts'
import { majorityOf, refId } from './refs/rules/record.ts'
import type { RefContext } from './refs/state.ts'
import { changedSince, knownRef } from './refs/table.ts'
import { blocksInFlight } from './safety/recount.ts'
import { atRiskPartitions, type Tally, tally } from './safety/replica-count.ts'
import type { SurveyContext } from './safety/survey.ts'
import { absences } from './seats/leases.ts'
import { type SeatProspect, seatProspect } from './seats/prospect.ts'
import { restoreSeats, seatList } from './seats/receive.ts'
import { ownLeaseMs } from './seats/rounds.ts'
import type { SeatContext } from './seats/state.ts'
import type { Core, CoreAction, CoreEvent } from './types.ts'

/** How long a starting node waits for members known only by address, ms: the duration of a join. */
const JOIN_WAIT_MS = 30_000

export function refContext({ holders, membership, bornMs }: Core, nowMs: number): RefContext {
  const isStarting = membership.joining.candidates.size > 0 && nowMs < bornMs + JOIN_WAIT_MS
  return {
    holders,
    nowMs,
    isStarting,
    isAlive: (peer) => membership.table.known.get(peer)?.member.state === 'alive',
    hasArchive: (peer) => hasRefArchive(membership.table.known.get(peer)?.member.version ?? ''),
    hasOlderMember: () =>
      members(membership).some(({ state, version }) => state !== 'left' && !hasRefArchive(version)),
    isIdle: membership.idleness.isIdle,
    slackMs: requestSlackMs(membership.probing.roundTrips),
    isIsolated: isStarting && onlineMembers(holders).every((id) => id === membership.self)
  }
}

/** Tells the partitions of the archive whose refs must be loaded now. */
export function partitionsToWake(core: Core, nowMs: number): (partition: RefPartition) => boolean {
  return wakingRule(core.refs, refContext(core, nowMs))
}

/** The other online nodes with which this one compares its archive. */
export function archivePeers(core: Core): PeerId[] {
  const { hasArchive } = refContext(core, 0)
  return onlineMembers(core.holders).filter((peer) => peer !== core.self && hasArchive?.(peer))
}

/** @param owner the key that owns the buckets */
export function logView(core: Core, owner: PeerId, nowMs: () => number): LogView {
  const { refs } = core
  const { table } = refs
  const idOf = (name: string) => refId({ owner, name }, table.crypto.sha256)
  const isUp = (peer: PeerId) => isPeerOnline(core.holders, peer)
  // A leaving node has resigned before its votes move.
  const mayJoin = (peer: PeerId) =>
    isUp(peer) && refs.roster?.nodes.has(peer) === true && core.holders.standing.get(peer)?.full !== true
  const open = new Map<string, NamedLog>()
  let version = 0
  return {
    ...distancesOf(core),
    self: table.self,
    isOnline: isUp,
    mayJoin,
    voters(name) {
      const voters = knownRef(table, idOf(name))?.entry.best?.record.electorate ?? []
      return { online: voters.filter(mayJoin), quorum: majorityOf(voters) }
    },
    namedLogs() {
      for (const id of changedSince(table, version) ?? [...open.keys(), ...table.stored.keys()]) {
        const record = table.stored.get(id)?.entry.best?.record
        const header =
          record?.root !== undefined && record.owner === owner && facetsOf(record.metadata).bucket?.log
        if (record && header) open.set(id, { record, header })
        else open.delete(id)
      }
      version = table.version
      return [...open.values()]
    },
    eligibility: (name) => eligibilityFor(refs, refContext(core, nowMs()), idOf(name)),
    lineage: () => refs.voter.lineage
  }
}

/**
 * Whether this node has only just started, and has not heard of a member that does not sleep. That member may
 * be online, so its copies must not be replaced yet.
 */
export function mayMissOnlineMembers(core: Core, nowMs: number): boolean {
  const { membership, holders } = core
  const isUnheard = ({ id }: KeptMember) => !membership.table.known.has(id) && !isAsleep(holders, id)
  return refContext(core, nowMs).isStarting && missedMembers(membership).some(isUnheard)
}

/**
 * The size of the network, counting dead members but not departed ones. Infinite while this node still waits
 * for members known only by address.
 */
export function membersKnown(core: Core, nowMs: number): number {
  const { online, dead } = core.membership.table
  return refContext(core, nowMs).isStarting ? Number.POSITIVE_INFINITY : online.length + dead.length
}

/**
 * The number of nodes that offer space, online or not. Nodes that are leaving, have left or were forgotten do
 * not count, nor do those of a public network that have no seat.
 */
export function storingNodeCount({ roster, rounds, membership: { table } }: Core): number {
  if (roster !== undefined) return [...roster.nodes.values()].filter((node) => !node.offersNoSpace).length
  const isStoring = (id: PeerId): boolean => {
    const member = table.known.get(id)?.member
    if (member === undefined) return true // a seat from the previous run
    return offersSpace(member) && member.state !== 'leaving' && member.state !== 'left'
  }
  return [...(rounds?.seats.seated ?? table.known).keys()].filter(isStoring).length
}

/**
 * The same, but at least `replicas` in a public network. There a node loses its seat by a long absence,
 * although it still has its copies.
 */
export function possibleHolderCount(core: Core, replicas: number): number {
  const storing = storingNodeCount(core)
  return core.rounds === undefined ? storing : Math.max(storing, replicas)
}

/** Whether every node of the roster has lately been online for long enough to catch up. False without one. */
export function haveAllAttended({ self, roster, gc, config }: Core, nowMs: number): boolean {
  if (roster === undefined) return false
  return [...roster.nodes.keys()].every((id) => id === self || hasAttended(gc.attendance, id, config, nowMs))
}

/** The lifetime of tombstones, as the attendance of the roster and this member's free space allow now. */
export function currentTombstoneLifetimeMs(core: Core, nowMs: number): number {
  const { self, gc, holders } = core
  const isFull = holders.standing.get(self)?.full === true
  return tombstoneLifetimeMs({ haveAllAttended: haveAllAttended(core, nowMs), isFull }, gc.collecting.config)
}

export function mirrorContext({ refs, mirrorDirectory, self }: Core, nowMs: number): MirrorContext {
  return {
    bestOf: (id) => knownRef(refs.table, id)?.entry.best?.record,
    isWorth: (id, isMirror) => isWorthMirroring(mirrorDirectory, { ref: id, self, isMirror }, nowMs)
  }
}

export function viewOf({ holders, membership }: Core, nowMs: number) {
  const isUp = (id: PeerId): boolean => {
    const member = membership.table.known.get(id)?.member
    return member !== undefined && isOnline(member.state)
  }
  return { holders, isOnline: isUp, nowMs }
}

/**
 * Cache lifetime of a report of under-replication, ms. Computing one takes 130 ms for 65,536 differing slots,
 * and during a repair every node asks.
 */
const TALLY_CACHE_MS = 1_000

/** The local replication report. With `without`, as if these members were lost. */
function ownTally(core: Core, nowMs: number, without: readonly PeerId[] = []): Tally {
  const { cachedTally, holders } = core
  if (without.length > 0) return tally(core, { nowMs, without: new Set(without) })
  if (cachedTally?.view === holders.version && nowMs < cachedTally.atMs + TALLY_CACHE_MS)
    return cachedTally.tally
  const own = tally(core, { nowMs })
  // Never cache a healthy report: a stale one could show unsafe data as safe.
  core.cachedTally = own.short.length > 0 ? { tally: own, atMs: nowMs, view: holders.version } : undefined
  return own
}

/** The view for surveys: the local results, and the members to ask. */
export function surveyContext(core: Core, nowMs: number): SurveyContext {
  return {
    others: () => onlineMembers(core.holders).filter((id) => id !== core.self),
    nowMs,
    slackMs: requestSlackMs(core.membership.probing.roundTrips),
    inFlight: () => blocksInFlight(core.writes),
    isFull: core.holders.standing.get(core.self)?.full === true,
    tallyOf: (without) => ownTally(core, nowMs, without),
    atRiskOf: (without) => atRiskPartitions(core, new Set(without))
  }
}

/** The view for witnesses. A member that ignored many audits may hold nothing at all. */
export function seatContext({ holders, membership, auditing, reconciler }: Core): SeatContext {
  return {
    holders,
    sha256: reconciler.sha256,
    members: () => members(membership),
    memberOf: (id) => membership.table.known.get(id)?.member,
    neighbours: () => (isSmall(membership) ? undefined : neighboursOf(membership)),
    passesAudits(id) {
      const { rounds = 0, silent = 0 } = auditing.audits.records.get(id) ?? {}
      return rounds > 0 || silent < SILENT_MAX
    }
  }
}

/** Unanswered audits after which a member that never answered one is not vouched for. An estimate. */
const SILENT_MAX = 4

/** In a public network: the lease that this member's data would have if it went offline now, ms. */
export function leaseHereMs({ rounds, steppedMs, stalledMs }: Core): number | undefined {
  return rounds && Math.round(ownLeaseMs(rounds, steppedMs - stalledMs))
}

/** In a public network: whether this member has a seat, or when it gets one. */
export function seatHere({ rounds, self, steppedMs, stalledMs }: Core): SeatProspect | undefined {
  return rounds && seatProspect(rounds.seats, self, steppedMs - stalledMs)
}

/** Whether most seated nodes are online as seen from here, so that they see this node and renew its lease. */
export function isLeaseRenewed({ rounds, holders, self }: Core): boolean {
  const seated = [...(rounds?.seats.seated.keys() ?? [])]
  return 2 * seated.filter((id) => id === self || isPeerOnline(holders, id)).length > seated.length
}

/** Adds the seats to the persisted member list, so that a network survives a complete shutdown. */
export function withSeats(
  { rounds, self, roster, refs: { friends } }: Core,
  action: CoreAction & { type: 'persist-members' },
  nowMs: number
): CoreAction {
  if (roster !== undefined) {
    const members = withRoster(roster, self, action.members)
    return { ...action, members: friends === undefined ? members : withDowntime(friends, members) }
  }
  if (rounds === undefined) return action
  const seats = new Map(seatList(rounds, nowMs).map(({ id, knownMs, range }) => [id, { knownMs, range }]))
  const offline = new Map(absences(rounds.leaseExpiry.leases, nowMs).map((one) => [one.id, one]))
  const known = new Map(action.members.map((one) => [one.id, one]))
  const members = [...new Set([self, ...known.keys(), ...offline.keys()])].map((id): KeptMember => {
    return { addresses: [], ...known.get(id), ...seats.get(id), ...offline.get(id), id }
  })
  return { ...action, members }
}

/** Restores the persisted seats, and returns the members to dial. */
export function restorePersisted(
  { rounds, self, roster, refs: { directory, friends } }: Core,
  { members }: CoreEvent & { type: 'remember' },
  nowMs: number
): KeptMember[] {
  if (roster !== undefined) restoreRoster(roster, members, roster.nodes.get(self)?.weight ?? 1)
  if (friends !== undefined) restoreDowntime(friends, members)
  if (directory !== undefined) Object.assign(directory, { hasRoster: true, checked: undefined })
  if (rounds === undefined) return [...members]
  const seats = members.map(({ id, knownMs = 0, range }) => ({ id, knownMs, range }))
  const offline = members.flatMap(({ id, awayMs, tookPartMs = 0 }) => {
    return awayMs === undefined ? [] : [{ id, awayMs, tookPartMs }]
  })
  restoreSeats(rounds, { seats, offline }, nowMs)
  // Do not dial long-gone members. They are persisted only to count their leases.
  return members.filter(({ id, addresses, awayMs }) => {
    return id !== self && (awayMs === undefined || addresses.length > 0)
  })
}

/** Applies a member's record to the fingerprint scheme. */
export function updateScheme(reconciler: Reconciler, { id, state, version }: Member): CompareAction[] {
  const counts = isOnline(state) || id === reconciler.self
  return setSortedOnly(reconciler, id, counts && !hasFingerprintSums(version))
}
