/** A value that exists only once the node has started, for the callbacks of what is opened before. */
import { CairnError } from '@cairn/core'

export interface Startup<T> {
  /** Undefined while the node starts. */
  readonly value: T | undefined
  /** @throws CairnError BUSY while the node starts */
  get(): T
}

export function createStartup<T>(): Startup<T> & { value: T | undefined } {
  const startup = {
    value: undefined as T | undefined,
    get(): T {
      if (startup.value !== undefined) return startup.value
      throw new CairnError('BUSY', 'this node is still starting', { hint: 'try again' })
    }
  }
  return startup
}
