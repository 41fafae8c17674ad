/** Zstandard on Node, with its zlib. Before Node 22.15, the browser variant `zstd.web.ts` takes over. */
import { HAS_ZSTD, zstd } from '../zstd/inline.ts'
import { decompress as decompressPortably } from './zstd.web.ts'

/** The size of the output affects zstd's frames, and so the CIDs of encrypted blocks. It must not change. */
const EXTRA_OUTPUT_BYTES = 64

/** One frame. Undefined if this runtime cannot compress. */
export function compress(bytes: Uint8Array): Uint8Array | undefined {
  if (!HAS_ZSTD) return undefined
  const output = Buffer.allocUnsafe(bytes.length + EXTRA_OUTPUT_BYTES)
  const length = zstd.compress(bytes, output)
  return length === undefined ? undefined : output.subarray(0, length)
}

/** Returns at most `length` bytes, which the caller must verify. @throws Error for a malformed frame */
export async function decompress(frame: Uint8Array, length: number): Promise<Uint8Array> {
  if (!HAS_ZSTD) return await decompressPortably(frame, length)
  const output = Buffer.allocUnsafe(length)
  if (zstd.decompress(frame, output)) return output
  throw new Error(`it does not decompress to ${length} bytes`)
}
