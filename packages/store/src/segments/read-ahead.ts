/**
 * Read-ahead for small blocks. Blocks written together are adjacent and are usually read together, in a
 * different order, at one seek each. On the second miss in a range, the whole range is read into the page
 * cache, and later reads are synchronous.
 */
import { createLru } from '@cairn/core'
import type { Position } from './record.ts'

/** Range size. A hard disk reads this much in a fifth of a seek time. */
export const READ_AHEAD_BYTES = 256 * 1024
/** Number of ranges tracked: a gigabyte of small blocks. */
const RANGES_MAX = 4_096
/** How long a range is assumed to stay in the page cache, ms. */
export const CACHED_MS = 10_000

interface Range {
  /** Undefined until the second miss. */
  reading: Promise<void> | undefined
  /** Expiry of this entry. */
  untilMs: number
}

export class ReadAhead {
  readonly #clock: () => number
  readonly #ranges = createLru<string, Range>({ max: RANGES_MAX })

  constructor(clock: () => number = () => performance.now()) {
    this.#clock = clock
  }

  /**
   * Reports a miss for a small block. Resolves with whether the block is now cached.
   * @param read reads the range at that offset. Its errors are ignored: the block's own read reports them.
   */
  async fetch({ segment, offset }: Position, read: (from: number) => Promise<unknown>): Promise<boolean> {
    const from = offset - (offset % READ_AHEAD_BYTES)
    const key = `${segment} ${from}`
    const range = this.#ranges.get(key)
    if (range === undefined || this.#clock() >= range.untilMs) {
      this.#ranges.set(key, { reading: undefined, untilMs: this.#clock() + CACHED_MS })
      return false
    }
    range.reading ??= read(from).then(() => {
      range.untilMs = this.#clock() + CACHED_MS
    })
    return await range.reading.then(
      () => true,
      () => false
    )
  }
}
