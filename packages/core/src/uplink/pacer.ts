/**
 * Pacing of the uplink. A window alone releases bursts, for example when a lost packet has been repaired, and
 * those overflow a small router's queue. The pacer spreads them out. It runs above the measured rate while
 * the queue is shorter than its target, and below it otherwise.
 */

/** Time that was not used may be made up for, up to this much, ms. It bridges pauses of the event loop. */
const BURST_MS = 40
const GAIN_MIN = 1 / 2

export interface Pacer {
  /** When the bytes sent so far will have left at the pacing rate. */
  sentUntilMs: number
  /**
   * The best factor on the rate that a delivery has suggested, in this period and in the previous one.
   * All slices pass the uplink's queue, so a delay that only some of them meet lies elsewhere.
   */
  gain: number
  previousGain: number
  sinceMs: number
}

export function createPacer(): Pacer {
  return { sentUntilMs: 0, gain: 1, previousGain: 1, sinceMs: 0 }
}

export function recordQueue(
  pacer: Pacer,
  { baseMs, queuedMs, targetMs }: { baseMs: number; queuedMs: number; targetMs: number },
  nowMs: number
): void {
  // The correction is spread over the time that it takes to show, so that the queue does not oscillate.
  const gain = Math.max(GAIN_MIN, 1 + (targetMs - queuedMs) / (baseMs + 2 * targetMs))
  if (nowMs < pacer.sinceMs + targetMs) pacer.gain = Math.max(pacer.gain, gain)
  else Object.assign(pacer, { previousGain: pacer.gain, gain, sinceMs: nowMs })
}

/** Accounts for a slice that takes `durationMs` at the measured rate. */
export function chargePacer(pacer: Pacer, durationMs: number, nowMs: number): void {
  const gain = Math.max(pacer.gain, pacer.previousGain)
  pacer.sentUntilMs = Math.max(pacer.sentUntilMs, nowMs - BURST_MS) + durationMs / gain
}
