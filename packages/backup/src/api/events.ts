/** The events of a running backup or restore. Later Cairn versions may add types. */
import type { Pin } from '@cairn/client'
import type { RetentionRules } from './options.ts'
import type { SavedState } from './results.ts'

export interface MachinesToSwitchOn {
  /** A few machines that together have all the missing blocks. */
  switchOn: string[]
  /** For each of those, all machines that would do in its place, itself included. */
  oneOfEach: string[][]
  /** All machines that have any of them. */
  asleep: string[]
}

export type BackupEvent =
  /** A sentence for the user, which may advise a command. Names in it are escaped for a terminal. */
  | { type: 'info' | 'warning'; message: string }
  /** Comes at least once a second. The total is an estimate until all files have been read. */
  | {
      type: 'uploading'
      storedBytes: number
      totalBytes: number | undefined
      bytesPerSecond: number
      elapsedMs: number
    }
  /** A long run has saved the files so far under this name. The next run continues from there. */
  | { type: 'partial'; title: string; root: Pin['root'] }
  /** From now on the state stays, even if the call is cancelled. */
  | { type: 'saved'; state: SavedState }
  /** A state was removed: under these rules, or without any because it only repeated an earlier one. */
  | { type: 'pruned'; title: string; root: Pin['root']; retention?: RetentionRules }
  /** `resumedBytes` of `doneBytes` were present already. */
  | {
      type: 'downloading'
      doneBytes: number
      resumedBytes: number
      totalBytes: number
      bytesPerSecond: number
    }
  /** A restore has deleted this path, which is relative to its target. */
  | { type: 'deleted'; path: string }
  | { type: 'checking'; files: number }
  /** A restore waits for machines. `entries` is the number still missing, if it is known. */
  | { type: 'waiting'; entries: number | undefined; machines: MachinesToSwitchOn }
  /** A restore is about to fail, because these entries are asleep. `paths` has the first few. */
  | {
      type: 'missing'
      path: string
      restoredFiles: number
      entries: number
      paths: string[]
      machines: MachinesToSwitchOn
    }

export interface CallOptions {
  /** Cancels the call, which then rejects with the signal's reason. The next call resumes the work. */
  signal?: AbortSignal
  onEvent?(event: BackupEvent): void
}
