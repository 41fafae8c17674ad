/**
 * Pool of threads, started on demand and replaced when they end. Independent jobs go to the least
 * busy thread. A running hash keeps its state in one thread, so its caller holds on to that thread.
 */
import type { JobThread } from './thread.ts'
import { HashWorker, type HashWorkerOptions } from './worker.ts'

export class ThreadPool<Thread extends JobThread> {
  readonly #size: number
  readonly #start: () => Thread
  readonly #threads: Thread[] = []

  constructor(size: number, start: () => Thread) {
    this.#size = size
    this.#start = start
  }

  /** The thread at this index, which is below the pool's size. */
  thread(index: number): Thread {
    const known = this.#threads[index]
    this.#threads[index] = known === undefined || known.hasExited ? this.#start() : known
    return this.#threads[index]
  }

  /** An idle thread, else a new one, else the one with the fewest jobs. */
  leastBusy(): Thread {
    const loads = Array.from({ length: this.#size }, (_, index) => this.#threads[index]?.pending ?? 0)
    return this.thread(loads.indexOf(Math.min(...loads)))
  }

  async close(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.close()))
  }
}

export class HashPool extends ThreadPool<HashWorker> {
  constructor(size: number, options: HashWorkerOptions = {}) {
    super(size, () => new HashWorker(options))
  }
}
