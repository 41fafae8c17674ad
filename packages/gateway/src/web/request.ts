/** What each answer is made from: the request as it was understood, and where files are read. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { GetBlock } from '@cairn/blocks'
import type { Buckets, CairnNode } from '@cairn/node'
import type { Address } from './address.ts'
import type { RequestedFormat } from './formats.ts'

/** What files by URL need of a node. */
export type Site = Pick<
  CairnNode,
  'id' | 'network' | 'token' | 'access' | 'files' | 'refs' | 'get' | 'sizes'
> & { readonly buckets: Buckets }

export interface FileRequest {
  site: Site
  address: Address
  wanted: RequestedFormat
  req: IncomingMessage
  res: ServerResponse
  getBlock: GetBlock
  /** Aborted when the asker has gone. */
  signal: AbortSignal
}
