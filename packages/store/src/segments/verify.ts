/**
 * Hash verification of blocks against their keys, for the whole store. SHA-2 calls OpenSSL directly, because
 * it dominates the cost of reads and writes; other hashes go through @cairn/blocks. Large blocks are hashed
 * in worker threads.
 */
import { hash } from 'node:crypto'
import { verifyBlock } from '@cairn/blocks'
import { blockBuffers, hashOffThread, OFF_THREAD_BYTES_MIN } from '@cairn/blocks/hashing'
import { uncompressed } from '@cairn/blocks/node'
import { BLOCK_BYTES_MAX, type BlockKey, CairnError } from '@cairn/core'
import type { Entry, StoredBytes } from '../contract/store.ts'
import { readSection } from './format.ts'

/** Bytes hashed per event loop turn: 1.3 ms on a slow core. */
const HASH_BYTES_PER_TICK = 512 * 1024

/**
 * Verifies the large and the compressed blocks. Undefined if there are none.
 * @throws CairnError BLOCK_CORRUPT, BLOCK_TOO_LARGE, BUSY
 */
export function verifyLarge(entries: readonly Entry[]): Promise<void> | undefined {
  const large: Promise<void>[] = []
  for (const { key, bytes, uncompressedSize, verified } of entries) {
    if (bytes === undefined || verified) continue
    if (uncompressedSize !== undefined) large.push(verifyCompressed(key, { bytes, uncompressedSize }))
    else if (isLarge(bytes)) large.push(verifyInWorker(key, bytes))
  }
  return large.length === 0 ? undefined : Promise.all(large).then(() => undefined)
}

/** Whether the entry has unverified bytes that `verifyLarge` leaves to `findCorrupt`. */
export function isSmallUnverified(entry: Entry): entry is Entry & KeyedBytes {
  const { bytes, uncompressedSize, verified } = entry
  return bytes !== undefined && !verified && uncompressedSize === undefined && !isLarge(bytes)
}

async function verifyCompressed(key: BlockKey, stored: StoredBytes): Promise<void> {
  if (!(await matchesStored(key, stored))) throwBadFrame(key)
}

export function throwBadFrame(key: BlockKey): never {
  throw new CairnError('BLOCK_CORRUPT', `block ${key}: its compressed bytes do not match its hash`)
}

/**
 * The uncompressed block, if it matches its key.
 * @param isRead a reader is waiting, so hash with priority
 * @throws CairnError BUSY
 */
export async function verifiedBlock(
  key: BlockKey,
  { bytes: stored, uncompressedSize }: StoredBytes,
  isRead = false
): Promise<Uint8Array | undefined> {
  const bytes =
    uncompressedSize === undefined ? stored : await uncompressed({ bytes: stored, uncompressedSize }, isRead)
  return bytes !== undefined && (await matchesInWorker(key, bytes, isRead)) ? bytes : undefined
}

/** Like `verifiedBlock`, for a caller that does not need the block. */
export async function matchesStored(key: BlockKey, stored: StoredBytes): Promise<boolean> {
  const bytes = await verifiedBlock(key, stored)
  if (bytes !== undefined && bytes !== stored.bytes) blockBuffers.give(bytes)
  return bytes !== undefined
}

function isLarge(bytes: Uint8Array): boolean {
  return bytes.length >= OFF_THREAD_BYTES_MIN
}

export interface KeyedBytes {
  key: BlockKey
  bytes: Uint8Array
}

/** The small blocks that fail verification; `throwMismatch` throws the reason. Yields to the event loop. */
export async function findCorrupt<T extends KeyedBytes>(blocks: readonly T[]): Promise<ReadonlySet<T>> {
  const corrupt = new Set<T>()
  let hashed = 0
  for (const block of blocks) {
    if (hashed >= HASH_BYTES_PER_TICK) {
      await new Promise((resolve) => setImmediate(resolve))
      hashed = 0
    }
    if (!isIntact(block)) corrupt.add(block)
    hashed += block.bytes.length
  }
  return corrupt
}

function isIntact({ key, bytes }: KeyedBytes): boolean {
  try {
    return matches(key, bytes)
  } catch {
    return false // an unknown hash function, for which `refuse` throws, too
  }
}

/**
 * Verifies a small block synchronously, and a large one in a worker. The bytes must not change meanwhile.
 * @param isRead a reader is waiting, so hash with priority
 * @throws CairnError BLOCK_CORRUPT, BLOCK_TOO_LARGE, BUSY
 */
export function verifySoon(key: BlockKey, bytes: Uint8Array, isRead = false): Promise<void> | undefined {
  if (isLarge(bytes)) return verifyInWorker(key, bytes, isRead)
  verifyBytes(key, bytes)
  return undefined
}

/** @throws CairnError BLOCK_CORRUPT, BLOCK_TOO_LARGE, BUSY */
export async function verifyInWorker(key: BlockKey, bytes: Uint8Array, isRead = false): Promise<void> {
  if (bytes.length > BLOCK_BYTES_MAX || !(await matchesInWorker(key, bytes, isRead)))
    throwMismatch(key, bytes)
}

/**
 * Like `matches`, but hashes large blocks in a worker.
 * @param isRead a reader is waiting, so hash with priority
 * @throws CairnError BUSY
 */
export async function matchesInWorker(key: BlockKey, bytes: Uint8Array, isRead = false): Promise<boolean> {
  const name = key.startsWith('1220') ? 'sha256' : key.startsWith('1340') ? 'sha512' : undefined
  if (name === undefined || bytes.length < OFF_THREAD_BYTES_MIN) return matches(key, bytes)
  return (await hashOffThread(name, bytes, isRead)) === key.slice(4)
}

/** @throws CairnError BLOCK_CORRUPT, BLOCK_TOO_LARGE */
export function verifyBytes(key: BlockKey, bytes: Uint8Array): void {
  if (bytes.length > BLOCK_BYTES_MAX || !matches(key, bytes)) throwMismatch(key, bytes)
}

/** Throws the reason why bytes do not match their key. @throws CairnError BLOCK_CORRUPT, BLOCK_TOO_LARGE */
export function throwMismatch(key: BlockKey, bytes: Uint8Array): void {
  try {
    verifyBlock(key, bytes)
  } catch (cause) {
    if (!CairnError.is(cause)) throw cause
    const hint = cause.shellHint === undefined ? {} : { hint: cause.shellHint }
    throw new CairnError(cause.code, `block ${key}: ${cause.message}`, { cause, ...hint })
  }
}

export function matches(key: BlockKey, bytes: Uint8Array): boolean {
  if (key.startsWith('1220')) return hash('sha256', bytes) === key.slice(4)
  if (key.startsWith('1340')) return hash('sha512', bytes) === key.slice(4)
  try {
    verifyBlock(key, bytes)
    return true
  } catch (cause) {
    if (CairnError.is(cause, 'BLOCK_CORRUPT')) return false
    throw cause
  }
}

/** Whether bytes consist of whole sections, each of which matches its CID. */
export function areSections(bytes: Buffer): boolean {
  for (let at = 0; at < bytes.length;) {
    const section = readSection(bytes, at)
    if (section === undefined || !isIntact(section)) return false
    at = section.end
  }
  return true
}
