/** Timeout for a promise. The work itself is not cancelled. */

/** The result of `work`, or undefined if it takes longer than `ms`. */
export async function within<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  const { promise: timeout, resolve } = Promise.withResolvers<undefined>()
  const timer = setTimeout(resolve, ms)
  try {
    return await Promise.race([work, timeout])
  } finally {
    clearTimeout(timer)
  }
}

/**
 * `within` for requests that are repeated after a timeout. It starts no work while earlier work with the same
 * key runs, so that repetitions do not pile up.
 */
export function withinByKey(ms: number): <T>(key: string, work: () => Promise<T>) => Promise<T | undefined> {
  const running = new Set<string>()
  return async (key, work) => {
    if (running.has(key)) return undefined
    const result = work().finally(() => running.delete(key))
    running.add(key)
    return await within(ms, result)
  }
}
