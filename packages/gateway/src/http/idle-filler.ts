/** Keep-alive inside a stream whose source may be silent for longer than the client waits. */

const IDLE = Symbol('idle')

/** Yields the source's items, and those of `filler` for each `everyMs` in which the next is awaited. */
export async function* fillWhileIdle<T>(
  source: AsyncIterable<T>,
  everyMs: number,
  filler: () => Iterable<T>
): AsyncGenerator<T, void> {
  const items = source[Symbol.asyncIterator]()
  let wake = (_idle: typeof IDLE): void => {}
  const timer = setInterval(() => wake(IDLE), everyMs)
  try {
    for (let pending = items.next(); ;) {
      timer.refresh()
      const next = await new Promise<IteratorResult<T> | typeof IDLE>((resolve, reject) => {
        wake = resolve
        pending.then(resolve, reject)
      })
      if (next === IDLE) yield* filler()
      else if (next.done === true) return
      else {
        yield next.value
        pending = items.next()
      }
    }
  } finally {
    clearInterval(timer)
    await items.return?.()
  }
}

/** Bytes that are held back from each piece. At the default interval they last for 40 minutes. */
const HELD_BYTES = 256
/** Well below the read timeouts of the AWS SDKs: 30 s in Java, 60 s in Python. */
const TRICKLE_MS = 10_000

export interface Trickling {
  pieces: AsyncIterable<Uint8Array>
  /** Bytes that follow the latest piece, for a consumer that stops early. */
  held(): Uint8Array
}

/**
 * Keep-alive for a body of `length` bytes that allows no padding: the end of each piece is held back, and
 * sent byte by byte while the next piece is awaited.
 */
export function trickleWhileIdle(
  source: AsyncIterable<Uint8Array>,
  length: number,
  everyMs = TRICKLE_MS
): Trickling {
  let held = new Uint8Array()
  function* take(count: number): Generator<Uint8Array> {
    const part = held.subarray(0, count)
    held = held.subarray(count)
    if (part.length > 0) yield part
  }
  async function* shortened(): AsyncGenerator<Uint8Array, void> {
    let left = length
    for await (const piece of source) {
      yield* take(HELD_BYTES)
      left -= piece.length
      const end = left > 0 && piece.length > HELD_BYTES ? piece.length - HELD_BYTES : piece.length
      held = new Uint8Array(piece.subarray(end)) // copied, because the source reuses its buffer
      yield piece.subarray(0, end)
    }
    yield* take(HELD_BYTES)
  }
  return { pieces: fillWhileIdle(shortened(), everyMs, () => take(1)), held: () => held }
}
