/** Leaves of version 2 and pages: compressed with Zstandard if that saves space, padded and encrypted. */
import { BLOCK_BYTES_MAX, CairnError, equalBytes } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { digest } from '#hash'
import { decompress } from '#zstd'
import { hashOf, loadHashOf } from '../dag/cid.ts'
import { badDag } from '../dag/dag-pb.ts'
import { FORMS, OVERHEAD_BYTES, type Plaintext, paddedLength } from './block.ts'

const NO_BYTES = new Uint8Array(0)
/** Pads the encrypted block rather than its text, which would spill into one more page. */
const lengthFor = (bytes: Uint8Array): number => paddedLength(bytes.length + OVERHEAD_BYTES) - OVERHEAD_BYTES

/** @param id determines the bytes, as a leaf's CID does */
export function compressedText(bytes: Uint8Array, id: Uint8Array, frame: Uint8Array | undefined): Plaintext {
  const length = lengthFor(bytes)
  if (frame === undefined || lengthFor(frame) >= length)
    return { keyInfo: [id], bytes, accesses: NO_BYTES, length }
  // Another version of zstd may write another frame, and a key must never encrypt two texts.
  const keyInfo = [Uint8Array.of(FORMS.compressed), digest('sha2-256', frame)]
  const trailer = { form: FORMS.compressed, count: bytes.length }
  return { keyInfo, bytes: frame, accesses: NO_BYTES, length: lengthFor(frame), trailer }
}

/** Decompresses into at most `length` bytes, and verifies them. @throws CairnError BAD_DAG */
export async function decompressLeaf(cid: CID, frame: Uint8Array, length: number): Promise<Uint8Array> {
  return await verified(cid, await decompressAtMost(frame, length, BLOCK_BYTES_MAX))
}

/** Decompresses into at most `length` bytes, which must not exceed `max`. @throws CairnError BAD_DAG */
export async function decompressAtMost(frame: Uint8Array, length: number, max: number): Promise<Uint8Array> {
  if (length === 0 || length > max) badDag(`a compressed block declares ${length} bytes`)
  return await decompress(frame, length).catch((error: unknown) => {
    if (CairnError.is(error)) throw error
    return badDag(`a compressed block is malformed: ${(error as Error).message}`)
  })
}

/** Returns the bytes if they match the CID. @throws CairnError BAD_DAG */
export async function verified(cid: CID, bytes: Uint8Array): Promise<Uint8Array> {
  await loadHashOf(cid)
  if (equalBytes(digest(hashOf(cid), bytes), cid.multihash.digest)) return bytes
  return badDag('a compressed block does not match its hash')
}
