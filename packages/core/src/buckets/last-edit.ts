/**
 * The last edit of a name, as its user sees it. One edit may take several commits, and a fold changes the
 * root but no object, so the history of roots does not show where an edit began. Commits record that in the
 * ref's metadata. Invariant: the field is void once a writer that does not maintain it has changed the root.
 */

import { facetsOf } from '../refs/rules/meaning.ts'
import { fieldKey, withFields } from '../refs/rules/metadata.ts'
import { METADATA_MAX } from '../refs/rules/record.ts'
import type { BucketMetadata } from './ports.ts'

/** Metadata keys that a commit may add after this one. */
const LATER_KEYS = 3

interface HistoryEntry {
  readonly sequence: number
  readonly root?: unknown
}

export interface EditedRef extends HistoryEntry {
  /** Newest first. */
  readonly history: readonly HistoryEntry[]
  readonly metadata: BucketMetadata
}

export interface Edit {
  /** Ms since 1970, or 0 if unknown. */
  readonly timeMs: number
  /** Shared by the commits of one user action. */
  readonly step?: string | undefined
}

export interface LastEdit extends Edit {
  /** The edit's first commit. Every earlier state precedes the whole edit. */
  readonly sequence: number
}

export function lastEdit({ sequence, root, history, metadata }: EditedRef): LastEdit {
  const replaced = history.find((past) => `${past.root}` !== `${root}`)?.sequence ?? 0
  const edit = facetsOf(metadata).bucket?.lastEdit
  const isCurrent = edit !== undefined && edit.rootSequence > replaced && edit.rootSequence <= sequence
  return isCurrent
    ? { sequence: edit.sequence, timeMs: edit.timeMs, step: edit.step }
    : { sequence: replaced + 1, timeMs: 0 }
}

/**
 * The metadata of the commit that follows `from` with another root.
 * @param edit undefined for background work, which changes no object
 */
export function withEdit(
  from: EditedRef | undefined,
  metadata: BucketMetadata,
  edit: Edit | undefined
): BucketMetadata {
  if (!(fieldKey('lastEdit') in metadata) && Object.keys(metadata).length + LATER_KEYS >= METADATA_MAX)
    return metadata
  const rootSequence = (from?.sequence ?? 0) + 1
  const last = from && (edit === undefined || edit.step !== undefined) ? lastEdit(from) : undefined
  const continues = last !== undefined && (edit === undefined || edit.step === last.step)
  const { timeMs = 0, step } = edit ?? last ?? {}
  const sequence = continues ? last.sequence : rootSequence
  return withFields(metadata, { lastEdit: { rootSequence, sequence, timeMs, step } })
}
