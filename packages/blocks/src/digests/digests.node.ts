/**
 * File digests on Node, in worker threads. Input is copied into a ring of shared memory, which provides
 * backpressure, and each thread computes a subset of the digests over it. Short contents are hashed inline.
 */

import { hash } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { CairnError } from '@cairn/core'
import type { HashPool } from '../hashing/pool.ts'
import type { HashWorker } from '../hashing/worker.ts'
import { copyInto } from '../memory/copy.ts'
import { acquireThreads, type DigestThreads, releaseThreads, THREADS_MAX } from './digest-threads.ts'
import { DIGEST_NAMES, type Digester, type DigestName, type Digests } from './digests.ts'

/** The digests that a put computes by default. */
export const DEFAULT_DIGESTS: readonly DigestName[] = ['md5', 'sha1', 'sha256', 'sha512']

/** The size of a piece of the ring. A message to a thread and back costs 60 µs, hashing a MiB over 500. */
const PIECE_BYTES = 1024 * 1024
/** The number of pieces: enough for each thread to work on some while the next are copied. */
const PIECES = 8
/** Maximum files that end in one piece, and the delay before a partial piece is flushed, ms. */
const ENDS_MAX = 256
const FLUSH_MS = 10
/** Input up to this size needs no ring. */
const SMALL_BUFFER_BYTES = 64 * 1024
/** Files within one piece are hashed inline up to this total, which takes less than starting a thread. */
const INLINE_TOTAL_BYTES_MAX = 2 * 1024 * 1024
/** Up to this size, hashing a file costs the event loop less than handing it to the threads. */
const TINY_BYTES_MAX = 2 * 1024
/**
 * Sample size for benchmarking each hash, once, in a millisecond or two. SHA instructions make SHA-256 five
 * times as fast but do not affect MD5.
 */
const SAMPLE_BYTES = 64 * 1024
const SAMPLES = 3

/** Shared, because its stack trace would cost more than the digests of a small file. */
let closedError: CairnError | undefined
let costs: ReadonlyMap<DigestName, number> | undefined

function measureCosts(): ReadonlyMap<DigestName, number> {
  const sample = new Uint8Array(SAMPLE_BYTES)
  const best = (name: DigestName): number => {
    const times = Array.from({ length: SAMPLES }, () => {
      const startMs = performance.now()
      hash(name, sample)
      return performance.now() - startMs
    })
    return Math.min(...times)
  }
  costs ??= new Map(DIGEST_NAMES.map((name) => [name, best(name)]))
  return costs
}

/** Assigns hashes to threads greedily: the slowest first, each to the least loaded thread. */
export function groupsOf(
  names: readonly DigestName[],
  threads: number,
  costs: ReadonlyMap<DigestName, number>
): DigestName[][] {
  const costOf = (name: DigestName): number => costs.get(name) ?? 0
  const groups = Array.from({ length: Math.max(1, Math.min(names.length, threads)) }, () => ({
    names: [] as DigestName[],
    cost: 0
  }))
  for (const name of names.toSorted((a, b) => costOf(b) - costOf(a))) {
    const leastLoaded = groups.reduce((best, group) => (group.cost < best.cost ? group : best))
    leastLoaded.names.push(name)
    leastLoaded.cost += costOf(name)
  }
  return groups.map((group) => group.names)
}

interface OpenPiece {
  piece: number
  length: number
  ends: { at: number; result: PromiseWithResolvers<Digests> }[]
}

export function openDigester(names: readonly DigestName[]): Digester {
  return new ThreadDigester(names)
}

class ThreadDigester implements Digester {
  readonly #names: readonly DigestName[]
  /** Acquired lazily. Until then, short input stays in `#smallBuffer`. */
  #threads: DigestThreads | undefined
  #smallBuffer: Uint8Array = Buffer.allocUnsafeSlow(SMALL_BUFFER_BYTES)
  /** Which pieces of the ring are being hashed. */
  readonly #busy = new Array<boolean>(PIECES).fill(false)
  #workers: { worker: HashWorker; names: readonly DigestName[] }[] = []
  #failure: Error | undefined
  /** Resolves once a piece is free. */
  #freed = Promise.withResolvers<void>()
  #current: OpenPiece | undefined
  /** The offset of the current file in the current piece. Undefined if it began in an earlier one. */
  #begin: number | undefined = 0
  /** The bytes that were hashed without threads. */
  #inlined = 0
  #timer: NodeJS.Timeout | undefined

  constructor(names: readonly DigestName[]) {
    this.#names = names
  }

