/** The rate of a transfer, over a sliding window. */

/** Rates cover only the last few seconds, so that a stall is visible. */
const RATE_WINDOW_MS = 5_000
/** On a slow line the window extends over this many steps, because a single block takes longer. */
const RATE_STEPS_MIN = 8
/** The rate is 0 once nothing has moved for a window, and for this multiple of the longest recent step. */
const STALL_FACTOR = 3
/** Closer readings share a step, so that a window has few steps even at thousands of files a second. */
const STEP_MS_MIN = 100

export interface RateWindow {
  /** Records the total done by `nowMs`. */
  add(done: number, nowMs: number): void
  /** Units per second over the window; 0 before two readings. */
  perSecond(): number
}

export function rateWindow(): RateWindow {
  /** The readings at which the total changed, each with the time since the previous one. */
  const steps: { done: number; atMs: number; gapMs: number }[] = []
  let latestMs = 0
  return {
    add(done, nowMs) {
      latestMs = nowMs
      const last = steps.at(-1)
      const gapMs = nowMs - (last?.atMs ?? nowMs)
      if (done !== last?.done) {
        if (steps.length > 1 && last !== undefined && last.gapMs + gapMs < STEP_MS_MIN)
          steps[steps.length - 1] = { done, atMs: nowMs, gapMs: last.gapMs + gapMs }
        else steps.push({ done, atMs: nowMs, gapMs })
      }
      while (steps.length > RATE_STEPS_MIN && (steps[1] as { atMs: number }).atMs <= nowMs - RATE_WINDOW_MS) {
        steps.shift()
      }
    },
    perSecond() {
      const first = steps[0]
      const last = steps.at(-1)
      if (first === undefined || last === undefined || last.atMs <= first.atMs) return 0
      const stallMs = steps.reduce((max, { gapMs }) => Math.max(max, STALL_FACTOR * gapMs), RATE_WINDOW_MS)
      if (latestMs - last.atMs > stallMs) return 0
      return ((last.done - first.done) * 1_000) / (last.atMs - first.atMs)
    }
  }
}
