/** The thread behind block hashes, compression, S3 checksums and file digests. */
import { BLOCK_BYTES_MAX } from '@cairn/core'
import { isSingleFrame, zstdCodec } from '../zstd/codec.ts'
import { USES_HANDLES } from '../zstd/inline.ts'
import { type ZstdJob, zstdRunner } from '../zstd/jobs.ts'
import { JobThread } from './thread.ts'
import { type Job, jobRunner, sumFactory } from './worker-main.ts'

export interface HashWorkerOptions {
  /** Added to the thread's nice value, so that it yields to the event loop. Linux only. */
  niceIncrement?: number
}

export class HashWorker extends JobThread {
  constructor(options: HashWorkerOptions = {}) {
    super(sourceOf(options))
  }

  /** Bytes in shared memory are read in place, and must not change meanwhile. @throws CairnError INTERNAL */
  override run(job: Job): Promise<string[]>
  override run(job: ZstdJob): Promise<number[]>
  override run(job: Job | ZstdJob): Promise<unknown[]> {
    return super.run(job)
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
