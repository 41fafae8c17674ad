/**
 * Inline records, which releases before 0.4.0 proposed together with their blocks, and which a data directory
 * may still hold undecided. A vote for one implies only that its blocks are durable in that voter's
 * write-ahead log. Whoever finishes it must therefore store its blocks first.
 */
import type { BlockKey } from '../../base/block.ts'
import type { HeldClaim } from '../../claims/claim.ts'
import type { RefRecord } from './record.ts'

/**
 * Metadata key that marks an inline record. Its value is the record's sequence, so a later record that merely
 * copies the metadata is not marked.
 */
export const INLINE_MARK = 'inline'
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

/** Whether the record may have been proposed before its blocks were stored. */
export function isInline({ metadata, sequence, predecessors }: RefRecord): boolean {
  if (predecessors.length !== 1) return false
  return metadata.some(({ key, value }) => key === INLINE_MARK && value === `${sequence}`)
}
