/** The commit path's batch and reply, with this node's type of request. */
import type { RequestedChange } from '@cairn/blocks'
import type { BatchReply, WriteBatch } from '@cairn/core'
import type { Change } from '../api/buckets.ts'

export interface ClaimedChange extends RequestedChange, Pick<Change, 'upload'> {
  /** The sequence at which a direct upload has claimed all blocks of the object for the bucket. */
  readonly claimedAt?: number
  /** The commit fails unless its blocks get the network's minimum number of copies. */
  readonly minCopies?: true
}

export type Request = readonly ClaimedChange[]
export type Batch = WriteBatch<Request>
export type Reply = BatchReply

export function needMinCopies(requests: readonly Request[]): boolean {
  return requests.some((changes) => changes.some(({ minCopies }) => minCopies))
}
