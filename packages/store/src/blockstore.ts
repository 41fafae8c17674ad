/**
 * Adapter from a Cairn store to the blockstore of Helia and other IPFS libraries (interface-blockstore 7).
 * Structurally typed, so nothing of theirs is imported. Keyed by multihash, so the CID's codec is ignored.
 */
import { cidOfKey, keyOf } from '@cairn/blocks'
import { type BlockKey, concat, type HeldClaim, SLOTS } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Store } from './contract/store.ts'

type Bytes = Uint8Array | Iterable<Uint8Array> | AsyncIterable<Uint8Array>
type Many<T> = Iterable<T> | AsyncIterable<T>

interface Abortable {
  signal?: AbortSignal
}

export interface BlockstorePair {
  cid: CID
  bytes: AsyncGenerator<Uint8Array>
}

export interface Blockstore {
  has(cid: CID, options?: Abortable): Promise<boolean>
  put(cid: CID, bytes: Bytes, options?: Abortable): Promise<CID>
  putMany(pairs: Many<{ cid: CID; bytes: Bytes }>, options?: Abortable): AsyncGenerator<CID>
  get(cid: CID, options?: Abortable): AsyncGenerator<Uint8Array>
  getMany(cids: Many<CID>, options?: Abortable): AsyncGenerator<BlockstorePair>
  /** Yields CIDs with the raw codec, because the store does not record codecs. */
  getAll(options?: Abortable): AsyncGenerator<BlockstorePair>
  delete(cid: CID, options?: Abortable): Promise<void>
  deleteMany(cids: Many<CID>, options?: Abortable): AsyncGenerator<CID>
}

/** Those libraries recognise this error by its name. */
class NotFoundError extends Error {
  override readonly name = 'NotFoundError'
  readonly code = 'ERR_NOT_FOUND'
}

/** Page size for listing a slot. */
const PAGE = 256
/** Concurrent puts in `putMany`: enough to share syncs, and at most 64 MiB. */
const PUTS_AT_ONCE = 32

export interface BlockstoreOptions {
  /** Claims to attach to blocks that are put. Without a claim, a node would garbage-collect them. */
  claims?: readonly HeldClaim[]
}

/** @param store if it has `keys`, as a disk store does, `getAll` need not scan every slot */
export function blockstoreOf(
  store: Store & { keys?: () => AsyncIterable<BlockKey> },
  { claims = [] }: BlockstoreOptions = {}
): Blockstore {
  async function put(cid: CID, bytes: Bytes, { signal }: Abortable = {}): Promise<CID> {
    signal?.throwIfAborted()
    await store.put([{ key: keyOf(cid), bytes: await concatenate(bytes), claims }])
    return cid
  }

  async function* get(cid: CID, { signal }: Abortable = {}): AsyncGenerator<Uint8Array> {
    signal?.throwIfAborted()
    const bytes = await store.get(keyOf(cid))
    if (bytes === undefined) throw new NotFoundError(`block not found: ${cid}`)
    yield bytes
  }

  async function remove(cid: CID, { signal }: Abortable = {}): Promise<void> {
    signal?.throwIfAborted()
    await store.delete([keyOf(cid)])
  }

  return {
    put,
    get,
    delete: remove,

    async has(cid, { signal } = {}) {
      signal?.throwIfAborted()
      return (await store.stat(keyOf(cid))) !== undefined
    },

    async *putMany(pairs, options) {
      const inFlight: Promise<CID>[] = []
      for await (const { cid, bytes } of pairs) {
        inFlight.push(settled(put(cid, bytes, options)))
        if (inFlight.length >= PUTS_AT_ONCE) yield (await inFlight.shift()) as CID
      }
      for (const done of inFlight) yield await done
    },

    async *getMany(cids, options) {
      for await (const cid of cids) yield { cid, bytes: get(cid, options) }
    },

    async *getAll({ signal } = {}) {
      signal?.throwIfAborted()
      for await (const key of store.keys?.() ?? keysBySlot(store)) {
        const cid = cidOfKey(key, 'raw')
        yield { cid, bytes: get(cid, signal === undefined ? {} : { signal }) }
      }
    },

    async *deleteMany(cids, options) {
      for await (const cid of cids) {
        await remove(cid, options)
        yield cid
      }
    }
  }
}

/** Suppresses the unhandled-rejection warning. The promise is awaited later. */
function settled<T>(work: Promise<T>): Promise<T> {
  work.catch(() => undefined)
  return work
}

async function concatenate(bytes: Bytes): Promise<Uint8Array> {
  if (ArrayBuffer.isView(bytes)) return bytes
  const parts = await Array.fromAsync(bytes)
  return parts.length === 1 ? (parts[0] as Uint8Array) : concat(parts)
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
