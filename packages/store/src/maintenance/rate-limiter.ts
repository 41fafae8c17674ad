/** A budget of bytes a second for work in the background. Whoever has spent too much waits. */
const WAIT_MS_MAX = 1000

export class RateLimiter {
  readonly #bytesPerSecond: () => number
  #owed = 0
  #sinceMs = performance.now()
  readonly #waiting = new Set<() => void>()
  #stopped = false

  constructor(bytesPerSecond: () => number) {
    this.#bytesPerSecond = bytesPerSecond
  }

  /** Resolves once the budget covers `bytes`, which were spent already. After `stop` it resolves at once. */
  async spend(bytes: number): Promise<void> {
    this.#owed += bytes
    while (!this.#stopped) {
      const nowMs = performance.now()
      const rate = this.#bytesPerSecond()
      const earned = rate === Number.POSITIVE_INFINITY ? rate : ((nowMs - this.#sinceMs) / 1000) * rate
      this.#owed = Math.max(0, this.#owed - earned)
      this.#sinceMs = nowMs
      if (this.#owed === 0) return
      await this.#wait(Math.min(WAIT_MS_MAX, (this.#owed / rate) * 1000), true)
    }
  }

  /** Waits, but not beyond `stop` or `wake`. Does not keep the process alive. */
  wait(ms: number): Promise<void> {
    return this.#wait(ms, false)
  }

  #wait(ms: number, keepsAlive: boolean): Promise<void> {
    if (this.#stopped) return Promise.resolve()
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer)
        this.#waiting.delete(done)
        resolve()
      }
      const timer = setTimeout(done, ms)
      if (!keepsAlive) timer.unref()
      this.#waiting.add(done)
    })
  }

  /** Ends all waiting. */
  wake(): void {
    for (const done of [...this.#waiting]) done()
  }

  get stopped(): boolean {
    return this.#stopped
  }

  stop(): void {
    this.#stopped = true
    this.wake()
  }
}
