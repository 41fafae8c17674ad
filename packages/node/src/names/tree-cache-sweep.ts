/**
 * Eviction from the tree cache, by mark and sweep. Recency would be the wrong rule: a daily backup never
 * reads an unchanged folder, but needs it on the day that it changes. The mark reads only this node's disk.
 */
import { canName, keyOf } from '@cairn/blocks'
import type { BlockKey, Retention } from '@cairn/core'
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

type SweepDeps = Pick<Shell, 'home' | 'store' | 'reads'>

/** Interval of the check whether a sweep is due, ms. Short enough for a laptop that is seldom on. */
const CHECK_INTERVAL_MS = 600_000
const SWEEP_INTERVAL_MS = 7 * 86_400_000
/**
 * A block is evicted once this many sweeps in a row have not reached it. Until then it may belong to an
 * unfinished first backup, or to a removed state whose claims have yet to be ended.
 */
const MISSES_MAX = 4
/** The share of the limit that a sweep may leave in use, so that a full cache is not swept again at once. */
const RETAINED_SHARE = 3 / 4
/** Prefixes of entries in the scratch set. */
const [MARKED, VISITED] = ['01', '02']

/** Returns the function that stops the sweeps. */
export function startTreeCacheSweeps(
  shell: SweepDeps & OwnRecordsDeps & Pick<Shell, 'log'>,
  cache: OpenTreeCache
) {
  const stopped = new AbortController()
  const sweepIfDue = async (): Promise<void> => {
    if (!cache.isEnabled()) return
    const { bytes, sweptMs } = await cache.table.totals()
    if (bytes < cache.bytesMax && Math.abs(Date.now() - sweptMs) < SWEEP_INTERVAL_MS) return
    const { names } = await listOwnRecords(shell)
    await sweepTreeCache(shell, cache, names, stopped.signal)
  }
  const stop = runPeriodically(CHECK_INTERVAL_MS, sweepIfDue, (error) =>
    shell.log('warn', `could not clean up the cache of folders: ${asCairnError(error).message}`)
  )
  return (): void => {
    stop()
    stopped.abort()
  }
}

/** If the cache is full, only marked blocks stay, and the current states of names are marked first. */
export function sweepTreeCache(
  shell: SweepDeps,
  cache: OpenTreeCache,
  names: readonly Pick<Retention, 'kind' | 'trees'>[],
  signal?: AbortSignal
): Promise<void> {
  return withScratchSet(shell.home.path, async (set) => {
    const isFull = (await cache.table.totals()).bytes >= cache.bytesMax
    const trees = names.flatMap(({ kind, trees }) =>
      trees.map(({ root, reach }) => ({ root, isCurrent: kind === 'name' && reach === 'current' }))
    )
    const rootsOf = (isCurrent: boolean) =>
      trees.filter((tree) => tree.isCurrent === isCurrent).map(({ root }) => CID.decode(root))
    await mark(shell, cache, [rootsOf(true), rootsOf(false)], { set, signal })
    let last: BlockKey | undefined
    for (;;) {
      signal?.throwIfAborted()
      const entries = await cache.table.entriesAfter(last)
      if (entries.length === 0) return await cache.write({ sweptMs: Date.now() })
      last = entries.at(-1)?.key
      const isMarked = await set.has(entries.map(({ key }) => MARKED + key))
      const changed = entries.flatMap((entry, i) => {
        const misses = isMarked[i] ? 0 : isFull ? MISSES_MAX : entry.misses + 1
        return misses === entry.misses ? [] : { ...entry, misses }
      })
      await cache.write({
        update: changed.filter(({ misses }) => misses < MISSES_MAX),
        remove: changed.filter(({ misses }) => misses >= MISSES_MAX).map(({ key }) => key)
      })
    }
  })
}

/** Marks the cached blocks below each group of roots in turn, as far as they fit. */
async function mark(
  shell: SweepDeps,
  cache: OpenTreeCache,
  groups: readonly CID[][],
  { set, signal }: { set: ScratchSet; signal: AbortSignal | undefined }
): Promise<void> {
  const get = async (cid: CID) => (await cache.read(keyOf(cid))) ?? (await getLocal(shell, cid))
  const local = { reads: { ...shell.reads, get } }
  let freeBytes = cache.bytesMax * RETAINED_SHARE
  for (const roots of groups) {
    for await (const found of walkTrees(local, roots, { visited: set, prefix: VISITED, signal })) {
      const keys = found.flatMap(({ cid }) => (canName(cid) ? keyOf(cid) : []))
      const cached = (await cache.table.entries(keys)).filter((entry) => entry !== undefined)
      for (const { size } of await addNew(set, cached, ({ key }) => MARKED + key)) freeBytes -= size
      if (freeBytes <= 0) return
    }
  }
}
