/**
 * Cairn's distributed algorithms as a pure state machine, without clock or I/O. Start reading at `core.ts`.
 */

export {
  type Admission,
  admissionOf,
  EMPTY_LEDGER,
  isAdmitted,
  isBanned,
  LEDGER_LIMITS,
  type Ledger,
  type LedgerContext,
  ledgerCodec,
  NETWORK_SECRET_BYTES
} from './admission/ledger.ts'
export {
  credibleRefusal,
  EXCLUDED_PREFIX,
  type Exclusion,
  isLockedOut,
  mergeRosters,
  type RosterPoll
} from './admission/lockout.ts'
export { mergeLedger } from './admission/merge.ts'
export { isStillLost, planRevocation } from './admission/roster.ts'
export { recordJoin, revoke } from './admission/rotate.ts'
export type { KnownClaims, TakeOutcome } from './anti-entropy/claim-sync.ts'
export { hasReachedHeadroom, isDeferringRepair, WRITE_WAIT_MS } from './anti-entropy/headroom.ts'
export type { Listed, SlotQuery } from './anti-entropy/messages.ts'
export type { ChallengedRange } from './audits/auditor.ts'
export { isWatched } from './audits/faults.ts'
export type { Fault, Proven } from './audits/messages.ts'
export {
  type FaultKind,
  NONCE_BYTES,
  POSSESSION_KEYS_MAX,
  proveRange,
  type Range,
  rangeOf
} from './audits/statements.ts'
export { type SleepingBlock, sleepingBlockOf } from './base/asleep.ts'
export * from './base/block.ts'
export * from './base/bytes.ts'
export {
  CLOCK_TOLERANCE_MS,
  type ClockFault,
  clockFault,
  EARLIEST_TIME_MS,
  predatesCorrection,
  STORED_TIME_TRUST_MS
} from './base/clock.ts'
export * from './base/codec.ts'
export * from './base/config.ts'
export * from './base/crypto.ts'
export {
  ASLEEP_PREFIX,
  CairnError,
  type CairnErrorOptions,
  type ErrorBody,
  type ErrorCode,
  errorsOf,
  isError,
  isUnreadable,
  NOT_WANTED
} from './base/errors.ts'
export { operand, quoted, safe, safeProse } from './base/escape.ts'
export { counted, durationText, grouped, sized } from './base/format.ts'
export { hintAsCall } from './base/hints.ts'
export * from './base/limits.ts'
export { createLru, evictOldest, type Lru } from './base/lru.ts'
export * from './base/merkle.ts'
export { hasOneOwner, isPersonal, type NetworkKind, networkKind } from './base/network-kind.ts'
export { omitUndefined } from './base/omit-undefined.ts'
export * from './base/random.ts'
export { rateWindow } from './base/rate-window.ts'
export { nearest } from './base/spelling.ts'
export type { Suspension } from './base/task.ts'
export { type Runtime, sleep, startTask, suspend, type Task } from './base/task.ts'
export { createQueue, dequeue, enqueue, nextMs, type Queue } from './base/timer-queue.ts'
export { type AgreedTime, agreeOnTime, nearestAgreedTime, timeIfSlow } from './buckets/agreed-time.ts'
export { type BatchReply, noSuchBucket, type WriteBatch } from './buckets/batch.ts'
export { isBucketName } from './buckets/bucket-name.ts'
export { type ClientWriter, createClientWriter } from './buckets/client-writer.ts'
export { compareAndSwap, isSwapConflict } from './buckets/compare-and-swap.ts'
export type { RefVersion } from './buckets/dedup.ts'
export { distancesOf } from './buckets/distances.ts'
export type { BatchTransport } from './buckets/forwarding.ts'
export { type Edit, lastEdit, withEdit } from './buckets/last-edit.ts'
export { type BucketLeader, createBucketLeader, leaderView } from './buckets/leader.ts'
export { type BucketLog, createBucketLog } from './buckets/log/bucket-log.ts'
export { bypassedEntries } from './buckets/log/bypassed.ts'
export type { LogCommitPorts } from './buckets/log/commits.ts'
export {
  LOG_LIMITS,
  type LogEntry,
  type LoggedBucket,
  type LogReply,
  type LogRequest,
  type LogStorage,
  type LogTail,
  type LogTraits,
  lastIndex,
  type OpenLog,
  PIPELINE_ENTRIES_MAX,
  type StoredReplica
} from './buckets/log/ports.ts'
export { type CommitPauses, createCommitPauses } from './buckets/pause.ts'
export { inlinedBytesMax } from './buckets/payload-limit.ts'
export type {
  BatchOutcome,
  BucketProposal,
  BucketRegister,
  PreparedCommit,
  RequestTraits,
  Versioning
} from './buckets/ports.ts'
export { BATCH_BYTES_MAX } from './buckets/queue.ts'
export { commitClientTree, commitCreation, commitRemoval, NO_VERSION } from './buckets/single-commit.ts'
export { TRASH_LIFETIME_MS, TRASH_LIFETIME_MS_MAX, trashVerdict } from './buckets/trash-expiry.ts'
export * from './claims/claim.ts'
export * from './claims/fingerprint.ts'
export { INLINE_HANDOFF_MS, type LoggedBlock } from './claims/logged-block.ts'
export { deriveOmittedHashes, omitDerivableHashes } from './claims/multiproof.ts'
export * from './claims/pool.ts'
export * from './claims/range-sums.ts'
export * from './claims/receipt.ts'
export * from './claims/unsigned.ts'
export { collectTrees, type TreeCollection } from './collector/collector.ts'
export { RAW_CODEC } from './collector/ids.ts'
export { createMemoryIndex, type MemoryIndex } from './collector/memory-index.ts'
export {
  type BlockLink,
  type ClaimedBlocks,
  type CollectorLimits,
  DamagedIndexError,
  type IndexRow,
  type ReferenceIndex
} from './collector/ports.ts'
export {
  coreDeadline,
  coreStep,
  isDeleting,
  mayLeave,
  pendingHandoff,
  repairPausedFor
} from './core.ts'
export { createCore } from './create.ts'
export { knownAttendance } from './gc/attendance.ts'
export {
  type BlockFinding,
  checkBlock,
  claimantsOfName,
  type NameClaimants,
  REACHES,
  type Reach
} from './gc/fsck.ts'
export { createKeyFilter, type KeyFilter } from './gc/key-filter.ts'
export {
  isLeakable,
  isReleasable,
  isSweepDue,
  LEAKS_MAX,
  type Leak,
  type LeakedClaim,
  type LeakKind,
  leakKindOf,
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
export { isUncrowded, mayRelyOnPool, nominatedSequence } from './gc/pool-review.ts'
export { describeRetention, type Retention, treesOfRecord } from './gc/retention.ts'
export type { TombstonedCopy } from './gc/tombstones.ts'
export type { Copy } from './gc/trim.ts'
export * from './locks/owner.ts'
export * from './locks/statements.ts'
export * from './locks/table.ts'
export { apiProofStatement, mayFailOverTo } from './membership/api-failover.ts'
export { missedMembers } from './membership/join.ts'
export {
  chooseLinkServer,
  type LinkServer,
  type LinkServerChoice,
  type LinkServers,
  linkServerAdvice,
  reachText
} from './membership/link-servers.ts'
export {
  checkMetadata,
  isOnline,
  leftStatement,
  type Member,
  type MemberMetadata,
  type MemberState,
  type OnlineMember,
  offersSpace,
  peerIdCodec,
  type Standing,
  signedMemberCodec,
  supersedes
} from './membership/member.ts'
export * from './membership/messages.ts'
export { BEHIND_ROUTER, directAddressesOf, isBehindNat, siteOf } from './membership/nat-record.ts'
export { pathTo } from './membership/path-search.ts'
export { reachOf } from './membership/reach.ts'
export { RESERVATION_RENEWAL_MS } from './membership/relays.ts'
export { shortestRoundTripMs } from './membership/round-trips.ts'
export { dialRoutes, observersOf, onlineRelaysOf, relayTo } from './membership/routes.ts'
export { type Rumour, rumourCodec } from './membership/rumour.ts'
export { hasSigned, signMetadata } from './membership/signed-metadata.ts'
export type {
  ConnectionPath,
  DialRoute,
  DiscoveryMode,
  KeptMember,
  Membership,
  MembershipAction,
  RouteFailures
} from './membership/state.ts'
export * from './membership/swim.ts'
export { enterKnown, type Known } from './membership/table.ts'
export { isSupportedVersion, OLDEST_RELEASE, releaseOf, versionToGossip } from './membership/version.ts'
export { isInline } from './migrations/inline-records.ts'
export { mirrorsOf } from './mirrors/discovery.ts'
export {
  type KeptMirror,
  MIRROR_LAG_MS,
  MIRROR_LEASE_MS,
  MIRRORS_MAX,
  type Mirror,
  type MirrorAction,
  type MirrorPhase,
  mirrorLag
} from './mirrors/mirrors.ts'
export {
  actingHolders,
  applyMember,
  createHolders,
  type Holders,
  isActingHolder,
  isAsleep,
  isFullEverywhere,
  isPeerOnline,
  isUncounted,
  onlineStoringMembers,
  onlyCounted,
  reachableHolders,
  removeExpiredMembers,
  seatMembers,
  sleepingHolders,
  sleepingStoringMembers
} from './placement/holders.ts'
export * from './placement/placement.ts'
export { type PlacementMember, weightOf } from './placement/rendezvous.ts'
export { seatIn, votersIn } from './placement/seating.ts'
export {
  type ArchivePage,
  type ArchiveQuery,
  type ArchiveRow,
  DUE_AT_START,
  EMPTY_PAGE,
  type RefArchive
} from './refs/archive.ts'
export {
  type ArchivedItem,
  addToSum,
  compareArchives,
  EXCHANGED_MAX,
  rangeRequestCodec,
  rangeSummariesCodec,
  type SharedArchive,
  summarizeRanges,
  sumOfDigest,
  totalSum
} from './refs/archive-comparison.ts'
export { rowOfState } from './refs/archive-damage.ts'
export { entriesToExchange } from './refs/archive-merge.ts'
export { rowOf } from './refs/archive-rows.ts'
export {
  createSharedSums,
  GROUP_SLOTS,
  SLOT_GROUPS,
  type SummedPartition,
  type SummedPartitions
} from './refs/archive-sums.ts'
export { needsReconfiguration } from './refs/configuration.ts'
export { directoryPhase } from './refs/directory.ts'
export { barredRefs, canVote, catchingUp } from './refs/eligibility.ts'
export { SKEW_MARGIN_MS } from './refs/expiry.ts'
export { friendsView, needsFriendsConfiguration } from './refs/friends.ts'
export { isRefCollector } from './refs/gc.ts'
export { readLatestRef } from './refs/latest-read.ts'
export {
  isPartitionStoredBy,
  isStoredBy,
  onlineLearners,
  onlineSlotLearners,
  storageView
} from './refs/learners.ts'
export type { RefSelection } from './refs/listing-state.ts'
export {
  checkRefState,
  joinStates,
  type LocalRef,
  type Reading,
  readState,
  recordsInState,
  stateBytes
} from './refs/local-ref.ts'
export { REF_PAGE } from './refs/messages.ts'
export { quorumCount } from './refs/quorum-count.ts'
export { knowEveryName, mayBeSuperseded } from './refs/quorum-list.ts'
export { bestRef, knownEntry, type RefOptions, reconfigurationOf } from './refs/refs.ts'
export {
  acceptanceFields,
  areLossesAccepted,
  NO_LOST_BLOCKS,
  withLostBlock
} from './refs/rules/accepted-losses.ts'
export { isAutomaticPin } from './refs/rules/automatic-pins.ts'
export { BACKUP_SETTINGS, backupReportOf, incompleteBackups } from './refs/rules/backup-report.ts'
export { START_BYTES } from './refs/rules/ballot.ts'
export {
  checkRestrictedUpdate,
  guardRefUpdate,
  isGuardedBucket,
  withBucketFields,
  writtenByNodesOnly
} from './refs/rules/bucket-guard.ts'
export {
  BACKUP_STATE_LABEL,
  claimGroupHash,
  claimGroupName,
  claimGroupOf,
  groupEntryStatus,
  mayLackEntries
} from './refs/rules/claim-groups.ts'
export {
  claimsToAbandon,
  claimsToEnd,
  claimsToMake,
  digestRoots,
  droppedDigests,
  forkClaimsToMake,
  type Holding,
  includesRoot,
  LOGGED_ROOTS_MAX,
  type LoggedRoot,
  type NameClaimer,
  retainedTrees,
  rootsAbove,
  rootsAboveHorizon,
  type TreeClaims,
  toReplace,
  uploadToAbandon
} from './refs/rules/claims.ts'
export {
  CREDENTIAL_PREFIXES,
  credentialMetadata,
  credentialTombstone,
  credentialTombstonePrefix,
  isCredentialTombstone,
  mergeCredentials
} from './refs/rules/credential-merge.ts'
export { hasMajorities } from './refs/rules/directory.ts'
export type { Draft, RefUpdateOptions, RefWant } from './refs/rules/draft.ts'
export { draftProblem, hasExpectedVoters } from './refs/rules/draft-check.ts'
export { type KnownRef, type RefEntry, readEntry, recordsOf, refEntryCodec } from './refs/rules/entry.ts'
export { noQuorum, refFailure } from './refs/rules/errors.ts'
export { expiredEncryption } from './refs/rules/expired-encryption.ts'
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
export { FIELD_CODECS } from './refs/rules/field-codecs.ts'
export type {
  BackupReport,
  BucketRules,
  CopiesProof,
  FieldChanges,
  FieldName,
  LogHeader,
  LostBlocks,
  PutField
} from './refs/rules/fields.ts'
export { isFinal } from './refs/rules/finality.ts'
export {
  type ForkState,
  forkPinTerms,
  forkStatesToRetain,
  parseForkLabel
} from './refs/rules/fork-retention.ts'
export { checkInternalForksRetained, resolvesOtherForks, resolvingForks } from './refs/rules/forks.ts'
export {
  addGone,
  type Dot,
  dotText,
  type GoneSet,
  goneSetCodec,
  goneSetOf,
  isRunAhead,
  RUN_BYTES,
  RUN_PUTS_MAX
} from './refs/rules/gone-set.ts'
export {
  collectionHorizon,
  directClaimSequence,
  horizonWindowMs,
  isAboveHorizon,
  isHorizonIdle,
  isSameClaim,
  withoutHorizon,
  withRaisedHorizon,
  withTrailingHorizon
} from './refs/rules/horizon.ts'
export { knowEveryPin, uploadsInUse } from './refs/rules/inherited-uploads.ts'
export { withoutLastWrite } from './refs/rules/last-write.ts'
export { LISTING_KEYS, LISTING_KEYS_MAX, listingKeysFor, listingKeysOf } from './refs/rules/listing-keys.ts'
export { decodePin, decodeRecord, facetsOf, hasBucketHistory, recordType } from './refs/rules/meaning.ts'
export {
  encodeField,
  encodeFields,
  fieldKey,
  haveSameFields,
  includesFields,
  isFieldKey,
  type Metadata,
  type MetadataByKey,
  metadataByKey,
  metadataEntries,
  onlyFields,
  withFields,
  withLeadingFields,
  withoutFields
} from './refs/rules/metadata.ts'
export * from './refs/rules/name.ts'
export { leavesLogIntact } from './refs/rules/open-log.ts'
export { type RefClass, type RefPartition, refClassCodec } from './refs/rules/partitions.ts'
export {
  adoptedUploads,
  asAdoption,
  claimsAfterFork,
  claimsAnew,
  claimsInGroup,
  claimsWith,
  groupOfPin,
  hasOnlyGroupClaims,
  hasOwnClaims,
  hasPastClaims,
  hasReplacedUploadOf,
  isClaimingAnew,
  PIN_CLAIM_FIELDS,
  type PinNow,
  UPLOAD_LIVE,
  UPLOAD_TOMBSTONE_SEQUENCE,
  withClaimsOfForks,
  withPastUploads
} from './refs/rules/pin-claims.ts'
export { mergePuts, putsOf } from './refs/rules/pin-puts.ts'
export { HIDDEN_PREFIX, matchesPinQuery, type PinQuery, QUERY_TITLES_MAX } from './refs/rules/pin-query.ts'
export { HISTORY_FIELDS, hasLineage } from './refs/rules/promotion.ts'
export { type RefReceipt, readVote, signVote } from './refs/rules/receipt.ts'
export {
  bodyOfRecord,
  compareRefs,
  decodeRefBody,
  ELECTORATE_MIN,
  encodeRefBody,
  HISTORY_MAX,
  isAcknowledged,
  METADATA_MAX,
  majorityOf,
  REF_BYTES_MAX,
  type RefBody,
  type RefMetadata,
  type RefRecord,
  type RefTerms,
  ROOT_BYTES_MAX,
  readRef,
  refId,
  refSigned,
  refSlot,
  sealRef,
  signRef,
  termsOf,
  votersAfter
} from './refs/rules/record.ts'
export { mayCreateName, recreatedBody } from './refs/rules/recreation.ts'
export {
  declinesRetention,
  isReplacedVersion,
  REPLACED_RETENTION_MS,
  replacedVersionLabel,
  replacedVersionName,
  shouldRetainReplaced
} from './refs/rules/replaced-versions.ts'
export {
  changesReplicas,
  claimsToAdjust,
  claimsToRaise,
  needsSecondUpdate
} from './refs/rules/replica-change.ts'
export { claimSequence, keptRoots, toClaim, toEnd } from './refs/rules/retention.ts'
export { timedStates, withRootTimes } from './refs/rules/root-times.ts'
export { setBackOf } from './refs/rules/set-back.ts'
export { isRemovedByFork, isUnseenPut, restating } from './refs/rules/stale-pins.ts'
export {
  DIRECTORY_NAME,
  FENCE_NAME_PREFIX,
  INVITE_NAME_PREFIX,
  type InternalRefKind,
  internalRefKind,
  KEYS_BUCKET,
  TRASH_ENTRIES_MAX,
  TRASH_NAME_PREFIX
} from './refs/rules/system-names.ts'
export type { UpdateOutcome } from './refs/rules/update.ts'
export { dotsOf } from './refs/rules/void-pins.ts'
export {
  newRefWriter,
  onRefWriter,
  type RefNews,
  type RefResult,
  type RefStep,
  type RefWriter
} from './refs/rules/writer.ts'
export * from './refs/siblings.ts'
export { type RefAction, type RefEvent, type RefWrite, unkeptRefs } from './refs/state.ts'
export { dropRef, REFS_MAX, refusalOf, storedRef, tableWarnings } from './refs/table.ts'
export { unfinishedPin } from './refs/unfinished-pins.ts'
export { latestCounter } from './refs/voter-state.ts'
export { createRefWorklist, refsToVisit } from './refs/worklist.ts'
export type { AtRiskKey } from './safety/at-risk.ts'
export type { Departure } from './safety/decommission.ts'
export {
  createLossHistory,
  LOSS_TOKEN_BYTES,
  type LossHistory,
  limitAbsentPeers,
  lossDigest,
  lossTokenOf,
  NO_LOSSES,
  recordVisit
} from './safety/loss-token.ts'
export { isRecentOutage, outageText } from './safety/outage.ts'
export {
  abstentions,
  blockedByAbstentions,
  isConfirmedProblem,
  type RefProblem,
  refProblems
} from './safety/quorums.ts'
export { blocksInFlight } from './safety/recount.ts'
export { type Count, safeInMs, type Tally, takersIn } from './safety/replica-count.ts'
export { SCRUB_RUN_BYTES, type ScrubMessage } from './safety/scrub.ts'
export { handOverVotes } from './safety/vote-handover.ts'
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
export type { OwnedCopy } from './seats/messages.ts'
export { mayHaveLostLease } from './seats/own-lease.ts'
export { estimateUsage, freeQuota, type OwnerQuota, quotaExceeded, quotaText } from './seats/owner-quota.ts'
export {
  linkSiblings,
  nodesOfPerson,
  type Persons,
  payersAmong,
  personsAmong,
  siblingStatement
} from './seats/persons.ts'
export { SEAT_STATES, type SeatProspect, seatText } from './seats/prospect.ts'
export {
  chargeOf,
  eventualQuota,
  isNewcomerRefusal,
  isQuotaRefusal,
  overFairShare,
  overQuota,
  quotaOf,
  shareWithSurplus,
  slotShares
} from './seats/quota.ts'
export { checkSeatRules, SEAT_RULES, type SeatRules, TESTNET_RULES } from './seats/rules.ts'
export {
  type Attestation,
  buildVoucher,
  candidates,
  createSeats,
  endRound,
  forget,
  meet,
  panelsOf,
  receiveVouchers,
  type Seats
} from './seats/seats.ts'
export { seatingOf } from './seats/weights.ts'
export * from './sleep/batch.ts'
export * from './sleep/census.ts'
export * from './sleep/listed-copies.ts'
export * from './sleep/own-rows.ts'
export * from './sleep/presence.ts'
export * from './sleep/row.ts'
export * from './sleep/shortages.ts'
export * from './sleep/source.ts'
export * from './sleep/uptime.ts'
export {
  createHedge,
  type Hedge,
  hedgeAfter,
  recordFirstReply,
  recordHedge,
  recordPrimary
} from './transfer/hedge.ts'
export { copyShortage, type MinCopies, minimumCopies, payloadHolders } from './transfer/min-copies.ts'
export { repairSources } from './transfer/repair-sources.ts'
export type { FetchOutcome, Tried } from './transfer/want-list.ts'
export type { SendOutcome, SettledBlock } from './transfer/write.ts'
export { type Ack, FULL_PREFIX } from './transfer/write-quorum.ts'
export { COPY_UNDER_WAY, isCopyUnderWay } from './transfer/write-state.ts'
export type { Core, CoreAction, CoreEvent } from './types.ts'
export {
  createRelayAllowance,
  judgeRelayed,
  type RelayAllowance,
  recordLimit
} from './uplink/relay-allowance.ts'
export {
  closeSendFlow,
  DELIVERY_REPORT_MS,
  type DeliveryReport,
  onDeliveryReport,
  resumeSending,
  scheduleSend,
  UPLINK_TICK_MS,
  uplinkTick
} from './uplink/scheduler.ts'
export {
  createSendFlow,
  createUplink,
  deliveryBytesPerSecond,
  isAsFast,
  isConstrained,
  type SendFlow,
  type SendPriority,
  SMALL_REQUEST_BYTES,
  type Uplink
} from './uplink/uplink.ts'
export {
  archivePeers,
  haveAllAttended,
  isLeaseRenewed,
  leaseHereMs,
  logView,
  mayMissOnlineMembers,
  partitionsToWake,
  possibleHolderCount,
  seatHere,
  storingNodeCount
} from './views.ts'
export * from './wire.ts'
