/** Abortable sleep. @throws the signal's reason */
export function wait(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason)
    const abort = (): void => {
      clearTimeout(timer)
      reject(signal?.reason)
    }
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', abort)
      resolve()
    }, ms)
    signal?.addEventListener('abort', abort, { once: true })
  })
}

/** The longest work between two turns of the event loop. */
const BUSY_MS_MAX = 25

/** For a long loop whose promises are all settled at once, which would hold back timers and signals. */
export function createYielder(): () => Promise<void> {
  let sinceMs = performance.now()
  return async () => {
    if (performance.now() - sinceMs < BUSY_MS_MAX) return
    await new Promise((resolve) => setTimeout(resolve))
    sinceMs = performance.now()
  }
}
