/** Conversion of NOT_FOUND errors to `undefined`. */
import { CairnError } from '@cairn/core'

/** Undefined if the call fails with NOT_FOUND. */
export async function undefinedIfNotFound<T>(pending: Promise<T>): Promise<T | undefined> {
  try {
    return await pending
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return undefined
    throw error
  }
}
