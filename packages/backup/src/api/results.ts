/** The results of backups, restores and listings. */
import type { Pin } from '@cairn/client'
import type { RememberedOptions } from './options.ts'

/** The entries that a run left out: their number, and the first few paths. */
export type Skipped = Record<'unread' | 'hidden', { count: number; paths: string[] }>

/** The files of a run, compared with the previous state. Symlinks count as files. */
export interface BackupSummary {
  newFiles: number
  changedFiles: number
  unchangedFiles: number
  removedFiles: number
  /** Hidden and unreadable entries, sockets, pipes and devices. A folder counts once. */
  skippedEntries: number
  addedBytes: number
}

export interface SavedState {
  /** `NAME@2026-01-31T120000`, which a restore accepts. */
  title: string
  root: Pin['root']
  /** False if nothing has changed, and the title is that of an earlier run. */
  isNew: boolean
  /** The name had no quorum. The state is saved, and the local node updates the name later. */
  isPending: boolean
  /** The fewest copies that any block has, and the number that each should have. */
  copies: number
  wantedCopies: number
  /** The state is incomplete if some entries were not read. */
  skipped: Skipped
  summary: BackupSummary
  /** The options that were in effect. */
  settings: RememberedOptions
}

export interface BackupResult extends SavedState {
  /** The titles of the states that have expired, and were removed. */
  pruned: string[]
  /** Set if the state was saved, but the removal of old states has failed. */
  retentionError?: unknown
}

export interface RestoreResult {
  cid: Pin['root']
  /** The absolute path that was written. */
  path: string
  files: number
  directories: number
  symlinks: number
  bytes: number
  /** The bytes that were already present and correct. */
  kept: number
  /** With `delete`: the entries that were deleted. */
  deleted?: number
  /** With `check`: the files that were compared, and those that have no stored digest. */
  checked?: number
  unchecked?: number
  tookMs: number
}

export interface StateInfo {
  title: string
  root: Pin['root']
  /** The time in the title. */
  atMs: number
  bytes: number
  /** Some entries could not be read, and are in an older version or missing. */
  isIncomplete: boolean
  /** Some of its blocks are lost. */
  isLost: boolean
}
