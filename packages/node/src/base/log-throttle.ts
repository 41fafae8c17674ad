/** Log rate limiter, so that a repeatedly failing peer cannot flood the log. */

/** Lines per period, and the period in ms. Estimates of what a person will read. */
const LINES_MAX = 20
const PERIOD_MS = 60_000

/** Wraps `say` with the limit. The first line of a new period reports how many were suppressed. */
export function throttleLog(say: (text: string) => void, nowMs: () => number): (text: string) => void {
  let sinceMs = nowMs()
  let said = 0
  return (text) => {
    if (nowMs() - sinceMs >= PERIOD_MS) {
      if (said > LINES_MAX) say(`${said - LINES_MAX} similar log lines were suppressed`)
      sinceMs = nowMs()
      said = 0
    }
    if (++said <= LINES_MAX) say(text)
  }
}
