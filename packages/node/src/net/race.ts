/**
 * Staggered connection attempts, as in Happy Eyeballs (RFC 8305): the next one starts when one has failed or
 * the latest is late. The first success wins, and aborts the others. Routes, addresses and the results of a
 * DNS lookup are all raced in this way.
 */

export type Attempt<Candidate, Result> = (candidate: Candidate, signal: AbortSignal) => Promise<Result>

export interface RaceOptions<Result> {
  /** Head start of an attempt over the next, ms. */
  staggerMs: number
  /** Timeout of each attempt, ms. Without it, attempts must end by themselves. */
  limitMs?: number
  signal?: AbortSignal
  /** Releases the result of an attempt that has succeeded although it was aborted. */
  discard?(result: Result): void
}

/** @throws AggregateError with the error of each candidate, in their order; or the reason of the signal */
export function race<Candidate, Result>(
  candidates: readonly Candidate[],
  attempt: Attempt<Candidate, Result>,
  { staggerMs, limitMs, signal, discard }: RaceOptions<Result>
): Promise<Result> {
  if (signal?.aborted) return Promise.reject(signal.reason)
  const { promise, resolve, reject } = Promise.withResolvers<Result>()
  /** The attempts in progress, with the timers of their limits. */
  const running = new Map<AbortController, NodeJS.Timeout | undefined>()
  const errors: unknown[] = []
  let started = 0
  let staggerTimer: NodeJS.Timeout | undefined

  /** Returns false if the attempt was already over. */
  const retire = (one: AbortController): boolean => {
    clearTimeout(running.get(one))
    return running.delete(one)
  }
  const finish = (): void => {
    clearTimeout(staggerTimer)
    signal?.removeEventListener('abort', onAbort)
    for (const one of running.keys()) if (retire(one)) one.abort()
  }
  const fail = (error: unknown): void => {
    finish()
    reject(error)
  }
  const onAbort = (): void => fail(signal?.reason)
  const start = (index: number): void => {
    const one = new AbortController()
    const onSuccess = (result: Result): void => {
      if (retire(one)) {
        finish()
        resolve(result)
      } else discard?.(result)
    }
    const onFailure = (error: unknown): void => {
      if (!retire(one)) return
      errors[index] = error
      one.abort(error)
      startNext()
    }
    const onTimeout = (): void => onFailure(new Error('no answer in time'))
    running.set(one, limitMs === undefined ? undefined : setTimeout(onTimeout, limitMs).unref())
    attempt(candidates[index] as Candidate, one.signal).then(onSuccess, onFailure)
  }
  const startNext = (): void => {
    clearTimeout(staggerTimer)
    if (started < candidates.length) {
      staggerTimer = setTimeout(startNext, staggerMs).unref()
      start(started++)
    } else if (running.size === 0) fail(new AggregateError(errors, 'all attempts have failed'))
  }

  signal?.addEventListener('abort', onAbort)
  startNext()
  return promise
}
