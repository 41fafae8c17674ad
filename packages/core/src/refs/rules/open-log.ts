/** Updates of a name whose bucket has an open log (`buckets/log`). */
import type { RefWant } from './draft.ts'

/**
 * Whether an update changes only the voters or the epoch, so that it may follow a record with a log header.
 */
export function leavesLogIntact({ root, metadata, replicas, keep, lifetimeMs }: RefWant): boolean {
  return root === 'same' && [metadata, replicas, keep, lifetimeMs].every((field) => field === undefined)
}
