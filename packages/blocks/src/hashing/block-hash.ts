/**
 * Block hashing in worker threads shared by the whole process. Blocks in shared memory (`buffers.ts`) are
 * hashed in place, others from a copy. `subtle.digest` copies more: 3.3 ms of CPU per MiB against 2.8,
 * without SHA instructions.
 */

import { hash } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { BLOCK_BYTES_MAX, CairnError } from '@cairn/core'
import { keepYoung } from '#young'
import { copyInto } from '../memory/copy.ts'
import { blockBuffers, isShared, SHARED_BYTES_MIN } from './buffers.ts'
import { SimdBatchQueue } from './simd-batch.ts'
import { type Chosen, chooseLanes, hashBeside } from './simd-sha256.ts'
import { type Asked, type Hashed, work } from './worker-main.ts'

export type HashName = Asked['name']

/** From this size on a hash is made in a thread. On a slow core it takes 160 us, far more than that costs. */
export const ASIDE_BYTES_MIN = 64 * 1024

/** One thread would leave half of two cores unused. A third would compete with the event loop. */
const THREADS_MAX = 2
/**
 * How much lower the threads' priority is than that of the event loop, which must not wait for a core. Only
 * these threads have it: a low priority in libuv's or V8's threads would hold up whoever waits for them.
 */
const NICER = 10
/** Batches that each thread is given ahead, because the event loop may be late by one hash. */
const BATCHES_A_THREAD = 2
/** Blocks that somebody waits to read have a thread with full priority, while no more wait for it. */
const READS_WAITING_MAX = 8
/** Jobs that may wait for a thread. Their callers hold the bytes already. Further ones are refused. */
const WAITING_MAX = 65_536

const MODULES = ['worker_threads', 'crypto', 'os'].map((name) => `require('node:${name}')`)

interface Job {
  name: HashName
  bytes: Uint8Array
  resolve(digest: string): void
}

interface Thread {
  worker: Worker
  /** In the order in which the thread got them, which is that of its answers. */
  batches: (Job & { shared: Uint8Array })[][]
}

/** Threads of one priority, and the jobs that wait for them. */
interface Crew {
  threads: Thread[]
  threadsMax: number
  nicer: number
  waiting: SimdBatchQueue<Job>
}

interface Crews {
  /** Undefined where Node alone hashes as quickly. Else a batch has as many blocks as go side by side. */
  chosen: Chosen | undefined
  reads: Crew
  others: Crew
}

/** Undefined until the first block comes. */
let crews: Crews | undefined
/** A thread could not be started, or has ended. From then on the event loop does the hashing. */
let broken = false

/**
 * The digest, in hex. `bytes` must not change until then.
 * @param isRead somebody waits to read them, so it does not queue behind puts and repairs
 * @throws CairnError BUSY
 */
export function hashAside(name: HashName, bytes: Uint8Array, isRead = false): Promise<string> {
  if (broken || bytes.length > BLOCK_BYTES_MAX) return Promise.resolve(hash(name, bytes))
  crews ??= createCrews()
  const crew = isRead && crews.reads.waiting.length < READS_WAITING_MAX ? crews.reads : crews.others
  if (crew.waiting.length >= WAITING_MAX) {
    throw new CairnError('BUSY', `${WAITING_MAX} blocks wait to be hashed`, { hint: 'send fewer at once' })
  }
  return new Promise((resolve) => {
    crew.waiting.add({ name, bytes, resolve })
    dispatch(crew)
  })
}

/**
 * The SHA-256 of a block that comes in, in hex. Short bytes are hashed at once; long ones must not change
 * until then. @throws CairnError BUSY
 */
export async function sha256Soon(bytes: Uint8Array, isRead = false): Promise<string> {
  return bytes.length < ASIDE_BYTES_MIN ? hash('sha256', bytes) : await hashAside('sha256', bytes, isRead)
}

/** How many blocks a thread hashes at once, as far as is known by now. */
export function batchBlocks(): number {
  return crews?.chosen?.lanes.width ?? 1
}

function createCrews(): Crews {
  const chosen = chooseLanes()
  const crewOf = (threadsMax: number, nicer: number): Crew => {
    const waiting = new SimdBatchQueue<Job>(chosen?.lanes.width ?? 1, () => dispatch(crew))
    const crew: Crew = { threads: [], threadsMax, nicer, waiting }
    return crew
  }
  return { chosen, reads: crewOf(1, 0), others: crewOf(Math.min(THREADS_MAX, availableParallelism()), NICER) }
}

function dispatch(crew: Crew): void {
  const { threads, waiting } = crew
  while (waiting.isDue) {
    // Part of a batch takes as long as a whole one, and may yet fill up while a thread works.
    if (!waiting.isWhole && threads.some(({ batches }) => batches.length > 0)) return
    const thread = leastBusy(crew)
    if (thread.batches.length === BATCHES_A_THREAD) return
    tell(thread, waiting.take())
  }
}

function tell({ worker, batches }: Thread, jobs: readonly Job[]): void {
  const batch = jobs.map((job) => ({
    ...job,
    shared: isShared(job.bytes.buffer) ? job.bytes : copyOf(job.bytes)
  }))
  if (batches.length === 0) worker.ref() // a busy thread keeps the process alive, an idle one does not
  batches.push(batch)
  const asked = batch.map(({ name, shared: { buffer, byteOffset: offset, length } }): Asked => {
    return { name, memory: buffer as SharedArrayBuffer, offset, length }
  })
  worker.postMessage(asked)
}

/** Copies bytes to memory that threads can see. */
function copyOf(bytes: Uint8Array): Uint8Array {
  const copy = blockBuffers.take(Math.max(bytes.length, SHARED_BYTES_MIN))
  copyInto(copy, bytes)
  return copy.subarray(0, bytes.length)
}

function leastBusy(crew: Crew): Thread {
  const { threads, threadsMax } = crew
  const [least] = threads.toSorted((a, b) => a.batches.length - b.batches.length)
  if (least !== undefined && (least.batches.length === 0 || threads.length === threadsMax)) return least
  const thread = startThread(crew)
  threads.push(thread)
  return thread
}

function startThread(crew: Crew): Thread {
  const chosen = crews?.chosen
  const beside = chosen && `{ least: ${chosen.least}, hash: (${hashBeside})(${MODULES[0]}.workerData) }`
  const text = `(${work})(${MODULES}, ${crew.nicer}, ${beside})`
  const worker = new Worker(text, { eval: true, execArgv: [], workerData: chosen?.lanes })
  const thread: Thread = { worker, batches: [] }
  worker.once('online', keepYoung)
  worker.on('message', (digests: Hashed[]) => {
    for (const [i, job] of (thread.batches.shift() ?? []).entries()) settle(job, digests[i] as Hashed)
    if (thread.batches.length === 0) worker.unref()
    dispatch(crew)
  })
  worker.on('error', () => giveUp(crew, thread)) // the event loop does its jobs instead
  worker.on('exit', () => giveUp(crew, thread))
  worker.unref()
  return thread
}

function settle({ bytes, shared, resolve }: Thread['batches'][number][number], digest: string): void {
  if (shared !== bytes) blockBuffers.give(shared)
  resolve(digest)
}

function giveUp({ waiting }: Crew, { batches }: Thread): void {
  broken = true
  for (const job of batches.splice(0).flat()) settle(job, hash(job.name, job.bytes))
  while (waiting.length > 0) for (const { name, bytes, resolve } of waiting.take()) resolve(hash(name, bytes))
}
