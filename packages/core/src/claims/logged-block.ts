/** A block that is durable in a node's write-ahead log, and not yet in the stores of its holders. */
import type { BlockKey } from '../base/block.ts'
import type { HeldClaim } from './claim.ts'

/**
 * Time after which a voter stores the blocks of other holders itself, as surplus replicas, unless it has
 * heard that they have arrived there, ms. Above the proposer's grace period.
 */
export const INLINE_HANDOFF_MS = 5_000

/** A payload of a bucket's log, or a block of an inline record, in a node's write-ahead log. */
export interface LoggedBlock {
  readonly key: BlockKey
  readonly bytes: Uint8Array
  /** The form to store, if the sender has chosen one: the same bytes, or a shorter zstd frame. */
  readonly stored?: Uint8Array | undefined
  readonly claim: HeldClaim
  /** If so, the block goes on to the store. Otherwise it waits until its holders have it. */
  readonly isHolder: boolean
}
