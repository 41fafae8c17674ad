/**
 * Streaming checksums of uploads: the MD5 for S3 ETags, and client-supplied checksums. They would dominate
 * the event loop, so they run in two threads: one for MD5, the slowest, and one for the rest.
 */
import { createHash } from 'node:crypto'
import zlib from 'node:zlib'
import { OFF_THREAD_BYTES_MIN } from './block-hash.ts'
import { CRC32, CRC32C, CRC64NVME, type CrcProgram, crcBy, crcProgram } from './crc.ts'
import { HashPool } from './pool.ts'
import type { HashWorker } from './worker.ts'
import { type Sum, type SumName, sumFactory } from './worker-main.ts'

export type { Sum, SumName }

/** The running checksum of one file. It must be ended exactly once, even on failure. */
export interface RunningSum {
  /** Bytes in shared memory are read where they are: they must not change until the promise resolves. */
  add(bytes: Uint8Array): Promise<void>
  /** The checksum, in hex. */
  end(): Promise<string>
}

/** The CRC variants, by name. */
export const CRCS = { crc32: CRC32, crc32c: CRC32C, crc64nvme: CRC64NVME } as const

function programOf(name: SumName): CrcProgram | undefined {
  return name === 'crc32c' || name === 'crc64nvme' ? crcProgram(CRCS[name]) : undefined
}

const startSum = sumFactory({ createHash }, zlib, crcBy)

/** An inline checksum, for short inputs. */
export function createSum(name: SumName): Sum {
  return startSum({ name, program: programOf(name) })
}

const threads = new HashPool(2)
let lastStream = 0

/** Starts a checksum in a worker thread, or inline if the first chunk is short. */
export function openSum(name: SumName = 'md5'): RunningSum {
  const stream = lastStream++
  let inline: Sum | undefined
  let thread: HashWorker | undefined
  let isClosed = false
  return {
    async add(bytes) {
      if (isClosed) return // the upload was abandoned while more data arrived
      if (thread === undefined && bytes.length < OFF_THREAD_BYTES_MIN) inline ??= createSum(name)
      if (inline !== undefined) return inline.update(bytes)
      const algorithms = thread === undefined ? [{ name, program: programOf(name) }] : undefined
      thread ??= threads.thread(name === 'md5' ? 0 : 1)
      await thread.run({ stream, algorithms, bytes, ends: [] })
    },
    async end() {
      isClosed = true
      if (thread === undefined) return (inline ?? createSum(name)).digest()
      const [digest] = await thread.run({ stream, bytes: new Uint8Array(), ends: [0], isLast: true })
      return digest as string
    }
  }
}
