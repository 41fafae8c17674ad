/**
 * The block threads, which hash and compress for the whole process. Blocks in shared memory (`buffers.ts`)
 * are read in place, others from a copy. `subtle.digest` copies more: 3.3 ms of CPU per MiB against 2.8,
 * without SHA instructions.
 */

import { hash } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { BLOCK_BYTES_MAX, CairnError } from '@cairn/core'
import { copyInto } from '../memory/copy.ts'
import { zstdInline } from '../zstd/inline.ts'
import type { ZstdJob } from '../zstd/jobs.ts'
import { blockBuffers, isShared, SHARED_BYTES_MIN } from './buffers.ts'
import { HashPool } from './pool.ts'
import type { HashWorker } from './worker.ts'
import type { BlockJob } from './worker-main.ts'

export type HashName = BlockJob['name']

/**
 * Blocks of at least this size are hashed in a worker: 160 µs on a slow core, far above the hand-off cost.
 */
export const OFF_THREAD_BYTES_MIN = 64 * 1024

/** A process hashes and compresses this much inline, because starting the threads takes longer. */
const WARM_UP_BYTES = 16 * 1024 * 1024

/** One thread would leave half of two cores unused. A third would compete with the event loop. */
const THREADS_MAX = 2
/**
 * Added to the threads' nice value, so that the event loop comes first. It leaves them half the share of
 * another program. With a tenth, uploads nearly stop on a busy machine.
 */
const NICE_INCREMENT = 3
/** Batches queued per thread, so that it stays busy when the event loop is late. */
const BATCHES_PER_THREAD = 2
/** Short blocks share a batch up to this size, and so its hand-off to the thread. */
const BATCH_BYTES_MAX = 1024 * 1024
/** Foreground reads use a full-priority thread while fewer than this many are queued for it. */
const READS_WAITING_MAX = 8
/** Queue limit; further jobs are refused. The callers already hold the bytes. */
const WAITING_MAX = 65_536

interface Job {
  name: HashName
  bytes: Uint8Array
  resolve(digest: string): void
}

/** Threads of one priority, and their queues. */
interface Pool {
  threads: HashPool
  waiting: Job[]
  /** The callers' memory limits bound it. */
  zstd: { job: ZstdJob; resolve(lengths: number[] | undefined): void }[]
}

interface Pools {
  reads: Pool
  others: Pool
}

/** Created on first use. */
let pools: Pools | undefined
/** Set when a thread fails to start or exits. The event loop then does all the work. */
let broken = false
let inlineBytes = 0

/** From now on the threads do the work. For tests and measurements of the steady state. */
export function endWarmUp(): void {
  inlineBytes = WARM_UP_BYTES
  pools ??= createPools()
}

/** Whether large blocks have started the threads. */
export function hasBlockThreads(): boolean {
  return pools !== undefined && !broken
}

/** Counts the bytes towards the warm-up. */
function runsInline({ length }: Uint8Array): boolean {
  if (inlineBytes >= WARM_UP_BYTES) return broken
  inlineBytes += length
  return true
}

/**
 * The digest in hex. `bytes` must not change until it resolves.
 * @param isRead a reader is waiting, so do not queue behind puts and repairs
 * @throws CairnError BUSY
 */
export function hashOffThread(name: HashName, bytes: Uint8Array, isRead = false): Promise<string> {
  if (runsInline(bytes) || bytes.length > BLOCK_BYTES_MAX) return Promise.resolve(hash(name, bytes))
  const pool = poolFor(isRead)
  if (pool.waiting.length >= WAITING_MAX) {
    throw new CairnError('BUSY', `${WAITING_MAX} blocks are already waiting to be hashed`, {
      hint: 'send fewer blocks at once'
    })
  }
  return new Promise((resolve) => {
    pool.waiting.push({ name, bytes, resolve })
    queueMicrotask(() => dispatch(pool)) // the other blocks of the same frame share the message
  })
}

