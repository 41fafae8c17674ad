/**
 * Reads of a bucket. A node reads a plain bucket of its private network, through the bucket's log as for S3.
 * The client walks any other tree itself, from the signed root. It also does so for a listing of several
 * pages, which thereby shows one state.
 */
import {
  bucketOver,
  getObject,
  listedEntries,
  type Page,
  type PageOptions,
  parseCid,
  readNode,
  type StoredObject
} from '@cairn/blocks'
import { CairnError, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import type { InliningRefs } from '../names/refs.ts'
import type { Nodes } from '../nodes/nodes.ts'
import { undefinedIfNotFound } from '../nodes/not-found.ts'

interface ReadDeps {
  nodes: Nodes
  refs: InliningRefs
  reader: Pick<DecryptingReader, 'fetchBlock'>
}

/** A file of a directory has no attributes. */
type Found = Pick<StoredObject, 'key' | 'cid' | 'size'> & Partial<StoredObject>
type Query = Partial<PageOptions> & { key?: string }

export interface BucketReads {
  /** True if a quorum confirms a plain bucket. False says nothing. @throws TOO_FEW_REPLICAS */
  isPlain(signal?: AbortSignal): Promise<boolean>
  info(key: string, signal?: AbortSignal): Promise<Found | undefined>
  list(options: Partial<PageOptions>, signal?: AbortSignal): AsyncGenerator<Found | { prefix: string }, void>
}

export function createBucketReads({ nodes, refs, reader }: ReadDeps, name: string): BucketReads {
  /** Only saves requests: reading from the root is right for every bucket. */
  let isEncrypted = false

  const pageFromNode = async (query: Query, signal?: AbortSignal): Promise<Page | undefined> => {
    if (isEncrypted || (await refs.sharedOwner?.(signal)) === undefined) return undefined
    const search = new URLSearchParams(Object.entries(query).map(([key, value]) => [key, `${value}`]))
    const path = `/v1/buckets/${encodeURIComponent(toRefName(name))}/objects?${search}`
    const page = (await nodes.anyJson({ path, signal }).catch((error: unknown) => {
      // A node of 0.3.0 lacks the route, and a token for one name may only read its ref.
      if (!CairnError.is(error, 'NOT_FOUND') && !CairnError.is(error, 'FORBIDDEN')) throw error
    })) as (Page & { kind: string }) | undefined
    isEncrypted = page?.kind === 'encrypted'
    if (page?.kind !== 'plain') return undefined
    const entries = page.entries.map((one) => ('key' in one ? { ...one, cid: parseCid(one.cid) } : one))
    return { entries, more: page.more }
  }

  /** If a directory was put under the name, its files are the values. */
  const openTree = async (latest: boolean, signal?: AbortSignal) => {
    const root = (await undefinedIfNotFound(refs.get(name, { latest, signal })))?.root
    if (root === undefined) return { entries: [] }
    const get = (cid: CID) => reader.fetchBlock(cid, { signal })
    const first = await get(root)
    if (readNode(root, first).type === 'bucket') return { root, get, infoOf: (one: Found) => one }
    const overlay = bucketOver({ cid: root, name, modifiedMs: 0 }, first)
    return {
      root: overlay.cid,
      get: async (cid: CID) => (cid.equals(overlay.cid) ? overlay.bytes : await get(cid)),
      infoOf: ({ key, cid, size }: Found): Found => ({ key, cid, size })
    }
  }

  /** The complete answer, or the tree that has it. Without a quorum, that is the last known tree. */
  const open = async (query: Query, signal?: AbortSignal) => {
    try {
      const page = await pageFromNode(query, signal)
      const isComplete = page !== undefined && (!page.more || page.entries.length === query.limit)
      return isComplete ? { entries: page.entries, root: undefined } : await openTree(true, signal)
    } catch (error) {
      if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return await openTree(false, signal)
      throw error
    }
  }

  return {
    isPlain: async (signal) => (await pageFromNode({ limit: 0 }, signal)) !== undefined,
    async info(key, signal) {
      const found = await open({ key }, signal)
      if (found.root === undefined) return found.entries[0] as Found | undefined
      const object = await getObject(found.root, key, found.get)
      return object && found.infoOf(object)
    },
    async *list({ limit = Infinity, ...range }, signal) {
      if (!(limit >= 1 && limit === Math.floor(limit)))
        throw new RangeError('limit must be a positive integer')
      const options = Number.isSafeInteger(limit) ? { ...range, limit } : range
      const found = await open(options, signal)
      if (found.root === undefined) return yield* found.entries
      let count = 0
      for await (const entry of listedEntries(found.root, found.get, options)) {
        yield 'key' in entry ? found.infoOf(entry) : entry
        if (++count === limit) return
      }
    }
  }
}
