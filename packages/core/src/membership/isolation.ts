/**
 * Early verdict on a silent majority. A suspicion that nobody confirms lasts long, because the accuser may be
 * the slow one, and requests wait meanwhile. But the majority cannot confirm its own silence. So while a
 * member has requests, it declares the silent members dead early if they are at least half of the network.
 * It does not gossip that verdict, because it is probably the one that is cut off.
 */
import type { PeerId } from '../base/block.ts'
import { setDead } from './gossip.ts'
import { isSmall } from './neighbours.ts'
import { isDistant, ROUTER_QUEUE_MS, requestSlackMs } from './round-trips.ts'
import { type Isolation, type Membership, onlineCount } from './state.ts'

/** Time for which a request may wait after it was reported, ms: the longest vote. */
const REQUEST_MS = 30_000
/** The silence that a verdict needs, in minimum suspicion timeouts. */
const SILENCE_FACTOR = 2

export function createIsolation(): Isolation {
  return {
    silentSinceMs: new Map(),
    requestsUntilMs: Number.NEGATIVE_INFINITY,
    dueMs: Number.POSITIVE_INFINITY
  }
}

export function recordRequest(state: Membership, nowMs: number): void {
  const { isolation, suspicions } = state
  if (nowMs >= isolation.requestsUntilMs && suspicions.size > 0) isolation.dueMs = nowMs
  isolation.requestsUntilMs = nowMs + REQUEST_MS
}

/** Whether a request may be waiting for silent members. In a large network, a member probes too few. */
export function watchesMajority(state: Membership, nowMs: number): boolean {
  return nowMs < state.isolation.requestsUntilMs && isSmall(state)
}

export function tickIsolation(state: Membership, nowMs: number): void {
  const { isolation, suspicions } = state
  isolation.dueMs = Number.POSITIVE_INFINITY
  if (!watchesMajority(state, nowMs)) return
  const overdue: PeerId[] = []
  for (const [id, sinceMs] of isolation.silentSinceMs) {
    if (!suspicions.has(id)) continue
    const dueMs = sinceMs + silenceLimitMs(state, id)
    if (dueMs <= nowMs) overdue.push(id)
    else isolation.dueMs = Math.min(isolation.dueMs, dueMs)
  }
  if (2 * overdue.length >= onlineCount(state)) for (const id of overdue) setDead(state, id, nowMs)
}

/** A probe and its ack may each wait in a queue, unless the member is near and has closed its connection. */
function silenceLimitMs({ config, connected, probing: { roundTrips } }: Membership, id: PeerId): number {
  const mayBeDelayed = connected.has(id) || isDistant(roundTrips, id)
  const queueMs = mayBeDelayed ? 2 * ROUTER_QUEUE_MS + requestSlackMs(roundTrips) : 0
  return SILENCE_FACTOR * config.suspicionMinMs + queueMs
}
