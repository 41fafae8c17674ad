/** Deprecated names from earlier releases. */
import { type Budget, createSemaphore } from './base/semaphore.ts'

/** @deprecated Use `createSemaphore`. */
export const budget: (total: number) => Budget = (total) => createSemaphore(total)

export {
  /** @deprecated Use `inProcessClient`. */
  inProcessClient as clientInside
} from './in-process/client.ts'
