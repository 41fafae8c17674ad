/** Backups of folders, for programs. README.md describes a run. */
export type { BackupHost } from './api/context.ts'
export type { BackupEvent } from './api/events.ts'
export type { BackupOptions, RestoreOptions, RetentionRules } from './api/options.ts'
export type { BackupResult, BackupSummary, RestoreResult, StateInfo } from './api/results.ts'
export { type Backups, createBackups } from './backups.ts'
