/**
 * Compression of a sequence of blocks, such as an upload, with backoff. The probe can be wrong about a whole
 * file. After a few attempts that save nothing, blocks that look no better are therefore only sampled.
 */
import { hasBlockThreads, OFF_THREAD_BYTES_MIN } from '../hashing/block-hash.ts'
import { type Compressed, compressTogether } from './frames.ts'
import { REDUNDANCY_MIN, redundancyOf } from './probe.ts'

/** Small blocks share a job. It goes to a thread only if those run already, because they take 30 MB. */
const JOB_BYTES = { inline: OFF_THREAD_BYTES_MIN - 1, inThread: 256 * 1024 }
/** Consecutive attempts without a saving that start the backoff, and the blocks per attempt from then on. */
const MISSES_MAX = 3
const SAMPLE_EVERY = 16
/** A block looks better than those attempts if its redundancy is higher by more than the probe's noise. */
const BETTER_FACTOR = 1.5
/** Smaller blocks take no part in the backoff: they are cheap, and often fail for their size alone. */
const BACKOFF_BYTES_MIN = 4_096

/** Returns the frame of each block that is present and worth it. */
export type Compressor = (blocks: readonly (Uint8Array | undefined)[]) => Promise<(Compressed | undefined)[]>

interface Candidate {
  index: number
  bytes: Uint8Array
  redundancy: number
}

export function createCompressor(): Compressor {
  /** The attempts since the last saving, their highest redundancy, and the blocks like them since. */
  let misses = { count: 0, redundancy: 0, similar: 0 }
  /** Until an attempt saves, jobs run one at a time, so that each result can prevent the next job. */
  let isSaving = false
  let trials: Promise<unknown> = Promise.resolve()

  const isTried = ({ bytes, redundancy }: Candidate): boolean =>
    misses.count < MISSES_MAX ||
    bytes.length < BACKOFF_BYTES_MIN ||
    redundancy > BETTER_FACTOR * misses.redundancy ||
    ++misses.similar % SAMPLE_EVERY === 0

  const runJob = async (job: readonly Candidate[], frames: (Compressed | undefined)[]): Promise<void> => {
    const tried = job.filter(isTried)
    if (tried.length === 0) return
    const results = await compressTogether(tried.map(({ bytes }) => bytes))
    for (const [i, { index, bytes, redundancy }] of tried.entries()) {
      frames[index] = results[i]
      if (bytes.length < BACKOFF_BYTES_MIN) continue
      isSaving = results[i] !== undefined
      misses = isSaving
        ? { count: 0, redundancy: 0, similar: 0 }
        : { ...misses, count: misses.count + 1, redundancy: Math.max(misses.redundancy, redundancy) }
    }
  }

  return async (blocks) => {
    const frames: (Compressed | undefined)[] = []
    const running = jobsOf(blocks).map((job) => {
      const done = trials.then(() => runJob(job, frames))
      trials = trials.then(() => (isSaving ? undefined : Promise.allSettled([done])))
      return done
    })
    await Promise.all(running)
    return frames
  }
}

function jobsOf(blocks: readonly (Uint8Array | undefined)[]): Candidate[][] {
  const jobs: Candidate[][] = []
  let freeBytes = 0
  for (const [index, bytes] of blocks.entries()) {
    const redundancy = bytes === undefined ? 0 : redundancyOf(bytes)
    if (bytes === undefined || redundancy < REDUNDANCY_MIN) continue
    if (bytes.length > freeBytes) {
      jobs.push([])
      freeBytes = hasBlockThreads() ? JOB_BYTES.inThread : JOB_BYTES.inline
    }
    freeBytes -= bytes.length
    jobs.at(-1)?.push({ index, bytes, redundancy })
  }
  return jobs
}
