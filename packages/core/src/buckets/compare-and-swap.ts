/**
 * The compare-and-swap loop of every bucket write: read the ref, build on it, swap, and after a conflict
 * start again with randomized linear backoff. On a full cluster it uses the space reserved for deletes.
 */
import { CairnError } from '../base/errors.ts'
import { pick } from '../base/random.ts'
import { type Runtime, sleep, type Task } from '../base/task.ts'

/** Time after which no further attempt starts, ms. */
const RETRY_MS_MAX = 30_000
/** Attempts that conflicts get even after that time. Background commits overtake an attempt that stalls. */
const ATTEMPTS_MIN = 3
/** Attempts that are repeated for lack of a quorum. */
const NO_QUORUM_RETRIES_MAX = 3
/** Upper bound of the random backoff per attempt so far, and its cap, ms. A vote takes about 10 ms. */
const BACKOFF_MS = 20
const BACKOFF_MS_MAX = 200
/** Pause while garbage collection refills the space reserved for deletes, ms. */
const RESERVE_WAIT_MS = 1_000

export interface SwapAttempt<Ref> {
  readonly ref: Ref
  /** The version may be outdated. Only a successful swap proves that it was current. */
  readonly isCached: boolean
  /** Set once the cluster is found full. From then on an attempt may only free space. */
  readonly full: CairnError | undefined
}

export interface SwapLoop<Ref, Result> {
  /** A recent version, which saves the first attempt its read. */
  readonly cached?: Ref | undefined
  read(): Task<Ref>
  /** Returns undefined after a preparatory step, to start again at once. Throws the errors of the swap. */
  attempt(attempt: SwapAttempt<Ref>): Task<Result | undefined>
  /** An attempt recognizes the effect of an earlier one, so it may follow one whose outcome is unknown. */
  readonly isIdempotent: boolean
  freesSpace(): boolean
}

/** @throws the error of the last attempt, or of a read */
export function* compareAndSwap<Ref, Result>(runtime: Runtime, loop: SwapLoop<Ref, Result>): Task<Result> {
  const untilMs = runtime.nowMs() + RETRY_MS_MAX
  let full: CairnError | undefined
  for (let tries = 1, noQuorum = 0, { cached } = loop; ; tries++, cached = undefined) {
    const ref = cached ?? (yield* loop.read())
    const isCached = cached !== undefined
    try {
      const result = yield* loop.attempt({ ref, isCached, full })
      if (result !== undefined) return result
    } catch (error) {
      const mayRetry = runtime.nowMs() < untilMs || (tries < ATTEMPTS_MIN && isSwapConflict(error))
      if (!CairnError.is(error) || !mayRetry) throw error
      if (error.code === 'FULL' && loop.freesSpace()) {
        if (full !== undefined) yield* sleep(runtime, RESERVE_WAIT_MS)
        full = error
      } else if (!isCached) {
        const mayRepeat = error.code === 'TOO_FEW_REPLICAS' && loop.isIdempotent
        if (mayRepeat ? ++noQuorum > NO_QUORUM_RETRIES_MAX : !isSwapConflict(error)) throw error
        yield* sleep(runtime, pick(runtime.random, Math.min(BACKOFF_MS_MAX, BACKOFF_MS * tries)))
      }
      continue
    }
    if (runtime.nowMs() >= untilMs) throw tooManyWriters()
  }
}

/** True for a failed comparison or a split vote. */
export function isSwapConflict(error: unknown): boolean {
  return CairnError.is(error, 'REF_STALE') || CairnError.is(error, 'REF_CONFLICT')
}

export function tooManyWriters(): CairnError {
  return new CairnError('BUSY', 'the bucket was not changed: it has too many concurrent writers', {
    hint: 'retry in a moment'
  })
}
