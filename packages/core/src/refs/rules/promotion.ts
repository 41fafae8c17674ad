/**
 * Promotion of a mirror: a forced recovery that continues the mirror's record instead of the latest one
 * (`draft.ts`). Later records are then forks. Under another name or key the recovery creates a copy, and
 * needs no quorum either: whatever the offline nodes have under that name becomes a fork too.
 */

import type { FieldName } from './fields.ts'
import { isFieldKey } from './metadata.ts'
import { METADATA_MAX, type RefBody, type RefMetadata, type RefRecord } from './record.ts'
import { keptRoots } from './retention.ts'

/** Prefix of the metadata keys by which stored names record that a promotion gave them a key of their own. */
export const LINEAGE_PREFIX = 'promoted.'

/** The fields that refer to the earlier records of a ref, and would be wrong in any other ref. */
export const HISTORY_FIELDS: readonly FieldName[] = [
  'replaced',
  'lastWrite',
  'damage',
  'acceptedLosses',
  'recoveries',
  'resolvedForks',
  'setBack',
  'soleVoter',
  'inlineSequence',
  'restated',
  'checked',
  'dedup',
  'lastEdit',
  'horizon',
  'log'
]

/** The sequence of the original's earlier roots in the history of a copy. It ranks below all records. */
const INHERITED_SEQUENCE = 0

/** What a copy takes from the original: the roots that it retains, and its settings. */
export function copiedState(
  original: RefRecord
): Pick<RefBody, 'root' | 'history' | 'replicas' | 'lifetimeMs' | 'keep' | 'metadata'> {
  const { root, replicas, lifetimeMs, keep } = original
  const history = keptRoots(original)
    .slice(1)
    .map((past) => ({ sequence: INHERITED_SEQUENCE, root: past }))
  const metadata = original.metadata.filter(
    ({ key }) => !isFieldKey(key, ...HISTORY_FIELDS) && !key.startsWith(LINEAGE_PREFIX)
  )
  return { root, history, replicas, lifetimeMs, keep, metadata }
}

/** Whether a promotion has created this name under a key of its own, beside the name that was mirrored. */
export function hasLineage({ root, metadata }: Pick<RefBody, 'root' | 'metadata'>): boolean {
  return root !== undefined && metadata.some(({ key }) => key.startsWith(LINEAGE_PREFIX))
}

function isInherited(key: string): boolean {
  return isFieldKey(key, 'soleVoter', 'recoveries') || key.startsWith(LINEAGE_PREFIX)
}

/**
 * Metadata of the next record: the requested entries, plus the inherited origin, single voter, recoveries
 * and resolved forks.
 */
export function metadataAfter(
  before: RefMetadata,
  { metadata, share = false }: { metadata?: RefMetadata | undefined; share?: boolean }
): RefMetadata {
  const inherited = before.filter(({ key }) => isInherited(key) && !(share && isFieldKey(key, 'soleVoter')))
  const resolved = [...(metadata ?? []), ...before].find(({ key }) => isFieldKey(key, 'resolvedForks'))
  if (resolved !== undefined) inherited.push(resolved)
  const rest = (metadata ?? before).filter(
    ({ key }) => !isInherited(key) && !isFieldKey(key, 'resolvedForks')
  )
  return [...rest.slice(0, METADATA_MAX - inherited.length), ...inherited]
}
