/** Exports for Cairn's own packages, scripts and tests. They may change in any release. */

export { isBanned } from './admission/ledger.ts'
export { hasReachedHeadroom, isDeferringRepair, WRITE_WAIT_MS } from './anti-entropy/headroom.ts'
export { type SleepingBlock, sleepingBlockOf } from './base/asleep.ts'
export {
  CLOCK_TOLERANCE_MS,
  type ClockFault,
  clockFault,
  EARLIEST_TIME_MS,
  predatesCorrection,
  STORED_TIME_TRUST_MS
} from './base/clock.ts'
export { ASLEEP_MARK } from './base/errors.ts'
export { operand, quoted, safe, safeProse } from './base/escape.ts'
export { durationText } from './base/format.ts'
export { hasOneOwner, isPersonal, type NetworkKind, networkKind } from './base/network-kind.ts'
export { isBucketName } from './buckets/bucket-name.ts'
export { bypassedEntries } from './buckets/log/bypassed.ts'
export { deriveOmittedHashes, omitDerivableHashes } from './claims/multiproof.ts'
export { knownAttendance } from './gc/attendance.ts'
export { createKeyFilter, type KeyFilter } from './gc/key-filter.ts'
export {
  isReleasable,
  isSweepDue,
  LEAKS_MAX,
  type Leak,
  type LeakedClaim,
  leakTombstones,
  type SweepHistory,
  sweepDelayMs,
  wasSuspected
} from './gc/leaks.ts'
export {
  applyGaps,
  type Candidate,
  type Candidates,
  hasBacklog,
  isShortOfSpace,
  MARK_CANDIDATES_MAX,
  type MarkGap,
  markSchedule,
  mayWaitForBatch,
  SLEEPING_FOLDER_WAIT_MS,
  type Verdict,
  verdictOf,
  withhold
} from './gc/mark.ts'
export { describeRetention, type Retention, treesOfRecord } from './gc/retention.ts'
export * from './locks/owner.ts'
export * from './locks/statements.ts'
export * from './locks/table.ts'
export {
  chooseLinkServer,
  type LinkServer,
  type LinkServerChoice,
  type LinkServers,
  linkServerAdvice,
  reachOf,
  reachText
} from './membership/link-servers.ts'
export { offersSpace } from './membership/member.ts'
export { type PathStatus, pathTo } from './membership/path-search.ts'
export { observersOf } from './membership/routes.ts'
export type { RouteFailures } from './membership/state.ts'
export {
  isAsleep,
  isFullEverywhere,
  isPeerOnline,
  onlineStoringMembers,
  onlyCounted,
  reachableHolders,
  sleepingHolders,
  sleepingStoringMembers
} from './placement/holders.ts'
export { SKEW_MARGIN_MS } from './refs/expiry.ts'
export { friendsView, needsFriendsConfiguration } from './refs/friends.ts'
export { knownEntry } from './refs/refs.ts'
export {
  ACCEPTED_MARK,
  acceptanceMarks,
  acceptedMarkOf,
  areLossesAccepted,
  type LostBlocks,
  NO_LOST_BLOCKS,
  withLostBlock
} from './refs/rules/accepted-losses.ts'
export { isAutomaticPin } from './refs/rules/automatic-pins.ts'
export { claimGroupHash, mayLackEntries } from './refs/rules/claim-groups.ts'
export { droppedDigests, includesRoot, isDamageAccepted } from './refs/rules/claims.ts'
export {
  credentialMetadata,
  credentialTombstonePrefix,
  isCredentialTombstone
} from './refs/rules/credential-merge.ts'
export { hasMajorities } from './refs/rules/directory.ts'
export {
  DEFAULT_ENCRYPTION_MARK,
  ENCRYPTED_MARK,
  expiredEncryption
} from './refs/rules/expired-encryption.ts'
export {
  type Availability,
  availabilityOf,
  continuedStates,
  droppedRoots,
  earlierStates,
  FALLBACKS_MAX,
  type FallbackPorts,
  type Fallbacks,
  mayHaveFallbacks,
  mergedStates,
  type NameState,
  observeRecord,
  reviewFallbacks
} from './refs/rules/fallbacks.ts'
export {
  type ForkState,
  forkPinTerms,
  forkStatesToRetain,
  parseForkLabel
} from './refs/rules/fork-retention.ts'
export { resolvesOtherForks } from './refs/rules/forks.ts'
export { knowEveryPin, uploadsInUse } from './refs/rules/inherited-uploads.ts'
export { claimsAfterFork } from './refs/rules/pin-claims.ts'
export { mergePuts, PUTS_KEY } from './refs/rules/pin-puts.ts'
export { hasPinMark } from './refs/rules/record.ts'
export { mayCreateName, recreatedBody } from './refs/rules/recreation.ts'
export { SET_BACK_MARK, setBackMarkOf } from './refs/rules/set-back.ts'
export {
  isRemovedByFork,
  isRestated,
  isUnseenPut,
  RESTATED_MARK,
  restating
} from './refs/rules/stale-pins.ts'
export { dropRef, onlineLearners, REFS_MAX } from './refs/table.ts'
export { unfinishedPin } from './refs/unfinished-pins.ts'
export {
  createLossHistory,
  LOSS_TOKEN_BYTES,
  type LossHistory,
  limitAbsentPeers,
  lossDigest,
  lossTokenOf,
  recordVisit
} from './safety/loss-token.ts'
export { isRecentOutage, type OfflineNode, outageText } from './safety/outage.ts'
export { blocksInFlight } from './safety/recount.ts'
export {
  isVerified,
  needsWalkNow,
  VERIFIED_TOKENS_MAX,
  WALK_INTERVAL_MS,
  type WalkOutlook,
  walkAgeMs,
  walkerAmong,
  withVerified
} from './safety/walks.ts'
export {
  type FairShare,
  fairShares,
  offersOf,
  type PersonUsage,
  personName,
  personUsageText,
  shareOf
} from './seats/fair-share.ts'
export {
  linkSiblings,
  nodesOfPerson,
  type Persons,
  payersAmong,
  personsAmong,
  siblingStatement
} from './seats/persons.ts'
export { isNewcomerRefusal, overFairShare, shareWithSurplus } from './seats/quota.ts'
export * from './sleep/batch.ts'
export * from './sleep/census.ts'
export * from './sleep/listed-copies.ts'
export * from './sleep/own-rows.ts'
export * from './sleep/presence.ts'
export * from './sleep/row.ts'
export * from './sleep/shortages.ts'
export * from './sleep/source.ts'
export * from './sleep/uptime.ts'
export { copyShortage, type MinCopies, minimumCopies, payloadHolders } from './transfer/min-copies.ts'
export { repairSources } from './transfer/repair-sources.ts'
export {
  createRelayAllowance,
  judgeRelayed,
  type RelayAllowance,
  recordLimit
} from './uplink/relay-allowance.ts'
export { haveAllAttended, mayMissOnlineMembers, possibleHolderCount, storingNodeCount } from './views.ts'
