/**
 * Backlog of the blocks that bucket commits have made durable in the write-ahead log of votes. They move on
 * to the store in large batches, and are served from memory meanwhile. A block leaves the backlog only when
 * the store has synced it or its holders have it, and the log retains whatever is in the backlog.
 */
import { type BlockKey, CairnError, INLINE_HANDOFF_MS, type LoggedBlock } from '@cairn/core'
import type { Entry, Store } from '@cairn/store'
import { asCairnError } from '../base/errors.ts'
import { serialQueue } from '../base/serial-queue.ts'

/** Delay before a block is written to the store, ms. A write to the store costs about as much as a commit. */
const STORE_AFTER_MS = 200
/** Delay after a failed write, ms. */
const RETRY_MS = 2_000
/** Blocks per write, so that a nearly full store takes some. */
const WRITE_BLOCKS_MAX = 512

interface Item extends LoggedBlock {
  /** The record that brought the block. */
  readonly hash: string
  readonly loggedMs: number
}

export interface BlockBacklog {
  /** The bytes must have been verified. */
  add(hash: string, blocks: readonly LoggedBlock[]): void
  /** Discards the record's blocks of which this node is no holder. */
  release(hash: string): void
  /** One item for each claim on the block. Undefined if it is not in the backlog. */
  find(key: BlockKey): ReadonlySet<LoggedBlock> | undefined
  all(): LoggedBlock[]
  bytes(): number
  /** Stores the blocks that are due or held here, and those with these keys. What fails stays. */
  flush(keys?: readonly BlockKey[]): Promise<void>
  /** Tries to store everything, and stops. */
  close(): Promise<void>
}

export interface BacklogEvents {
  stored(keys: BlockKey[]): void
  log(level: 'error', text: string): void
}

export function storeEntryOf({ key, bytes, stored, claim }: LoggedBlock): Entry {
  if (stored === undefined) return { key, bytes, claims: [claim], verified: true }
  const uncompressedSize = stored.length < bytes.length ? bytes.length : undefined
  return { key, bytes: stored, uncompressedSize, claims: [claim], verified: true, isFinal: true }
}

export function createBlockBacklog(store: Pick<Store, 'put'>, on: BacklogEvents): BlockBacklog {
  const byKey = new Map<BlockKey, Set<Item>>()
  /** The items of other holders, by record. */
  const foreign = new Map<string, Item[]>()
  const serial = serialQueue()
  let bytes = 0
  let timer: NodeJS.Timeout | undefined
  let retryAtMs = 0
  let isClosed = false

  const items = (): Item[] => [...byKey.values()].flatMap((some) => [...some])
  const remove = (item: Item): void => {
    const same = byKey.get(item.key)
    if (same?.delete(item) !== true) return
    if (same.size === 0) byKey.delete(item.key)
    if (!item.isHolder) foreign.delete(item.hash)
    bytes -= item.bytes.length
  }
  const write = async (batch: readonly Item[]): Promise<void> => {
    try {
      await store.put(batch.map(storeEntryOf))
    } catch (error) {
      const isFirstFailure = retryAtMs === 0 && !CairnError.is(error, 'FULL')
      if (isFirstFailure)
        on.log('error', `could not store logged blocks, will retry: ${asCairnError(error).message}`)
      retryAtMs = performance.now() + RETRY_MS
      return
    }
    retryAtMs = 0
    for (const item of batch) remove(item)
    on.stored(batch.map(({ key }) => key))
  }
  const flush = (isWanted: (key: BlockKey) => boolean): Promise<void> =>
    serial(async () => {
      const dueMs = performance.now() - INLINE_HANDOFF_MS
      const due = items().filter(
        ({ key, isHolder, loggedMs }) => isHolder || loggedMs < dueMs || isWanted(key)
      )
      for (let at = 0; at < due.length && performance.now() >= retryAtMs; at += WRITE_BLOCKS_MAX)
        await write(due.slice(at, at + WRITE_BLOCKS_MAX))
    })
  const schedule = (): void => {
    if (timer !== undefined || isClosed || byKey.size === 0) return
    timer = setTimeout(async () => {
      await flush(() => false)
      timer = undefined
      schedule()
    }, STORE_AFTER_MS).unref()
  }
  return {
    add(hash, blocks) {
      const loggedMs = performance.now()
      for (const { key, bytes: content, stored, claim, isHolder } of blocks) {
        const item = { key, bytes: content, stored, claim, isHolder, hash, loggedMs }
        byKey.set(key, (byKey.get(key) ?? new Set()).add(item))
        bytes += content.length
        if (!isHolder) foreign.getOrInsert(hash, []).push(item)
      }
      schedule()
    },
    release(hash) {
      for (const item of foreign.get(hash) ?? []) remove(item)
    },
    find: (key) => byKey.get(key),
    all: items,
    bytes: () => bytes,
    async flush(keys = []) {
      const wanted = new Set(keys)
      if (byKey.size > 0) await flush((key) => wanted.has(key))
    },
    async close() {
      isClosed = true
      clearTimeout(timer)
      retryAtMs = Math.min(retryAtMs, performance.now())
      await flush(() => true)
    }
  }
}
