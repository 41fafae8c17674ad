/** The duty cycle of background work whose cost grows with the data. */

/** Such work then takes at most a tenth of the time. */
const PAUSE_FACTOR = 9

/** The pause that follows so much work, ms. */
export function pauseAfter(workMs: number): number {
  return PAUSE_FACTOR * workMs
}
