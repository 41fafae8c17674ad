/**
 * Compression of a put's blocks on the node where they enter the network. Holders store each block in the
 * form in which it arrives, so compression is attempted once however many replicas there are. A client
 * that has made that attempt itself marks its blocks as final.
 */
import { createLru } from '@cairn/core'
import { type Compressed, type Compressor, createCompressor } from '@cairn/store'
import type { Pending } from '../shell/uploads.ts'

/** Uploads whose backoff is remembered. The direct uploads to one name count as one. */
const UPLOADS_MAX = 1_024

type CompressedPending = Pending & { compressed?: Compressed }

/** Adds the compressed form to the blocks that are worth it. The caller returns it to `blockBuffers`. */
export type UploadCompressor = (upload: string, blocks: readonly Pending[]) => Promise<CompressedPending[]>

export function createUploadCompressor(): UploadCompressor {
  const compressors = createLru<string, Compressor>({ max: UPLOADS_MAX })
  return async (upload, blocks) => {
    const compressor = compressors.get(upload) ?? createCompressor()
    compressors.set(upload, compressor)
    const frames = await compressor(
      blocks.map(({ bytes, compressed, isFinal }) => (compressed || isFinal ? undefined : bytes))
    )
    return blocks.map((block, i) => (frames[i] === undefined ? block : { ...block, compressed: frames[i] }))
  }
}
