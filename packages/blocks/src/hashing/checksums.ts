/**
 * Streaming checksums of uploads: the MD5 for S3 ETags, and client-supplied checksums. They would dominate
 * the event loop, so they run in two threads: one for MD5, the slowest, and one for the rest.
 */
import { createHash } from 'node:crypto'
import zlib from 'node:zlib'
import { CRC32, CRC32C, CRC64NVME, type CrcProgram, crcBy, crcProgram } from './crc.ts'
import { HashPool } from './pool.ts'
import type { HashWorker } from './worker.ts'
import { type Sum, type SumName, sumFactory } from './worker-main.ts'

export type { Sum, SumName }

/** The running checksum of one file. It must be ended exactly once, even on failure. */
export interface RunningSum {
  /**
   * Bytes in shared memory are read where they are: they must not change until the promise resolves.
   * @param isLast nothing follows, which saves `end` a message to the thread
   */
  add(bytes: Uint8Array, isLast?: boolean): Promise<void>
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

/** Up to this size, a checksum costs the event loop little more than a message to a thread and back. */
const INLINE_BYTES_MAX = 128 * 1024

const threads = new HashPool(2)
let lastStream = 0

/** Starts a checksum in a worker thread, or inline if the first chunk is short. */
export function openSum(name: SumName = 'md5'): RunningSum {
  const stream = lastStream++
  let inline: Sum | undefined
  let thread: HashWorker | undefined
  let isClosed = false
  let digests: Promise<string[]> | undefined
  return {
    async add(bytes, isLast = false) {
      if (isClosed) return // the upload was abandoned while more data arrived
      if (thread === undefined && bytes.length <= INLINE_BYTES_MAX) inline ??= createSum(name)
      if (inline !== undefined) return inline.update(bytes)
      const algorithms = thread === undefined ? [{ name, program: programOf(name) }] : undefined
      thread ??= threads.thread(name === 'md5' ? 0 : 1)
      const running = thread.run({ stream, algorithms, bytes, ends: isLast ? [bytes.length] : [], isLast })
      if (isLast) digests = running
      await running
    },
    async end() {
      isClosed = true
      if (thread === undefined) return (inline ?? createSum(name)).digest()
      digests ??= thread.run({ stream, bytes: new Uint8Array(), ends: [0], isLast: true })
      return (await digests)[0] as string
    }
  }
}
