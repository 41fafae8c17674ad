/** Shared mutable state of one upload. */

import type { FetchBlock } from '../download/fetch-blocks.ts'
import type { NodeAt, Nodes } from '../nodes/nodes.ts'
import type { HeldReceipt } from '../nodes/types.ts'
import type { Tally } from './outcome.ts'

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

export interface Upload {
  readonly nodes: Nodes
  readonly fetchBlock: FetchBlock
  /**
   * For how long nodes that can't be reached are tried again, ms. Undefined: as usual, and not at all for
   * nodes that never answered.
   */
  readonly holdOutMs: number | undefined
  readonly isStrict: boolean
  readonly id: string
  readonly query: string
  readonly signal: AbortSignal
  readonly watcher: UploadWatcher
  readonly tally: Tally
  readonly onReceipt: ((receipt: HeldReceipt) => void) | undefined
  readonly sent: Sent[]
  /** Every node that was given blocks, or tried to be. */
  readonly nodesUsed: Set<NodeAt>
  /** The node that takes the blocks now, and how often it had to be changed. */
  node: NodeAt
  changes: number
  batches: number
  /** Resolved once it is known whether the first batch was there, or it has failed. */
  readonly first: PromiseWithResolvers<void>
  /** Whether nothing of the batch that was last asked about was there. */
  fresh: boolean
}
