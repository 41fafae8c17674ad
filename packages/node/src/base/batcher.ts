/** Two uses of group commit for reads, which are far cheaper together than one by one. */
import { setTimeout as wait } from 'node:timers/promises'
import { createGroupCommit, type GroupCommit } from '@cairn/blocks'

export interface BatchOptions {
  /** Limit on the calls in one batch. */
  max: number
  /** Schedules the first batch, for example as a microtask or at the end of the event loop turn. */
  schedule(run: () => void): void
}

/**
 * Batches the calls that are made before `schedule` fires. Batches run concurrently. `work` returns the
 * results in call order. If it throws, all calls of that batch reject.
 */
export function batched<K, V>(
  work: (all: readonly K[]) => Promise<readonly V[]>,
  { max, schedule }: BatchOptions
): (one: K) => Promise<V> {
  return createGroupCommit<K, V>({
    fit: () => max,
    commit: work,
    concurrent: true,
    linger: (_, isFirst) => (isFirst ? new Promise((resolve) => schedule(resolve)) : undefined)
  }).add
}

/**
 * Request coalescing by key. A response in flight may predate a new call, so callers that arrive meanwhile
 * share the next request.
 * @param spacingMs minimum interval between the starts of two requests, if several callers share the second
 */
export function coalesce<T, K extends string = string>(
  request: (key: K) => Promise<T>,
  spacingMs = 0
): (key: K) => Promise<T> {
  const queues = new Map<string, GroupCommit<void, T>>()
  const open = (key: K): GroupCommit<void, T> => {
    let beganMs = Number.NEGATIVE_INFINITY
    const queue = createGroupCommit<void, T>({
      fit: (waiting) => waiting.length,
      async commit(callers) {
        beganMs = performance.now()
        const answer = await request(key)
        return callers.map(() => answer)
      },
      linger(waiting) {
        const remainingMs = beganMs + spacingMs - performance.now()
        return waiting.length > 1 && remainingMs > 0 ? wait(remainingMs) : undefined
      },
      onIdle: () => queues.delete(key)
    })
    queues.set(key, queue)
    return queue
  }
  return (key) => (queues.get(key) ?? open(key)).add()
}
