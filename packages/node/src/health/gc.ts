/**
 * Garbage collection on demand: counts this node's unclaimed blocks, or collects them without a grace period.
 */
import { setTimeout as wait } from 'node:timers/promises'
import type { GcOptions, GcResult } from '../api/node.ts'
import { within } from '../base/within.ts'
import { otherNodes } from '../blocks/lost-blocks.ts'
import type { ClusterProgress } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type GcStatusDeps = Pick<
  Shell,
  | 'store'
  | 'dispatch'
  | 'summariesDelivered'
  | 'usable'
  | 'claims'
  | 'nameOf'
  | 'id'
  | 'core'
  | 'losses'
  | 'marks'
> & {
  /** Has the nodes write the tombstones that they have deferred. */
  release(waitMs: number): Promise<ClusterProgress>
  /** Compacts the segments that contain deleted blocks. Resolves with the bytes of those that remain. */
  purge(): Promise<number>
  /** Has the logs and deltas of all buckets folded. */
  foldAll(): Promise<ClusterProgress>
}

/** Polling interval, ms. */
const POLL_MS = 200
/** Time without progress after which the rest is left to wait for peers, ms. Longer than a GC round. */
const STALL_MS = 15_000
/**
 * Time without progress after which newer tombstones also skip the grace period and all slots are rescanned,
 * ms.
 */
const HURRY_MS = 2_000
/** Time for one request for the deferred tombstones, ms. It bounds the wait for a node that hangs. */
const RELEASE_REQUEST_MS = 10_000
/** Time for folds and tombstones, and for compaction, ms. Both continue in the background afterwards. */
const STEP_MS = 60_000

/** Counts unclaimed blocks. With `now` it has them collected, as far as a majority of the holders agrees. */
export async function collectGarbage(
  shell: GcStatusDeps,
  { now = false, onProgress, signal }: GcOptions = {},
  stepMs = STEP_MS
): Promise<GcResult> {
  signal?.throwIfAborted()
  shell.usable()
  const collectionPause = await pauseAfterWaiting(shell, now ? STALL_MS : 0, signal)
  if (collectionPause !== undefined)
    return { ...shell.store.endedTotal(), collected: 0, inProgress: true, collectionPause }
  const released = now ? await releaseDeleted(shell, stepMs, signal) : undefined
  await shell.summariesDelivered() // otherwise claims that ended a moment ago would not be counted
  const found = shell.store.endedTotal()
  const total: GcResult = { ...found, collected: 0 }
  if (released === undefined) return { ...total, ...withheldBlocks(shell, found.blocks) }
  let left = found
  let movedMs = performance.now()
  shell.marks.expedite()
  shell.dispatch({ type: 'collect-now' })
  let hurriedMs = movedMs
  const untilMs = movedMs + stepMs
  /** Other deletes may keep adding garbage, and must not prolong the call without limit. */
  const isOvertaken = () => left.blocks > 0 && performance.now() > untilMs && total.blocks > 2 * found.blocks
  /** A short mark is no progress, because one follows each attempt. */
  const isMarking = () => shell.marks.status().runningMs > HURRY_MS
  while (left.blocks > 0 && !isOvertaken() && performance.now() - movedMs < STALL_MS) {
    await wait(POLL_MS)
    signal?.throwIfAborted()
    shell.usable()
    const next = shell.store.endedTotal()
    const fewer = left.blocks - next.blocks
    if (fewer !== 0 || (isMarking() && performance.now() < untilMs)) movedMs = performance.now()
    if (fewer > 0) total.collected += fewer
    else {
      total.blocks -= fewer // more claims may have ended meanwhile
      total.bytes += next.bytes - left.bytes
    }
    left = next
    const nowMs = performance.now()
    if (nowMs - Math.max(movedMs, hurriedMs) >= HURRY_MS) {
      hurriedMs = nowMs
      shell.marks.expedite()
      shell.dispatch({ type: 'collect-now', isStuck: true })
    }
    onProgress?.({ blocks: total.collected, of: total.blocks })
  }
  const isUnfinished = !released.isComplete || isOvertaken() || isMarking()
  Object.assign(total, withheldBlocks(shell, left.blocks))
  const isDone = released.isComplete && released.failed.length === 0 && left.blocks === 0
  const failed = new Set(isDone ? [] : [...released.failed, ...otherNodes(shell).offline])
  if (failed.size > 0) total.failedNodes = [...failed].map((id) => shell.nameOf(id))
  await shell.claims.dropUnusedIndexes()
  const uncompactedBytes = await within(stepMs, shell.purge())
  if (isUnfinished || uncompactedBytes === undefined) return { ...total, inProgress: true }
  return uncompactedBytes > 0 ? { ...total, uncompactedBytes } : total
}

function withheldBlocks({ marks }: GcStatusDeps, blocks: number): Pick<GcResult, 'withheldBecause'> {
  const { doubt } = marks.status()
  return blocks === 0 || doubt === undefined ? {} : { withheldBecause: doubt }
}

/** The reason for a pause of collection that outlasts `waitMs`. */
async function pauseAfterWaiting(
  { losses }: GcStatusDeps,
  waitMs: number,
  signal: AbortSignal | undefined
): Promise<string | undefined> {
  const untilMs = performance.now() + waitMs
  while (losses.collectionPause !== undefined && performance.now() < untilMs) {
    await wait(POLL_MS)
    signal?.throwIfAborted()
  }
  return losses.collectionPause
}

/** Has all nodes write the tombstones of deleted data, and waits for that up to `waitMs`. */
async function releaseDeleted(
  shell: GcStatusDeps,
  waitMs: number,
  signal: AbortSignal | undefined
): Promise<ClusterProgress> {
  const untilMs = performance.now() + waitMs
  const poll = async (request: () => Promise<ClusterProgress>): Promise<ClusterProgress> => {
    for (;;) {
      const progress = await request()
      if (progress.isComplete || performance.now() >= untilMs) return progress
      await wait(POLL_MS)
      signal?.throwIfAborted()
      shell.usable()
    }
  }
  await shell.claims.claimForks() // no grace period protects them
  const steps = [await poll(shell.foldAll), await poll(() => shell.release(RELEASE_REQUEST_MS))]
  return {
    isComplete: steps.every(({ isComplete }) => isComplete),
    failed: [...new Set(steps.flatMap(({ failed }) => failed))]
  }
}
