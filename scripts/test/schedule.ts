/**
 * Load-aware scheduling of test files. Some files compute all the time and others wait for timeouts, so a
 * fixed number at once either overloads the machine or leaves it idle.
 */
import { availableParallelism, cpus } from 'node:os'

/** Longer than the start of a test process, so that each sample includes the load of the last one. */
const SAMPLE_MS = 2_000
/** Another job starts if this much of a core was unused. A cluster with less misses its own timeouts. */
const IDLE_CORES_MIN = 0.5

export interface Concurrency {
  /** Jobs that run at once, whatever the load. */
  min: number
  max: number
  /** Reports the number of unused cores periodically, until the returned function is called. */
  watchLoad(onSample: (idleCores: number) => void): () => void
}

/** Starts the jobs in order. One that was started above `min` is not replaced when it ends. */
export function runJobs(
  jobs: readonly (() => Promise<void>)[],
  { min, max, watchLoad }: Concurrency
): Promise<void> {
  const queue = [...jobs]
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  let running = 0
  const fillTo = (count: number): void => {
    for (const job of queue.splice(0, Math.max(0, count - running))) {
      running++
      job().then(() => {
        running--
        fillTo(min)
      }, reject)
    }
    if (running === 0) resolve()
  }
  const stop = watchLoad((idleCores) => {
    if (idleCores >= IDLE_CORES_MIN) fillTo(Math.min(max, running + 1))
  })
  fillTo(min)
  return promise.finally(stop)
}

/** Time at low priority counts as idle, because such processes yield to tests. */
export function watchCpus(onSample: (idleCores: number) => void): () => void {
  // A container may see cores that it cannot use, whose idle time says nothing about its own load.
  if (cpus().length !== availableParallelism()) return () => {}
  const sample = () => ({
    atMs: performance.now(),
    idleMs: cpus().reduce((sum, { times }) => sum + times.idle + times.nice, 0)
  })
  let last = sample()
  const timer = setInterval(() => {
    const next = sample()
    onSample((next.idleMs - last.idleMs) / (next.atMs - last.atMs))
    last = next
  }, SAMPLE_MS)
  return () => clearInterval(timer)
}
