/**
 * Batching queue for multi-buffer hashing. A partial batch costs as much as a full one, so blocks wait
 * briefly for more. After a fruitless wait it stops waiting, so that sequential callers are not delayed each
 * time.
 */

/** Wait for the next block, ms. A gigabit link delivers one every 9 ms. */
const WAIT_MS = 12
/** Number of batches that skip the wait after a fruitless one. */
export const SKIP_WAIT_BATCHES = 8
/** A shorter block is hashed in far less time than a wait would take. */
const WAIT_BYTES_MIN = 256 * 1024
/** Without SIMD, shorter blocks share a batch up to this size, and so its hand-off to the thread. */
const SHARED_BYTES_MAX = 1024 * 1024

export class SimdBatchQueue<T extends { bytes: Uint8Array }> {
  readonly #width: number
  readonly #onDue: () => void
  readonly #waiting: T[] = []
  #timer: NodeJS.Timeout | undefined
  #skippedWaits = 0

  /** @param onDue is called when a wait has ended */
  constructor(width: number, onDue: () => void) {
    this.#width = width
    this.#onDue = onDue
  }

  get length(): number {
    return this.#waiting.length
  }

  get isComplete(): boolean {
    return this.length >= this.#width
  }

  /** Whether a batch is ready to run. */
  get isDue(): boolean {
    return this.isComplete || (this.length > 0 && this.#timer === undefined)
  }

  add(one: T): void {
    this.#waiting.push(one)
    clearTimeout(this.#timer)
    const mayWait = this.#skippedWaits === 0 && one.bytes.length >= WAIT_BYTES_MIN
    this.#timer =
      mayWait && this.length % this.#width !== 0 ? setTimeout(() => this.#endWait(), WAIT_MS) : undefined
  }

  take(): T[] {
    if (this.#skippedWaits > 0) this.#skippedWaits = this.isComplete ? 0 : this.#skippedWaits - 1
    return this.#waiting.splice(0, this.#width > 1 ? this.#width : this.#sharedLength())
  }

  #sharedLength(): number {
    let total = 0
    const end = this.#waiting.findIndex(({ bytes }, i) => {
      total += bytes.length
      return i > 0 && total > SHARED_BYTES_MAX
    })
    return end < 0 ? this.length : end
  }

  #endWait(): void {
    this.#timer = undefined
    if (this.length < this.#width / 2) this.#skippedWaits = SKIP_WAIT_BATCHES
    this.#onDue()
  }
}
