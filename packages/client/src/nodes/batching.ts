/**
 * Group commit of a client's calls. The calls of one event loop turn share a request, as do those that
 * arrive while a request is in flight. A call never joins a request that has been sent, so a read sees every
 * write that was acknowledged before it.
 */
import { BATCH_VALUES_BYTES_MAX, createGroupCommit, fitWithin, untilAborted } from '@cairn/blocks'

export interface BatchOptions<T, R> {
  itemsMax: number
  bytesOf?(item: T): number
  /** Returns a result for each item. The signal is aborted once all callers have given up. */
  send(items: readonly T[], signal: AbortSignal): Promise<readonly R[]>
}

interface Queued<T> {
  item: T
  signal: AbortSignal | undefined
}

/** Browsers have no `setImmediate`, and their timers would delay each call by 4 ms. */
const defer = typeof setImmediate === 'function' ? setImmediate : queueMicrotask

export function batched<T, R>({
  itemsMax,
  bytesOf = () => 0,
  send
}: BatchOptions<T, R>): (item: T, signal: AbortSignal | undefined) => Promise<R> {
  const queue = createGroupCommit<Queued<T>, R | undefined>({
    linger: () => new Promise((resolve) => defer(() => resolve())),
    fit: fitWithin({ itemsMax, bytesMax: BATCH_VALUES_BYTES_MAX }, ({ item }) => bytesOf(item)),
    async commit(batch) {
      const wanted = batch.filter(({ signal }) => signal?.aborted !== true)
      if (wanted.length === 0) return []
      const items = wanted.map(({ item }) => item)
      const results = await whileWanted(wanted, (signal) => send(items, signal))
      const byCall = new Map(wanted.map((call, i) => [call, results[i]]))
      return batch.map((call) => byCall.get(call))
    }
  })
  // Only an aborted call has no result.
  return (item, signal) => untilAborted(queue.add({ item, signal }), signal) as Promise<R>
}

/** Runs the work with a signal that is aborted when those of all calls are. */
async function whileWanted<R>(
  calls: readonly Queued<unknown>[],
  work: (signal: AbortSignal) => Promise<R>
): Promise<R> {
  const abandoned = new AbortController()
  const signals = [...new Set(calls.map(({ signal }) => signal))]
  const onAbort = (): void => {
    if (signals.every((signal) => signal?.aborted)) abandoned.abort()
  }
  for (const signal of signals) signal?.addEventListener('abort', onAbort)
  try {
    return await work(abandoned.signal)
  } finally {
    for (const signal of signals) signal?.removeEventListener('abort', onAbort)
  }
}
