/** The file selection of a run: what the backup remembers, what the run changes, and the defaults. */
import { resolve } from 'node:path'
import { pathBelow } from '@cairn/blocks/node'
import type { Ref } from '@cairn/client'
import { backupReportOf, omitUndefined } from '@cairn/core'
import type { MetadataOptions } from '../api/options.ts'
import { withMovedTop } from '../files/exclude-patterns.ts'
import { includesPath, type Sources } from '../files/sources.ts'
import type { BackupSettings, RememberedSelection } from '../policy/settings.ts'
import { sourcePathsOf } from '../states/description.ts'
import { savedMsOf } from '../states/states.ts'
import type { Predecessor } from './earlier-states.ts'

interface Remembered {
  ref: Ref | undefined
  /** The settings in the name's record. */
  recorded: BackupSettings
  /** The newest state that has a description. */
  previous: Predecessor | undefined
}

/**
 * The selection of the previous state, where the name's record is older or lacks a part of it. The removal of
 * the name forgets the selection, but not what a rewrite has purged, nor the choice of hidden files.
 */
export function rememberedSelection(
  { ref, recorded, previous }: Remembered,
  sources: Sources
): RememberedSelection {
  const { description, state } = previous ?? {}
  if (description === undefined) return {}
  const { selection, folder } = description
  // Only a run without a quorum saves a state by an upload, and leaves the record as it was.
  const isNewer =
    state === undefined
      ? ref?.root === undefined
      : state.upload !== '' && savedMsOf(state) > ((ref && backupReportOf(ref))?.atMs ?? 0)
  const inherited = Object.entries(selection).filter(
    ([field]) => isNewer || (!(field in recorded) && (ref?.root !== undefined || LASTING.includes(field)))
  )
  const settings: RememberedSelection = Object.fromEntries(inherited)
  const { purged = recorded.purged } = settings
  const isSameFolder = sourcePathsOf(description).some((path) => overlaps(sources, path))
  if (purged === undefined || !isSameFolder || folder === resolve(sources.root)) return settings
  return { ...settings, purged: withMovedTop(purged, folder, sources.root) }
}

const LASTING = ['purged', 'hidden']

const overlaps = (sources: Sources, path: string): boolean =>
  includesPath(sources, path) || sources.paths.some(({ onDisk }) => pathBelow(path, onDisk) !== undefined)

/** Root usually saves the files of other users, which are useless without their owners and ACLs. */
export function impliedMetadata({ preserve, owners, hardLinks, xattrs }: BackupSettings): MetadataOptions {
  if (process.getuid?.() !== 0 || preserve === false) return {}
  return { owners: true, hardLinks: true, xattrs: true, ...omitUndefined({ owners, hardLinks, xattrs }) }
}
