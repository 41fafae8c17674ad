/** Log rate limiter, so that a repeatedly failing peer cannot flood the log. */

/** Lines per period, and the period in ms. Estimates of what a person will read. */
const LINES_MAX = 20
const PERIOD_MS = 60_000

/** Wraps `log` with the limit. The first line of a new period reports how many were suppressed. */
export function throttleLog(log: (text: string) => void, nowMs: () => number): (text: string) => void {
  let sinceMs = nowMs()
  let logged = 0
  return (text) => {
    if (nowMs() - sinceMs >= PERIOD_MS) {
      if (logged > LINES_MAX) log(`${logged - LINES_MAX} similar log lines were suppressed`)
      sinceMs = nowMs()
      logged = 0
    }
    if (++logged <= LINES_MAX) log(text)
  }
}
