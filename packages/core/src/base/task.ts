/**
 * Tasks: coroutines for protocols that read best as sequential code. A task is a generator that yields
 * whenever it waits. It has no clock, randomness or scheduler of its own, so it runs unchanged on the event
 * loop and in the simulator's virtual time.
 */
import type { Random } from './random.ts'

/** Starts an operation that calls one of the two callbacks once. Must not throw. */
export type Suspension<T> = (resolve: (value: T) => void, reject: (error: unknown) => void) => void

export type Task<T> = Generator<Suspension<unknown>, T, unknown>

export interface Runtime {
  /** A monotonic clock. */
  nowMs(): number
  /** Starts a timer, and returns the function that cancels it. */
  after(ms: number, run: () => void): () => void
  readonly random: Random
  /** Eight base64url characters that no other call returns, on any machine. */
  newId(): string
}

export function* suspend<T>(suspension: Suspension<T>): Task<T> {
  return (yield suspension) as T
}

export function sleep(runtime: Runtime, ms: number): Task<void> {
  return suspend<void>((resolve) => void runtime.after(ms, resolve))
}

/** Runs a task up to its first wait, and resumes it after each. */
export function startTask<T>(
  task: Task<T>,
  resolve: (value: T) => void,
  reject: (error: unknown) => void
): void {
  const step = (hasFailed: boolean, value: unknown): void => {
    let next: IteratorResult<Suspension<unknown>, T>
    try {
      next = hasFailed ? task.throw(value) : task.next(value)
    } catch (error) {
      reject(error)
      return
    }
    if (next.done === true) resolve(next.value)
    else next.value(resume, fail)
  }
  const resume = (value: unknown) => step(false, value)
  const fail = (error: unknown) => step(true, error)
  resume(undefined)
}
