/**
 * Promotion of a mirror: its last complete root becomes a new ref under another key or name. The mirror's
 * node is the only voter, so no other node is needed. Every later record inherits the metadata that names the
 * original ref and, until the owner shares the ref, the single voter.
 */

import type { PeerId } from '../../base/block.ts'
import { encodeFields, isFieldKey, metadataEntries } from './metadata.ts'
import { METADATA_MAX, type RefBody, type RefMetadata, type RefRecord } from './record.ts'
import { keptRoots } from './retention.ts'

/** Prefix of the metadata keys that describe a ref's origin. */
export const LINEAGE_PREFIX = 'promoted.'

export interface Promotion {
  owner: PeerId
  name: string
  /** The node that has the complete root. */
  self: PeerId
  from: RefRecord
  /** Metadata about the original ref and its later updates. The keys begin with `LINEAGE_PREFIX`. */
  lineage: RefMetadata
}

/**
 * The sequence given to the original ref's roots in the new history, so that they rank below all new records.
 */
const INHERITED_SEQUENCE = 0

/** The first record of a promoted ref, to be signed by its owner. */
export function promotedBody({ owner, name, self, from, lineage }: Promotion): RefBody {
  const { network, root, replicas, lifetimeMs, keep, metadata } = from
  const entries = [...lineage, ...metadataEntries(encodeFields({ soleVoter: self }))]
  const rest = metadata.filter(({ key }) => !isInherited(key)).slice(0, METADATA_MAX - entries.length)
  const [, ...earlier] = keptRoots(from)
  return {
    network,
    owner,
    name,
    root,
    replicas,
    lifetimeMs,
    keep,
    epoch: 0,
    since: 1,
    sequence: 1,
    predecessors: [],
    history: earlier.map((past) => ({ sequence: INHERITED_SEQUENCE, root: past })),
    electorate: [self],
    voters: [[self]],
    metadata: [...rest, ...entries]
  }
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
