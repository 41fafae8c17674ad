/**
 * Batching of calls made in one turn of the event loop, because reading and syncing together is far cheaper.
 */

export interface Gathering {
  /** A batch of this size is flushed at once. */
  most: number
  /** Schedules the flush, for example as a microtask or at the end of the event loop turn. */
  soon(run: () => void): void
}

export function gathered<T>(work: (all: T[]) => void, { most, soon }: Gathering): (one: T) => void {
  let waiting: T[] = []
  const flush = (): void => {
    const all = waiting
    waiting = []
    if (all.length > 0) work(all)
  }
  return (one) => {
    waiting.push(one)
    if (waiting.length === 1) soon(flush)
    else if (waiting.length >= most) flush()
  }
}

/**
 * Like `gathered`, with a result for each call. `work` returns the results in call order. If it throws, all
 * calls reject.
 */
export function together<K, V>(
  work: (all: K[]) => Promise<readonly V[]>,
  gathering: Gathering
): (one: K) => Promise<V> {
  interface Asked {
    one: K
    resolve(answer: V): void
    reject(error: unknown): void
  }
  const answer = async (all: readonly Asked[]): Promise<void> => {
    try {
      const answers = await work(all.map(({ one }) => one))
      all.forEach(({ resolve }, i) => {
        resolve(answers[i] as V)
      })
    } catch (error) {
      for (const { reject } of all) reject(error)
    }
  }
  const ask = gathered<Asked>((all) => void answer(all), gathering)
  return (one) => new Promise((resolve, reject) => ask({ one, resolve, reject }))
}
