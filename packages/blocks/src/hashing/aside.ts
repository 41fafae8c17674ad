/**
 * Hashes long blocks off the event loop, in threads that all stores of a process share. The threads read a
 * block where it lies if they can see that memory (`buffers.ts`), else a copy. (`subtle.digest` does the same
 * with more copying: 3.3 ms of processor time for a MiB, where this took 2.8 with one copy, on a core without
 * SHA instructions.)
 */

import { hash } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { BLOCK_BYTES_MAX, CairnError } from '@cairn/core'
import { keepYoung } from '#young'
import { copyInto } from '../memory/copy.ts'
import { type Asked, type Hashed, work } from './aside-work.ts'
import { blockBuffers, isShared, SHARED_BYTES_MIN } from './buffers.ts'
import { createLanes, hashBeside, hasShaInstructions, type Lanes } from './lanes.ts'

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
/** Jobs that each thread is given ahead, because the event loop may be late by one hash, … */
const JOBS_A_THREAD = 2
/** … or by one of four blocks side by side. */
const JOBS_BESIDE = 8
/** Blocks that somebody waits to read have a thread with full priority, up to this many at a time. */
const READ_JOBS_MAX = 8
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
  jobs: (Job & { shared: Uint8Array })[]
}

const threads: Thread[] = []
let reading: Thread | undefined
/** Undefined until the first thread starts, and where the processor has instructions for SHA-256. */
let lanes: Lanes | undefined
let jobsMax = JOBS_A_THREAD
const threadsMax = Math.min(THREADS_MAX, availableParallelism())
const waiting: Job[] = []
/** A thread could not be started, or has ended. From then on the event loop does the hashing. */
let broken = false

/**
 * The digest, in hex. `bytes` must not change until then.
 * @param isRead somebody waits to read them, so it does not queue behind puts and repairs
 * @throws CairnError BUSY
 */
export function hashAside(name: HashName, bytes: Uint8Array, isRead = false): Promise<string> {
  if (broken || bytes.length > BLOCK_BYTES_MAX) return Promise.resolve(hash(name, bytes))
  if (isRead) {
    reading ??= startThread(0)
    const thread = reading
    if (thread.jobs.length < READ_JOBS_MAX)
      return new Promise((resolve) => tell(thread, { name, bytes, resolve }))
  }
  if (waiting.length >= WAITING_MAX) {
    throw new CairnError('BUSY', `${WAITING_MAX} blocks wait to be hashed`, { hint: 'send fewer at once' })
  }
  return new Promise((resolve) => {
    waiting.push({ name, bytes, resolve })
    dispatch()
  })
}

/**
 * The SHA-256 of a block that comes in, in hex. Short bytes are hashed at once; long ones must not change
 * until then. @throws CairnError BUSY
 */
export async function sha256Soon(bytes: Uint8Array, isRead = false): Promise<string> {
  return bytes.length < ASIDE_BYTES_MIN ? hash('sha256', bytes) : await hashAside('sha256', bytes, isRead)
}

function dispatch(): void {
  while (waiting.length > 0) {
    const thread = leastBusy()
    if (thread.jobs.length === jobsMax) return
    tell(thread, waiting.shift() as Job)
  }
}

function tell({ worker, jobs }: Thread, job: Job): void {
  const shared = isShared(job.bytes.buffer) ? job.bytes : copyOf(job.bytes)
  if (jobs.length === 0) worker.ref() // a busy thread keeps the process alive, an idle one does not
  jobs.push({ ...job, shared })
  const { buffer: memory, byteOffset: offset, length } = shared
  const asked: Asked = { name: job.name, memory: memory as SharedArrayBuffer, offset, length }
  worker.postMessage(asked)
}

/** Copies bytes to memory that threads can see. */
function copyOf(bytes: Uint8Array): Uint8Array {
  const copy = blockBuffers.take(Math.max(bytes.length, SHARED_BYTES_MIN))
  copyInto(copy, bytes)
  return copy.subarray(0, bytes.length)
}

function leastBusy(): Thread {
  const [least] = threads.toSorted((a, b) => a.jobs.length - b.jobs.length)
  if (least !== undefined && (least.jobs.length === 0 || threads.length === threadsMax)) return least
  const thread = startThread(NICER)
  threads.push(thread)
  return thread
}

function startThread(nicer: number): Thread {
  if (threads.length === 0 && reading === undefined && !hasShaInstructions()) {
    lanes = createLanes()
    jobsMax = JOBS_BESIDE
  }
  const beside = lanes === undefined ? 'undefined' : `(${hashBeside})(${MODULES[0]}.workerData)`
  const text = `(${work})(${MODULES}, ${nicer}, ${beside})`
  const worker = new Worker(text, { eval: true, execArgv: [], workerData: lanes })
  const thread: Thread = { worker, jobs: [] }
  worker.once('online', keepYoung)
  worker.on('message', (hashed: Hashed) => finish(thread, hashed))
  worker.on('error', () => giveUp(thread)) // the event loop does its jobs instead
  worker.on('exit', () => giveUp(thread))
  worker.unref()
  return thread
}

function finish(thread: Thread, digest: Hashed): void {
  const job = thread.jobs.shift()
  if (thread.jobs.length === 0) thread.worker.unref()
  if (job !== undefined) settle(job, digest)
  dispatch()
}

function settle({ bytes, shared, resolve }: Thread['jobs'][number], digest: string): void {
  if (shared !== bytes) blockBuffers.give(shared)
  resolve(digest)
}

function giveUp({ jobs }: Thread): void {
  broken = true
  for (const job of jobs.splice(0)) settle(job, hash(job.name, job.bytes))
  for (const { name, bytes, resolve } of waiting.splice(0)) resolve(hash(name, bytes))
}
