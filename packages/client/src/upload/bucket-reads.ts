/**
 * Reads of a bucket. A node reads a plain bucket of its private network, through the bucket's log as for S3.
 * The client walks any other tree itself, from the signed root. It also does so for a listing of several
 * pages, which thereby shows one state. Every read needs a quorum, so it sees all acknowledged writes.
 */
import {
  checkAcceptsPlaintext,
  getObject,
  listedEntries,
  type Page,
  type PageOptions,
  parseCid
} from '@cairn/blocks'
import { CairnError, toRefName } from '@cairn/core'
import type { Nodes } from '../nodes/nodes.ts'
import { type Found, openTree, type TreeDeps } from './bucket-tree.ts'
import type { Bucket } from './bucket-types.ts'
import { watchBucket } from './bucket-watch.ts'

interface ReadDeps extends TreeDeps {
  nodes: Nodes
}

/** `other` is a plain directory, or a name that does not exist. */
type Kind = 'plain' | 'encrypted' | 'other'
type Query = Partial<PageOptions> & { key?: string }

export interface BucketReads {
  /** According to a quorum. Undefined if the node does not tell. @throws TOO_FEW_REPLICAS */
  kind(signal?: AbortSignal): Promise<Kind | undefined>
  /** The same, before anything is uploaded. @throws FORBIDDEN if the bucket would refuse the value */
  kindToPut(signal?: AbortSignal): Promise<Kind | undefined>
  watch: Bucket['watch']
  info(key: string, signal?: AbortSignal): Promise<Found | undefined>
  list(options: Partial<PageOptions>, signal?: AbortSignal): AsyncGenerator<Found | { prefix: string }, void>
}

export function createBucketReads(deps: ReadDeps, name: string): BucketReads {
  const { nodes, refs } = deps
  /** Only saves requests: reading from the root is right for every bucket. */
  let isEncrypted = false

  const askNode = async (query: Query, signal?: AbortSignal) => {
    if (isEncrypted || (await refs.sharedOwner?.(signal)) === undefined) return undefined
    const search = new URLSearchParams(Object.entries(query).map(([key, value]) => [key, `${value}`]))
    const path = `/v1/buckets/${encodeURIComponent(toRefName(name))}/objects?${search}`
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

  return {
    kind: async (signal) => (await askNode({ limit: 0 }, signal))?.kind,
    async kindToPut(signal) {
      const page = await askNode({ limit: 0 }, signal)
      if (page !== undefined) checkAcceptsPlaintext(name, page)
      return page?.kind
    },
    watch: (options = {}) => watchBucket(deps, name, options),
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
