/**
 * Storage leases in a public network: the retention of an offline owner's data. A lease lasts as long as the
 * owner took part, within the bounds of the rules, and starts when the owner was last online. There is no
 * renewal: an online owner always has a full lease.
 * Each member counts on its own clock, which runs only while it can reach most others. A starting member
 * adopts the majority count of a few peers.
 */
import type { PeerId } from '../base/block.ts'
import { type Absence, LAPSED_MAX } from './messages.ts'
import type { SeatRules } from './rules.ts'

/** Owners that are offline, and are remembered. Twice the number of members that Cairn is made for. */
const AWAY_MAX = 20_000
/** The part of them that stays when there are too many. */
const AWAY_KEPT = 0.75
/** How often in the shortest lease each member looks who is offline, and tells. */
export const CHECKS_PER_LEASE = 30
/** What a member said counts for so many looks, and so does what was found on this disk. */
const REPORT_TTL_CHECKS = 3
/** Sets of owners of whose blocks it is remembered that nobody else claims them. */
const RIPE_MAX = 20_000

/** By this member's own clock, ms. */
interface Away {
  knownSinceMs: number
  sinceMs: number
  /** When a claim of it was last seen on this disk. */
  claimedMs: number
}

export interface Leases {
  readonly rules: SeatRules
  readonly away: Map<PeerId, Away>
  /** Whose lease is over, as other members say. Only owners of whom this one finds the same. */
  readonly said: Map<PeerId, { readonly over: ReadonlySet<PeerId>; readonly untilMs: number }>
  /** Owners that blocks here wait for: nobody else claims these. By their ids, with when the last went. */
  readonly ripe: Map<string, { readonly owners: readonly PeerId[]; lastMs: number; untilMs: number }>
  lookedMs: number
}

export function createLeases(rules: SeatRules, nowMs: number): Leases {
  return { rules, away: new Map(), said: new Map(), ripe: new Map(), lookedMs: nowMs }
}

/** Between two looks, ms. */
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

/** An owner is not there. If that was known, it has been offline since then. */
export function ownerWent({ away }: Leases, id: PeerId, knownSinceMs: number, nowMs: number): void {
  if (away.has(id)) return
  away.set(id, { knownSinceMs, sinceMs: nowMs, claimedMs: nowMs })
  if (away.size <= AWAY_MAX) return
  // Those that took part for the shortest time go, so that a swarm displaces nobody else.
  const tookPartMs = (one: Away): number => one.sinceMs - one.knownSinceMs
  const all = [...away].sort(([, a], [, b]) => tookPartMs(b) - tookPartMs(a))
  for (const [one] of all.slice(AWAY_KEPT * AWAY_MAX)) away.delete(one)
}

/** Something that an owner claims is on this disk. */
export function ownerClaims({ away }: Leases, id: PeerId, nowMs: number): void {
  const one = away.get(id)
  if (one !== undefined) one.claimedMs = nowMs
}

/** Whether an owner has been offline for longer than its lease. */
export function isExpired({ away, rules }: Leases, id: PeerId, nowMs: number): boolean {
  const one = away.get(id)
  return one !== undefined && nowMs - one.sinceMs >= leaseMs(rules, one.sinceMs - one.knownSinceMs)
}

/** Everybody whose lease is over, those first that have been offline for longest. */
export function allExpired(leases: Leases, nowMs: number): PeerId[] {
  const over = [...leases.away].filter(([id]) => isExpired(leases, id, nowMs))
  return over.sort(([, a], [, b]) => a.sinceMs - b.sinceMs).map(([id]) => id)
}

/** Blocks here are claimed by these owners, whose leases are over, and by nobody else. */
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
  const told = new Set<PeerId>()
  for (const { owners } of [...leases.ripe.values()].sort((a, b) => a.lastMs - b.lastMs)) {
    const more = owners.filter((id) => !told.has(id))
    if (told.size + more.length > LAPSED_MAX || !more.every((id) => known.has(id))) continue
    for (const id of more) told.add(id)
  }
  for (const id of over) if (told.size < LAPSED_MAX) told.add(id)
  return [...told]
}

/**
 * Advances the leases, except while this member is partitioned and would miss everyone. An owner is forgotten
 * only after its blocks have been gone for a while, because another holder may have counted less time and
 * deletion needs all of them to agree.
 */
export function advanceLeases(leases: Leases, { isTogether }: { isTogether: boolean }, nowMs: number): void {
  const { away, said, ripe, rules, lookedMs } = leases
  leases.lookedMs = nowMs
  for (const [id, one] of away) {
    const missedMs = isTogether ? 0 : nowMs - Math.max(lookedMs, one.sinceMs)
    one.knownSinceMs += missedMs
    one.sinceMs += missedMs
    const neededMs = Math.max(one.claimedMs, one.sinceMs + leaseMs(rules, one.sinceMs - one.knownSinceMs))
    if (nowMs - neededMs >= rules.leaseLeastMs) away.delete(id)
  }
  for (const [id, { untilMs }] of said) if (untilMs <= nowMs) said.delete(id)
  for (const [name, { untilMs }] of ripe) if (untilMs <= nowMs) ripe.delete(name)
}

/** Another member says whose lease is over. */
export function onExpiryReport(leases: Leases, from: PeerId, owners: readonly PeerId[], nowMs: number): void {
  const over = new Set(owners.filter((id) => isExpired(leases, id, nowMs)))
  leases.said.set(from, { over, untilMs: nowMs + REPORT_TTL_CHECKS * checkIntervalMs(leases) })
}

export function hasReportedExpiry({ said }: Leases, by: PeerId, owner: PeerId): boolean {
  return said.get(by)?.over.has(owner) === true
}

/** What this member has counted, as it is sent to others and kept for the next start. */
export function absences({ away }: Leases, nowMs: number): Absence[] {
  return [...away].map(([id, { knownSinceMs, sinceMs }]) => {
    return { id, tookPartMs: Math.round(sinceMs - knownSinceMs), awayMs: Math.round(nowMs - sinceMs) }
  })
}

/** Takes over what others, or the last run of this member, have counted. */
export function takeAbsences({ away }: Leases, counted: readonly Absence[], nowMs: number): void {
  for (const { id, tookPartMs, awayMs } of counted.slice(0, AWAY_MAX)) {
    const sinceMs = nowMs - awayMs
    away.set(id, { knownSinceMs: sinceMs - tookPartMs, sinceMs, claimedMs: nowMs })
  }
}
