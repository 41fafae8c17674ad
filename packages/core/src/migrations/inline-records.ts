/**
 * Inline records, which releases before 0.4.0 proposed together with their blocks, and which a data directory
 * may still hold undecided. A vote for one implies only that its blocks are durable in that voter's
 * write-ahead log. Whoever finishes it must therefore store its blocks first.
 */
import type { RefRecord } from '../refs/rules/record.ts'

/**
 * Metadata key that marks an inline record. Its value is the record's sequence, so a later record that merely
 * copies the metadata is not marked.
 */
export const INLINE_MARK = 'inline'

/** Whether the record may have been proposed before its blocks were stored. */
export function isInline({ metadata, sequence, predecessors }: RefRecord): boolean {
  if (predecessors.length !== 1) return false
  return metadata.some(({ key, value }) => key === INLINE_MARK && value === `${sequence}`)
}
