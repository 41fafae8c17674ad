/** Updates of a name whose bucket has an open log (`buckets/log`). */
import type { RefWant } from './draft.ts'

/**
 * Whether an update changes only the voters or the epoch, so that it may follow a record with a log header.
 * A condition must see the writes in the log.
 */
export function leavesLogIntact(want: RefWant): boolean {
  const { root, metadata, replicas, keep, lifetimeMs, ifSequence, ifRoot } = want
  const fields = [metadata, replicas, keep, lifetimeMs, ifSequence, ifRoot]
  return root === 'same' && fields.every((field) => field === undefined)
}
