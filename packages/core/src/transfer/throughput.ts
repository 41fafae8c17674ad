/** Throughput meter over fixed windows. */

/** The measurement window, ms. Long enough for a batch of large blocks on a slow link. An estimate. */
export const WINDOW_MS = 5_000

/** Minimum age of a partial window before its rate is used, ms. */
const WINDOW_MIN_MS = 2_500

/** A byte counter for the current window. */
export interface Meter {
  sinceMs: number
  bytes: number
  /** Bytes a second in the last whole window. */
  rate: number
}

export function createMeter(): Meter {
  return { sinceMs: Number.NEGATIVE_INFINITY, bytes: 0, rate: 0 }
}

export function recordBytes(meter: Meter, bytes: number, nowMs: number): void {
  roll(meter, nowMs)
  if (meter.sinceMs === Number.NEGATIVE_INFINITY) meter.sinceMs = nowMs
  meter.bytes += bytes
}

/** Resets the meter when the backlog is empty, because isolated blocks would understate the throughput. */
export function restartMeter(meter: Meter): void {
  Object.assign(meter, createMeter())
}

/** The current rate in bytes per second; 0 after an idle period. */
export function rateOf(meter: Meter, nowMs: number): number {
  roll(meter, nowMs)
  const elapsedMs = nowMs - meter.sinceMs
  const partialRate = elapsedMs >= WINDOW_MIN_MS && meter.bytes > 0 ? (1_000 * meter.bytes) / elapsedMs : 0
  return Math.round(Math.max(partialRate, meter.rate))
}

export function roll(meter: Meter, nowMs: number): void {
  const elapsedMs = nowMs - meter.sinceMs
  if (elapsedMs < WINDOW_MS) return
  // after two windows without a rollover, the rate is unknown
  meter.rate = elapsedMs < 2 * WINDOW_MS ? (1_000 * meter.bytes) / elapsedMs : 0
  meter.sinceMs = meter.rate === 0 ? Number.NEGATIVE_INFINITY : nowMs
  meter.bytes = 0
}
