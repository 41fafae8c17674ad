/**
 * Block hashing in worker threads, on Node. It pays off on CPUs without SHA instructions; with them, the
 * hand-off costs half as much as the hash.
 */
import { type Block, type ByteSource, type Chunker, HASHES, verifyBlock } from '@cairn/blocks'
import {
  hasShaInstructions,
  isShared,
  leavesAhead,
  OFF_THREAD_BYTES_MIN,
  sha256Soon
} from '@cairn/blocks/hashing'
import { toHex } from '@cairn/core'
import type { CID } from 'multiformats/cid'

let hasSha: boolean | undefined

/** Bytes in shared memory are cheaper to hand off than to hash, even with SHA instructions. */
function usesWorker({ buffer, length }: Uint8Array): boolean {
  return length >= OFF_THREAD_BYTES_MIN && (isShared(buffer) || !cpuHasSha())
}

function cpuHasSha(): boolean {
  hasSha ??= hasShaInstructions()
  return hasSha
}

/**
 * Verifies a block. Returns undefined if that was done inline; otherwise `bytes` must not change until the
 * promise settles. @throws as `verifyBlock`
 */
export function verifySoon(cid: CID, bytes: Uint8Array): Promise<void> | undefined {
  if (cid.multihash.code === HASHES['sha2-256'] && usesWorker(bytes)) return verifyInWorker(cid, bytes)
  verifyBlock(cid, bytes)
  return undefined
}

async function verifyInWorker(cid: CID, bytes: Uint8Array): Promise<void> {
  const digest = await sha256Soon(bytes, true)
  if (digest !== toHex(cid.multihash.digest)) verifyBlock(cid, bytes) // throws the appropriate error
}

/** Implements `WriteOptions.leaves` for uploads. */
export function leavesOf(source: ByteSource, chunker?: Chunker): AsyncIterable<Block> | undefined {
  if (cpuHasSha()) return undefined
  return leavesAhead(source, { sha256: (bytes) => sha256Soon(bytes, true), reuse: true, chunker })
}
