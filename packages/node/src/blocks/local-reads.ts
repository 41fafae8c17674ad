/** Reads from this node's own store, in batches. A block that is absent or corrupt is undefined. */
import type { BlockKey } from '@cairn/core'
import { blockBuffers, type StoredBytes, verifiedBlock } from '@cairn/store'
import { batched } from '../base/batcher.ts'
import type { Shell } from '../shell/shell.ts'

/** Blocks per lookup. Callers limit their bytes. */
const LOOKUP_BATCH_MAX = 256

export type LocalRead = (key: BlockKey) => Promise<StoredBytes | undefined>

/** The caller of an unverified read must verify the block itself. */
type LocalReads = Record<'uncompressed' | 'asStored', Record<'verified' | 'unverified', LocalRead>>

export function createLocalReads(store: Shell['store']): LocalReads {
  const batching = { max: LOOKUP_BATCH_MAX, schedule: setImmediate }
  const uncompressedRead = (isUnverified: boolean): LocalRead =>
    batched(async (keys: readonly BlockKey[]) => {
      const blocks = await store.getMany(keys, isUnverified)
      return blocks.map((bytes) => bytes && { bytes })
    }, batching)
  const uncompressed = { verified: uncompressedRead(false), unverified: uncompressedRead(true) }

  const unverified: LocalRead = batched(async (keys: readonly BlockKey[]) => {
    const blocks = await store.read(keys)
    return blocks.map((held) => held && { bytes: held.bytes, uncompressedSize: held.uncompressedSize })
  }, batching)
  const verified: LocalRead = async (key) => {
    const stored = await unverified(key)
    if (stored === undefined) return undefined
    const block = await verifiedBlock(key, stored, true)
    // The store's own verification retries the read, and deletes and reports a corrupt copy.
    if (block === undefined) return await uncompressed.verified(key)
    if (block !== stored.bytes) blockBuffers.give(block)
    return stored
  }
  return { uncompressed, asStored: { verified, unverified } }
}
