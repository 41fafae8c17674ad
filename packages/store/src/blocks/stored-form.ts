/** Conversions between blocks and the form in which they are stored, which may be compressed. */
import { blockBuffers } from '@cairn/blocks/hashing'
import { type Compressed, createCompressor, uncompressed, unpooled } from '@cairn/blocks/node'
import type { BlockKey } from '@cairn/core'
import type { Entry, StoredBytes } from '../contract/store.ts'
import {
  isSmallUnverified,
  matchesInWorker,
  matchesStored,
  throwBadFrame,
  verifyBytes,
  verifyLarge
} from '../segments/verify.ts'

/** Converts bytes that were read, and may release their buffer. Undefined if they are corrupt. */
export type Decode<T> = (key: BlockKey, stored: StoredBytes) => T | undefined | Promise<T | undefined>

export const asStored: Decode<StoredBytes> = (_key, stored) => stored

export const asVerifiedStored: Decode<StoredBytes> = async (key, stored) =>
  (await matchesStored(key, stored)) ? stored : undefined

export const asBlock: Decode<Uint8Array> = (_key, { bytes, uncompressedSize }) => {
  if (uncompressedSize === undefined) return bytes
  return uncompressed({ bytes, uncompressedSize }, true).finally(() => blockBuffers.give(bytes))
}

/** A reader is waiting, so it hashes with priority. */
export const asVerifiedBlock: Decode<Uint8Array> = async (key, stored) => {
  const bytes = await asBlock(key, stored)
  return bytes !== undefined && (await matchesInWorker(key, bytes, true)) ? bytes : undefined
}

/**
 * Replaces entries of the array: with compression, by compressed ones where the sender has not decided and it
 * pays; without, by uncompressed ones. Verifies all but the small blocks that stay as they are. Undefined if
 * there is nothing to wait for. @throws CairnError BLOCK_CORRUPT, BLOCK_TOO_LARGE, BUSY
 */
export function toStoredForm(entries: Entry[], isCompressing: boolean): Promise<unknown> | undefined {
  const verifying = verifyLarge(entries)
  if (!entries.some(isCompressing ? isUndecided : isCompressed)) return verifying
  return Promise.all([verifying, isCompressing ? compressEntries(entries) : decompressEntries(entries)])
}

const isCompressed = (entry: Entry): entry is Entry & Compressed =>
  entry.bytes !== undefined && entry.uncompressedSize !== undefined

const isUndecided = ({ bytes, uncompressedSize, isFinal }: Entry): boolean =>
  bytes !== undefined && uncompressedSize === undefined && !isFinal

async function compressEntries(entries: Entry[]): Promise<void> {
  const frames = await createCompressor()(entries.map((one) => (isUndecided(one) ? one.bytes : undefined)))
  for (const [i, entry] of entries.entries()) {
    const frame = frames[i]
    if (frame === undefined) continue
    if (isSmallUnverified(entry)) verifyBytes(entry.key, entry.bytes)
    entries[i] = { ...entry, ...unpooled(frame), verified: true }
  }
}

async function decompressEntries(entries: Entry[]): Promise<void> {
  const converting = entries.map(async (entry, i) => {
    if (!isCompressed(entry)) return
    const bytes = (await uncompressed(entry)) ?? throwBadFrame(entry.key)
    entries[i] = { ...entry, bytes, uncompressedSize: undefined }
  })
  await Promise.all(converting)
}
