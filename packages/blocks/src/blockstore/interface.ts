/**
 * The blockstore of Helia and other IPFS libraries (interface-blockstore 7), built from operations on single
 * blocks. Structurally typed, so nothing of theirs is imported.
 */
import { concat } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { pipelined } from './pipeline.ts'

/** Puts or deletes in flight in one stream: enough for the next batch to fill while one is committed. */
const WRITES_MAX = 512
/** Blocks that `getMany` reads ahead: at most 64 MiB. */
const READS_MAX = 32

export type BlockBytes = Uint8Array | Iterable<Uint8Array> | AsyncIterable<Uint8Array>
export type Many<T> = Iterable<T> | AsyncIterable<T>

export interface BlockstoreCallOptions {
  signal?: AbortSignal | undefined
}

export interface BlockstorePair {
  cid: CID
  bytes: AsyncGenerator<Uint8Array>
}

/** Blocks are keyed by multihash, so the codec and the version of a CID are ignored. */
export interface Blockstore {
  has(cid: CID, options?: BlockstoreCallOptions): Promise<boolean>
  put(cid: CID, bytes: BlockBytes, options?: BlockstoreCallOptions): Promise<CID>
  putMany(pairs: Many<{ cid: CID; bytes: BlockBytes }>, options?: BlockstoreCallOptions): AsyncGenerator<CID>
  /** @throws an error with the name `NotFoundError` if the block is known to be absent */
  get(cid: CID, options?: BlockstoreCallOptions): AsyncGenerator<Uint8Array>
  getMany(cids: Many<CID>, options?: BlockstoreCallOptions): AsyncGenerator<BlockstorePair>
  /** Yields CIDs with the raw codec. */
  getAll(options?: BlockstoreCallOptions): AsyncGenerator<BlockstorePair>
  delete(cid: CID, options?: BlockstoreCallOptions): Promise<void>
  deleteMany(cids: Many<CID>, options?: BlockstoreCallOptions): AsyncGenerator<CID>
}

export interface BlockOperations {
  has(cid: CID, signal: AbortSignal | undefined): Promise<boolean>
  /** Undefined only if the block is known to be absent. */
  get(cid: CID, signal: AbortSignal | undefined): Promise<Uint8Array | undefined>
  put(cid: CID, bytes: Uint8Array, signal: AbortSignal | undefined): Promise<void>
  delete(cid: CID, signal: AbortSignal | undefined): Promise<void>
  list(signal: AbortSignal | undefined): AsyncIterable<CID>
}

/** Those libraries recognise this error by its name. */
class NotFoundError extends Error {
  override readonly name = 'NotFoundError'
  readonly code = 'ERR_NOT_FOUND'
}

export function blockstoreOver(blocks: BlockOperations): Blockstore {
  async function read(cid: CID, signal: AbortSignal | undefined): Promise<Uint8Array> {
    signal?.throwIfAborted()
    const bytes = await blocks.get(cid, signal)
    if (bytes === undefined) throw new NotFoundError(`block not found: ${cid}`)
    return bytes
  }

  const store: Blockstore = {
    async has(cid, { signal } = {}) {
      signal?.throwIfAborted()
      return await blocks.has(cid, signal)
    },

    async put(cid, bytes, { signal } = {}) {
      signal?.throwIfAborted()
      await blocks.put(cid, await joined(bytes), signal)
      return cid
    },

    async *get(cid, { signal } = {}) {
      yield await read(cid, signal)
    },

    async delete(cid, { signal } = {}) {
      signal?.throwIfAborted()
      await blocks.delete(cid, signal)
    },

    putMany: (pairs, { signal } = {}) =>
      pipelined(pairs, { callsMax: WRITES_MAX, signal }, async (pair) => {
        const bytes = await joined(pair.bytes)
        return { result: store.put(pair.cid, bytes, { signal }), heldBytes: bytes.length }
      }),

    getMany: (cids, { signal } = {}) =>
      pipelined(cids, { callsMax: READS_MAX, signal }, (cid) => {
        const reading = read(cid, signal)
        // A failure belongs to the bytes of this pair, and does not end the stream.
        const pair = () => ({ cid, bytes: yieldResult(reading) })
        return { result: reading.then(pair, pair) }
      }),

    async *getAll({ signal } = {}) {
      signal?.throwIfAborted()
      for await (const cid of blocks.list(signal)) yield { cid, bytes: store.get(cid, { signal }) }
    },

    deleteMany: (cids, { signal } = {}) =>
      pipelined(cids, { callsMax: WRITES_MAX, signal }, (cid) => ({
        result: store.delete(cid, { signal }).then(() => cid)
      }))
  }
  return store
}

async function* yieldResult<T>(result: Promise<T>): AsyncGenerator<T> {
  yield await result
}

async function joined(bytes: BlockBytes): Promise<Uint8Array> {
  if (ArrayBuffer.isView(bytes)) return bytes
  const parts = await Array.fromAsync(bytes)
  return parts.length === 1 ? (parts[0] as Uint8Array) : concat(parts)
}
