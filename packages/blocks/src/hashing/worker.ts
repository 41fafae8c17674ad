/**
 * The thread behind block hashes, compression, S3 checksums and file digests. Jobs are answered in order. A
 * busy thread keeps the process alive and an idle one does not; a thread that ends rejects all its jobs.
 */
import { Worker } from 'node:worker_threads'
import { BLOCK_BYTES_MAX, CairnError } from '@cairn/core'
import { limitYoungGeneration } from '#young'
import { isSingleFrame, zstdCodec } from '../zstd/codec.ts'
import { USES_HANDLES } from '../zstd/inline.ts'
import { type ZstdJob, zstdRunner } from '../zstd/jobs.ts'
import { type Job, jobRunner, sumFactory } from './worker-main.ts'

export interface HashWorkerOptions {
  /** Added to the thread's nice value, so that it yields to the event loop. Linux only. */
  niceIncrement?: number
}

export class HashWorker {
  readonly #worker: Worker
  readonly #jobs: PromiseWithResolvers<unknown[]>[] = []
  #failure: CairnError | undefined

  constructor(options: HashWorkerOptions = {}) {
    const worker = new Worker(sourceOf(options), { eval: true, execArgv: [] })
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

  /** Bytes in shared memory are read in place, and must not change meanwhile. @throws CairnError INTERNAL */
  run(job: Job): Promise<string[]>
  run(job: ZstdJob): Promise<number[]>
  run(job: Job | ZstdJob): Promise<unknown[]> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    this.#worker.postMessage(job)
    const answer = Promise.withResolvers<unknown[]>()
    if (this.#jobs.push(answer) === 1) this.#worker.ref()
    return answer.promise
  }

  async close(): Promise<void> {
    this.#fail()
    await this.#worker.terminate()
  }

  #fail(cause?: unknown): void {
    this.#failure ??= new CairnError('INTERNAL', 'a hashing worker exited', { cause })
    for (const { reject } of this.#jobs.splice(0)) reject(this.#failure)
  }
}

function sourceOf({ niceIncrement = 0 }: HashWorkerOptions): string {
  const modules = ['worker_threads', 'crypto', 'zlib', 'os'].map((name) => `require('node:${name}')`)
  // On Linux, process id 0 means the calling thread; elsewhere it would be the whole process.
  const isNicer = niceIncrement > 0 && process.platform === 'linux'
  return `((threads, crypto, zlib, os) => {
    if (${isNicer}) os.setPriority(0, Math.min(19, os.getPriority(0) + ${niceIncrement}))
    const run = (${jobRunner})(crypto, (${sumFactory})(crypto, zlib))
    const codec = (${zstdCodec})(zlib, ${isSingleFrame}, ${USES_HANDLES})
    const runZstd = (${zstdRunner})(codec, ${BLOCK_BYTES_MAX})
    threads.parentPort.on('message', (job) => threads.parentPort.postMessage((job.zstd ? runZstd : run)(job)))
  })(${modules})`
}
