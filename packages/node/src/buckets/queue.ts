/**
 * Group commit queues of a bucket. Writes accumulate while a commit is in flight: those of this node's
 * callers form a batch, and the batches of several nodes form a commit. A lone writer waits for nobody.
 */
import { createGroupCommit, type GroupCommit, isConditional } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Change } from '../api/buckets.ts'
import { type Batch, CONDITIONAL_CALLERS_MAX, type Outcome, type Reply } from './batch.ts'

/** Queued changes per bucket. One S3 request deletes up to 1,000 objects. */
const CHANGES_WAITING_MAX = 20_000
/** Changes per batch: about 200 KB with typical keys. */
const CHANGES_TOGETHER_MAX = 1_000
/** Inlined bytes per batch. Together with its keys it fits into one RPC. */
const CARRIED_TOGETHER_MAX = 512 * 1024
/** Queued inlined bytes per bucket. */
const CARRIED_WAITING_MAX = 64 * 1024 * 1024
/** Queued batches per bucket: more than the nodes that ever write to one. A guess. */
const BATCHES_WAITING_MAX = 1_000

/**
 * A caller that was just answered often returns with its next write. The queue waits for it up to this
 * multiple of the last commit's duration, capped in ms: a commit costs as much CPU as a dozen requests.
 */
const COME_BACK_VOTES = 5
const COME_BACK_MS_MAX = 150
/**
 * After two such waits in a row were in vain, this many commits start at once. Slow callers then split into
 * two groups that commit alternately. A guess.
 */
const IMPATIENT_VOTES = 16

/** Group commit that waits briefly for the callers of the previous batch to return. */
function gathering<T, R>(
  fit: (waiting: readonly T[]) => number,
  commit: (batch: readonly T[]) => Promise<readonly R[]>
): GroupCommit<T, R> {
  let added = (): void => {}
  /** Callers expected in the next batch: those just answered, and those already queued. */
  let expected = { count: 0, untilMs: 0 }
  let impatient = 0
  let wasInVain = false
  /** Waits until all expected callers are queued, the batch is full, or the time is up. */
  const gathered = async (waiting: readonly T[]): Promise<void> => {
    const { count, untilMs } = expected
    const isFull = () => waiting.length >= count || fit(waiting) < waiting.length
    if (isFull() || impatient-- > 0) return
    const restMs = untilMs - performance.now()
    if (restMs > 0) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, restMs)
        added = () => {
          if (!isFull()) return
          clearTimeout(timer)
          resolve()
        }
      })
      added = () => {}
    }
    impatient = wasInVain && !isFull() ? IMPATIENT_VOTES : 0
    wasInVain = !isFull()
  }
  const queue: GroupCommit<T, R> = createGroupCommit<T, R>({
    fit,
    async linger(waiting, isFirst) {
      // Items added in the same turn of the event loop share the batch.
      if (isFirst) await new Promise((resolve) => setImmediate(resolve))
      await gathered(waiting)
    },
    async commit(batch) {
      const startedMs = performance.now()
      try {
        return await commit(batch)
      } finally {
        const nowMs = performance.now()
        const restMs = Math.min(COME_BACK_MS_MAX, COME_BACK_VOTES * (nowMs - startedMs))
        expected = { count: batch.length + queue.waiting(), untilMs: nowMs + restMs }
      }
    }
  })
  return {
    ...queue,
    add(item) {
      const result = queue.add(item)
      added()
      return result
    }
  }
}

export interface ChangeQueue {
  /** Resolves once the changes are committed. @throws BUSY, or the reason for their refusal */
  add(changes: readonly Change[]): Promise<void>
  isIdle(): boolean
}

/** @param make commits the changes of several callers */
export function changeQueue(make: (callers: Batch['callers']) => Promise<Outcome>): ChangeQueue {
  let changesWaiting = 0
  let carriedWaiting = 0
  const queue = gathering(together, make)
  return {
    async add(changes) {
      const carried = carriedBytes(changes)
      const isFull = carriedWaiting + carried > CARRIED_WAITING_MAX
      if (isFull || changesWaiting + changes.length > CHANGES_WAITING_MAX) throw tooMany(changesWaiting)
      changesWaiting += changes.length
      carriedWaiting += carried
      try {
        const refused = await queue.add(changes)
        if (refused !== undefined) throw refused
      } finally {
        changesWaiting -= changes.length
        carriedWaiting -= carried
      }
    },
    isIdle: queue.isIdle
  }
}

/** The number of leading callers that fit into one batch. */
function together(callers: Batch['callers']): number {
  let changes = 0
  let conditional = 0
  let carried = 0
  const end = callers.findIndex((caller) => {
    changes += caller.length
    if (isConditional(caller)) conditional++
    carried += carriedBytes(caller)
    if (carried > CARRIED_TOGETHER_MAX) return true
    return changes > CHANGES_TOGETHER_MAX || conditional > CONDITIONAL_CALLERS_MAX
  })
  return end < 0 ? callers.length : Math.max(1, end)
}

const carriedBytes = (changes: readonly Change[]): number =>
  changes.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0)

export interface BatchQueue {
  add(batch: Batch): Promise<Reply>
  isIdle(): boolean
}

export function batchQueue(make: (batches: readonly Batch[]) => Promise<readonly Reply[]>): BatchQueue {
  const queue = gathering<Batch, Reply>((batches) => batches.length, make)
  return {
    async add(batch) {
      if (queue.waiting() >= BATCHES_WAITING_MAX) throw tooMany(queue.waiting())
      return await queue.add(batch)
    },
    isIdle: queue.isIdle
  }
}

function tooMany(waiting: number): CairnError {
  return new CairnError('BUSY', `${waiting} writes to this bucket are already queued`, {
    hint: 'try again in a moment'
  })
}
