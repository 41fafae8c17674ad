/** The commit path's batch and reply, with this node's type of request. */
import type { BatchReply, WriteBatch } from '@cairn/core'
import type { Change } from '../api/buckets.ts'

export type Request = readonly Change[]
export type Batch = WriteBatch<Request>
export type Reply = BatchReply
