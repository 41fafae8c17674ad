/** A queue that runs one job at a time, and skips those that were aborted while they waited. */
export function createQueue(): <T>(signal: AbortSignal, work: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve()
  return (signal, work) => {
    const result = last.then(() => {
      signal.throwIfAborted()
      return work()
    })
    last = Promise.allSettled([result])
    return result
  }
}
