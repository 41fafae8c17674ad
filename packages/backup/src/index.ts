/** `createBackups` for programs, and the calls of the CLI. README.md describes a run. */
export type { BackupHost, Context, Reporter } from './api/context.ts'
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
export { settlingTimeMs } from './caches/settling-time.ts'
export { pathBelow } from './files/sources.ts'
export { diffStates, diffVersions } from './inspect/diff.ts'
export { type LostFiles, lostFilesAmong, lostFilesOf } from './inspect/lost-files.ts'
export { openPath } from './inspect/open-path.ts'
export { verifyPath } from './inspect/verify.ts'
export { listVersions } from './inspect/versions.ts'
export { hiddenText, incompleteText } from './policy/messages.ts'
export { type ScheduleProblem, scheduleProblems, scheduleReports } from './policy/problems.ts'
export { delayAfter, hasSchedules, type Schedule } from './policy/schedules.ts'
export { type SettingFlags, settingsOf, settingsText } from './policy/settings.ts'
export { parseTimeZone } from './policy/time-zone.ts'
export { meter } from './progress/meter.ts'
export { rollbackMetadata } from './recovery/digest-order.ts'
export { isTopLost } from './recovery/fall-back.ts'
export { recoverName } from './recovery/recover-name.ts'
export { type RecoveryEvent, type RecoveryRow, recoverNames } from './recovery/recover-names.ts'
export { defaultDestination, formerPlan, type Part, planRestore } from './restore/destination.ts'
export { download } from './restore/download.ts'
export { restoreChanges } from './restore/dry-run.ts'
export { type FoundTree, findOnDisk, restoreFromDisk } from './restore/from-disk.ts'
export { restore } from './restore/restore.ts'
export { machinesText } from './restore/sleepers.ts'
export { warnOfState } from './restore/state-warnings.ts'
export { describePart } from './restore/unreadable-parts.ts'
export { isLatestSafe, restoreSample } from './run/checks.ts'
export { dryRun } from './run/dry-run.ts'
export { listAllStates, listBackups, listStored } from './run/listing.ts'
export { RETAINED_MAX } from './run/options.ts'
export { DEFAULT_RETENTION } from './run/plan.ts'
export { publish } from './run/publish.ts'
export { redate } from './run/redate.ts'
export { removeBackup } from './run/removal.ts'
export { rewrite } from './run/rewrite.ts'
export { backUp } from './run/run.ts'
export { findFiles } from './run/search.ts'
export { summaryText } from './run/summary.ts'
export { earlierSchedule, removeSchedule, saveSchedule } from './schedules/changes.ts'
export type { Jobs } from './schedules/jobs.ts'
export { createScheduler, type Scheduler } from './schedules/scheduler.ts'
export { parseDagPath } from './states/dag-path.ts'
export { removedLockedStates, restoreRemovedStates } from './states/locks.ts'
export { leaseStatus, lostRootTest } from './states/losses.ts'
export { checkedEstimate, exclusionsOf } from './states/next-run.ts'
export { remainsOfBackup } from './states/partial.ts'
export { resolveState, savedMsOf, withFileBytes } from './states/states.ts'
export type { Change } from './states/tree-diff.ts'
export { encrypts, needSecret } from './upload/encryption-choice.ts'
export { warnOfNameCollisions } from './upload/name-collisions.ts'
export { blocksOfPut, preparePut } from './upload/put-path.ts'
export type { Uploaded, UploadOptions } from './upload/upload.ts'
