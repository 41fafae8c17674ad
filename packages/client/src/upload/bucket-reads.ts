/**
 * Reads of a bucket. A node reads a plain bucket of its private network, through the bucket's log as for S3.
 * The client walks any other tree itself, from the signed root. It also does so for a listing of several
 * pages, which thereby shows one state. Every read needs a quorum, so it sees all acknowledged writes.
 */
import {
  BATCH_KEYS_MAX,
  checkAcceptsPlaintext,
  getObject,
  listedEntries,
  type Page,
  type PageOptions,
  parseCid,
  untilAborted
} from '@cairn/blocks'
import { CairnError, type ErrorCode, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { withBlockCache } from '../download/block-cache.ts'
import type { Encryption } from '../encryption/encryption.ts'
import { batched } from '../nodes/batching.ts'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'
import { type BucketTree, type Found, openTree, type TreeDeps } from './bucket-tree.ts'
import type { Bucket } from './bucket-types.ts'
import { watchBucket } from './bucket-watch.ts'

/** Errors that one key of a batch can cause, or that only the route for batches has. */
const KEY_ERROR_CODES: readonly ErrorCode[] = ['BAD_REQUEST', 'FORBIDDEN', 'DATA_LOST', 'NO_PROVIDER']

/** Limit on the tree nodes that lookups cache. An estimate. */
const CACHED_BYTES_MAX = 4 * 1024 * 1024

interface ReadDeps extends TreeDeps {
  nodes: Nodes
  encryption: Pick<Encryption, 'secrets' | 'byDefault'>
}

/** `other` is a plain directory, or a name that does not exist. */
type Kind = 'plain' | 'encrypted' | 'other'
type Query = Partial<PageOptions> & { key?: string }

/** `bytes` is in base64, and not verified yet. */
type Entry = Found & { bytes?: string }
type BatchAnswer = { entries?: (Omit<Entry, 'cid'> & { cid: string })[] }
/** The part of a lookup that each key does by itself, so that its failure concerns no other. */
type Lookup = () => Entry | undefined | Promise<Entry | undefined>

export interface BucketReads {
  /** According to a quorum. Undefined if the node does not tell. @throws TOO_FEW_REPLICAS */
  kind(signal?: AbortSignal): Promise<Kind | undefined>
  /** The same, before anything is uploaded. @throws FORBIDDEN if the bucket would refuse the value */
  kindToPut(signal?: AbortSignal): Promise<Kind | undefined>
  /** Whether a node may get keys and values in a batch. It must not see those that this client encrypts. */
  mayShowToNode(signal?: AbortSignal): Promise<boolean>
  watch: Bucket['watch']
  /** Concurrent lookups share a request. */
  info(key: string, signal?: AbortSignal): Promise<Found | undefined>
  /** The same. A node may add a small value. */
  infoWithBytes(key: string, signal?: AbortSignal): Promise<Entry | undefined>
  /** The key's value, if a put of this CID has written it since then. */
  findPut(key: string, cid: CID, sinceMs: number, signal?: AbortSignal): Promise<Found | undefined>
  list(options: Partial<PageOptions>, signal?: AbortSignal): AsyncGenerator<Found | { prefix: string }, void>
}

export function createBucketReads(deps: ReadDeps, name: string): BucketReads {
  const { nodes, refs, encryption } = deps
  const bucketPath = `/v1/buckets/${encodeURIComponent(toRefName(name))}`
  const lookupDeps = {
    refs,
    reader: { fetchBlock: withBlockCache(deps.reader.fetchBlock, CACHED_BYTES_MAX) }
  }
  /** Only saves requests: reading from the root is right for every bucket. */
  let isEncrypted = false

  const askNode = async (query: Query, signal?: AbortSignal) => {
    if (isEncrypted || (await refs.sharedOwner?.(signal)) === undefined) return undefined
    const search = new URLSearchParams(Object.entries(query).map(([key, value]) => [key, `${value}`]))
    const path = `${bucketPath}/objects?${search}`
    const page = (await nodes.anyJson({ path, signal }).catch((error: unknown) => {
      // A token without the scope `read` may only get the kind.
      if (!CairnError.is(error, 'FORBIDDEN')) throw error
    })) as (Page & { kind: Kind; defaultEncryption?: string }) | undefined
    isEncrypted = page?.kind === 'encrypted'
    return page
  }

  const pageFromNode = async (query: Query, signal?: AbortSignal): Promise<Page | undefined> => {
    const page = await askNode(query, signal)
    if (page?.kind !== 'plain') return undefined
    const entries = page.entries.map((one) => ('key' in one ? { ...one, cid: parseCid(one.cid) } : one))
    return { entries, more: page.more }
  }

  /** The complete answer, or the tree that has it. @throws CairnError TOO_FEW_REPLICAS without a quorum */
  const open = async (query: Query, signal?: AbortSignal) => {
    const page = await pageFromNode(query, signal)
    const isComplete = page !== undefined && (!page.more || page.entries.length === query.limit)
    if (isComplete) return { entries: page.entries, root: undefined }
    return (await openTree(deps, name, { signal })) ?? { entries: [], root: undefined }
  }

  const kind: BucketReads['kind'] = async (signal) => (await askNode({ limit: 0 }, signal))?.kind
  const mayShowToNode: BucketReads['mayShowToNode'] = async (signal) => {
    if (encryption.secrets.length > 0 || encryption.byDefault === true)
      return (await kind(signal)) === 'plain'
    return (await refs.sharedOwner?.(signal)) !== undefined
  }

  const lookUpAlone = async (key: string, signal?: AbortSignal): Promise<Found | undefined> => {
    const found = await open({ key }, signal)
    return found.root === undefined ? (found.entries[0] as Found | undefined) : await lookupIn(found, key)()
  }
  /** Undefined if the node does not read this bucket. */
  const lookUpAtNode = async (
    keys: readonly string[],
    withBytes: boolean,
    signal: AbortSignal
  ): Promise<Lookup[] | undefined> => {
    const request = jsonPost(`${bucketPath}/batch/get`, { keys: [...new Set(keys)], withBytes }, signal)
    let answer: BatchAnswer
    try {
      answer = (await nodes.anyJson({ ...request, repeatable: true })) as BatchAnswer
    } catch (error) {
      if (!CairnError.is(error) || !KEY_ERROR_CODES.includes(error.code)) throw error
      return keys.map((key) => () => lookUpAlone(key, signal))
    }
    if (answer.entries === undefined) return undefined
    const byKey = new Map(answer.entries.map((one) => [one.key, { ...one, cid: parseCid(one.cid) }]))
    return keys.map((key) => () => byKey.get(key))
  }
  const lookUpAll = async (
    keys: readonly string[],
    withBytes: boolean,
    signal: AbortSignal
  ): Promise<Lookup[]> => {
    const atNode = (await mayShowToNode(signal)) ? await lookUpAtNode(keys, withBytes, signal) : undefined
    if (atNode !== undefined) return atNode
    const tree = await openTree(lookupDeps, name, { signal })
    return keys.map((key) => (tree === undefined ? () => undefined : lookupIn(tree, key)))
  }
  const lookups = (withBytes: boolean): BucketReads['infoWithBytes'] => {
    const inBatch = batched<string, Lookup>({
      itemsMax: BATCH_KEYS_MAX,
      send: (keys, signal) => lookUpAll(keys, withBytes, signal)
    })
    return async (key, signal) => await untilAborted(Promise.try(await inBatch(key, signal)), signal)
  }
  const info = lookups(false)

  return {
    kind,
    mayShowToNode,
    async kindToPut(signal) {
      const page = await askNode({ limit: 0 }, signal)
      if (page !== undefined) checkAcceptsPlaintext(name, page)
      return page?.kind
    },
    watch: (options = {}) => watchBucket(deps, name, options),
    info,
    infoWithBytes: lookups(true),
    async findPut(key, cid, sinceMs, signal) {
      const found = await info(key, signal)
      return found?.cid.equals(cid) && (found.modifiedMs ?? 0) >= sinceMs ? found : undefined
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

function lookupIn({ root, get, infoOf }: BucketTree, key: string): Lookup {
  return async () => {
    const object = await getObject(root, key, get)
    return object && infoOf(object)
  }
}
