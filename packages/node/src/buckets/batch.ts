/** The commit path's batch and reply, with this node's type of request. */
import type { RequestedChange } from '@cairn/blocks'
import type { BatchReply, WriteBatch } from '@cairn/core'

export type Request = readonly RequestedChange[]
export type Batch = WriteBatch<Request>
export type Reply = BatchReply
