/** A clock whose time and timers advance only when the test says so. */
import type { Clock } from '../../src/http/admission.ts'

export function manualClock(): Clock & { advance(ms: number): void } {
  let nowMs = 0
  const timers = new Set<{ ms: number; tick(): void }>()
  return {
    nowMs: () => nowMs,
    every(ms, tick) {
      const timer = { ms, tick }
      timers.add(timer)
      return () => void timers.delete(timer)
    },
    advance(ms) {
      for (const endMs = nowMs + ms; nowMs < endMs;) {
        nowMs++
        for (const timer of timers) if (nowMs % timer.ms === 0) timer.tick()
      }
    }
  }
}
