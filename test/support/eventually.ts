/** Polling for a condition, with a deadline and the last observation in the error. */
import { setTimeout as wait } from 'node:timers/promises'

/** Polling interval. */
const POLL_MS = 50
/** Interval for checks that make every node work, or start a process. */
export const SLOW_POLL_MS = 300
/** In a long wait, a pause is ten times as long as the check, up to this limit. */
const PAUSE_MS_MAX = 2_000

/**
 * Polls until `check` returns a value. The last text passed to `report` appears in the timeout error.
 * @throws Error on timeout, or whatever `check` throws
 */
export async function eventually<T>(
  what: string,
  limitMs: number,
  check: (report: (seen: string) => void) => Promise<T | undefined> | T | undefined,
  pollMs = POLL_MS
): Promise<T> {
  const startedMs = performance.now()
  let last = ''
  const report = (seen: string): void => {
    last = seen
  }
  for (;;) {
    const checkedMs = performance.now()
    const seen = await check(report)
    if (seen !== undefined) return seen
    if (performance.now() - startedMs >= limitMs) {
      throw new Error(`waited ${limitMs / 1_000} s in vain until ${what}${last === '' ? '' : ` (${last})`}`)
    }
    const [checkMs, waitedMs] = [performance.now() - checkedMs, checkedMs - startedMs]
    const leftMs = limitMs - waitedMs - checkMs
    await wait(Math.max(pollMs, Math.min(10 * checkMs, waitedMs / 3, leftMs, PAUSE_MS_MAX)))
  }
}
