/**
 * Block hashing in worker threads, on Node. It pays off on CPUs without SHA instructions; with them, the
 * hand-off costs half as much as the hash.
 */
import { hash } from 'node:crypto'
import { type Block, type ByteSource, type Chunker, HASHES, verifyBlock } from '@cairn/blocks'
import { isShared, leavesAhead, OFF_THREAD_BYTES_MIN, sha256Soon } from '@cairn/blocks/hashing'
import { toHex } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** CPUs without SHA instructions reach half of this rate, and others twice as much. */
const SHA_INSTRUCTIONS_BYTES_PER_MS = 800_000
/** Repetitions and size of the measurement, which takes about a millisecond. The fastest run counts. */
const SAMPLES = 6
const SAMPLE_BYTES = 128 * 1024

let hasSha: boolean | undefined

/** Bytes in shared memory are cheaper to hand off than to hash, even with SHA instructions. */
function usesWorker({ buffer, length }: Uint8Array): boolean {
  return length >= OFF_THREAD_BYTES_MIN && (isShared(buffer) || !cpuHasSha())
}

/** Decided by timing, because Node does not report the CPU's features. */
function cpuHasSha(): boolean {
  hasSha ??=
    SAMPLE_BYTES / Math.min(...Array.from({ length: SAMPLES }, sampleMs)) > SHA_INSTRUCTIONS_BYTES_PER_MS
  return hasSha
}

function sampleMs(): number {
  const sample = new Uint8Array(SAMPLE_BYTES).fill(1) // touches the pages before the clock starts
  const startedMs = performance.now()
  hash('sha256', sample)
  return performance.now() - startedMs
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
