/** Exports for Cairn's own packages, scripts and tests. They may change in any release. */

export type { Context, Reporter } from './api/context.ts'
export type { MachinesToSwitchOn } from './api/events.ts'
export type { MetadataOptions, RetentionRules } from './api/options.ts'
export type { SavedState, Skipped } from './api/results.ts'
export { type IncrementalLimits, trackLimits } from './caches/incremental-limits.ts'
export { settlingTimeMs } from './caches/settling-time.ts'
export { applyMetadata } from './files/apply-metadata.ts'
export { type CompareOptions, compare } from './files/compare.ts'
export { type SelectionOptions, selectFiles } from './files/file-selection.ts'
export { exclusionArguments, exclusionLines, withMovedFolders } from './files/folder-exclusions.ts'
export { checkNotOwn } from './files/own-directories.ts'
export { METADATA_FILE, metadataOptions } from './files/posix-metadata.ts'
export { commonParent, pathBelow, type Sources, sourcesOf, walkSources } from './files/sources.ts'
export { measure } from './files/tree-size.ts'
export { retainedStates, warnOfExposedKeys } from './migrations/exposed-keys.ts'
export { hiddenText, incompleteText, prunedText, scheduleText } from './policy/messages.ts'
export {
  overdue,
  problemsOf,
  type ScheduleProblem,
  scheduleProblems,
  withoutRepetitions
} from './policy/problems.ts'
export { applyRetention, isInFuture, isMisdated } from './policy/retention.ts'
export {
  delayAfter,
  firstRunMs,
  isDue,
  isOverdue,
  isSampleDue,
  nextRunMs,
  type OnDamaged,
  pathsOf,
  type Runs,
  readRecord,
  readRecords,
  removeDamagedRecords,
  removeRecord,
  type Schedule,
  writeRecord
} from './policy/schedules.ts'
export {
  type BackupSettings,
  isSettingArg,
  type SettingFlags,
  settingsOf,
  settingsOfArgs,
  settingsText
} from './policy/settings.ts'
export { machineTimeZone, parseTimeZone } from './policy/time-zone.ts'
export { meter } from './progress/meter.ts'
export { digestsFor, rollbackMetadata } from './recovery/digest-order.ts'
export { type Fallback, fallBack, isTopLost } from './recovery/fall-back.ts'
export { hasLosses, type RecoveryEvent, type RecoveryRow, recoverNames } from './recovery/recover-names.ts'
export { bypassVoters, offlineVoters, onlineNodes, votersToBypass } from './recovery/voters.ts'
export { download, targetOf } from './restore/download.ts'
export { restoreChanges } from './restore/dry-run.ts'
export { type FoundTree, findOnDisk, restoreFromDisk } from './restore/from-disk.ts'
export { restore } from './restore/restore.ts'
export { machinesText } from './restore/sleepers.ts'
export { resolveSource } from './restore/source.ts'
export { newerStateOf, warnOfState } from './restore/state-warnings.ts'
export { describePart } from './restore/unreadable-parts.ts'
export { isLatestSafe, restoreSample } from './run/checks.ts'
export { dryRun } from './run/dry-run.ts'
export { type BackupDetails, listBackups, listStates, listVersions } from './run/listing.ts'
export { RETAINED_MAX } from './run/options.ts'
export { DEFAULT_RETENTION, mayGainHiddenFiles, type RunOptions } from './run/plan.ts'
export { plainStatesText } from './run/prune.ts'
export { publish } from './run/publish.ts'
export { redate } from './run/redate.ts'
export { removeBackup } from './run/removal.ts'
export { rewrite } from './run/rewrite.ts'
export { backUp } from './run/run.ts'
export { findFiles } from './run/search.ts'
export { summaryText } from './run/summary.ts'
export { coverageOf, uncoveredEntries } from './states/coverage.ts'
export { blocksOf, cidText, find, withRoot } from './states/dag.ts'
export { parseDagPath } from './states/dag-path.ts'
export { sourcePathsOf } from './states/description.ts'
export { descriptionIfReadable, knownOriginOf, type Origin, originOf } from './states/descriptions.ts'
export {
  isLocked,
  type LockedState,
  ownLocks,
  removedLockedStates,
  restoreLockedState
} from './states/locks.ts'
export { leaseStatus, lostRootTest } from './states/losses.ts'
export { partialOf } from './states/partial.ts'
export { backupRef, readBackupRecord } from './states/record.ts'
export { rivalText } from './states/rivals.ts'
export {
  allBackups,
  latestState,
  nextStateMs,
  parseNameAtState,
  resolveState,
  savedMsOf,
  statesOf,
  statesToRead,
  titleAt,
  withFileBytes
} from './states/states.ts'
export { timeSpellingError } from './states/time-suffix.ts'
export { type Change, diffTrees } from './states/tree-diff.ts'
export { encryptionFor, encrypts, needSecret } from './upload/encryption-choice.ts'
export { warnOfNameCollisions } from './upload/name-collisions.ts'
export { type Uploaded, type UploadOptions, uploadSources } from './upload/upload.ts'
