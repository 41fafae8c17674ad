/** Zstandard on Node, with its zlib. */
import { zstd } from '../zstd/inline.ts'

/** The size of the output affects zstd's frames, and so the CIDs of encrypted blocks. It must not change. */
const EXTRA_OUTPUT_BYTES = 64

/** One frame. Undefined if it is much larger than the bytes. */
export function compress(bytes: Uint8Array): Uint8Array | undefined {
  const output = Buffer.allocUnsafe(bytes.length + EXTRA_OUTPUT_BYTES)
  const length = zstd.compress(bytes, output)
  return length === undefined ? undefined : output.subarray(0, length)
}

/** Returns at most `length` bytes, which the caller must verify. @throws Error for a malformed frame */
export async function decompress(frame: Uint8Array, length: number): Promise<Uint8Array> {
  const output = Buffer.allocUnsafe(length)
  if (zstd.decompress(frame, output)) return output
  throw new Error(`it does not decompress to ${length} bytes`)
}
