/** Bridge between the tasks of the bucket commit path and the event loop, in Node and in browsers. */
import { compareAndSwap, type Runtime, startTask, suspend, type Task } from '@cairn/core'
import { base64url } from 'multiformats/bases/base64'

const ID_BYTES = 6

export const systemRuntime: Runtime = {
  nowMs: () => performance.now(),
  after(ms, run) {
    const timer = setTimeout(run, ms)
    return () => clearTimeout(timer)
  },
  random: () => Math.random(),
  newId: () => base64url.baseEncode(crypto.getRandomValues(new Uint8Array(ID_BYTES)))
}

export function promiseTask<T>(promise: Promise<T>): Task<T> {
  return suspend((resolve, reject) => void promise.then(resolve, reject))
}

export function runTask<T>(task: Task<T>): Promise<T> {
  return new Promise((resolve, reject) => startTask(task, resolve, reject))
}

/**
 * The commit path's compare-and-swap loop, for an update outside it. Only conflicts are retried.
 * @throws the last conflict once its time is up, or any other error at once
 */
export function retryConflicts<Version, Result extends NonNullable<unknown>>(
  read: () => Promise<Version>,
  swap: (version: Version) => Promise<Result>
): Promise<Result> {
  return runTask(
    compareAndSwap(systemRuntime, {
      read: () => promiseTask(read()),
      attempt: ({ ref }) => promiseTask(swap(ref)),
      isIdempotent: false,
      freesSpace: () => false
    })
  )
}
