/**
 * Runs work one at a time, in the order of the calls. Each begins once the one before is over, even if that
 * failed. Each caller hears only of its own failure.
 */
export function inTurn(): <T>(work: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve()
  return (work) => {
    const done = last.then(work)
    last = done.catch(() => undefined) // its caller hears of the failure
    return done
  }
}

/** The same for each key: work for one key does not wait for work for another. */
export function inTurnByKey(): <T>(key: string, work: () => Promise<T>) => Promise<T> {
  const last = new Map<string, Promise<unknown>>()
  return async (key, work) => {
    const before = last.get(key) ?? Promise.resolve()
    const done = before.catch(() => undefined).then(work) // each caller hears of its own failure
    last.set(key, done)
    try {
      return await done
    } finally {
      if (last.get(key) === done) last.delete(key)
    }
  }
}
