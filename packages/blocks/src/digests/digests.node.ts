/**
 * Digests on Node, off the event loop: pieces are copied into a ring of shared memory, and each of a few
 * threads runs its part of the hashes over them. The ring is the bound: who is ahead of the hashing waits.
 * Short contents are hashed at once, since a thread's answer takes longer. The browser's half is
 * digests.web.ts; package.json's `#digests` chooses.
 */

import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { CairnError } from '@cairn/core'
import { copyInto } from '../memory/copy.ts'
import { DIGEST_NAMES, type Digester, type DigestName, type Digests } from './digests.ts'
import { hashNow } from './hashing.node.ts'
import type { FromWorker, ToWorker, WorkerStart } from './worker.ts'

/** The digests that a put computes by default. */
export const DEFAULT_DIGESTS: readonly DigestName[] = ['md5', 'sha1', 'sha256', 'sha512']

/** The size of a piece of the ring. A message to a thread and back costs 60 µs, hashing a MiB over 500. */
const PIECE_BYTES = 1024 * 1024
/** The number of pieces: enough for each thread to work on some while the next are copied. */
const PIECES = 8
/** How many contents may end in one piece, and how long the first waits for others, ms. */
const ENDS_MAX = 64
const FLUSH_MS = 10
/** Up to so many bytes in all, short contents are hashed without threads: starting one takes some 30 ms. */
const INLINE_BYTES_MAX = 64 * 1024
const INLINE_TOTAL_BYTES_MAX = 2 * 1024 * 1024
/** More threads do not help, because the slowest hash is some third of the work. */
const THREADS_MAX = 3
/**
 * How many bytes are hashed to measure each hash on this machine. With instructions for SHA, a processor
 * takes a fifth of the time for SHA-256, and the same for MD5. Measured once, in a millisecond or two.
 */
const SAMPLE_BYTES = 64 * 1024
const SAMPLES = 3
let costs: ReadonlyMap<DigestName, number> | undefined

function measured(): ReadonlyMap<DigestName, number> {
  const sample = new Uint8Array(SAMPLE_BYTES)
  const best = (name: DigestName): number => {
    const times = Array.from({ length: SAMPLES }, () => {
      const startMs = performance.now()
      hashNow(name, sample)
      return performance.now() - startMs
    })
    return Math.min(...times)
  }
  costs ??= new Map(DIGEST_NAMES.map((name) => [name, best(name)]))
  return costs
}

/** Spreads the hashes over threads: the slowest first, each to the thread with the least to do. */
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
    const least = groups.reduce((best, group) => (group.cost < best.cost ? group : best))
    least.names.push(name)
    least.cost += costOf(name)
  }
  return groups.map((group) => group.names)
}

interface Ending {
  digests: Digests
  left: number
  resolve(digests: Digests): void
  reject(error: unknown): void
}

interface Filling {
  piece: number
  length: number
  ends: { content: number; at: number }[]
}

export function openDigester(names: readonly DigestName[]): Digester {
  const digester = new ThreadDigester(names)
  return {
    update: (bytes) => digester.update(bytes),
    updateNow: (bytes) => digester.updateNow(bytes),
    end: () => digester.end(),
    close: () => digester.close()
  }
}

class ThreadDigester implements Digester {
  readonly #names: readonly DigestName[]
  /** Shared with the threads. Most puts are short and need neither: till then all is in `#few`. */
  #ring: SharedArrayBuffer | undefined
  #few = new Uint8Array(INLINE_BYTES_MAX)
  /** How many threads have yet to hash each piece. A piece is free at 0. */
  readonly #busy = new Array<number>(PIECES).fill(0)
  readonly #endings = new Map<number, Ending>()
  #workers: Worker[] = []
  #failure: Error | undefined
  /** Resolves once a piece is free. */
  #freed = Promise.withResolvers<void>()
  #current: Filling | undefined
  /** Where the present content begins in the current piece. Undefined if it began in an earlier one. */
  #begin: number | undefined = 0
  /** The bytes that were hashed without threads. */
  #inlined = 0
  #content = 0
  #timer: NodeJS.Timeout | undefined

  constructor(names: readonly DigestName[]) {
    this.#names = names
  }

  async update(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length; ) {
      this.#current ??= { piece: await this.#free(), length: 0, ends: [] }
      const part = bytes.subarray(at, at + PIECE_BYTES - this.#current.length)
      this.#take(this.#current, part)
      at += part.length
    }
  }

