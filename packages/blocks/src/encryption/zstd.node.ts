/** Zstandard on Node, with its zlib. */
import { joinedInPool } from '../compression/frames.ts'
import { OFF_THREAD_BYTES_MIN, zstdOffThread } from '../hashing/block-hash.ts'
import { blockBuffers } from '../hashing/buffers.ts'
import { zstd } from '../zstd/inline.ts'

/** The size of the output affects zstd's frames, and so the CIDs of encrypted blocks. It must not change. */
const EXTRA_OUTPUT_BYTES = 64

/** One frame. Undefined if it is much larger than the bytes. */
export function compress(bytes: Uint8Array): Uint8Array | undefined {
  const output = Buffer.allocUnsafe(bytes.length + EXTRA_OUTPUT_BYTES)
  const length = zstd.compress(bytes, output)
  return length === undefined ? undefined : output.subarray(0, length)
}

/** The same frames as `compress` gives, from one job of a thread. Those that save nothing are left out. */
export async function compressAll(texts: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
  const lengths = texts.map(({ length }) => length)
  const totalBytes = lengths.reduce((sum, length) => sum + length, 0)
  if (totalBytes < OFF_THREAD_BYTES_MIN) return texts.map(compress)
  const input = joinedInPool(texts)
  const output = blockBuffers.take(totalBytes + texts.length * EXTRA_OUTPUT_BYTES)
  const job = {
    zstd: 'compress-for-encryption',
    input,
    lengths,
    output,
    extraBytes: EXTRA_OUTPUT_BYTES
  } as const
  const frameLengths = await zstdOffThread(job, false)
  let end = 0
  const frames = lengths.map((length, i) => {
    const [at, frameLength = 0] = [end, frameLengths[i]]
    end += length + EXTRA_OUTPUT_BYTES
    return frameLength === 0 || frameLength >= length
      ? undefined
      : Buffer.from(output.subarray(at, at + frameLength))
  })
  blockBuffers.give(input)
  blockBuffers.give(output)
  return frames
}

/** Returns at most `length` bytes, which the caller must verify. @throws Error for a malformed frame */
export async function decompress(frame: Uint8Array, length: number): Promise<Uint8Array> {
  const output = Buffer.allocUnsafe(length)
  if (zstd.decompress(frame, output)) return output
  throw new Error(`it does not decompress to ${length} bytes`)
}
