/** The bridge from this node's promises to the tasks of `core/src/buckets`. */
import { promiseTask } from '@cairn/blocks'
import { asCairnError } from '../base/errors.ts'

/** The commit path retries only a CairnError. */
export function io<T>(work: Promise<T>) {
  return promiseTask(work.catch((error: unknown) => Promise.reject(asCairnError(error))))
}
