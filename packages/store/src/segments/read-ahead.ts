/**
 * Small blocks that were put together lie together, and are mostly read together, though in another order.
 * Where the disk is waited for, each would cost a seek and a turn of the thread pool. So when a second one is
 * wanted of a stretch, all of that is read into the page cache, and the others are taken from there at once.
 */
import type { Position } from './record.ts'

/** A turning disk reads so much in a fifth of the time that it takes to find it. */
export const STRETCH_BYTES = 256 * 1024
/** How many stretches are remembered: a gigabyte of small blocks. */
const STRETCHES_MAX = 4_096
/** For how long what was read is taken to be in the page cache, ms. */
export const CACHED_MS = 10_000

interface Stretch {
  /** Undefined while one block alone was wanted. */
  reading: Promise<void> | undefined
  /** From then on it is as if none had been wanted. */
  untilMs: number
}

export class ReadAhead {
  readonly #clock: () => number
  readonly #known = new Map<string, Stretch>()

  constructor(clock: () => number = () => performance.now()) {
    this.#clock = clock
  }

  /**
   * For a small block that can't be read at once. Resolves with whether it can now.
   * @param read reads the stretch that begins there. What is wrong with the disk the block's own read tells.
   */
  async fetch({ segment, offset }: Position, read: (from: number) => Promise<unknown>): Promise<boolean> {
    const from = offset - (offset % STRETCH_BYTES)
    const key = `${segment} ${from}`
    const stretch = this.#known.get(key)
    if (stretch === undefined || this.#clock() >= stretch.untilMs) {
      this.#known.delete(key) // and in again as the latest
      this.#known.set(key, { reading: undefined, untilMs: this.#clock() + CACHED_MS })
      if (this.#known.size > STRETCHES_MAX) this.#known.delete(this.#known.keys().next().value as string)
      return false
    }
    stretch.reading ??= read(from).then(() => {
      stretch.untilMs = this.#clock() + CACHED_MS
    })
    return await stretch.reading.then(
      () => true,
      () => false
    )
  }
}
