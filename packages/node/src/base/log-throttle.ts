/** Log rate limiters, so that a repeatedly failing peer or disk cannot flood the log. */
import { createLru } from '@cairn/core'

/** Lines per period, and the period in ms. Estimates of what a person will read. */
const LINES_MAX = 20
const PERIOD_MS = 60_000
/** Different lines whose repetitions are counted. */
const TEXTS_MAX = 256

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

type Log = (level: 'info' | 'warn' | 'error', text: string) => void

/** Logs each warning and error once per period. Its next line reports how many were suppressed. */
export function withoutRepeats(log: Log, nowMs: () => number): Log {
  const recent = createLru<string, { loggedMs: number; repeats: number }>({ max: TEXTS_MAX })
  return (level, text) => {
    if (level === 'info') return log(level, text)
    const last = recent.get(text)
    if (last !== undefined && nowMs() - last.loggedMs < PERIOD_MS) {
      last.repeats++
      return
    }
    recent.set(text, { loggedMs: nowMs(), repeats: 0 })
    log(level, last?.repeats ? `${text} (and ${last.repeats} more since the last such line)` : text)
  }
}
