/**
 * Pool of hashing threads, started on demand and replaced when they end. Independent jobs go to the least
 * busy thread. A running hash keeps its state in one thread, so its caller holds on to that thread.
 */
import { HashWorker, type HashWorkerOptions } from './worker.ts'

export class HashPool {
  readonly #size: number
  readonly #options: HashWorkerOptions
  readonly #threads: HashWorker[] = []

  constructor(size: number, options: HashWorkerOptions = {}) {
    this.#size = size
    this.#options = options
  }

  /** The thread at this index, which is below the pool's size. */
  thread(index: number): HashWorker {
    const known = this.#threads[index]
    this.#threads[index] = known === undefined || known.hasExited ? new HashWorker(this.#options) : known
    return this.#threads[index]
  }

  /** An idle thread, else a new one, else the one with the fewest jobs. */
  leastBusy(): HashWorker {
    const loads = Array.from({ length: this.#size }, (_, index) => this.#threads[index]?.pending ?? 0)
    return this.thread(loads.indexOf(Math.min(...loads)))
  }

  async close(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.close()))
  }
}
