/**
 * Storage leases in a public network: the retention of an offline owner's data. A lease lasts as long as the
 * owner took part, within the bounds of the rules, and starts when the owner was last online. There is no
 * renewal: an online owner always has a full lease.
 * Each member counts on its own clock, which runs only while it can reach most others. A starting member
 * adopts the majority count of a few peers.
 */
import type { PeerId } from '../base/block.ts'
import { type Absence, EXPIRED_MAX } from './messages.ts'
import type { SeatRules } from './rules.ts'

/** Tracked offline owners. Twice the design size. */
const OFFLINE_MAX = 20_000
/** The fraction of them kept on overflow. */
const OFFLINE_RETAINED_FRACTION = 0.75
/** Lease checks and reports per minimum lease. */
export const CHECKS_PER_LEASE = 30
/** Validity of a peer's report and of a local scan result, in check intervals. */
const REPORT_TTL_CHECKS = 3
/** Limit on the owner sets in `deletable`. */
const DELETABLE_MAX = 20_000

/** An offline owner. Times are by the local clock, ms. */
interface OfflineOwner {
  knownSinceMs: number
  sinceMs: number
  /** When one of its claims was last seen in the local store. */
  claimedMs: number
}

export interface Leases {
  readonly rules: SeatRules
  readonly offline: Map<PeerId, OfflineOwner>
  /** Expired leases reported by each peer, restricted to those that have expired here too. */
  readonly reported: Map<PeerId, { readonly expired: ReadonlySet<PeerId>; readonly untilMs: number }>
  /** Sets of expired owners that alone claim some local block, with the time when the last went offline. */
  readonly deletable: Map<string, { readonly owners: readonly PeerId[]; lastMs: number; untilMs: number }>
  checkedMs: number
}

export function createLeases(rules: SeatRules, nowMs: number): Leases {
  return { rules, offline: new Map(), reported: new Map(), deletable: new Map(), checkedMs: nowMs }
}

export function checkIntervalMs({ rules }: Pick<Leases, 'rules'>): number {
  return rules.leaseLeastMs / CHECKS_PER_LEASE
}

/** The lease of an owner that took part for this long, ms. */
export function leaseMs({ leaseLeastMs, leaseMostMs }: SeatRules, participationMs: number): number {
  return Math.min(leaseMostMs, Math.max(leaseLeastMs, participationMs))
}

export function recordOwnerOnline({ offline }: Leases, id: PeerId): void {
  offline.delete(id)
}

/** Records that an owner is offline. An existing record keeps its earlier time. */
export function recordOwnerOffline(
  { offline }: Leases,
  id: PeerId,
  knownSinceMs: number,
  nowMs: number
): void {
  if (offline.has(id)) return
  offline.set(id, { knownSinceMs, sinceMs: nowMs, claimedMs: nowMs })
  if (offline.size <= OFFLINE_MAX) return
  // Evict the owners with the shortest participation, so that a Sybil swarm displaces nobody else.
  const participationMs = (one: OfflineOwner): number => one.sinceMs - one.knownSinceMs
  const all = [...offline].sort(([, a], [, b]) => participationMs(b) - participationMs(a))
  for (const [one] of all.slice(OFFLINE_RETAINED_FRACTION * OFFLINE_MAX)) offline.delete(one)
}

/** Records that the local store has a block claimed by this owner. */
export function recordOwnerClaim({ offline }: Leases, id: PeerId, nowMs: number): void {
  const one = offline.get(id)
  if (one !== undefined) one.claimedMs = nowMs
}

/** Whether an owner has been offline for longer than its lease. */
export function isExpired({ offline, rules }: Leases, id: PeerId, nowMs: number): boolean {
  const one = offline.get(id)
  return one !== undefined && nowMs - one.sinceMs >= leaseMs(rules, one.sinceMs - one.knownSinceMs)
}

/** All owners with an expired lease, longest offline first. */
export function allExpired(leases: Leases, nowMs: number): PeerId[] {
  const expired = [...leases.offline].filter(([id]) => isExpired(leases, id, nowMs))
  return expired.sort(([, a], [, b]) => a.sinceMs - b.sinceMs).map(([id]) => id)
}

