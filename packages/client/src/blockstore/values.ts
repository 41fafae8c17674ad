/**
 * Batched access to the values of a bucket. One request serves many keys of a plain bucket in a private
 * network. Large values, and writes to any other bucket, take the bucket's calls for single keys.
 */
import { BATCH_KEYS_MAX, BATCH_VALUE_BYTES_MAX, checkReadableObject, cidOf, textOfCid } from '@cairn/blocks'
import { CairnError, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { getFile } from '../download/get.ts'
import { batched } from '../nodes/batching.ts'
import { jsonPost } from '../nodes/nodes.ts'
import type { BucketDependencies } from '../upload/bucket.ts'
import { createBucketReads } from '../upload/bucket-reads.ts'
import type { Found } from '../upload/bucket-tree.ts'
import type { Bucket } from '../upload/bucket-types.ts'

/** Concurrent writes of single keys. A put can be an upload, of which a node admits 64. */
const SINGLE_WRITES_MAX = 16

type Signal = AbortSignal | undefined

export interface Value {
  key: string
  /** Of the bytes, with the raw codec and SHA-256. */
  cid: CID
  bytes: Uint8Array
}

export interface Values {
  info(key: string, signal: Signal): Promise<Found | undefined>
  /** The bytes, verified against the CID of their file. */
  get(key: string, signal: Signal): Promise<{ cid: CID; bytes: Uint8Array } | undefined>
  put(value: Value, signal: Signal): Promise<void>
  delete(key: string, signal: Signal): Promise<void>
}

export function createValues(deps: BucketDependencies, name: string, bucket: Bucket): Values {
  const { nodes, reader } = deps
  const { info, infoWithBytes, mayShowToNode } = createBucketReads(deps, name)
  const path = `/v1/buckets/${encodeURIComponent(toRefName(name))}/batch`

  /** False unless the bucket is plain. */
  async function askNode(action: 'put' | 'delete', body: object, signal: AbortSignal): Promise<boolean> {
    if (!(await mayShowToNode(signal))) return false
    // A frozen node could apply a deletion late, after the block has been put again.
    const call = { ...jsonPost(`${path}/${action}`, body, signal), repeatable: action !== 'delete' }
    return ((await nodes.anyJson(call)) as { kind: string }).kind === 'plain'
  }

  /** This and the next resolve to false if the bucket takes no batches. */
  const putInBatch = batched<Value, boolean>({
    itemsMax: BATCH_KEYS_MAX,
    bytesOf: ({ bytes }) => bytes.length,
    async send(batch, signal) {
      const values = batch.map(({ key, cid, bytes }) => ({
        key,
        cid: textOfCid(cid.bytes),
        bytes: bytes.toBase64()
      }))
      const isDone = await askNode('put', { values }, signal)
      return batch.map(() => isDone)
    }
  })
  const deleteInBatch = batched<Found, boolean>({
    itemsMax: BATCH_KEYS_MAX,
    async send(batch, signal) {
      const keys = batch.map(({ key, modifiedMs = 0 }) => ({ key, modifiedMs }))
      const isDone = await askNode('delete', { keys }, signal)
      return batch.map(() => isDone)
    }
  })
  const singleWrites = batched<() => PromiseLike<unknown>, PromiseSettledResult<unknown>>({
    itemsMax: SINGLE_WRITES_MAX,
    send: (writes) => Promise.allSettled(writes.map((write) => write()))
  })
  async function writeSingle(write: () => PromiseLike<unknown>, signal: Signal): Promise<void> {
    const outcome = await singleWrites(write, signal)
    if (outcome.status === 'rejected') throw outcome.reason
  }

  return {
    info,
    async get(key, signal) {
      const entry = await infoWithBytes(key, signal)
      if (entry === undefined) return undefined
      const { cid, bytes: encoded } = checkReadableObject(entry)
      const bytes = encoded === undefined ? undefined : Uint8Array.fromBase64(encoded)
      if (bytes !== undefined && cidOf(bytes).equals(cid)) return { cid, bytes }
      // This read tries the other nodes if a copy is corrupt.
      return { cid, bytes: await (await getFile(reader.fetchBlock, cid, { signal })).bytes() }
    },
    async put(value, signal) {
      const { key, bytes } = value
      if (bytes.length <= BATCH_VALUE_BYTES_MAX && (await putInBatch(value, signal))) return
      const putSingle = () => writeSingle(() => bucket.put(key, bytes, { signal }), signal)
      // A bucket repeats no commit whose node has failed. A block's key never gets other bytes, so this may.
      await putSingle().catch((error: unknown) => {
        if (!CairnError.is(error, 'UNREACHABLE')) throw error
        return putSingle()
      })
    },
    async delete(key, signal) {
      const found = await info(key, signal)
      if (found === undefined || (await deleteInBatch(found, signal))) return
      await writeSingle(() => bucket.rm(key, { signal }), signal)
    }
  }
}
