/**
 * Block compression: one Zstandard frame (RFC 8878) per block, in the same form on disk and between nodes.
 * A block's key stays the hash of its uncompressed bytes. Large blocks are processed in libuv's thread pool.
 */
import { setImmediate as nextTick } from 'node:timers/promises'
import { promisify } from 'node:util'
// No named imports: on a Node without zstd they would fail before the version check can explain.
import zlib, { type ZstdOptions } from 'node:zlib'
import { copyInto, recordGarbage } from '@cairn/blocks'
import { blockBuffers, freeNow, OFF_THREAD_BYTES_MIN } from '@cairn/blocks/hashing'
import { BLOCK_BYTES_MAX, isError } from '@cairn/core'
import type { StoredBytes } from '../contract/store.ts'

/** A smaller block cannot save more than its own index row takes. */
const COMPRESS_BYTES_MIN = 512
/** The share of a block that compression must save to be worth decompressing on every read. */
const SAVING_MIN = 1 / 16
/** Level 6 saves 6% more than 3. It takes a fifth longer on small blocks, but 3 times as long on large. */
const LEVELS = { small: 6, large: 3 }
/** The sample that decides whether compression is tried: 1 KiB, in runs that are spread over the block. */
const SAMPLE_RUNS = 32
const SAMPLE_RUN_BYTES = 32
/** Shifts each run within its stride. Evenly spaced runs would all hit the headers of a file's pages. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2
/**
 * Equal bytes in the sample, as a multiple of those in random data, from which compression is tried. Media
 * files and archives are near 1.1, base64 is at 4, and text above 10.
 */
const COLLISIONS_MIN = 1.3
/** Jobs of one kind in libuv's pool at a time, so that the disk's requests never queue behind a backlog. */
const THREADS_MAX = 2
/** Bytes of small blocks that are processed before other events get the event loop: about 2 ms. */
const BYTES_PER_TICK = 256 * 1024
/** Native memory of one call for a small block. Node 22 frees it only when V8 collects the call's handle. */
const CONTEXT_BYTES = { zstdCompress: 96 * 1024, zstdDecompress: 32 * 1024 }

export type Compressed = StoredBytes & { uncompressedSize: number }

/** The size of the block itself. */
export function blockSize({ bytes, uncompressedSize }: StoredBytes): number {
  return uncompressedSize ?? bytes.length
}

const counts = new Uint16Array(256)

/**
 * Estimates the collision entropy of a sample, in about a microsecond. It misses blocks that repeat long
 * runs of random bytes.
 */
export function isWorthCompressing(bytes: Uint8Array): boolean {
  if (bytes.length < COMPRESS_BYTES_MIN || bytes.length > BLOCK_BYTES_MAX) return false
  const runs = Math.min(SAMPLE_RUNS, Math.floor(bytes.length / SAMPLE_RUN_BYTES))
  const stride = Math.floor(bytes.length / runs)
  counts.fill(0)
  let collisions = 0
  for (let run = 0; run < runs; run++) {
    const from = run * stride + Math.floor((((run + 1) * GOLDEN_RATIO) % 1) * (stride - SAMPLE_RUN_BYTES))
    for (let i = from; i < from + SAMPLE_RUN_BYTES; i++) {
      const byte = bytes[i] as number
      const count = counts[byte] as number
      collisions += count
      counts[byte] = count + 1
    }
  }
  const sampled = runs * SAMPLE_RUN_BYTES
  return collisions >= (COLLISIONS_MIN * sampled * (sampled - 1)) / 2 / counts.length
}

/**
 * Undefined if too little is saved. Node marks its zstd as experimental, and the result may become the only
 * copy, so it is also undefined unless it decompresses to the same bytes.
 */
export async function compress(bytes: Uint8Array): Promise<Compressed | undefined> {
  const { length } = bytes
  const frame = await run('zstdCompress', bytes, length, {
    pledgedSrcSize: length,
    chunkSize: Math.max(zlib.constants.Z_MIN_CHUNK, length >> 1),
    params: {
      [zlib.constants.ZSTD_c_compressionLevel]: length < OFF_THREAD_BYTES_MIN ? LEVELS.small : LEVELS.large
    }
  })
  if (frame.length > length * (1 - SAVING_MIN)) return undefined
  const compressed = { bytes: frame, uncompressedSize: length }
  const restored = await uncompressed(compressed)
  if (restored === undefined) return undefined
  const isSame = Buffer.compare(restored, bytes) === 0
  blockBuffers.give(restored)
  return isSame ? compressed : undefined
}

/**
 * The block's own bytes, unverified. Undefined if the frame is damaged, or does not have exactly the stated
 * size; no more than that is ever decompressed.
 */
export async function uncompressed({
  bytes,
  uncompressedSize: size
}: Compressed): Promise<Uint8Array | undefined> {
  if (size <= bytes.length || size > BLOCK_BYTES_MAX) return undefined
  const output = await run('zstdDecompress', bytes, size, {
    maxOutputLength: size,
    chunkSize: Math.max(zlib.constants.Z_MIN_CHUNK, size + 1), // after a full chunk, Node allocates another
    params: { [zlib.constants.ZSTD_d_windowLogMax]: Math.log2(BLOCK_BYTES_MAX) }
  }).catch((cause: unknown) => {
    if (!isBadFrame(cause)) throw cause
  })
  if (output?.length !== size) return undefined // Node 22 accepts a truncated frame
  const block = blockBuffers.take(size)
  copyInto(block, output)
  if (size >= OFF_THREAD_BYTES_MIN) freeNow(new Uint8Array(output.buffer))
  return new Uint8Array(block.buffer, block.byteOffset, size)
}

/** A lack of memory must not count as damage, because a damaged copy is deleted. */
function isBadFrame(cause: unknown): boolean {
  const code = (isError(cause) && (cause as NodeJS.ErrnoException).code) || ''
  if (code === 'ERR_BUFFER_TOO_LARGE' || code === 'Z_BUF_ERROR') return true
  return code.startsWith('ZSTD_error_') && code !== 'ZSTD_error_memory_allocation'
}

/** Reads do not queue behind puts. The memory limits of the callers bound the number of waiting jobs. */
const queues = {
  zstdCompress: { running: 0, waiting: new Set<() => void>() },
  zstdDecompress: { running: 0, waiting: new Set<() => void>() }
}
let bytesInTick = 0
let tick: Promise<void> | undefined

/** @param size the uncompressed size, which determines the cost */
async function run(
  method: keyof typeof queues,
  input: Uint8Array,
  size: number,
  options: ZstdOptions
): Promise<Buffer> {
  if (size < OFF_THREAD_BYTES_MIN) {
    while (bytesInTick >= BYTES_PER_TICK) await tick
    tick ??= nextTick().then(() => {
      bytesInTick = 0
      tick = undefined
    })
    bytesInTick += size
    recordGarbage(CONTEXT_BYTES[method])
    return zlib[`${method}Sync`](input, options)
  }
  const queue = queues[method]
  if (queue.running < THREADS_MAX) queue.running++
  else await new Promise<void>((resolve) => queue.waiting.add(resolve))
  try {
    return await promisify(zlib[method])(input, options)
  } finally {
    const [next] = queue.waiting
    if (next === undefined) queue.running--
    else {
      queue.waiting.delete(next)
      next()
    }
  }
}
