/**
 * Competitive mode, after Copa (Arun and Balakrishnan 2018). A sender that keeps the queue short starves
 * beside an ordinary upload that keeps it full. A queue of this node's making drains within a few round
 * trips. If it does not, on the way to several peers, the windows get a floor for a while, and TCP divides
 * the line.
 */
import type { PeerId } from '../base/block.ts'

/** A round trip shows a long queue if it exceeds twice the path's shortest by this much, ms. */
const LONG_QUEUE_MS = 150
const ROUND_TRIPS_MIN = 6
const COMPETING_MS = 30_000
/** The floor: what the line has carried in this time at its best, which is the queue after a wrong guess. */
const FLOOR = { ms: 300, bytesMax: 512 * 1024 }

export interface Competition {
  bestBytesPerMs: number
  /** The present run of deliveries that have all met a long queue. */
  run: { firstPeer: PeerId; isShared: boolean; roundTrips: number; countedMs: number } | undefined
  untilMs: number
}

export interface RoundTripSample {
  peer: PeerId
  elapsedMs: number
  shortestMs: number
  bytesPerMs: number
}

export function createCompetition(): Competition {
  return { bestBytesPerMs: 0, run: undefined, untilMs: 0 }
}

export function recordRoundTrip(competition: Competition, sample: RoundTripSample, nowMs: number): void {
  const { peer, elapsedMs, shortestMs, bytesPerMs } = sample
  competition.bestBytesPerMs = Math.max(competition.bestBytesPerMs, bytesPerMs)
  if (elapsedMs < 2 * shortestMs + LONG_QUEUE_MS) competition.run = undefined
  else if (nowMs >= competition.untilMs) {
    competition.run ??= { firstPeer: peer, isShared: false, roundTrips: 0, countedMs: nowMs }
    const { run } = competition
    run.isShared ||= peer !== run.firstPeer
    if (nowMs - elapsedMs < run.countedMs) return
    run.countedMs = nowMs
    if (++run.roundTrips < ROUND_TRIPS_MIN || !run.isShared) return
    run.roundTrips = 0
    competition.untilMs = nowMs + COMPETING_MS
  }
}

/** The least size of the windows. 0 unless the node competes. */
export function windowFloorOf({ bestBytesPerMs, untilMs }: Competition, nowMs: number): number {
  return nowMs < untilMs ? Math.min(FLOOR.bytesMax, FLOOR.ms * bestBytesPerMs) : 0
}