  updateNow(bytes: Uint8Array): boolean {
    const piece = this.#current?.piece ?? this.#busy.indexOf(0)
    if (this.#failure !== undefined || piece < 0) return false
    this.#current ??= { piece, length: 0, ends: [] }
    if (this.#current.length + bytes.length > PIECE_BYTES) return false
    this.#take(this.#current, bytes)
    return true
  }

  #take(current: Filling, part: Uint8Array): void {
    copyInto(this.#memory(current.piece * PIECE_BYTES + current.length, part.length), part)
    current.length += part.length
    if (current.length === PIECE_BYTES) this.#handOver()
  }

  end(): Promise<Digests> {
    const promised = this.#end()
    promised.catch(() => {}) // the caller hears of a failure when it awaits the promise
    return promised
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer)
    this.#fail(new CairnError('INTERNAL', 'the digests were given up'))
    await Promise.all(this.#workers.map((worker) => worker.terminate()))
  }

  async #end(): Promise<Digests> {
    if (this.#failure !== undefined) throw this.#failure
    const digests = this.#inline()
    if (digests !== undefined) return digests
    const { promise, resolve, reject } = Promise.withResolvers<Digests>()
    const content = this.#content++
    this.#endings.set(content, { digests: {}, left: this.#started(), resolve, reject })
    const current = this.#current
    if (current === undefined) {
      this.#tell({ piece: undefined, offset: 0, length: 0, ends: [{ content, at: 0 }] })
    } else {
      current.ends.push({ content, at: current.length })
      if (current.ends.length === ENDS_MAX || current.length === PIECE_BYTES) this.#handOver()
      else this.#timer ??= setTimeout(() => this.#handOver(), FLUSH_MS)
    }
    this.#begin = this.#current?.length ?? 0
    return promise
  }

  /** Hashes a short content at once. Undefined if the threads have to. */
  #inline(): Digests | undefined {
    const begin = this.#begin
    const length = (this.#current?.length ?? 0) - (begin ?? 0)
    const isFew = length <= INLINE_BYTES_MAX && this.#inlined + length <= INLINE_TOTAL_BYTES_MAX
    if (this.#workers.length > 0 || begin === undefined || !isFew) return undefined
    this.#inlined += length
    const at = (this.#current?.piece ?? 0) * PIECE_BYTES + begin
    if (this.#current !== undefined) this.#current.length = begin
    return hashAll(this.#names, this.#memory(at, length))
  }

  #memory(at: number, length: number): Uint8Array {
    if (this.#ring === undefined && at + length <= this.#few.length)
      return this.#few.subarray(at, at + length)
    return new Uint8Array(this.#shared(), at, length)
  }

  #shared(): SharedArrayBuffer {
    if (this.#ring !== undefined) return this.#ring
    this.#ring = new SharedArrayBuffer(PIECES * PIECE_BYTES)
    new Uint8Array(this.#ring).set(this.#few)
    this.#few = new Uint8Array()
    return this.#ring
  }

  /** Gives the current piece to the threads. */
  #handOver(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    if (this.#current === undefined) return
    const { piece, length, ends } = this.#current
    this.#busy[piece] = this.#started()
    this.#tell({ piece, offset: piece * PIECE_BYTES, length, ends })
    this.#begin = ends.at(-1)?.at === length ? 0 : undefined
    this.#current = undefined
  }

  async #free(): Promise<number> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure
      const piece = this.#busy.indexOf(0)
      if (piece >= 0) return piece
      await this.#freed.promise
    }
  }

  /** Starts the threads if there are none. Returns how many there are. */
  #started(): number {
    if (this.#workers.length === 0) {
      const heard = (message: FromWorker): void => this.#heard(message)
      const fail = (error: Error): void => this.#fail(error)
      this.#workers = startWorkers(this.#names, { ring: this.#shared(), heard, fail })
    }
    return this.#workers.length
  }

  #tell(message: ToWorker): void {
    for (const worker of this.#workers) {
      worker.ref()
      worker.postMessage(message)
    }
  }

  #heard({ piece, ended }: FromWorker): void {
    if (piece !== undefined) {
      this.#busy[piece] = (this.#busy[piece] as number) - 1
      if (this.#busy[piece] === 0) {
        this.#freed.resolve()
        this.#freed = Promise.withResolvers()
      }
    }
    for (const { content, digests } of ended) {
      const ending = this.#endings.get(content)
      if (ending === undefined) continue
      ending.digests = { ...ending.digests, ...digests }
      if (--ending.left > 0) continue
      this.#endings.delete(content)
      ending.resolve(sorted(ending.digests))
    }
    this.#rest()
  }

  /** Busy threads keep the process alive. Idle ones do not, because a source may wait for ever. */
  #rest(): void {
    const isIdle = this.#endings.size === 0 && this.#busy.every((left) => left === 0)
    if (isIdle) for (const worker of this.#workers) worker.unref()
  }

  #fail(error: Error): void {
    this.#failure ??= error
    for (const { reject } of this.#endings.values()) reject(this.#failure)
    this.#endings.clear()
    this.#freed.resolve()
  }
}

function hashAll(names: readonly DigestName[], bytes: Uint8Array): Digests {
  return Object.fromEntries(names.map((name) => [name, hashNow(name, bytes)]))
}

function sorted(digests: Digests): Digests {
  return Object.fromEntries(DIGEST_NAMES.flatMap((name) => (digests[name] ? [[name, digests[name]]] : [])))
}

function startWorkers(
  names: readonly DigestName[],
  at: { ring: SharedArrayBuffer; heard(message: FromWorker): void; fail(error: Error): void }
): Worker[] {
  const path = import.meta.resolve('#digests-worker')
  // One more thread than cores, not counting the reader's own: a thread that waits for a piece leaves its
  // core to another.
  const threads = availableParallelism() === 1 ? 1 : THREADS_MAX
  return groupsOf(names, threads, measured()).map((group) => {
    const workerData: WorkerStart = { names: group, ring: at.ring }
    const worker = new Worker(new URL(path), { workerData })
    worker.on('message', at.heard)
    worker.on('error', at.fail)
    worker.on('exit', () => at.fail(new CairnError('INTERNAL', 'a hashing thread ended')))
    return worker
  })
}