/** Records that some local blocks are claimed only by these expired owners. */
export function recordDeletable(leases: Leases, claiming: readonly PeerId[], nowMs: number): void {
  const { offline, deletable } = leases
  const owners = [...new Set(claiming)].sort()
  const name = owners.join(' ')
  if (!deletable.has(name) && deletable.size >= DELETABLE_MAX) return
  const lastMs = Math.max(...owners.map((id) => offline.get(id)?.sinceMs ?? nowMs))
  deletable.set(name, { owners, lastMs, untilMs: nowMs + REPORT_TTL_CHECKS * checkIntervalMs(leases) })
}

/**
 * Expired leases to report, up to one message. Owners whose blocks can be deleted come first: the others may
 * be numerous, and their blocks also have a live owner.
 */
export function expiredToReport(leases: Leases, nowMs: number): PeerId[] {
  const expired = allExpired(leases, nowMs)
  const known = new Set(expired)
  const reported = new Set<PeerId>()
  for (const { owners } of [...leases.deletable.values()].sort((a, b) => a.lastMs - b.lastMs)) {
    const more = owners.filter((id) => !reported.has(id))
    if (reported.size + more.length > EXPIRED_MAX || !more.every((id) => known.has(id))) continue
    for (const id of more) reported.add(id)
  }
  for (const id of expired) if (reported.size < EXPIRED_MAX) reported.add(id)
  return [...reported]
}

/**
 * Advances the leases, except while this member is partitioned and would miss everyone. An owner is forgotten
 * only after its blocks have been gone for a while, because another holder may have counted less time and
 * deletion needs all of them to agree.
 */
export function advanceLeases(
  leases: Leases,
  { seesMajority }: { seesMajority: boolean },
  nowMs: number
): void {
  const { offline, reported, deletable, rules, checkedMs } = leases
  leases.checkedMs = nowMs
  for (const [id, one] of offline) {
    const missedMs = seesMajority ? 0 : nowMs - Math.max(checkedMs, one.sinceMs)
    one.knownSinceMs += missedMs
    one.sinceMs += missedMs
    const neededMs = Math.max(one.claimedMs, one.sinceMs + leaseMs(rules, one.sinceMs - one.knownSinceMs))
    if (nowMs - neededMs >= rules.leaseLeastMs) offline.delete(id)
  }
  for (const [id, { untilMs }] of reported) if (untilMs <= nowMs) reported.delete(id)
  for (const [name, { untilMs }] of deletable) if (untilMs <= nowMs) deletable.delete(name)
}

/** Records a peer's report of expired leases. */
export function onExpiryReport(leases: Leases, from: PeerId, owners: readonly PeerId[], nowMs: number): void {
  const expired = new Set(owners.filter((id) => isExpired(leases, id, nowMs)))
  leases.reported.set(from, { expired, untilMs: nowMs + REPORT_TTL_CHECKS * checkIntervalMs(leases) })
}

export function hasReportedExpiry({ reported }: Leases, by: PeerId, owner: PeerId): boolean {
  return reported.get(by)?.expired.has(owner) === true
}

/** The offline times of all tracked owners, for peers and for persistence. */
export function absences({ offline }: Leases, nowMs: number): Absence[] {
  return [...offline].map(([id, { knownSinceMs, sinceMs }]) => {
    return { id, tookPartMs: Math.round(sinceMs - knownSinceMs), awayMs: Math.round(nowMs - sinceMs) }
  })
}

/** Adopts offline times from peers or from the previous run. */
export function adoptAbsences({ offline }: Leases, counted: readonly Absence[], nowMs: number): void {
  for (const { id, tookPartMs, awayMs } of counted.slice(0, OFFLINE_MAX)) {
    const sinceMs = nowMs - awayMs
    offline.set(id, { knownSinceMs: sinceMs - tookPartMs, sinceMs, claimedMs: nowMs })
  }
}