/**
 * The SHA-256 of a block, in hex. Short blocks are hashed inline; long ones must not change until the promise
 * settles. @throws CairnError BUSY
 */
export async function sha256Soon(bytes: Uint8Array, isRead = false): Promise<string> {
  return bytes.length < OFF_THREAD_BYTES_MIN
    ? hash('sha256', bytes)
    : await hashOffThread('sha256', bytes, isRead)
}

/** Runs a job whose output is shared memory. @param isRead as in `hashOffThread` */
export async function zstdOffThread(job: ZstdJob, isRead: boolean): Promise<number[]> {
  if (runsInline(job.output)) return zstdInline(job)
  const pool = poolFor(isRead)
  const lengths = await new Promise<number[] | undefined>((resolve) => {
    pool.zstd.push({ job, resolve })
    dispatch(pool)
  })
  return lengths ?? zstdInline(job)
}

function poolFor(isRead: boolean): Pool {
  pools ??= createPools()
  const { reads, others } = pools
  return isRead && reads.waiting.length + reads.zstd.length < READS_WAITING_MAX ? reads : others
}

function createPools(): Pools {
  const poolOf = (threadsMax: number, niceIncrement: number): Pool => ({
    threads: new HashPool(threadsMax, { niceIncrement }),
    waiting: [],
    zstd: []
  })
  return {
    reads: poolOf(1, 0),
    others: poolOf(Math.min(THREADS_MAX, availableParallelism()), NICE_INCREMENT)
  }
}

/** Serves both queues in turn. */
function dispatch(pool: Pool): void {
  const { threads, waiting, zstd } = pool
  while (waiting.length > 0 || zstd.length > 0) {
    const thread = threads.leastBusy()
    if (thread.pending >= BATCHES_PER_THREAD) return
    if (waiting.length > 0) void runBatch(pool, thread, takeBatch(waiting))
    const next = zstd.shift()
    if (next !== undefined) void runZstd(pool, threads.leastBusy(), next)
  }
}

/** Removes the first job from the queue, and the following ones that fit into its batch. */
function takeBatch(waiting: Job[]): Job[] {
  let batchBytes = 0
  const end = waiting.findIndex(({ bytes }, i) => {
    batchBytes += bytes.length
    return i > 0 && batchBytes > BATCH_BYTES_MAX
  })
  return waiting.splice(0, end < 0 ? waiting.length : end)
}

async function runZstd(pool: Pool, thread: HashWorker, { job, resolve }: Pool['zstd'][0]): Promise<void> {
  const input = isShared(job.input.buffer) ? job.input : copyOf(job.input)
  const lengths = await thread.run({ ...job, input }).catch(() => undefined) // then the event loop runs it
  broken ||= lengths === undefined
  if (input !== job.input) blockBuffers.give(input)
  resolve(lengths)
  dispatch(pool)
}

async function runBatch(pool: Pool, thread: HashWorker, jobs: readonly Job[]): Promise<void> {
  const blocks = jobs.map(({ name, bytes }) => ({
    name,
    bytes: isShared(bytes.buffer) ? bytes : copyOf(bytes)
  }))
  const digests = await thread.run({ blocks }).catch(() => undefined) // then the event loop hashes instead
  broken ||= digests === undefined
  for (const [i, { name, bytes, resolve }] of jobs.entries()) {
    const shared = (blocks[i] as BlockJob).bytes
    if (shared !== bytes) blockBuffers.give(shared)
    resolve(digests?.[i] ?? hash(name, bytes))
  }
  dispatch(pool)
}

/** Copies bytes to shared memory. */
function copyOf(bytes: Uint8Array): Uint8Array {
  const copy = blockBuffers.take(Math.max(bytes.length, SHARED_BYTES_MIN))
  copyInto(copy, bytes)
  return copy.subarray(0, bytes.length)
}
