/** Lets a few lines through in each period, so that a peer that errs again and again can't fill a log. */

/** Lines in a period, and how long one is, ms. Guesses: what a person reads. */
const LINES_MAX = 20
const PERIOD_MS = 60_000

/** Returns `say` with that limit. After a period with more, it first says how many were left out. */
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
