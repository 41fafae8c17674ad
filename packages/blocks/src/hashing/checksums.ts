/**
 * Streaming checksums of uploads: the MD5 for S3 ETags, and client-supplied checksums. They would dominate
 * the event loop, so they run in two threads: one for MD5, the slowest, and one for the rest. A thread
 * cannot import a library, so the CRCs that Node lacks run inline, at 0.9 ms per MiB.
 */
import { createHash } from 'node:crypto'
import zlib from 'node:zlib'
import { CRC32, CRC32C, CRC64NVME } from './crc.ts'
import { HashPool } from './pool.ts'
import type { WasmCrcName } from './wasm-crcs.ts'
import type { HashWorker } from './worker.ts'
import { type NodeSumName, type Sum, sumFactory } from './worker-main.ts'

export type { Sum }
export type SumName = NodeSumName | WasmCrcName

/** The running checksum of one file. It must be ended exactly once, even on failure. */
export interface RunningSum {
  /**
   * The bytes are read where they are: they must not change until the promise resolves.
   * @param isLast nothing follows, which saves `end` a message to the thread
   */
  add(bytes: Uint8Array, isLast?: boolean): Promise<void>
  /** The checksum, in hex. */
  end(): Promise<string>
}

/** The CRC variants, by name. */
export const CRCS = { crc32: CRC32, crc32c: CRC32C, crc64nvme: CRC64NVME } as const

const isWasmCrc = (name: SumName): name is WasmCrcName => name === 'crc32c' || name === 'crc64nvme'

const startSum = sumFactory({ createHash }, zlib)

/** Resolves with a function that starts an inline checksum, for short inputs. */
export async function loadSum(name: SumName): Promise<() => Sum> {
  if (!isWasmCrc(name)) return () => startSum(name)
  const { loadWasmCrc } = await import('./wasm-crcs.ts') // 260 kB, which most commands do not need
  return await loadWasmCrc(name)
}

/** Up to this size, a checksum costs the event loop little more than a message to a thread and back. */
const INLINE_BYTES_MAX = 128 * 1024

const threads = new HashPool(2)
let lastStream = 0

export function openSum(name: SumName = 'md5'): RunningSum {
  return isWasmCrc(name) ? openWasmCrc(name) : openNodeSum(name)
}

function openWasmCrc(name: WasmCrcName): RunningSum {
  const sum = loadSum(name).then((start) => start())
  return { add: async (bytes) => (await sum).update(bytes), end: async () => (await sum).digest() }
}

/** Runs in a worker thread, or inline if the first chunk is short. */
function openNodeSum(name: NodeSumName): RunningSum {
  const stream = lastStream++
  let inline: Sum | undefined
  let thread: HashWorker | undefined
  let isClosed = false
  let digests: Promise<string[]> | undefined
  return {
    async add(bytes, isLast = false) {
      if (isClosed) return // the upload was abandoned while more data arrived
      if (thread === undefined && bytes.length <= INLINE_BYTES_MAX) inline ??= startSum(name)
      if (inline !== undefined) return inline.update(bytes)
      const algorithms = thread === undefined ? [name] : undefined
      thread ??= threads.thread(name === 'md5' ? 0 : 1)
      const running = thread.run({ stream, algorithms, bytes, ends: isLast ? [bytes.length] : [], isLast })
      if (isLast) digests = running
      await running
    },
    async end() {
      isClosed = true
      if (thread === undefined) return (inline ?? startSum(name)).digest()
      digests ??= thread.run({ stream, bytes: new Uint8Array(), ends: [0], isLast: true })
      return (await digests)[0] as string
    }
  }
}
