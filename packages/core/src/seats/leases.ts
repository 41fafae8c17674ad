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
const AWAY_MAX = 20_000
/** The fraction of them kept on overflow. */
const AWAY_KEPT = 0.75
/** Lease checks and reports per minimum lease. */
export const CHECKS_PER_LEASE = 30
/** Validity of a peer's report and of a local scan result, in check intervals. */
const REPORT_TTL_CHECKS = 3
/** Limit on the owner sets in `ripe`. */
const RIPE_MAX = 20_000

/** An offline owner. Times are by the local clock, ms. */
interface Away {
  knownSinceMs: number
  sinceMs: number
  /** When one of its claims was last seen in the local store. */
  claimedMs: number
}

export interface Leases {
  readonly rules: SeatRules
  readonly away: Map<PeerId, Away>
  /** Expired leases reported by each peer, restricted to those that have expired here too. */
  readonly reported: Map<PeerId, { readonly over: ReadonlySet<PeerId>; readonly untilMs: number }>
  /** Sets of expired owners that alone claim some local block, with the time when the last went offline. */
  readonly ripe: Map<string, { readonly owners: readonly PeerId[]; lastMs: number; untilMs: number }>
  checkedMs: number
}

export function createLeases(rules: SeatRules, nowMs: number): Leases {
  return { rules, away: new Map(), reported: new Map(), ripe: new Map(), checkedMs: nowMs }
}

/** The interval between lease checks, ms. */
export function checkIntervalMs({ rules }: Pick<Leases, 'rules'>): number {
  return rules.leaseLeastMs / CHECKS_PER_LEASE
}

/** The lease of an owner that took part for this long, ms. */
export function leaseMs({ leaseLeastMs, leaseMostMs }: SeatRules, tookPartMs: number): number {
  return Math.min(leaseMostMs, Math.max(leaseLeastMs, tookPartMs))
}

export function ownerCame({ away }: Leases, id: PeerId): void {
  away.delete(id)
}

/** Records that an owner is offline. An existing record keeps its earlier time. */
export function ownerWent({ away }: Leases, id: PeerId, knownSinceMs: number, nowMs: number): void {
  if (away.has(id)) return
  away.set(id, { knownSinceMs, sinceMs: nowMs, claimedMs: nowMs })
  if (away.size <= AWAY_MAX) return
  // Evict the owners with the shortest participation, so that a Sybil swarm displaces nobody else.
  const tookPartMs = (one: Away): number => one.sinceMs - one.knownSinceMs
  const all = [...away].sort(([, a], [, b]) => tookPartMs(b) - tookPartMs(a))
  for (const [one] of all.slice(AWAY_KEPT * AWAY_MAX)) away.delete(one)
}

/** Records that the local store has a block claimed by this owner. */
export function ownerClaims({ away }: Leases, id: PeerId, nowMs: number): void {
  const one = away.get(id)
  if (one !== undefined) one.claimedMs = nowMs
}

/** Whether an owner has been offline for longer than its lease. */
export function isExpired({ away, rules }: Leases, id: PeerId, nowMs: number): boolean {
  const one = away.get(id)
  return one !== undefined && nowMs - one.sinceMs >= leaseMs(rules, one.sinceMs - one.knownSinceMs)
}

/** All owners with an expired lease, longest offline first. */
export function allExpired(leases: Leases, nowMs: number): PeerId[] {
  const over = [...leases.away].filter(([id]) => isExpired(leases, id, nowMs))
  return over.sort(([, a], [, b]) => a.sinceMs - b.sinceMs).map(([id]) => id)
}

/** Records that some local blocks are claimed only by these expired owners. */
export function ownersAlone(leases: Leases, claiming: readonly PeerId[], nowMs: number): void {
  const { away, ripe } = leases
  const owners = [...new Set(claiming)].sort()
  const name = owners.join(' ')
  if (!ripe.has(name) && ripe.size >= RIPE_MAX) return
  const lastMs = Math.max(...owners.map((id) => away.get(id)?.sinceMs ?? nowMs))
  ripe.set(name, { owners, lastMs, untilMs: nowMs + REPORT_TTL_CHECKS * checkIntervalMs(leases) })
}

/**
 * Expired leases to report, up to one message. Owners whose blocks can be deleted come first: the others may
 * be numerous, and their blocks also have a live owner.
 */
export function expiredToReport(leases: Leases, nowMs: number): PeerId[] {
  const over = allExpired(leases, nowMs)
  const known = new Set(over)
  const reported = new Set<PeerId>()
  for (const { owners } of [...leases.ripe.values()].sort((a, b) => a.lastMs - b.lastMs)) {
    const more = owners.filter((id) => !reported.has(id))
    if (reported.size + more.length > EXPIRED_MAX || !more.every((id) => known.has(id))) continue
    for (const id of more) reported.add(id)
  }
  for (const id of over) if (reported.size < EXPIRED_MAX) reported.add(id)
  return [...reported]
}

/**
 * Advances the leases, except while this member is partitioned and would miss everyone. An owner is forgotten
 * only after its blocks have been gone for a while, because another holder may have counted less time and
 * deletion needs all of them to agree.
 */
export function advanceLeases(leases: Leases, { isTogether }: { isTogether: boolean }, nowMs: number): void {
  const { away, reported, ripe, rules, checkedMs } = leases
  leases.checkedMs = nowMs
  for (const [id, one] of away) {
    const missedMs = isTogether ? 0 : nowMs - Math.max(checkedMs, one.sinceMs)
    one.knownSinceMs += missedMs
    one.sinceMs += missedMs
    const neededMs = Math.max(one.claimedMs, one.sinceMs + leaseMs(rules, one.sinceMs - one.knownSinceMs))
    if (nowMs - neededMs >= rules.leaseLeastMs) away.delete(id)
  }
  for (const [id, { untilMs }] of reported) if (untilMs <= nowMs) reported.delete(id)
  for (const [name, { untilMs }] of ripe) if (untilMs <= nowMs) ripe.delete(name)
}

/** Records a peer's report of expired leases. */
export function onExpiryReport(leases: Leases, from: PeerId, owners: readonly PeerId[], nowMs: number): void {
  const over = new Set(owners.filter((id) => isExpired(leases, id, nowMs)))
  leases.reported.set(from, { over, untilMs: nowMs + REPORT_TTL_CHECKS * checkIntervalMs(leases) })
}

export function hasReportedExpiry({ reported }: Leases, by: PeerId, owner: PeerId): boolean {
  return reported.get(by)?.over.has(owner) === true
}

/** The offline times of all tracked owners, for peers and for persistence. */
export function absences({ away }: Leases, nowMs: number): Absence[] {
  return [...away].map(([id, { knownSinceMs, sinceMs }]) => {
    return { id, tookPartMs: Math.round(sinceMs - knownSinceMs), awayMs: Math.round(nowMs - sinceMs) }
  })
}

/** Adopts offline times from peers or from the previous run. */
export function takeAbsences({ away }: Leases, counted: readonly Absence[], nowMs: number): void {
  for (const { id, tookPartMs, awayMs } of counted.slice(0, AWAY_MAX)) {
    const sinceMs = nowMs - awayMs
    away.set(id, { knownSinceMs: sinceMs - tookPartMs, sinceMs, claimedMs: nowMs })
  }
}
