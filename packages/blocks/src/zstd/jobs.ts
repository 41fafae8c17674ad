/** Zstandard jobs, which run on the event loop or in a hashing thread. */
import type { ZstdCodec } from './codec.ts'

/**
 * `compress` takes blocks that lie end to end, and writes each frame at its block's offset in `output`.
 * `compress-for-encryption` gives each frame `extraBytes` more space than its block.
 * The answer has the length of each result, or 0 for a block that does not shrink or a damaged frame.
 */
export type ZstdJob = { input: Uint8Array; output: Uint8Array } & (
  | { zstd: 'compress'; lengths: readonly number[] }
  | { zstd: 'compress-for-encryption'; lengths: readonly number[]; extraBytes: number }
  | { zstd: 'decompress' }
)

/** Threads run this function's source text, so all its dependencies are parameters. */
export function zstdRunner(codec: ZstdCodec, blockBytesMax: number): (job: ZstdJob) => number[] {
  let scratch: Buffer | undefined
  /** Node marks its zstd as experimental, and a frame may become the only copy, so it is read back. */
  const compress = (bytes: Uint8Array, output: Buffer): number => {
    scratch ??= Buffer.allocUnsafeSlow(blockBytesMax + blockBytesMax / 128) // enough for the longest frame
    const length = codec.compress(bytes, scratch) ?? bytes.length
    if (length >= bytes.length) return 0
    const frame = scratch.subarray(0, length)
    if (!codec.decompress(frame, output) || !output.equals(bytes)) return 0
    output.fill(frame, 0, length) // see `memory/copy.ts`
    return length
  }
  return (job) => {
    const { input, output } = job
    if (job.zstd === 'decompress') return [codec.decompress(input, output) ? output.length : 0]
    let end = 0
    const extraBytes = job.zstd === 'compress' ? 0 : job.extraBytes
    return job.lengths.map((length, i) => {
      const at = end
      end += length
      const frame = Buffer.from(output.buffer, output.byteOffset + at + i * extraBytes, length + extraBytes)
      const bytes = input.subarray(at, end)
      return job.zstd === 'compress' ? compress(bytes, frame) : (codec.compress(bytes, frame) ?? 0)
    })
  }
}
