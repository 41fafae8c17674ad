/**
 * Inline records, which Cairn versions before 0.4.0 proposed together with their blocks, and which a data
 * directory may still hold undecided. A vote for one implies only that its blocks are durable in that voter's
 * write-ahead log. Whoever finishes it must therefore store its blocks first.
 */

import { facetsOf } from '../refs/rules/meaning.ts'
import type { RefRecord } from '../refs/rules/record.ts'

/** Whether the record may have been proposed before its blocks were stored. */
export function isInline({ metadata, sequence, predecessors }: RefRecord): boolean {
  if (predecessors.length !== 1) return false
  // A later record that merely copies the metadata has another sequence.
  return facetsOf(metadata).inlineSequence === sequence
}
