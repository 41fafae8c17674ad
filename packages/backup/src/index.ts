/** The tasks of a data directory. README.md describes them. */
export type { Backups } from './api/backups.ts'
export type { BackupHost, Reporter } from './api/context.ts'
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
export { type BackupTasks, createBackups } from './backups.ts'
export { settlingTimeMs } from './caches/settling-time.ts'
export { createContent } from './content.ts'
export { type LostFiles, lostPaths } from './inspect/lost-files.ts'
export type { OpenedPath } from './inspect/open-path.ts'
export type { RootRow } from './inspect/roots.ts'
export { hiddenText, incompleteText } from './policy/messages.ts'
export { type ScheduleProblem, scheduleProblems, scheduleReports } from './policy/problems.ts'
export { delayAfter, hasSchedules, type Schedule } from './policy/schedules.ts'
export { type SettingFlags, settingsOf, settingsText } from './policy/settings.ts'
export { parseTimeZone } from './policy/time-zone.ts'
export type { RecoveryEvent, RecoveryRow } from './recovery/recover-names.ts'
export { createRecovery } from './recovery.ts'
export type { Part } from './restore/destination.ts'
export type { FoundTree } from './restore/from-disk.ts'
export { machinesText } from './restore/sleepers.ts'
export { RETAINED_MAX } from './run/options.ts'
export { DEFAULT_RETENTION } from './run/plan.ts'
export { summaryText } from './run/summary.ts'
export type { Jobs } from './schedules/jobs.ts'
export { createScheduler, type Scheduler } from './schedules/scheduler.ts'
export { savedMsOf } from './states/states.ts'
export { needSecret } from './upload/encryption-choice.ts'
export type { Uploaded, UploadOptions } from './upload/upload.ts'
