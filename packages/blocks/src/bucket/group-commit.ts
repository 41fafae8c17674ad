/**
 * Group commit: one batch runs at a time, and items that arrive meanwhile share the next one, in order.
 * Callers bound the queue by checking `waiting` before they add.
 */

export interface GroupCommitOptions<T, R> {
  /** The number of leading items that fit into one batch. At least one is always taken. */
  fit(waiting: readonly T[]): number
  /** Returns a result for each item, in order. If it throws, all items of the batch reject. */
  commit(batch: readonly T[]): Promise<readonly R[]>
  /** Delays a batch, so that more items can join. `waiting` is live. Must not reject. */
  linger?(waiting: readonly T[], isFirst: boolean): Promise<void> | undefined
  /** Starts each batch without waiting for the one before, for work that needs no order, such as reads. */
  concurrent?: boolean
  /** Called when the last batch has ended and nothing is queued. */
  onIdle?(): void
}

export interface GroupCommit<T, R> {
  add(item: T): Promise<R>
  /** The number of queued items, without those of the running batch. */
  waiting(): number
  isIdle(): boolean
}

/** A `fit` that limits a batch's items and bytes. */
export function fitWithin<T>(
  { itemsMax, bytesMax }: { itemsMax: number; bytesMax: number },
  bytesOf: (item: T) => number
): (waiting: readonly T[]) => number {
  return (waiting) => {
    let bytes = 0
    const end = waiting.findIndex((item, i) => {
      bytes += bytesOf(item)
      return i === itemsMax || bytes > bytesMax
    })
    return end < 0 ? waiting.length : end
  }
}

export function createGroupCommit<T, R>(options: GroupCommitOptions<T, R>): GroupCommit<T, R> {
  const { fit, commit, linger, concurrent = false, onIdle } = options
  const items: T[] = []
  const callers: { resolve(result: R): void; reject(error: unknown): void }[] = []
  let isRunning = false

  const runBatch = async (): Promise<void> => {
    const batch = items.splice(0, Math.max(1, fit(items)))
    const answered = callers.splice(0, batch.length)
    try {
      const results = await commit(batch)
      for (const [i, { resolve }] of answered.entries()) resolve(results[i] as R)
    } catch (error) {
      for (const { reject } of answered) reject(error)
    }
  }
  const run = async (): Promise<void> => {
    isRunning = true
    for (let isFirst = true; items.length > 0; isFirst = false) {
      const delay = linger?.(items, isFirst)
      if (delay !== undefined) await delay
      if (concurrent) void runBatch()
      else await runBatch()
    }
    isRunning = false
    onIdle?.()
  }
  return {
    add: (item) =>
      new Promise((resolve, reject) => {
        items.push(item)
        callers.push({ resolve, reject })
        if (!isRunning) void run()
      }),
    waiting: () => items.length,
    isIdle: () => !isRunning
  }
}
