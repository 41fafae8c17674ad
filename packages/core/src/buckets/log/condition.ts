/** A condition variable for tasks. */
import { suspend, type Task } from '../../base/task.ts'

export interface Condition {
  /** Ends at once if the condition holds, and otherwise at the first `notify` at which it does. */
  until(holds: () => boolean): Task<void>
  notify(): void
  hasWaiters(): boolean
}

export function createCondition(): Condition {
  const waiters = new Set<{ holds(): boolean; resume(): void }>()
  return {
    *until(holds) {
      if (!holds()) yield* suspend<void>((resume) => void waiters.add({ holds, resume }))
    },
    notify() {
      for (const waiter of waiters) if (waiter.holds() && waiters.delete(waiter)) waiter.resume()
    },
    hasWaiters: () => waiters.size > 0
  }
}
