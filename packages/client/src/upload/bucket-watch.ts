/**
 * Watch of a bucket. It polls the bucket's root, and compares each new state with the revisions that the
 * caller has received. Those revisions alone decide what is reported, so a break of any length loses nothing.
 * The previous root only narrows the comparison, for as long as its blocks can be read.
 */

import { differingKeys, objectReader, walkObjects } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { withBlockCache } from '../download/block-cache.ts'
import { wait } from '../nodes/wait.ts'
import { type BucketTree, type Found, openTree, type TreeDeps } from './bucket-tree.ts'
import type { KeyChange, WatchOptions } from './bucket-types.ts'

/** Polling interval, ms. Each poll is a quorum read. */
const POLL_MS = 1_000
/** After each failure the interval doubles, up to this, ms. */
const RETRY_MS_MAX = 16_000
/** Size limit of the cached tree nodes: all those of some 20,000 keys. */
const CACHE_BYTES_MAX = 4 * 1024 * 1024

interface Watch {
  readonly prefix: string
  /** The revision of each key that the caller has. */
  readonly revisions: Map<string, string>
  /** The state that the revisions match. Undefined while a comparison is unfinished. */
  tree: BucketTree | undefined
}

export async function* watchBucket(
  deps: TreeDeps,
  name: string,
  { prefix = '', known = [], onRetry, signal }: WatchOptions
): AsyncGenerator<KeyChange, void> {
  const revisions = new Map([...known].filter(([key]) => key.startsWith(prefix)))
  const watch: Watch = { prefix, revisions, tree: undefined }
  const cached = withNodeCache(deps)
  let hasConnected = false
  for (let delayMs = POLL_MS; ; await wait(delayMs, signal)) {
    try {
      // A quorum read includes the bucket's log, and is never older than the caller's revisions.
      const tree = await openTree(cached, name, { signal })
      hasConnected = true
      for await (const change of changesTo(watch, tree)) {
        signal?.throwIfAborted()
        yield change
      }
      delayMs = POLL_MS
    } catch (error) {
      signal?.throwIfAborted()
      if (!hasConnected || !CairnError.is(error) || !error.retryable) throw error
      onRetry?.(error)
      delayMs = Math.min(2 * delayMs, RETRY_MS_MAX)
    }
  }
}

/** @param tree undefined if the bucket does not exist */
async function* changesTo(watch: Watch, tree: BucketTree | undefined): AsyncGenerator<KeyChange, void> {
  const { revisions, tree: before } = watch
  if (tree?.root.equals(before?.root)) return
  watch.tree = undefined
  for await (const [key, info] of candidatesIn(tree, watch, before)) {
    if (info === undefined) {
      if (revisions.delete(key)) yield { type: 'delete', key }
      continue
    }
    const revision = revisionOf(info)
    if (revisions.get(key) === revision) continue
    revisions.set(key, revision)
    yield { type: 'put', key, info, revision }
  }
  watch.tree = tree
}

/** The keys that may have changed, each with its current value. */
async function* candidatesIn(
  tree: BucketTree | undefined,
  { prefix, revisions }: Watch,
  before: BucketTree | undefined
): AsyncGenerator<[key: string, info: Found | undefined], void> {
  const keys = tree && before && (await keysBetween(before, tree, prefix))
  if (tree !== undefined && keys !== undefined) {
    const objects = objectReader(tree.root, tree.get)
    for (const key of keys) yield [key, await objects.get(key)]
    return
  }
  const unlisted = new Set(revisions.keys())
  if (tree !== undefined) {
    for await (const object of walkObjects(tree.root, tree.get, { prefix })) {
      unlisted.delete(object.key)
      yield [object.key, tree.infoOf(object)]
    }
  }
  for (const key of unlisted) yield [key, undefined]
}

/** Undefined if only a listing can tell, as after the earlier state was collected. */
async function keysBetween(before: BucketTree, after: BucketTree, prefix: string) {
  if (before.isDirectory) return undefined
  return await differingKeys([before.root, after.root], prefix, after.get).catch((error: unknown) => {
    if (CairnError.is(error)) return undefined
    throw error
  })
}

function revisionOf({ cid, modifiedMs = 0, type = '', lost }: Found): string {
  return `${cid} ${modifiedMs} ${lost ? 'lost' : type}`
}

function withNodeCache({ refs, reader }: TreeDeps): TreeDeps {
  return { refs, reader: { fetchBlock: withBlockCache(reader.fetchBlock, CACHE_BYTES_MAX) } }
}
