/**
 * Relay selection. A member behind NAT holds reservations on two dialable members, and advertises only those
 * that were granted. It stays with a relay until a renewal fails, because every change is gossiped to all.
 */
import type { PeerId } from '../base/block.ts'
import { describe } from './local-member.ts'
import { isBehindNat, RELAYS_PER_MEMBER } from './nat-record.ts'
import { isDirect, type Membership, type Reservations } from './state.ts'
import { locate, mix } from './table.ts'

/** Interval between renewals, ms. They also keep the router's mapping alive, and reveal its loss. */
export const RESERVATION_RENEWAL_MS = 20_000
/** An idle member renews this much later, ms, which is still half of a reservation's lifetime. */
const IDLE_DELAY_MS = 2 * RESERVATION_RENEWAL_MS
/** Interval between reviews of the reservations, ms: one probe period. */
const REVIEW_MS = 1_000
/** How long a member is avoided after a failed reservation, ms. It doubles with each further failure. */
const BACKOFF = { ms: 1_000, msMax: 16_000 }
/** The longest backoff of a member that has no relay, ms. One that restarts cannot dial it. */
const UNRELAYED_BACKOFF_MS_MAX = 2_000
/** Failures are forgotten this long after the backoff, ms. */
const FAILURE_MEMORY_MS = 300_000

export function createReservations(): Reservations {
  return { held: new Map(), pending: new Set(), failed: new Map(), dueMs: Number.POSITIVE_INFINITY }
}

/** Renews the reservations that are due or in doubt, and requests the missing ones. */
export function reviewRelays(state: Membership, nowMs: number): void {
  const { reservations, reach, table } = state
  const { held, pending, failed } = reservations
  reservations.dueMs = reach.isHidden ? nowMs + REVIEW_MS : Number.POSITIVE_INFINITY
  for (const [id, { untilMs }] of failed) if (nowMs > untilMs + FAILURE_MEMORY_MS) failed.delete(id)
  const delayMs = state.idleness.isIdle ? IDLE_DELAY_MS : 0
  for (const [id, renewMs] of held) {
    if (!reach.isHidden || !mayRelay(state, id)) {
      held.delete(id)
      describe(state, {}, nowMs)
    } else if (
      nowMs >= renewMs + delayMs ||
      !isDirect(state, id) ||
      table.known.get(id)?.member.state !== 'alive'
    )
      reserve(state, id)
  }
  const missing = reach.isHidden ? RELAYS_PER_MEMBER - new Set([...held.keys(), ...pending]).size : 0
  if (missing > 0) for (const id of candidatesOf(state, nowMs).slice(0, missing)) reserve(state, id)
}

function reserve({ reservations: { pending }, out }: Membership, relay: PeerId): void {
  if (!pending.has(relay)) out.push({ type: 'reserve', relay })
  pending.add(relay)
}

export function onReserved(state: Membership, relay: PeerId, isGranted: boolean, nowMs: number): void {
  const { held, pending, failed } = state.reservations
  if (!pending.delete(relay)) return
  if (isGranted) {
    held.set(relay, nowMs + RESERVATION_RENEWAL_MS)
    failed.delete(relay)
  } else {
    const count = failed.get(relay)?.count ?? 0
    held.delete(relay)
    const msMax = held.size === 0 ? UNRELAYED_BACKOFF_MS_MAX : BACKOFF.msMax
    failed.set(relay, { count: count + 1, untilMs: nowMs + Math.min(msMax, BACKOFF.ms * 2 ** count) })
  }
  describe(state, {}, nowMs)
}

function mayRelay(membership: Membership, id: PeerId): boolean {
  const member = membership.table.known.get(id)?.member
  if (member === undefined || member.state === 'leaving' || member.state === 'left') return false
  return id !== membership.self && !isBehindNat(member)
}

/**
 * The possible relays, best first. Equals are ordered by a hash of both ids, which spreads the load. Without
 * any relay, dead members are tried too: after an outage of its own line, this member considers all dead.
 */
function candidatesOf(state: Membership, nowMs: number): PeerId[] {
  const { table, self, reservations } = state
  const { held, pending, failed } = reservations
  const isFree = (id: PeerId) => !held.has(id) && !pending.has(id) && nowMs >= (failed.get(id)?.untilMs ?? 0)
  const usableIn = (ids: readonly PeerId[]) => ids.filter((id) => isFree(id) && mayRelay(state, id))
  const online = usableIn(table.online)
  const { tag } = locate(self)
  const costOf = (id: PeerId) =>
    4 * (failed.get(id)?.count ?? 0) +
    2 * Number(!state.isAttested(id)) +
    Number(!isDirect(state, id)) +
    mix(tag ^ (table.known.get(id)?.tag ?? 0)) / 2 ** 32
  return (online.length + held.size > 0 ? online : usableIn(table.dead))
    .map((id) => ({ id, cost: costOf(id) }))
    .sort((a, b) => a.cost - b.cost)
    .map(({ id }) => id)
}
