/**
 * Streaming checksums of uploads: the MD5 for S3 ETags, and client-supplied checksums. They would dominate
 * the event loop, so they run in two threads: one for MD5, the slowest, and one for the rest.
 */
import { createHash } from 'node:crypto'
import { Worker } from 'node:worker_threads'
import zlib from 'node:zlib'
import { CairnError } from '@cairn/core'
import { keepYoung } from '#young'
import { ASIDE_BYTES_MIN } from './block-hash.ts'
import { CRC32, CRC32C, CRC64NVME, type CrcProgram, crcBy, crcProgram } from './crc.ts'

export type SumName = 'md5' | 'sha1' | 'sha256' | 'crc32' | 'crc32c' | 'crc64nvme'

export interface Sum {
  update(bytes: Uint8Array): void
  /** Hex. */
  digest(): string
}

/** The sum of one file. It has to be ended, once, whatever becomes of the file. */
export interface RunningSum {
  /** Bytes in shared memory are read where they are: they must not change until the promise resolves. */
  add(bytes: Uint8Array): Promise<void>
  /** Hex. */
  end(): Promise<string>
}

/** What `createSum` needs of Node, and of the checksums that Node does not have. */
interface Means {
  createHash: typeof createHash
  crc32: typeof zlib.crc32
  crcBy: typeof crcBy
}

/**
 * Makes sums. A thread is started from the text of this function, so all that it uses is passed in.
 * @returns `program` is that of a checksum that Node does not have
 */
function summer({ createHash, crc32, crcBy }: Means) {
  const runs = new Map<string, ReturnType<typeof crcBy>>()
  return (name: SumName, program: CrcProgram | undefined): Sum => {
    if (name === 'crc32') {
      let value = 0
      return {
        update(bytes) {
          value = crc32(bytes, value)
        },
        digest: () => value.toString(16).padStart(8, '0')
      }
    }
    if (program === undefined) {
      const hash = createHash(name)
      return { update: (bytes) => void hash.update(bytes), digest: () => hash.digest('hex') }
    }
    const run = runs.get(name) ?? crcBy(program)
    runs.set(name, run)
    const all = (1n << BigInt(program.bits)) - 1n
    let crc = all
    return {
      update(bytes) {
        crc = run(crc, bytes)
      },
      digest: () => (crc ^ all).toString(16).padStart(program.bits / 4, '0')
    }
  }
}

/** The kinds of those that are cyclic. */
export const CRCS = { crc32: CRC32, crc32c: CRC32C, crc64nvme: CRC64NVME } as const

function programOf(name: SumName): CrcProgram | undefined {
  return name === 'crc32c' || name === 'crc64nvme' ? crcProgram(CRCS[name]) : undefined
}

const summed = summer({ createHash, crc32: zlib.crc32, crcBy })

/** Computed by who calls it: for what is short. */
export function createSum(name: SumName): Sum {
  return summed(name, programOf(name))
}

interface Asked {
  id: number
  /** With the first bytes. */
  name?: SumName
  program?: CrcProgram | undefined
  /** Absent at the end. */
  bytes?: Uint8Array
}

interface Thread {
  worker: Worker
  /** In the order of its answers. */
  jobs: PromiseWithResolvers<string>[]
}

type Place = 'md5' | 'others'

const threads = new Map<Place, Thread>()
let lastId = 0

/** On another thread, unless the first bytes are few: those of a file that has no more. */
export function openSum(name: SumName = 'md5'): RunningSum {
  const place = name === 'md5' ? 'md5' : 'others'
  const id = lastId++
  let own: Sum | undefined
  let isBegun = false
  let isOver = false
  return {
    async add(bytes) {
      if (isOver) return // the file was given up while more of it came
      if (!isBegun && bytes.length < ASIDE_BYTES_MIN) own ??= createSum(name)
      if (own !== undefined) return own.update(bytes)
      const asked = isBegun ? { id, bytes } : { id, bytes, name, program: programOf(name) }
      isBegun = true
      await ask(place, asked)
    },
    async end() {
      isOver = true
      return isBegun ? await ask(place, { id }) : (own ?? createSum(name)).digest()
    }
  }
}

function ask(place: Place, asked: Asked): Promise<string> {
  const thread = threads.get(place) ?? startThread(place)
  const job = Promise.withResolvers<string>()
  thread.jobs.push(job)
  thread.worker.ref() // a busy thread keeps the process alive, an idle one does not
  thread.worker.postMessage(asked)
  return job.promise
}

const MODULES = ['worker_threads', 'crypto', 'zlib'].map((name) => `require('node:${name}')`)

function startThread(place: Place): Thread {
  const text = `const [threads, crypto, zlib] = [${MODULES}]
    const means = { createHash: crypto.createHash, crc32: zlib.crc32, crcBy: ${crcBy} }
    ;(${work})(threads, (${summer})(means))`
  const started: Thread = { worker: new Worker(text, { eval: true, execArgv: [] }), jobs: [] }
  threads.set(place, started)
  const { worker, jobs } = started
  const giveUp = (cause?: unknown): void => {
    if (threads.get(place) === started) threads.delete(place) // the next file starts another
    const error = new CairnError('INTERNAL', 'the thread that computes checksums has ended', { cause })
    for (const { reject } of jobs.splice(0)) reject(error)
  }
  worker.once('online', keepYoung)
  worker.on('message', (digest: string) => {
    jobs.shift()?.resolve(digest)
    if (jobs.length === 0) worker.unref()
  })
  worker.on('error', giveUp)
  worker.on('exit', () => giveUp())
  return started
}

/** The thread is started from this text, so that it loads no compiler. */
function work(
  { parentPort }: typeof import('node:worker_threads'),
  createSum: ReturnType<typeof summer>
): void {
  const sums = new Map<number, Sum>()
  parentPort?.on('message', ({ id, name, program, bytes }: Asked) => {
    if (name !== undefined) sums.set(id, createSum(name, program))
    const sum = sums.get(id)
    if (sum === undefined) throw new Error('the first bytes went to a thread that has ended')
    if (bytes === undefined) sums.delete(id)
    else sum.update(bytes)
    parentPort.postMessage(bytes === undefined ? sum.digest() : '')
  })
}