  async update(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length;) {
      if (this.#failure !== undefined) throw this.#failure
      this.#current ??= { piece: await this.#free(), length: 0, ends: [] }
      const part = bytes.subarray(at, at + PIECE_BYTES - this.#current.length)
      copyInto(this.#memory(this.#current.piece * PIECE_BYTES + this.#current.length, part.length), part)
      this.#current.length += part.length
      if (this.#current.length === PIECE_BYTES) this.#submit()
      at += part.length
    }
  }

  end(): Promise<Digests> {
    const promised = this.#end()
    promised.catch(() => {}) // the caller gets the failure when it awaits the promise
    return promised
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer)
    const threads = this.#threads
    const isReusable =
      this.#failure === undefined && this.#workers.every(({ worker }) => worker.pending === 0)
    closedError ??= new CairnError('INTERNAL', 'the digester was closed')
    this.#fail(closedError)
    this.#threads = undefined // a late update must not write to the next digester's ring
    if (threads !== undefined) await (isReusable ? releaseThreads(threads) : threads.pool.close())
  }

  async #end(): Promise<Digests> {
    if (this.#failure !== undefined) throw this.#failure
    const digests = this.#inline()
    if (digests !== undefined) return digests
    const result = Promise.withResolvers<Digests>()
    const current = this.#current
    if (current === undefined) void this.#hash(new Uint8Array(), [{ at: 0, result }])
    else {
      current.ends.push({ at: current.length, result })
      if (current.ends.length === ENDS_MAX || current.length === PIECE_BYTES) this.#submit()
      else this.#timer ??= setTimeout(() => this.#submit(), FLUSH_MS)
    }
    this.#begin = this.#current?.length ?? 0
    return result.promise
  }

  /** Hashes a short file inline. Undefined if the threads must do it. */
  #inline(): Digests | undefined {
    const begin = this.#begin
    const length = (this.#current?.length ?? 0) - (begin ?? 0)
    const isSmall = this.#inlined + length <= INLINE_TOTAL_BYTES_MAX
    const isCheaper = length <= TINY_BYTES_MAX || (isSmall && this.#workers.length === 0)
    if (begin === undefined || !isCheaper) return undefined
    this.#inlined += length
    const at = (this.#current?.piece ?? 0) * PIECE_BYTES + begin
    if (this.#current !== undefined) this.#current.length = begin
    return hashAll(this.#names, this.#memory(at, length))
  }

  #memory(at: number, length: number): Uint8Array {
    if (this.#threads === undefined && at + length <= this.#smallBuffer.length)
      return this.#smallBuffer.subarray(at, at + length)
    return new Uint8Array(this.#shared().ring, at, length)
  }

  #shared(): DigestThreads {
    if (this.#threads !== undefined) return this.#threads
    if (this.#failure !== undefined) throw this.#failure
    this.#threads = acquireThreads(PIECES * PIECE_BYTES)
    new Uint8Array(this.#threads.ring).set(this.#smallBuffer)
    this.#smallBuffer = new Uint8Array()
    return this.#threads
  }

  /** Gives the current piece to the threads. */
  #submit(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    if (this.#current === undefined || this.#failure !== undefined) return
    const { piece, length, ends } = this.#current
    this.#busy[piece] = true
    void this.#hash(new Uint8Array(this.#shared().ring, piece * PIECE_BYTES, length), ends).then(() => {
      this.#busy[piece] = false
      this.#freed.resolve()
      this.#freed = Promise.withResolvers()
    })
    this.#begin = ends.at(-1)?.at === length ? 0 : undefined
    this.#current = undefined
  }

  async #free(): Promise<number> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure
      const piece = this.#busy.indexOf(false)
      if (piece >= 0) return piece
      await this.#freed.promise
    }
  }

  /** Hashes the bytes in every thread, and settles the files that end in them. Never rejects. */
  async #hash(bytes: Uint8Array, ends: OpenPiece['ends']): Promise<void> {
    try {
      if (this.#failure !== undefined) throw this.#failure
      const isFirst = this.#workers.length === 0
      if (isFirst) this.#workers = startWorkers(this.#shared().pool, this.#names)
      const job = { stream: 0, bytes, ends: ends.map(({ at }) => at) }
      const answers = await Promise.all(
        this.#workers.map(async ({ worker, names }) => {
          const algorithms = isFirst ? names : undefined
          return { names, hex: await worker.run({ ...job, algorithms }) }
        })
      )
      for (const [i, { result }] of ends.entries()) {
        const all = answers.flatMap(({ names, hex }) =>
          names.map((name, j) => [name, hex[i * names.length + j]])
        )
        result.resolve(sorted(Object.fromEntries(all)))
      }
    } catch (error) {
      this.#fail(error as Error)
      for (const { result } of ends) result.reject(this.#failure)
    }
  }

  #fail(error: Error): void {
    this.#failure ??= error
    for (const { result } of this.#current?.ends ?? []) result.reject(this.#failure)
    this.#freed.resolve()
  }
}

function hashAll(names: readonly DigestName[], bytes: Uint8Array): Digests {
  const digests: { [name in DigestName]?: string } = {}
  for (const name of names) digests[name] = hash(name, bytes)
  return digests
}

function sorted(digests: Digests): Digests {
  return Object.fromEntries(DIGEST_NAMES.flatMap((name) => (digests[name] ? [[name, digests[name]]] : [])))
}

function startWorkers(pool: HashPool, all: readonly DigestName[]) {
  // There may be more threads than cores: one that waits for a piece leaves its core to another.
  const threads = availableParallelism() === 1 ? 1 : THREADS_MAX
  return groupsOf(all, threads, measureCosts()).map((names, index) => ({ names, worker: pool.thread(index) }))
}
