/** Request context of the file gateway. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { GetBlock } from '@cairn/blocks'
import type { Buckets, CairnNode } from '@cairn/node'
import type { Address } from './address.ts'
import type { RequestedFormat } from './formats.ts'

/** The parts of a node that the file gateway uses. */
export type Site = Pick<
  CairnNode,
  'id' | 'network' | 'token' | 'access' | 'credentials' | 'files' | 'refs' | 'get' | 'sizes'
> &
  Partial<Pick<CairnNode, 'clock' | 'linkServers'>> & { readonly buckets: Buckets }

export interface FileRequest {
  site: Site
  address: Address
  /** When the content of the address's name was last replaced as a whole. */
  replacedMs?: number
  /** The URL is a link, which may expire or be revoked. */
  isLink?: boolean
  /** The headers of a linked object, whose bucket is not part of the link. */
  linkHeaders?: Readonly<Record<string, string>> | undefined
  wanted: RequestedFormat
  req: IncomingMessage
  res: ServerResponse
  getBlock: GetBlock
  /** Aborted when the client disconnects. */
  signal: AbortSignal
}
