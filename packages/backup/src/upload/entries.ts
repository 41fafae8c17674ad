/** The entries of one walk of an upload, with their last versions, the metadata file and the description. */
import type { TreeEntry } from '@cairn/blocks'
import type { WalkPathOptions } from '@cairn/blocks/fs'
import type { Fingerprint } from '../caches/walk-cache.ts'
import type { Reuse } from '../files/earlier-tree.ts'
import type { FileSelection } from '../files/file-selection.ts'
import type { LastVersions } from '../files/last-versions.ts'
import { type MetadataRecording, wantsMetadata, withMetadata } from '../files/posix-metadata.ts'
import { type Sources, walkSources } from '../files/sources.ts'
import { type StateDescription, withDescription } from '../states/description.ts'
import type { Pass } from './passes.ts'

/** What a backup adds to the entries on disk. */
export interface BackupEntries extends MetadataRecording {
  /** Replaces the entries that cannot be read. */
  lastVersions?: LastVersions
  /** Called after the last entry of a walk. */
  describe?(selection: FileSelection, isPartial: boolean): StateDescription
}

interface Walk {
  selection: FileSelection
  warn(text: string): void
  /** These override the options of the selection. */
  how?: WalkPathOptions
  reuse?: Reuse
  pass?: Pass | undefined
}

export function entriesOf(
  sources: Sources,
  options: BackupEntries,
  { selection, warn, how, reuse, pass }: Walk
): AsyncIterable<TreeEntry> {
  const { lastVersions, describe, impliedMetadata } = options
  const all: WalkPathOptions = { ...selection.how, reuse: true, atOnce: true, ...how }
  const walk = lastVersions?.walk(all, reuse) ?? walkSources(sources, all)
  const counted = selection.counting(pass?.limit(walk) ?? walk)
  const entries = wantsMetadata({ ...impliedMetadata, ...options })
    ? withMetadata(counted, sources.root, options, { warn, earlier: lastVersions?.metadata })
    : counted
  if (describe === undefined) return entries
  return withDescription(entries, () => describe(selection, pass?.stoppedAt() !== undefined))
}

export async function* addingTo(
  fingerprint: Fingerprint,
  entries: AsyncIterable<TreeEntry>
): AsyncGenerator<TreeEntry, void> {
  for await (const entry of entries) {
    fingerprint.add(entry)
    yield entry
  }
}
