/**
 * Cache of tree metadata, like restic's. It lets a node walk its owner's trees while all holders of a folder
 * block are asleep. It has no file content, and verifies every block that enters or leaves it.
 *
 * A cached block is no copy: it is outside the store, so no lookup finds it and no other node can fetch it.
 * Reads use the cache only while some node is offline, so with all nodes online it changes no result.
 * No failure of the cache fails a read or a put.
 */
import { join } from 'node:path'
import { type Block, CODECS, keyOf, readNode } from '@cairn/blocks'
import { type BlockKey, CairnError, isUnreadable } from '@cairn/core'
import {
  blockBuffers,
  type CacheChange,
  type CacheTable,
  openCacheTable,
  type StoredBytes,
  verifiedBlock
} from '@cairn/store'
import type { CID } from 'multiformats/cid'
import { batched } from '../base/batcher.ts'
import { unlessHung } from '../base/disk-reserve.ts'
import { asCairnError } from '../base/errors.ts'
import { serialQueue } from '../base/serial-queue.ts'
import type { Reads, TreeCache } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'
import type { Uploads } from '../shell/uploads.ts'

/** A backup of 500 GB in a million files needs about 0.5 GB, and each further state what it has changed. */
export const TREE_CACHE_BYTES_MAX = 4 * 1024 * 1024 * 1024
/** Blocks per lookup or write. Callers limit their bytes. */
const BATCH_BLOCKS = 256

export interface TreeCacheDeps extends Pick<Shell, 'log'> {
  home: string
  isEnabled(): boolean
  isAnyNodeOffline(): boolean
  bytesMax?: number
}

/** The cache, with the access that its eviction needs. */
export interface OpenTreeCache extends TreeCache {
  readonly bytesMax: number
  readonly table: Pick<CacheTable, 'entries' | 'entriesAfter' | 'totals' | 'close'>
  /** @throws CairnError the error of the disk */
  write(change: CacheChange): Promise<void>
  read(key: BlockKey): Promise<Uint8Array | undefined>
  /** Whether reads may use the cache now. */
  isReadable(): boolean
  /** Adds a block that was read, unless it is cached. */
  addIfAbsent(block: Block): Promise<void>
}

export function openTreeCache(deps: TreeCacheDeps): OpenTreeCache {
  const { isEnabled, isAnyNodeOffline, log, bytesMax = TREE_CACHE_BYTES_MAX } = deps
  const directory = join(deps.home, 'tree-cache')
  const table = openCacheTable(directory)
  const serial = serialQueue()
  const write = (change: CacheChange) => serial(() => table.write(change))
  const bestEffort = <T>(work: () => Promise<T>): Promise<T | undefined> =>
    unlessHung(directory, work).catch((error: unknown) => {
      const { message } = asCairnError(error)
      log('warn', `the cache of folders failed, so a backup may need more nodes online: ${message}`)
      return undefined
    })
  const store = async (blocks: readonly Block[], sync: boolean): Promise<void> => {
    if (blocks.length === 0) return
    if ((await table.totals()).bytes >= bytesMax) throw new CairnError('FULL', `${directory} is full`)
    const add = new Map<BlockKey, Uint8Array>()
    for (const { cid, bytes } of blocks)
      if (await verifiedBlock(keyOf(cid), { bytes })) add.set(keyOf(cid), bytes)
    await write({ add, sync })
  }
  const readVerified = async (keys: readonly BlockKey[]) => {
    const found = await table.read(keys)
    const blocks = await Promise.all(
      found.map((bytes, i) => bytes && verifiedBlock(keys[i] as BlockKey, { bytes }))
    )
    const remove = keys.filter((_, i) => found[i] !== undefined && blocks[i] === undefined)
    if (remove.length > 0) await write({ remove: [...new Set(remove)] })
    return blocks
  }
  const storeAbsent = async (blocks: readonly Block[]): Promise<void> => {
    const entries = await table.entries(blocks.map(({ cid }) => keyOf(cid)))
    await store(
      blocks.filter((_, i) => entries[i] === undefined),
      false
    )
  }
  const batching = { max: BATCH_BLOCKS, schedule: setImmediate }
  return {
    bytesMax,
    table,
    write,
    isEnabled,
    isReadable: () => isEnabled() && isAnyNodeOffline(),
    read: batched(async (keys) => (await bestEffort(() => readVerified(keys))) ?? [], batching),
    async add(blocks) {
      // Synced, because a laptop is often switched off right after its backup.
      if (isEnabled()) await bestEffort(() => store(blocks, true))
    },
    addIfAbsent: batched<Block, void>(async (blocks) => {
      await bestEffort(() => storeAbsent(blocks))
      return []
    }, batching)
  }
}

/** Reads that use and fill the cache. Reads of replicas, which other nodes may rely on, do neither. */
export function readsWithCache(reads: Reads, cache: OpenTreeCache): Reads {
  const readThrough = async (cid: CID, read: () => Promise<StoredBytes>): Promise<StoredBytes> => {
    const wasReadable = cache.isReadable()
    const cached = wasReadable ? await cache.read(keyOf(cid)) : undefined
    if (cached !== undefined) return { bytes: cached }
    try {
      const stored = await read()
      if (cid.code === CODECS['dag-pb']) await addStored(cache, cid, stored)
      return stored
    } catch (error) {
      // The last holder may have gone offline during the read.
      const mayBeCached = isUnreadable(error) && !wasReadable && cache.isReadable()
      const bytes = mayBeCached ? await cache.read(keyOf(cid)) : undefined
      if (bytes === undefined) throw error
      return { bytes }
    }
  }
  return {
    ...reads,
    uncached: reads,
    get(cid, ...options) {
      if (!cache.isEnabled()) return reads.get(cid, ...options)
      const read = async () => ({ bytes: await reads.get(cid, ...options) })
      return readThrough(cid, read).then(({ bytes }) => bytes)
    },
    stored: (cid, options) =>
      cache.isEnabled() ? readThrough(cid, () => reads.stored(cid, options)) : reads.stored(cid, options)
  }
}

async function addStored(cache: OpenTreeCache, cid: CID, stored: StoredBytes): Promise<void> {
  const isCompressed = stored.uncompressedSize !== undefined
  const bytes = isCompressed ? await verifiedBlock(keyOf(cid), stored) : stored.bytes
  if (bytes === undefined) return
  if (isTreeNode({ cid, bytes })) await cache.addIfAbsent({ cid, bytes })
  if (isCompressed) blockBuffers.give(bytes)
}

/** Uploads that fill the cache. The holders of a block may all be asleep before anything reads it. */
export function uploadsWithCache(uploads: Uploads, cache: TreeCache): Uploads {
  return {
    ...uploads,
    put(upload, blocks, options) {
      if (!cache.isEnabled()) return uploads.put(upload, blocks, options)
      // Copied, because the put releases the buffers.
      const nodes = blocks.flatMap(({ cid, bytes }) =>
        bytes !== undefined && isTreeNode({ cid, bytes }) ? { cid, bytes: new Uint8Array(bytes) } : []
      )
      const putting = uploads.put(upload, blocks, options)
      return Promise.all([putting, cache.add(nodes)]).then(([outcome]) => outcome)
    }
  }
}

/** Leaves out the nodes that may have file content inside: those of buckets, and some from IPFS. */
function isTreeNode({ cid, bytes }: Block): boolean {
  if (cid.code !== CODECS['dag-pb']) return false
  try {
    const node = readNode(cid, bytes)
    return node.type === 'file' ? node.data.length === 0 : node.type !== 'bucket'
  } catch (error) {
    if (CairnError.is(error)) return false
    throw error
  }
}
