/**
 * Eviction from the tree cache, by reachability. Recency would be the wrong rule: a daily backup never
 * reads an unchanged folder, but needs it on the day that it changes. The walk reads only this node's disk.
 */
import { canName, keyOf } from '@cairn/blocks'
import { type BlockKey, LISTING_KEYS } from '@cairn/core'
import type { ScratchSet } from '@cairn/store'
import { CID } from 'multiformats/cid'
import { asCairnError } from '../base/errors.ts'
import { runPeriodically } from '../base/periodic.ts'
import { getLocal } from '../blocks/local-read.ts'
import type { OpenTreeCache } from '../blocks/tree-cache.ts'
import { addNew, walkTrees } from '../blocks/tree-walk.ts'
import { withScratchSet } from '../home/scratch.ts'
import type { Shell } from '../shell/shell.ts'
import { listOwnRecords, type OwnRecordsDeps } from './own-refs.ts'

type EvictionDeps = Pick<Shell, 'home' | 'store' | 'reads'>
type RootGroups = AsyncIterable<CID[]> | Iterable<CID[]>

/** Interval of the check whether a pass is due, ms. Short enough for a laptop that is seldom on. */
const CHECK_INTERVAL_MS = 600_000
const PASS_INTERVAL_MS = 7 * 86_400_000
/**
 * A block is evicted once this many passes in a row have not reached it. Until then it may belong to an
 * unfinished first backup, or to a removed state whose claims have yet to be ended.
 */
const MISSES_MAX = 4
/** The share of the limit that a pass may leave in use, so that a full cache needs no new pass at once. */
const RETAINED_SHARE = 3 / 4
/** Prefixes of entries in the scratch set. */
const [REACHED, VISITED] = ['01', '02']

/** Returns the function that stops the passes. */
export function startTreeCacheEviction(
  shell: EvictionDeps & OwnRecordsDeps & Pick<Shell, 'log'>,
  cache: OpenTreeCache
) {
  const stopped = new AbortController()
  const evictIfDue = async (): Promise<void> => {
    if (!cache.isEnabled()) return
    const { bytes, evictedMs } = await cache.table.totals()
    if (bytes < cache.bytesMax && Math.abs(Date.now() - evictedMs) < PASS_INTERVAL_MS) return
    await evictFromTreeCache(shell, cache, retainedRoots(shell, stopped.signal), stopped.signal)
  }
  const stop = runPeriodically(CHECK_INTERVAL_MS, evictIfDue, (error) =>
    shell.log('warn', `could not clean up the cache of folders: ${asCairnError(error).message}`)
  )
  return (): void => {
    stop()
    stopped.abort()
  }
}

/** The current states of names come first. */
async function* retainedRoots(shell: OwnRecordsDeps, signal: AbortSignal): AsyncGenerator<CID[], void> {
  for await (const { names } of listOwnRecords(shell, { keys: [LISTING_KEYS.names], signal })) {
    const trees = names.flatMap(({ kind, trees }) => (kind === 'name' ? trees : []))
    yield trees.flatMap(({ root, reach }) => (reach === 'current' ? CID.decode(root) : []))
  }
  for await (const { names } of listOwnRecords(shell, { signal }))
    yield names.flatMap(({ trees }) => trees.map(({ root }) => CID.decode(root)))
}

/** If the cache is full, only the blocks below the first groups of roots stay, as far as they fit. */
export function evictFromTreeCache(
  shell: EvictionDeps,
  cache: OpenTreeCache,
  groups: RootGroups,
  signal?: AbortSignal
): Promise<void> {
  return withScratchSet(shell.home.path, async (set) => {
    const isFull = (await cache.table.totals()).bytes >= cache.bytesMax
    await addReached(shell, cache, groups, { set, signal })
    let last: BlockKey | undefined
    for (;;) {
      signal?.throwIfAborted()
      const entries = await cache.table.entriesAfter(last)
      if (entries.length === 0) return await cache.write({ evictedMs: Date.now() })
      last = entries.at(-1)?.key
      const isReached = await set.has(entries.map(({ key }) => REACHED + key))
      const changed = entries.flatMap((entry, i) => {
        const misses = isReached[i] ? 0 : isFull ? MISSES_MAX : entry.misses + 1
        return misses === entry.misses ? [] : { ...entry, misses }
      })
      await cache.write({
        update: changed.filter(({ misses }) => misses < MISSES_MAX),
        remove: changed.filter(({ misses }) => misses >= MISSES_MAX).map(({ key }) => key)
      })
    }
  })
}

/** Adds the cached blocks below each group of roots in turn, as far as they fit. */
async function addReached(
  shell: EvictionDeps,
  cache: OpenTreeCache,
  groups: RootGroups,
  { set, signal }: { set: ScratchSet; signal: AbortSignal | undefined }
): Promise<void> {
  const get = async (cid: CID) => (await cache.read(keyOf(cid))) ?? (await getLocal(shell, cid))
  const local = { reads: { ...shell.reads, get } }
  let freeBytes = cache.bytesMax * RETAINED_SHARE
  for await (const roots of groups) {
    for await (const found of walkTrees(local, roots, { visited: set, prefix: VISITED, signal })) {
      const keys = found.flatMap(({ cid }) => (canName(cid) ? keyOf(cid) : []))
      const cached = (await cache.table.entries(keys)).filter((entry) => entry !== undefined)
      for (const { size } of await addNew(set, cached, ({ key }) => REACHED + key)) freeBytes -= size
      if (freeBytes <= 0) return
    }
  }
}
