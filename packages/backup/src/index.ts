/** Backups of folders, for programs. README.md describes a run. */
export type { BackupHost } from './api/context.ts'
export type { BackupEvent, CallOptions, MachinesToSwitchOn } from './api/events.ts'
export type {
  BackupOptions,
  MetadataOptions,
  RememberedOptions,
  RestoreOptions,
  RetentionRules
} from './api/options.ts'
export type {
  BackupResult,
  BackupSummary,
  RestoreResult,
  SavedState,
  Skipped,
  StateInfo
} from './api/results.ts'
export { type Backups, createBackups } from './backups.ts'
