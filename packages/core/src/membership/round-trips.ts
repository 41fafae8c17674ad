/** Round-trip times of members, measured from a probe to its ack, even if the ack is late. */
import type { PeerId } from '../base/block.ts'

/** A probe that is unanswered for this long counts as lost, ms. It also limits every estimate. */
const ROUND_TRIP_MS_MAX = 4_000
/** A member that has never answered faster is at another site, ms. */
export const DISTANT_MS = 8
/** The queue that may form at any moment on the way to another site, ms. */
export const ROUTER_QUEUE_MS = 2_000
const SMOOTHING = 1 / 4
/** The fixed timeouts of requests allow for this round trip, ms. */
const ASSUMED_MS = 150
/** Round trips of a request that opens a stream, waits in queues and loses a packet. */
const REQUEST_ROUND_TRIPS = 5

interface RoundTrip {
  probe: { seq: number; sentMs: number } | undefined
  lastMs: number | undefined
  /** The shorter of the last two, so that one pause of a member does not count as distance. */
  usualMs: number
  shortestMs?: number
}

export interface RoundTrips {
  /** Whether a member runs on this machine, so that its delays are not those of a line. */
  isLocal(peer: PeerId): boolean
  readonly byPeer: Map<PeerId, RoundTrip>
  /** A moving average over all members. */
  typicalMs: number | undefined
}

export function createRoundTrips(isLocal: RoundTrips['isLocal'] = () => true): RoundTrips {
  return { isLocal, byPeer: new Map(), typicalMs: undefined }
}

export function recordProbe(trips: RoundTrips, to: PeerId, seq: number, nowMs: number): void {
  const trip = trips.byPeer.getOrInsert(to, { probe: undefined, lastMs: undefined, usualMs: 0 })
  if (trip.probe === undefined || nowMs > trip.probe.sentMs + ROUND_TRIP_MS_MAX)
    trip.probe = { seq, sentMs: nowMs }
}

export function recordAck(trips: RoundTrips, from: PeerId, seq: number, nowMs: number): void {
  const trip = trips.byPeer.get(from)
  if (trip?.probe?.seq !== seq) return
  const elapsedMs = nowMs - trip.probe.sentMs
  trip.probe = undefined
  if (elapsedMs > ROUND_TRIP_MS_MAX) return
  // The lower of the last two samples, so that one delayed reply does not count.
  trip.usualMs = Math.min(elapsedMs, trip.lastMs ?? elapsedMs)
  trip.lastMs = elapsedMs
  trip.shortestMs = Math.min(elapsedMs, trip.shortestMs ?? elapsedMs)
  trips.typicalMs ??= trip.usualMs
  trips.typicalMs += SMOOTHING * (trip.usualMs - trips.typicalMs)
}

/** The usual round trip to a member. One that was never probed is taken to be typical. */
export function roundTripMs({ byPeer, typicalMs = 0 }: RoundTrips, peer: PeerId): number {
  const trip = byPeer.get(peer)
  return trip?.lastMs === undefined ? typicalMs : trip.usualMs
}

/** The round trip without queues. Undefined until a probe was answered. */
export function shortestRoundTripMs({ byPeer }: RoundTrips, peer: PeerId): number | undefined {
  return byPeer.get(peer)?.shortestMs
}

export function isDistant(trips: RoundTrips, peer: PeerId): boolean {
  return (shortestRoundTripMs(trips, peer) ?? 0) >= DISTANT_MS && !trips.isLocal(peer)
}

/** What to add to the timeout of a request between nodes. 0 unless they are far apart. */
export function requestSlackMs({ typicalMs = 0 }: RoundTrips): number {
  return Math.round(REQUEST_ROUND_TRIPS * Math.max(0, typicalMs - ASSUMED_MS))
}

/** What to add to a suspicion, because the accusation and its refutation may each wait in a router. */
export function refutationSlackMs(trips: RoundTrips, peer: PeerId): number {
  return isDistant(trips, peer) ? 2 * ROUTER_QUEUE_MS + requestSlackMs(trips) : 0
}
