/**
 * Serial task queue. Tasks run one at a time in call order; a failure rejects only its own caller and does
 * not stop the queue.
 */
export function serialQueue(): <T>(work: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve()
  return (work) => {
    const done = last.then(work)
    last = done.catch(() => undefined) // the caller handles the failure
    return done
  }
}

/** One serial queue per key. Tasks with different keys run concurrently. */
export function serialQueueByKey(): <T>(key: string, work: () => Promise<T>) => Promise<T> {
  const last = new Map<string, Promise<unknown>>()
  return async (key, work) => {
    const before = last.get(key) ?? Promise.resolve()
    const done = before.catch(() => undefined).then(work) // each caller handles its own failure
    last.set(key, done)
    try {
      return await done
    } finally {
      if (last.get(key) === done) last.delete(key)
    }
  }
}
