/**
 * Sliding window of calls over a stream, with the results in order. A result is yielded even while the source
 * is silent, because a source may wait for it before it supplies the next item.
 */
import { untilAborted } from './abort.ts'

/** No further call starts while those in the window hold this many bytes. */
const WINDOW_BYTES = 16 * 1024 * 1024

interface Call<R> {
  result: Promise<R>
  heldBytes?: number
}

export async function* pipelined<T, R>(
  source: Iterable<T> | AsyncIterable<T>,
  { callsMax, signal }: { callsMax: number; signal: AbortSignal | undefined },
  start: (item: T) => Call<R> | Promise<Call<R>>
): AsyncGenerator<R> {
  const calls = startEach(source, start)
  const window: StartedCall<R>[] = []
  let windowBytes = 0
  let next: Promise<IteratorResult<StartedCall<R>, void>> | undefined
  let hasMore = true
  try {
    while (hasMore || window.length > 0) {
      signal?.throwIfAborted()
      if (hasMore && window.length < callsMax && windowBytes < WINDOW_BYTES) next ??= calls.next()
      const events = [next, window[0]?.settled].filter((event) => event !== undefined)
      const arrived = await untilAborted(Promise.race(events), signal)
      if (arrived === undefined) {
        const oldest = window.shift() as StartedCall<R>
        windowBytes -= oldest.heldBytes
        yield await oldest.result
        continue
      }
      next = undefined
      hasMore = arrived.done !== true
      if (arrived.done === true) continue
      window.push(arrived.value)
      windowBytes += arrived.value.heldBytes
    }
  } finally {
    const closing = calls.return()
    // A silent source closes only after its next item, when no caller is left to hear of a failure.
    if (next === undefined) await closing
    else closing.catch(() => {})
  }
}

interface StartedCall<R> extends Required<Call<R>> {
  /** Never rejects, so a failure waits for its turn. */
  settled: Promise<undefined>
}

async function* startEach<T, R>(
  source: Iterable<T> | AsyncIterable<T>,
  start: (item: T) => Call<R> | Promise<Call<R>>
): AsyncGenerator<StartedCall<R>, void> {
  const ignore = () => undefined
  for await (const item of source) {
    const { result, heldBytes = 0 } = await start(item)
    yield { result, heldBytes, settled: result.then(ignore, ignore) }
  }
}
