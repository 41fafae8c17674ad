/** Shared mutable state of one upload. */

import { toHex } from '@cairn/core'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import type { SharedName } from '../names/ref-types.ts'
import type { Kept } from '../names/retained-blocks.ts'
import type { BlockCompressor, NodeAt, Nodes } from '../nodes/nodes.ts'
import type { HeldReceipt } from '../nodes/types.ts'
import type { Tally } from './outcome.ts'

/** All upload requests are idempotent under the upload's id. */
export const POST = { method: 'POST', repeatable: true } as const

/** Progress callbacks. They count file bytes only, so they add up to the put's size. */
export interface UploadWatcher {
  hashed(bytes: number): void
  confirmed(bytes: number, replicas: number): void
}

/** The blocks sent through a node, remembered until `finish` (40 bytes each) in case it is lost. */
export interface Sent {
  node: NodeAt
  readonly cids: Uint8Array
  readonly replicas: number
}

/** The ref for which an upload claims its blocks. */
export interface ClaimTarget extends SharedName {
  readonly replicas?: number
  /** The blocks are also claimed for the states of the backup with this name. */
  readonly backup?: boolean
}

export interface Upload {
  readonly nodes: Nodes
  readonly fetchBlock: FetchBlock
  /**
   * How long unreachable nodes are retried, ms. Undefined: the default, and no retries for nodes that never
   * answered.
   */
  readonly holdOutMs: number | undefined
  readonly isStrict: boolean
  readonly id: string
  /** Undefined if the upload has claims of its own. */
  target(): Promise<ClaimTarget | undefined>
  /** Whether a node has agreed to claim the blocks for that target. */
  isDirect: boolean
  /** The content that the put skips, because its ref retains it. */
  readonly kept: Kept | undefined
  /** Returns the loss token from before the first receipt. Undefined if the state gets no proof. */
  lossToken(): Promise<string | undefined>
  /** For a backup, the upload of the digest record: the name retains it, but the states do not. */
  auxiliary?: Upload
  readonly query: string
  readonly signal: AbortSignal
  readonly watcher: UploadWatcher
  readonly tally: Tally
  readonly onReceipt: ((receipt: HeldReceipt) => void) | undefined
  readonly sent: Sent[]
  /** Every node to which blocks were sent, successfully or not. */
  readonly nodesUsed: Set<NodeAt>
  /** The current node, and the number of failovers. */
  node: NodeAt
  failovers: number
  batches: number
  /** Resolves once the first batch has been checked for deduplication, or has ended. */
  readonly first: PromiseWithResolvers<void>
  /** Whether the last deduplication check found nothing of a full batch stored. */
  isAllNew: boolean
  /** Created for the first batch that is sent compressed. */
  compressor?: BlockCompressor
}

const UPLOAD_ID_BYTES = 16

export function newUploadId(): string {
  return toHex(crypto.getRandomValues(new Uint8Array(UPLOAD_ID_BYTES)))
}
