/**
 * Block compression: one Zstandard frame (RFC 8878) per block, in the same form on disk and on the wire.
 * A block's key stays the hash of its uncompressed bytes. Results may be returned to `blockBuffers`.
 */
import { setImmediate as nextTick } from 'node:timers/promises'
import { BLOCK_BYTES_MAX } from '@cairn/core'
import { OFF_THREAD_BYTES_MIN, zstdOffThread } from '../hashing/block-hash.ts'
import { blockBuffers } from '../hashing/buffers.ts'
import { copyInto } from '../memory/copy.ts'
import { zstdInline } from '../zstd/inline.ts'
import type { ZstdJob } from '../zstd/jobs.ts'

/** The share of a block that compression must save to be worth decompressing on every read. */
const SAVING_MIN = 1 / 16
/** Bytes of small jobs that are processed before other events get the event loop: about 2 ms. */
const BYTES_PER_TICK = 256 * 1024

/** A zstd frame, and the size of the block in it. */
export interface Compressed {
  bytes: Uint8Array
  uncompressedSize: number
}

/** Undefined if too little is saved. */
export async function compress(bytes: Uint8Array): Promise<Compressed | undefined> {
  const [frame] = await compressTogether([bytes])
  return frame && unpooled(frame)
}

/** Moves a frame out of the pool, for a caller that does not know when its use ends. */
export function unpooled(frame: Compressed): Compressed {
  if (!blockBuffers.has(frame.bytes)) return frame
  const bytes = Buffer.from(frame.bytes)
  blockBuffers.give(frame.bytes)
  return { ...frame, bytes }
}

/** Like `compress` for each block, in one job. */
export async function compressTogether(blocks: readonly Uint8Array[]): Promise<(Compressed | undefined)[]> {
  const input = blocks.length === 1 ? (blocks[0] as Uint8Array) : joinedInPool(blocks)
  const output = blockBuffers.take(input.length)
  const lengths = blocks.map(({ length }) => length)
  const frameLengths = await run({ zstd: 'compress', input, lengths, output }, false)
  let end = 0
  const results = lengths.map((uncompressedSize, i) => {
    const [at, length = 0] = [end, frameLengths[i]]
    end += uncompressedSize
    if (length === 0 || length > uncompressedSize * (1 - SAVING_MIN)) return undefined
    return { bytes: joinedInPool([output.subarray(at, at + length)]), uncompressedSize }
  })
  blockBuffers.give(output)
  if (blocks.length > 1) blockBuffers.give(input)
  return results
}

export function joinedInPool(parts: readonly Uint8Array[]): Uint8Array {
  const all = blockBuffers.take(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    copyInto(all, part, at)
    at += part.length
  }
  return all
}

/**
 * The block's own bytes, unverified. Undefined if the frame is damaged, or does not have exactly the stated
 * size; no more than that is ever decompressed.
 * @param isRead a reader is waiting, so do not queue behind puts and repairs
 */
export async function uncompressed(
  { bytes, uncompressedSize: size }: Compressed,
  isRead = false
): Promise<Uint8Array | undefined> {
  if (size <= bytes.length || size > BLOCK_BYTES_MAX) return undefined
  const output = blockBuffers.take(size)
  const [length] = await run({ zstd: 'decompress', input: bytes, output }, isRead)
  return length === size ? new Uint8Array(output.buffer, output.byteOffset, size) : undefined
}

let bytesInTick = 0
let tick: Promise<void> | undefined

async function run(job: ZstdJob, isRead: boolean): Promise<number[]> {
  if (job.output.length >= OFF_THREAD_BYTES_MIN) return await zstdOffThread(job, isRead)
  while (bytesInTick >= BYTES_PER_TICK) await tick
  tick ??= nextTick().then(() => {
    bytesInTick = 0
    tick = undefined
  })
  bytesInTick += job.output.length
  return zstdInline(job)
}
