/**
 * Whether something small is read at once, on the event loop. What the machine has in memory comes in some
 * microseconds. That is less than waking a thread of the pool costs, and need not wait there behind writes
 * and syncs. After a read that had to wait for the disk, the thread pool does them for a while.
 */

/** A read that takes longer than this, ms, did not come from memory. */
const WAITED_MS = 1
/** While the disk is slow, one read within this time may hold up the event loop, ms. */
const LEAVE_MS = 1_000

export class InlineReads {
  readonly #clock: () => number
  #notBeforeMs = Number.NEGATIVE_INFINITY

  constructor(clock: () => number = () => performance.now()) {
    this.#clock = clock
  }

  /**
   * Undefined if the thread pool must read it now. `read` must not return that. What it throws is passed on.
   */
  read<T extends object | number>(read: () => T): T | undefined {
    const startMs = this.#clock()
    if (startMs < this.#notBeforeMs) return undefined
    try {
      return read()
    } finally {
      const endMs = this.#clock()
      if (endMs - startMs > WAITED_MS) this.#notBeforeMs = endMs + LEAVE_MS
    }
  }
}
