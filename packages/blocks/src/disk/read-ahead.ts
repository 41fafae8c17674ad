/**
 * The queue between a walk and the import of its entries. While entries wait here, threads read and hash
 * their small files in batches. Entries leave in the order of the walk, and a file counts as read only when
 * its content is taken.
 */
import crypto from 'node:crypto'
import fs, { type BigIntStats } from 'node:fs'
import type { DigestName, Digests } from '../digests/digests.ts'
import { ThreadPool } from '../hashing/pool.ts'
import { JobThread } from '../hashing/thread.ts'
import type { TreeEntry } from '../tree/directory.ts'
import type { HashedSource } from '../tree/file.ts'
import { type ReadFileOptions, SMALL_BYTES } from './read-file.ts'
import { type SmallRead, type SmallReads, type SmallResults, smallFilesReader } from './read-small-main.ts'

/** Limits of one batch, which takes a thread about 10 ms. */
const BATCH_FILES_MAX = 128
const BATCH_BYTES_MAX = 2 * SMALL_BYTES
/** One thread hashes while the other waits for the disk. */
const THREADS = 2
/** Limits on the queue. They give each thread a second batch. */
const QUEUED_BATCHES_MAX = 2 * THREADS
const QUEUED_ENTRIES_MAX = 1_024
/** The event loop reads this many batches itself, which takes as long as starting a thread. */
export const INLINE_BATCHES_MAX = 3

const THREAD_SOURCE = `(({ parentPort }, read) => {
  parentPort.on('message', (batch) => parentPort.postMessage(read(batch), [batch.bytes.buffer]))
})(require('node:worker_threads'), (${smallFilesReader})(require('node:fs'), require('node:crypto')))`

/** An entry of a walk. That of a file has its stats, if the walk needed them. */
export type WalkedEntry = TreeEntry & { readonly stats?: BigIntStats }

interface Batch {
  readonly files: SmallRead[]
  bytes: number
  /** Set once the batch has started, and its result once that has been awaited. */
  reading?: Promise<SmallResults>
  results?: SmallResults
}

interface QueuedRead extends Pick<ReadFileOptions, 'onRead'> {
  readonly batch: Batch
  readonly index: number
  readonly stats: BigIntStats
  /** No later than the open, which is what decides whether the stats can be trusted. */
  readonly queuedMs: number
}

interface Queued {
  readonly entry: WalkedEntry
  /** A file that must be read, and fits no batch. */
  readonly isLarge: boolean
  readonly read: QueuedRead | undefined
}

export class ReadAhead implements AsyncDisposable {
  readonly #digests: readonly DigestName[] | undefined
  readonly #queue: Queued[] = []
  readonly #threads = new ThreadPool(THREADS, () => new JobThread(THREAD_SOURCE))
  /** The memory of earlier batches, oldest first. */
  readonly #usedMemory: SmallReads['bytes'][] = []
  #filling: Batch = { files: [], bytes: 0 }
  #startedBatches = 0
  #queuedBatches = 0

  /** @param digests undefined if no file is to be read ahead */
  constructor(digests: readonly DigestName[] | undefined) {
    this.#digests = digests
  }

  get isEmpty(): boolean {
    return this.#queue.length === 0
  }

  /** Whether an entry must be taken before the next is added. */
  get isDue(): boolean {
    const [first] = this.#queue
    if (first === undefined) return false
    // A large file may take hours, and the stats of the entries behind it would be out of date by then.
    if (this.#queue.at(-1)?.isLarge === true) return true
    const isFull = this.#queuedBatches > QUEUED_BATCHES_MAX || this.#queue.length > QUEUED_ENTRIES_MAX
    return isFull || first.read === undefined || first.read.batch.results !== undefined
  }

  /** @param options for a regular file */
  add(entry: WalkedEntry, options?: ReadFileOptions): void {
    const { stats } = entry
    const isNewFile = entry.type === 'file' && entry.known === undefined && stats?.isFile() === true
    const isLarge = isNewFile && stats.size > SMALL_BYTES
    const isBatched = isNewFile && !isLarge && options !== undefined && this.#digests !== undefined
    this.#queue.push({ entry, isLarge, read: isBatched ? this.#addRead(stats, options) : undefined })
  }

  async take(): Promise<WalkedEntry> {
    const { entry, read } = this.#queue.shift() as Queued
    if (read === undefined || entry.type !== 'file') return entry
    const { batch, index } = read
    if (batch.results === undefined) {
      batch.results = await (batch.reading ?? this.#start())
      this.#queuedBatches--
      this.#usedMemory.push(batch.results[0])
    }
    const [bytes, digests] = batch.results
    const own = digests[index]
    return own === undefined ? entry : { ...entry, content: hashedContent(read, bytes, own) }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#threads.close()
  }

  #addRead(stats: BigIntStats, { fsPath: path, shouldFlush, onRead }: ReadFileOptions): QueuedRead {
    const { dev, ino, mtimeNs, ctimeNs } = stats
    const size = Number(stats.size)
    if (this.#filling.files.length === BATCH_FILES_MAX || this.#filling.bytes + size > BATCH_BYTES_MAX)
      this.#start().catch(() => {}) // `take` gets the error
    const batch = this.#filling
    const queuedMs = Date.now()
    const flush = shouldFlush?.(stats, queuedMs) === true
    const index = batch.files.push({ path, size, start: batch.bytes, flush, dev, ino, mtimeNs, ctimeNs }) - 1
    batch.bytes += size
    return { batch, index, stats, queuedMs, onRead }
  }

  #start(): Promise<SmallResults> {
    const batch = this.#filling
    this.#filling = { files: [], bytes: 0 }
    this.#queuedBatches++
    const job = { files: batch.files, digests: this.#digests ?? [], bytes: this.#takeMemory() }
    batch.reading =
      this.#startedBatches++ < INLINE_BATCHES_MAX
        ? Promise.resolve(smallFilesReader(fs, crypto)(job))
        : (this.#threads.leastBusy().run(job, [job.bytes.buffer]) as Promise<SmallResults>)
    return batch.reading
  }

  /** Fresh memory would cost as much as the read. The last two batches may still be in use. */
  #takeMemory(): SmallReads['bytes'] {
    const reused = this.#usedMemory.length > 2 ? this.#usedMemory.shift() : undefined
    return reused ?? new Uint8Array(BATCH_BYTES_MAX + 1)
  }
}

function hashedContent(read: QueuedRead, bytes: Uint8Array, digests: Digests): HashedSource {
  const { start, size, flush } = read.batch.files[read.index] as SmallRead
  const readSmall = (): Uint8Array => {
    read.onRead(read.stats, read.queuedMs, flush)
    return bytes.subarray(start, start + size)
  }
  return {
    digests,
    readSmall,
    async *[Symbol.asyncIterator]() {
      yield readSmall()
    }
  }
}
