/** The properties of a write request by which the commit path batches it. */
import type { RequestTraits } from '@cairn/core'
import { isConditional, isRemoval, type RequestedChange } from './rules.ts'

export const REQUEST_TRAITS: RequestTraits<readonly RequestedChange[]> = {
  changes: ({ length }) => length,
  inlinedBytes: (changes) => changes.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0),
  isConditional,
  isRemoval
}
