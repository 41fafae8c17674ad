/**
 * Background flattening of a bucket that overlays a directory. Some time after the first write by key, the
 * bucket gets a tree of its own, so that deleted files free their space. No request waits for it.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { retryConflicts, treeOfBase, withoutBase } from '@cairn/blocks'
import { CairnError, fromRefName, isSwapConflict, withEdit } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'
import type { BucketRefs } from './bucket-refs.ts'
import type { BucketRef, BucketTrees } from './trees.ts'

type FlattenDeps = Pick<Shell, 'during' | 'usable' | 'log'>

/** Delay after the first write, ms, because writes come in bursts. A guess. */
const DELAY_MS = 60_000
/** Limit on remembered buckets that cannot be flattened. */
const IMPOSSIBLE_MAX = 1_000

export interface Flattener {
  /** Schedules flattening of a bucket that overlays a directory. */
  schedule(name: string): void
}

export function createFlattener(shell: FlattenDeps, trees: BucketTrees, bucketRefs: BucketRefs): Flattener {
  const waiting = new Map<string, NodeJS.Timeout>()
  /** Buckets whose flattening failed permanently in this run. */
  const impossible = new Set<string>()
  let last = Promise.resolve()
  const schedule = (name: string): void => {
    if (waiting.has(name) || impossible.has(name)) return
    const timer = setTimeout(() => {
      last = last.then(() => shell.during(flatten(name)))
    }, DELAY_MS)
    timer.unref()
    waiting.set(name, timer)
  }
  const flatten = async (name: string): Promise<void> => {
    waiting.delete(name)
    try {
      if (!(await flattenBucket(shell, { trees, bucketRefs }, name))) schedule(name)
    } catch (error) {
      if (hasStopped(shell) || CairnError.is(error, 'NOT_FOUND')) return
      if (CairnError.is(error, 'TOO_FEW_REPLICAS') || CairnError.is(error, 'NO_PROVIDER'))
        return schedule(name)
      shell.log('warn', `cannot flatten bucket ${fromRefName(name)}: ${asCairnError(error).message}`)
      if (impossible.size >= IMPOSSIBLE_MAX) impossible.clear()
      impossible.add(name)
    }
  }
  return { schedule }
}

export function hasStopped(shell: Pick<Shell, 'usable'>): boolean {
  try {
    shell.usable()
    return false
  } catch {
    return true
  }
}

/** Returns false if concurrent writes won every attempt. */
export async function flattenBucket(
  shell: Pick<Shell, 'usable'>,
  { trees, bucketRefs }: { trees: BucketTrees; bucketRefs: BucketRefs },
  name: string
): Promise<boolean> {
  /** Undefined if a put has made the name a folder again, which must keep its modes and description. */
  const openBucket = async (ref: BucketRef) => {
    const opened = await trees.open(ref)
    return opened.root.equals(ref.root) ? opened : undefined
  }
  const found = await openBucket(await bucketRefs.latest(name))
  const tree = found && (await treeOfBase(found.root, found.getBlock, throttledPause(shell)))
  if (tree === undefined) return true
  const swap = async (ref: BucketRef): Promise<true> => {
    const latest = await openBucket(ref)
    const flattened = latest && (await withoutBase(latest.root, tree, latest.getBlock))
    if (flattened === undefined) return true // something else was put under the name
    const to = { root: flattened.root, before: ref.root, nodes: flattened.blocks, reserve: true }
    await bucketRefs.point(name, to, {
      ifSequence: ref.sequence,
      isMaintenance: true,
      metadata: withEdit(ref, ref.metadata, undefined)
    })
    return true
  }
  return await retryConflicts(() => bucketRefs.latest(name), swap).catch((error: unknown) => {
    if (!isSwapConflict(error)) throw error
    return false
  })
}

/** Sleeps as long as it has worked, to use at most half a CPU. @throws once the node has stopped */
function throttledPause(shell: Pick<Shell, 'usable'>): () => Promise<void> {
  let sinceMs = performance.now()
  return async () => {
    await wait(performance.now() - sinceMs)
    shell.usable()
    sinceMs = performance.now()
  }
}
