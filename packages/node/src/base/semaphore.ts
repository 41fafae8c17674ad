/**
 * Weighted FIFO semaphore with an optionally bounded queue. It limits memory, concurrency and stream credit.
 * Waiters are served strictly in order, so small requests never starve a large one.
 */
import { CairnError } from '@cairn/core'

/** The counting half of a semaphore, for credit that one party takes and another returns. */
export interface Budget {
  /**
   * Resolves once the caller holds `amount`; an amount above the capacity counts as the capacity. Rejects
   * with the signal's reason, or at once if the queue is full.
   */
  take(amount: number, signal?: AbortSignal): Promise<void>
  give(amount: number): void
  readonly free: number
  readonly used: number
}

/** Returns `part` of a permit, or all that is left of it. Never returns more than was acquired. */
export type Release = (part?: number) => void

export interface Semaphore extends Budget {
  /** Like `take`, but resolves with the function that releases the permit. */
  acquire(amount: number, signal?: AbortSignal): Promise<Release>
  /** Acquires without waiting. Returns undefined if too little is free or others are waiting. */
  tryAcquire(amount: number): Release | undefined
  /** The length of the queue. */
  readonly waiting: number
}

export interface SemaphoreOptions {
  /** Limit on the queue. Leave it out only where the number of callers is bounded elsewhere. */
  readonly waitingMax?: number
  /** Creates the error for a caller that finds the queue full. Default: CairnError BUSY. */
  readonly refusal?: () => Error
}

interface Waiter {
  readonly amount: number
  grant(): void
}

const busy = (): Error => new CairnError('BUSY', 'too many requests are waiting', { hint: 'retry shortly' })

export function createSemaphore(capacity: number, options: SemaphoreOptions = {}): Semaphore {
  const { waitingMax = Number.POSITIVE_INFINITY, refusal = busy } = options
  const waiters = new Set<Waiter>()
  let free = capacity

  const serve = (): void => {
    for (const waiter of waiters) {
      if (waiter.amount > free) return
      waiters.delete(waiter)
      free -= waiter.amount
      waiter.grant()
    }
  }
  const tryTake = (amount: number): boolean => {
    if (waiters.size > 0 || amount > free) return false
    free -= amount
    return true
  }
  const take = (requested: number, signal?: AbortSignal): Promise<void> => {
    const amount = Math.min(requested, capacity)
    if (signal?.aborted) return Promise.reject(signal.reason)
    if (tryTake(amount)) return Promise.resolve()
    if (waiters.size >= waitingMax) return Promise.reject(refusal())
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        waiters.delete(waiter)
        reject(signal?.reason)
        serve()
      }
      const waiter = {
        amount,
        grant() {
          signal?.removeEventListener('abort', abort)
          resolve()
        }
      }
      signal?.addEventListener('abort', abort, { once: true })
      waiters.add(waiter)
    })
  }
  const give = (amount: number): void => {
    free = Math.min(capacity, free + amount)
    serve()
  }
  const permit = (amount: number): Release => {
    let remaining = Math.min(amount, capacity)
    return (part = remaining) => {
      const returned = Math.min(part, remaining)
      remaining -= returned
      give(returned)
    }
  }
  return {
    take,
    give,
    acquire: (amount, signal) => take(amount, signal).then(() => permit(amount)),
    tryAcquire: (amount) => (tryTake(Math.min(amount, capacity)) ? permit(amount) : undefined),
    get free() {
      return free
    },
    get used() {
      return capacity - free
    },
    get waiting() {
      return waiters.size
    }
  }
}
