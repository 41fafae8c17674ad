/** Browser variant of `hashing.node.ts`. Large blocks use WebCrypto, which only secure contexts have. */
import {
  type Block,
  type ByteSource,
  CHUNK_BYTES,
  type Chunker,
  CODECS,
  chunks,
  cidOf,
  cidOfDigest,
  HASHES,
  verifyBlock
} from '@cairn/blocks'
import { equalBytes } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** JavaScript hashes this much in 0.2 ms, which is what the call of WebCrypto takes. */
const NATIVE_BYTES_MIN = 16 * 1024

/** Undefined if the bytes are to be hashed inline. WebCrypto refuses shared memory. */
function nativeSha256(bytes: Uint8Array): Promise<Uint8Array> | undefined {
  if (bytes.length < NATIVE_BYTES_MIN || 'growable' in bytes.buffer) return undefined
  return globalThis.crypto.subtle
    ?.digest('SHA-256', bytes as BufferSource)
    .then((hash) => new Uint8Array(hash))
}

/** @throws as `verifyBlock` */
export function verifySoon(cid: CID, bytes: Uint8Array): Promise<void> | undefined {
  const hashing = cid.multihash.code === HASHES['sha2-256'] ? nativeSha256(bytes) : undefined
  if (hashing === undefined) verifyBlock(cid, bytes)
  return hashing?.then((digest) => {
    if (!equalBytes(digest, cid.multihash.digest)) verifyBlock(cid, bytes) // throws the appropriate error
  })
}

/** Implements `WriteOptions.leaves` for uploads. */
export async function* leavesOf(source: ByteSource, chunker?: Chunker): AsyncGenerator<Block> {
  let start = 0
  for await (const bytes of (chunker?.chunks ?? chunks(CHUNK_BYTES))(source)) {
    const digest = await nativeSha256(bytes)
    yield { cid: digest === undefined ? cidOf(bytes) : cidOfDigest(digest, CODECS.raw), bytes, start }
    start += bytes.length
  }
}
