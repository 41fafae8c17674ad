/**
 * A mirror's last whole root becomes a ref of its own. Its first record has another key or name, and only the
 * mirror's own member votes on it, so that it needs nobody else. Its metadata says, through every later
 * update, which ref it came from, and until its owner shares it, that only one member votes on it.
 */

import type { PeerId } from '../../base/block.ts'
import { RESOLVED_FORKS } from './forks.ts'
import { METADATA_MAX, type RefBody, type RefMetadata, type RefRecord } from './record.ts'
import { keptRoots } from './retention.ts'

/** The metadata key that names the only member that votes on a ref. */
const ALONE = 'alone'
/** The beginning of the metadata keys that say what a ref came from. */
export const LINEAGE_PREFIX = 'promoted.'

/** The only member that votes on the ref, if that was chosen. */
export function standsAlone({ metadata }: Pick<RefBody, 'metadata'>): PeerId | undefined {
  return metadata.find(({ key }) => key === ALONE)?.value as PeerId | undefined
}

export interface Promotion {
  owner: PeerId
  name: string
  /** The member that has the root whole. */
  self: PeerId
  from: RefRecord
  /** What is known of the old ref, and of its later updates. The keys begin with the prefix. */
  lineage: RefMetadata
}

/** The sequence that roots of the old ref have in the history of the new one, so that they come first. */
const BEFORE = 0

/** The first record of a promoted ref, to be signed by its owner. */
export function promotedBody({ owner, name, self, from, lineage }: Promotion): RefBody {
  const { network, root, replicas, lifetimeMs, keep, metadata } = from
  const told = [...lineage, { key: ALONE, value: self }]
  const rest = metadata.filter(({ key }) => !isKept(key)).slice(0, METADATA_MAX - told.length)
  const [, ...earlier] = keptRoots(from)
  return {
    ...{ network, owner, name, root, replicas, lifetimeMs, keep },
    ...{ epoch: 0, since: 1, sequence: 1, predecessors: [] },
    history: earlier.map((past) => ({ sequence: BEFORE, root: past })),
    ...{ electorate: [self], voters: [[self]] },
    metadata: [...rest, ...told]
  }
}

function isKept(key: string): boolean {
  return key === ALONE || key.startsWith(LINEAGE_PREFIX)
}

/** The metadata of the next record: what is wanted, the ref's origin, and whether one member votes alone. */
export function metadataAfter(
  before: RefMetadata,
  { metadata, share = false }: { metadata?: RefMetadata | undefined; share?: boolean }
): RefMetadata {
  const kept = before.filter(({ key }) => isKept(key) && !(share && key === ALONE))
  const resolved = [...(metadata ?? []), ...before].find(({ key }) => key === RESOLVED_FORKS)
  if (resolved !== undefined) kept.push(resolved)
  const rest = (metadata ?? before).filter(({ key }) => !isKept(key) && key !== RESOLVED_FORKS)
  return [...rest.slice(0, METADATA_MAX - kept.length), ...kept]
}
