/**
 * A thread that runs a program given as source text, and answers its jobs in order. A busy thread keeps the
 * process alive and an idle one does not; a thread that ends rejects all its jobs.
 */
import { Worker } from 'node:worker_threads'
import { CairnError } from '@cairn/core'
import { limitYoungGeneration } from '#young'

export class JobThread {
  readonly #worker: Worker
  readonly #jobs: PromiseWithResolvers<unknown[]>[] = []
  #failure: CairnError | undefined

  constructor(source: string) {
    const worker = new Worker(source, { eval: true, execArgv: [] })
    worker.once('online', limitYoungGeneration)
    worker.on('message', (answer: unknown[]) => {
      if (this.#failure !== undefined) return // stay referenced until `close` has finished
      this.#jobs.shift()?.resolve(answer)
      if (this.#jobs.length === 0) worker.unref()
    })
    worker.on('error', (cause) => this.#fail(cause))
    worker.on('exit', () => this.#fail())
    worker.unref()
    this.#worker = worker
  }

  /** Number of unanswered jobs. */
  get pending(): number {
    return this.#jobs.length
  }

  get hasExited(): boolean {
    return this.#failure !== undefined
  }

  /** @throws CairnError INTERNAL */
  run(job: object, transferred: readonly ArrayBuffer[] = []): Promise<unknown[]> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    this.#worker.postMessage(job, transferred)
    const answer = Promise.withResolvers<unknown[]>()
    if (this.#jobs.push(answer) === 1) this.#worker.ref()
    return answer.promise
  }

  async close(): Promise<void> {
    this.#fail()
    await this.#worker.terminate()
  }

  #fail(cause?: unknown): void {
    this.#failure ??= new CairnError('INTERNAL', 'a worker thread exited', { cause })
    for (const { reject } of this.#jobs.splice(0)) reject(this.#failure)
  }
}
