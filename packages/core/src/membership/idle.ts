/**
 * Idle mode. Probes and anti-entropy rounds are most of the traffic of a node without work, so after a minute
 * it sends fewer of them. Timeouts do not change, a closed connection is still probed at once, and the first
 * work restores the normal rates.
 */
import { isSmall } from './neighbours.ts'
import { type Idleness, type Membership, onlineMember, ownMember, probeSoon } from './state.ts'

/** Time without work after which a member is idle, ms. Longer than the pauses within a job. An estimate. */
export const IDLE_AFTER_MS = 60_000
/** An idle member probes in one of this many protocol periods. */
const PERIODS_PER_PROBE = 6
/** Factor on the interval between anti-entropy rounds that found no difference. */
export const IDLE_COMPARE_FACTOR = 12

export function createIdleness(nowMs: number): Idleness {
  return { isIdle: false, dueMs: nowMs + IDLE_AFTER_MS, periods: 0 }
}

/** Ends idle mode. A small network is probed at once, because a member may have failed unnoticed. */
export function recordWork(state: Membership, nowMs: number): void {
  const { idleness } = state
  if (idleness.isIdle && isSmall(state)) for (const id of state.probing.ring) probeSoon(state, id)
  idleness.isIdle = false
  idleness.dueMs = nowMs + IDLE_AFTER_MS
}

/** Call once per protocol period. Returns whether this period has a probe. */
export function startPeriod(state: Membership, nowMs: number): boolean {
  const { idleness } = state
  if (nowMs >= idleness.dueMs) {
    idleness.isIdle = mayIdle(state)
    idleness.dueMs = nowMs + IDLE_AFTER_MS
  }
  return !idleness.isIdle || ++idleness.periods % PERIODS_PER_PROBE === 0
}

/** A neighbour that is leaving, suspect or without a path is work. Within one machine, messages are free. */
function mayIdle(state: Membership): boolean {
  const { ring, roundTrips } = state.probing
  const neighbours = ring.flatMap((id) => onlineMember(state, id) ?? [])
  return (
    ownMember(state).state === 'alive' &&
    neighbours.every((member) => member.state === 'alive' && state.connected.has(member.id)) &&
    neighbours.some(({ id }) => !roundTrips.isLocal(id))
  )
}
