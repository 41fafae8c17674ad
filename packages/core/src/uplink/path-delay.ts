/**
 * Delays on the path to one peer. A round trip is split into its minimum, the queue on the way there, and the
 * queue on the way back, which the peer's own uploads cause. As in LEDBAT (RFC 6817), the receiver's clock
 * separates the two queues; its offset cancels out.
 */

/** The queue that a sender aims for: enough to bridge its own pauses. Long paths vary more. */
const QUEUE_MS = 40
const QUEUE_PER_ROUND_TRIP = 1 / 4
/** Assumed before the first sample, ms. */
const BASE_MS_INITIAL = 100
/** Limit on the base delay, so that a peer cannot inflate the shared window at will, ms. */
const DELAY_MS_MAX = 3_000
/** Allowance for clock drift. Quartz clocks stay well within it. */
const DRIFT = 1e-3
const SMOOTHING = 1 / 8

export interface PathDelay {
  /** The round trip without queues of this node's making. */
  baseMs: number | undefined
  shortestMs: number
  returnQueueMs: number
  /** The shortest way back, including the offset between the clocks, and when it was updated. */
  returnMinMs: number
  sampledMs: number
}

export interface DelaySample {
  sentMs: number
  /** The time of arrival, on the receiver's clock. */
  arrivedMs: number
  /** Whether the slice left an almost empty uplink. Its delay then comes from the route or other traffic. */
  wasAlone: boolean
}

export function createPathDelay(): PathDelay {
  return {
    baseMs: undefined,
    shortestMs: DELAY_MS_MAX,
    returnQueueMs: 0,
    returnMinMs: Number.POSITIVE_INFINITY,
    sampledMs: 0
  }
}

/** Records an acknowledgement, and returns the time that the slice spent in queues on its way there. */
export function recordDelay(path: PathDelay, sample: DelaySample, nowMs: number): number {
  const elapsedMs = nowMs - sample.sentMs
  const returnMs = nowMs - sample.arrivedMs
  path.returnMinMs = Math.min(returnMs, path.returnMinMs + DRIFT * (nowMs - path.sampledMs))
  path.sampledMs = nowMs
  path.shortestMs = Math.min(path.shortestMs, elapsedMs)
  const baseMs = Math.min(path.baseMs ?? elapsedMs, elapsedMs, DELAY_MS_MAX)
  const returnQueueMs = Math.min(returnMs - path.returnMinMs, elapsedMs - baseMs)
  const queuedMs = elapsedMs - baseMs - returnQueueMs
  // Allowing for more than the peer aims for would let two senders inflate each other's queues.
  path.returnQueueMs += SMOOTHING * (Math.min(returnQueueMs, 2 * queueTargetMs(path)) - path.returnQueueMs)
  path.baseMs = sample.wasAlone ? baseMs + SMOOTHING * queuedMs : baseMs
  return queuedMs
}

export function queueTargetMs({ baseMs = BASE_MS_INITIAL }: PathDelay): number {
  return Math.max(QUEUE_MS, QUEUE_PER_ROUND_TRIP * baseMs)
}

/** The time until a slice is acknowledged if the queue is at its target. */
export function flightMsOf(path: PathDelay): number {
  return (path.baseMs ?? BASE_MS_INITIAL) + path.returnQueueMs + queueTargetMs(path)
}
