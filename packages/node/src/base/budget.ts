/**
 * A number of bytes, or of anything else, that several users share in the order in which they ask: credit on
 * a stream, or memory for blocks on their way.
 */

export interface Budget {
  /**
   * Resolves once the caller has `amount`. Rejects with the signal's reason. If `amount` is more than there
   * is, the caller gets everything.
   */
  take(amount: number, signal?: AbortSignal): Promise<void>
  give(amount: number): void
  readonly free: number
  /** How much is in use now. */
  readonly used: number
}

interface Waiter {
  amount: number
  go(): void
}

export function budget(total: number): Budget {
  const waiters: Waiter[] = []
  let free = total

  const serve = (): void => {
    for (let first = waiters[0]; first !== undefined && first.amount <= free; first = waiters[0]) {
      waiters.shift()
      free -= first.amount
      first.go()
    }
  }
  return {
    get free() {
      return free
    },
    get used() {
      return total - free
    },
    take(wanted, signal) {
      const amount = Math.min(wanted, total)
      if (signal?.aborted) return Promise.reject(signal.reason)
      if (waiters.length === 0 && amount <= free) {
        free -= amount
        return Promise.resolve()
      }
      return new Promise((resolve, reject) => {
        const leave = (): void => {
          waiters.splice(waiters.indexOf(waiter), 1)
          reject(signal?.reason)
          serve()
        }
        const waiter = {
          amount,
          go() {
            signal?.removeEventListener('abort', leave)
            resolve()
          }
        }
        signal?.addEventListener('abort', leave, { once: true })
        waiters.push(waiter)
        serve()
      })
    },
    give(amount) {
      free = Math.min(total, free + Math.min(amount, total))
      serve()
    }
  }
}
