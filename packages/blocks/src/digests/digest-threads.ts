/**
 * The threads of a digester, and the memory that they read. Starting them costs as much as hashing tens of
 * megabytes, so the next digester reuses them if it follows soon.
 */
import { HashPool } from '../hashing/pool.ts'

/** More threads do not help, because the slowest hash is about a third of the work. */
export const THREADS_MAX = 3
/** Added to the threads' nice value, so that they yield to the event loop. */
const NICE_INCREMENT = 5
/** Unused sets that are retained, at about 30 MB each, and for how long, ms. */
const IDLE = { max: 4, ms: 10_000 }

export interface DigestThreads {
  readonly pool: HashPool
  readonly ring: SharedArrayBuffer
}

const idle = new Map<DigestThreads, NodeJS.Timeout>()

export function acquireThreads(ringBytes: number): DigestThreads {
  const [threads, timer] = [...idle].at(-1) ?? []
  clearTimeout(timer)
  if (threads !== undefined && idle.delete(threads)) return threads
  const pool = new HashPool(THREADS_MAX, { niceIncrement: NICE_INCREMENT })
  return { pool, ring: new SharedArrayBuffer(ringBytes) }
}

/** They must have no job left. */
export async function releaseThreads(threads: DigestThreads): Promise<void> {
  if (idle.size >= IDLE.max) return await threads.pool.close()
  const expire = (): void => {
    idle.delete(threads)
    void threads.pool.close()
  }
  idle.set(threads, setTimeout(expire, IDLE.ms).unref())
}
