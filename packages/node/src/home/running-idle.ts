/**
 * The idle time of an upload that its client resumes once the machine runs again, as a scheduled backup does.
 */

/** After this time, ms, even a node that never runs for long gives up: a month switched off, and a margin. */
const OFF_MS_MAX = 45 * 86_400_000

/** Returns a function that leaves out of an idle time what lies before this call. */
export function sinceStart(): (idleMs: number) => number {
  const startedMs = performance.now()
  return (idleMs) => (idleMs < OFF_MS_MAX ? Math.min(idleMs, performance.now() - startedMs) : idleMs)
}
