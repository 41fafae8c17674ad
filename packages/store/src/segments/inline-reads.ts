/**
 * Adaptive synchronous reads. A cached small read takes microseconds, less than a thread pool hand-off, and
 * does not queue behind writes and syncs. After a read that had to wait for the disk, reads go to the thread
 * pool for a while.
 */

/** A read slower than this, ms, is assumed to have missed the cache. */
const CACHE_MISS_MS = 1
/** On a slow disk, at most one read per this interval blocks the event loop, ms. */
const PROBE_INTERVAL_MS = 1_000

export class InlineReads {
  readonly #clock: () => number
  #notBeforeMs = Number.NEGATIVE_INFINITY

  constructor(clock: () => number = () => performance.now()) {
    this.#clock = clock
  }

  /** Runs `read` now, or returns undefined if the caller must use the thread pool. Errors propagate. */
  read<T extends object | number>(read: () => T): T | undefined {
    const startMs = this.#clock()
    if (startMs < this.#notBeforeMs) return undefined
    try {
      return read()
    } finally {
      const endMs = this.#clock()
      if (endMs - startMs > CACHE_MISS_MS) this.#notBeforeMs = endMs + PROBE_INTERVAL_MS
    }
  }
}
