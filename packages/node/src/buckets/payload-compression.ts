/**
 * Compression of the payloads of a log entry. The leader decides once, and the holders store that form. A
 * frame needs no flag on the wire, because it is shorter than its object.
 */
import { zstdInline } from '@cairn/blocks/hashing'
import { createCompressor, unpooled } from '@cairn/store'
import { INLINE_FILE_BYTES_MAX } from '../api/files.ts'

export interface Payload {
  /** The file, if it is stored with the entry. */
  readonly bytes?: Uint8Array | undefined
  /** Its zstd frame, if it is worth compressing. */
  readonly frame?: Uint8Array | undefined
}

export async function withFrames<Change extends Payload & { object?: { size: number } | undefined }>(
  changes: readonly Change[]
): Promise<Change[]> {
  const frames = await createCompressor()(
    changes.map(({ bytes, object }) => (bytes?.length === object?.size ? bytes : undefined))
  )
  return changes.map((change, i) => (frames[i] ? { ...change, frame: unpooled(frames[i]).bytes } : change))
}

/** The payload that has arrived for an object of this size. The caller must verify its bytes. */
export function receivedPayload(received: Uint8Array | undefined, size: number): Payload {
  if (received === undefined || received.length >= size || size > INLINE_FILE_BYTES_MAX)
    return { bytes: received }
  const bytes = new Uint8Array(size)
  const [length] = zstdInline({ zstd: 'decompress', input: received, output: bytes })
  return length === size ? { bytes, frame: received } : { bytes: received }
}
