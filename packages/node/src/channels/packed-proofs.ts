/**
 * Compression of the signed claims in a frame. The proofs of one change repeat its header, its signature and
 * most hashes of their Merkle paths, so together they shrink to about a fifth.
 */
import { zstdInline } from '@cairn/blocks/hashing'
import { BLOCK_BYTES_MAX } from '@cairn/core'

/** Every signed claim is longer than this, and every unsigned one shorter. Those are not worth the time. */
const SIGNED_PROOF_BYTES_MIN = 128
/** The codec's limit. */
export const UNPACKED_BYTES_MAX = BLOCK_BYTES_MAX

/** One zstd frame of all proofs. Undefined if they are better sent as they are. */
export function packProofs(proofs: readonly Uint8Array[]): Uint8Array | undefined {
  const bytes = proofs.reduce((sum, { length }) => sum + length, 0)
  const areSigned = bytes >= SIGNED_PROOF_BYTES_MIN * proofs.length
  if (proofs.length < 2 || !areSigned || bytes > UNPACKED_BYTES_MAX) return undefined
  const output = new Uint8Array(bytes)
  const [length] = zstdInline({ zstd: 'compress', input: Buffer.concat(proofs), output, lengths: [bytes] })
  return length ? output.subarray(0, length) : undefined
}

/** The proofs, end to end. Undefined unless the frame is intact and has exactly this many bytes. */
export function unpackProofs(packed: Uint8Array, bytes: number): Uint8Array | undefined {
  const output = new Uint8Array(bytes)
  const [length] = zstdInline({ zstd: 'decompress', input: packed, output })
  return length === bytes ? output : undefined
}
