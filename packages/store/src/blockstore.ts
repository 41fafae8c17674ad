/** Adapter from a local store to the blockstore of Helia and other IPFS libraries. */
import { type Blockstore, blockstoreOver, cidOfKey, keyOf } from '@cairn/blocks'
import { type BlockKey, type HeldClaim, SLOTS } from '@cairn/core'
import type { Store } from './contract/store.ts'

/** Page size for listing a slot. */
const PAGE = 256

export interface BlockstoreOptions {
  /** Claims to attach to blocks that are put. Without a claim, a node would garbage-collect them. */
  claims?: readonly HeldClaim[]
}

/** @param store if it has `keys`, as a disk store does, `getAll` need not scan every slot */
export function blockstoreOf(
  store: Store & { keys?: () => AsyncIterable<BlockKey> },
  { claims = [] }: BlockstoreOptions = {}
): Blockstore {
  return blockstoreOver({
    has: async (cid) => (await store.stat(keyOf(cid))) !== undefined,
    get: (cid) => store.get(keyOf(cid)),
    async put(cid, bytes) {
      await store.put([{ key: keyOf(cid), bytes, claims }])
    },
    async delete(cid) {
      await store.delete([keyOf(cid)])
    },
    async *list() {
      for await (const key of store.keys?.() ?? keysBySlot(store)) yield cidOfKey(key, 'raw')
    }
  })
}

async function* keysBySlot(store: Store): AsyncGenerator<BlockKey> {
  for (let slot = 0; slot < SLOTS; slot++) {
    let page = await store.list(slot, { limit: PAGE })
    while (page.length > 0) {
      for (const { key } of page) yield key
      const after = page.at(-1)?.key as BlockKey
      page = page.length < PAGE ? [] : await store.list(slot, { after, limit: PAGE })
    }
  }
}
