/**
 * The store together with the backlog of logged blocks. Reads are served from either. Any other call first
 * flushes the blocks that it concerns, so that repair and garbage collection see their claims.
 */
import { type BlockKey, mergeClaims, replicasOf } from '@cairn/core'
import type { HeldBlock, Store } from '@cairn/store'
import type { BlockBacklog } from './block-backlog.ts'
import { freeBytesOf } from './free-bytes.ts'

export function withBacklog(store: Store, backlog: BlockBacklog): Store {
  const logged = (key: BlockKey): HeldBlock | undefined => {
    const items = [...(backlog.find(key) ?? [])]
    const claims = items.map(({ claim }) => claim)
    // A copy, because readers own their buffers.
    return items[0] && { bytes: new Uint8Array(items[0].bytes), claims: mergeClaims([], claims) }
  }
  /** The backlog is looked at first: a block may move to the store during the read. */
  const fromEither = async <T>(
    keys: readonly BlockKey[],
    read: () => Promise<(T | undefined)[]>,
    convert: (block: HeldBlock, key: BlockKey) => T
  ): Promise<(T | undefined)[]> => {
    if (!keys.some(backlog.find)) return await read()
    const blocks = keys.map(logged)
    const stored = await read()
    return blocks.map((block, i) => stored[i] ?? (block && convert(block, keys[i] as BlockKey)))
  }
  const flushed = <T>(keys: readonly BlockKey[], call: () => Promise<T>): Promise<T> =>
    keys.some(backlog.find) ? backlog.flush(keys).then(call) : call()
  const allFlushed = <T>(call: () => Promise<T>): Promise<T> => backlog.flush().then(call)
  const keysOf = (items: readonly { key: BlockKey }[]): BlockKey[] => items.map(({ key }) => key)
  return {
    get: async (key) => logged(key)?.bytes ?? (await store.get(key)),
    getMany: async (keys, asTheyAre) =>
      keys.every(backlog.find)
        ? keys.map((key) => logged(key)?.bytes)
        : await fromEither(
            keys,
            () => store.getMany(keys, asTheyAre),
            ({ bytes }) => bytes
          ),
    read: (keys) =>
      fromEither(
        keys,
        () => store.read(keys),
        (block) => block
      ),
    heads: (keys) =>
      fromEither(
        keys,
        () => store.heads(keys),
        ({ bytes, claims }, key) => ({ key, size: bytes.length, replicas: replicasOf(claims), claims })
      ),
    put: (entries, absent) => flushed(keysOf(entries), () => store.put(entries, absent)),
    stat: (key) => flushed([key], () => store.stat(key)),
    verified: (key) => flushed([key], () => store.verified(key)),
    known: (key) => flushed([key], () => store.known(key)),
    knownMany: (keys) => flushed(keys, () => store.knownMany(keys)),
    knownHeads: (keys) => flushed(keys, () => store.knownHeads(keys)),
    delete: (keys) => flushed(keys, () => store.delete(keys)),
    letGo: (copies) => flushed(keysOf(copies), () => store.letGo(copies)),
    collect: (copies) => flushed(keysOf(copies), () => store.collect(copies)),
    forget: (copies) => flushed(keysOf(copies), () => store.forget(copies)),
    unmirror: (entries) => flushed(keysOf(entries), () => store.unmirror(entries)),
    list: (slot, options) => allFlushed(() => store.list(slot, options)),
    lists: (slots, limit) => allFlushed(() => store.lists(slots, limit)),
    listRanges: (ranges, limit) => allFlushed(() => store.listRanges(ranges, limit)),
    changes: (limit, options) => allFlushed(() => store.changes(limit, options)),
    ended: (options) => store.ended(options),
    endedTotal: () => store.endedTotal(),
    mirroredSizes: (keys, claimant) => store.mirroredSizes(keys, claimant),
    listMirrored: (options) => store.listMirrored(options),
    usage: () => store.usage(),
    freeBytes: () => freeBytesOf(store),
    reclaimableBytes: () => store.reclaimableBytes?.() ?? 0,
    close: () => store.close()
  }
}
