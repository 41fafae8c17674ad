/**
 * Cairn's distributed algorithms as a pure state machine, without clock or I/O. Start reading at `core.ts`.
 */

export {
  type Admission,
  admissionOf,
  EMPTY_LEDGER,
  isAdmitted,
  LEDGER_LIMITS,
  type Ledger,
  type LedgerContext,
  ledgerCodec,
  NETWORK_SECRET_BYTES
} from './admission/ledger.ts'
export {
  credibleRefusal,
  EXCLUDED_MARK,
  type Exclusion,
  isLockedOut,
  mergeRosters,
  type RosterPoll
} from './admission/lockout.ts'
export { mergeLedger } from './admission/merge.ts'
export { isStillLost, planRevocation, type RevocationPlan } from './admission/roster.ts'
export { recordJoin, revoke } from './admission/rotate.ts'
export type { KnownClaims, TakeOutcome } from './anti-entropy/claim-sync.ts'
export type { Listed, SlotQuery } from './anti-entropy/messages.ts'
export type { AuditRecord, ChallengedRange } from './audits/auditor.ts'
export type { AuditEvent } from './audits/audits.ts'
export { isWatched } from './audits/faults.ts'
export type { AuditAction, Fault, Proven } from './audits/messages.ts'
export {
  type FaultKind,
  NONCE_BYTES,
  POSSESSION_KEYS_MAX,
  proveRange,
  type Range,
  rangeOf
} from './audits/statements.ts'
export * from './base/block.ts'
export * from './base/bytes.ts'
export * from './base/codec.ts'
export * from './base/config.ts'
export * from './base/crypto.ts'
export {
  CairnError,
  type CairnErrorOptions,
  type ErrorBody,
  type ErrorCode,
  errorsOf,
  isError,
  isUnreadable,
  NOT_WANTED
} from './base/errors.ts'
export { counted, grouped, sized } from './base/format.ts'
export { hintAsCall } from './base/hints.ts'
export * from './base/limits.ts'
export { createLru, evictOldest, type Lru, type LruOptions } from './base/lru.ts'
export * from './base/merkle.ts'
export { omitUndefined, type WithoutUndefined } from './base/omit-undefined.ts'
export * from './base/random.ts'
export { nearest } from './base/spelling.ts'
export { type Runtime, type Suspension, sleep, startTask, suspend, type Task } from './base/task.ts'
export { createQueue, dequeue, enqueue, nextMs, type Queue } from './base/timer-queue.ts'
export { type AgreedTime, agreeOnTime, nearestAgreedTime, timeIfSlow } from './buckets/agreed-time.ts'
export { type BatchReply, noSuchBucket, type WriteBatch } from './buckets/batch.ts'
export { type ClientWriter, createClientWriter } from './buckets/client-writer.ts'
export { type CommitPorts, createBatchCommitter } from './buckets/commit.ts'
export { compareAndSwap, isSwapConflict } from './buckets/compare-and-swap.ts'
export {
  type BatchStamp,
  batchStatus,
  DEDUP_KEY,
  type RefVersion,
  readDedup,
  recordBatch,
  writeDedup
} from './buckets/dedup.ts'
export { distancesOf } from './buckets/distances.ts'
export type { BatchTransport, ForwardedBatch } from './buckets/forwarding.ts'
export { type Edit, type LastEdit, lastEdit, withEdit } from './buckets/last-edit.ts'
export { type BucketLeader, createBucketLeader, leaderView } from './buckets/leader.ts'
export { type BucketLog, createBucketLog } from './buckets/log/bucket-log.ts'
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
export * from './claims/range-sums.ts'
export * from './claims/receipt.ts'
export * from './claims/unsigned.ts'
export { type CollectorPorts, collectTrees, type TreeCollection } from './collector/collector.ts'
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
export * from './deprecated.ts'
export * from './deprecated-protocol.ts'
export {
  type BlockFinding,
  type CheckedBlock,
  checkBlock,
  claimantsOfName,
  type NameClaimants,
  REACHES,
  type Reach
} from './gc/fsck.ts'
export type { Copy } from './gc/release.ts'
export type { TombstonedCopy } from './gc/tombstones.ts'
export { missedMembers } from './membership/join.ts'
export {
  checkMetadata,
  departed,
  incarnationCodec,
  isOnline,
  leftStatement,
  type Member,
  type MemberMetadata,
  type MemberState,
  nodeNameCodec,
  type OnlineMember,
  peerIdCodec,
  type SettledMember,
  type Standing,
  sameMetadata,
  settledCodec,
  signatureCodec,
  signedMemberCodec,
  supersedes,
  unsignedCodec
} from './membership/member.ts'
export * from './membership/messages.ts'
export { BEHIND_ROUTER, directAddressesOf, isBehindNat, siteOf } from './membership/nat-record.ts'
export {
  LEVEL_0_4,
  LEVEL_MAX,
  LEVEL_MIN,
  levelOfVersion
} from './membership/protocol-level.ts'
export { RESERVATION_RENEWAL_MS } from './membership/relays.ts'
export { shortestRoundTripMs } from './membership/round-trips.ts'
export { dialRoutes, onlineRelaysOf, relayTo } from './membership/routes.ts'
export { type Rumour, rumourCodec } from './membership/rumour.ts'
export { hasSigned, metadataStatement, signMetadata } from './membership/signed-metadata.ts'
export type {
  ConnectionPath,
  DialRoute,
  DiscoveryMode,
  KeptMember,
  Membership,
  MembershipAction
} from './membership/state.ts'
export * from './membership/swim.ts'
export { enterKnown, type Known } from './membership/table.ts'
export {
  type KeptMirror,
  MIRROR_LAG_MS,
  MIRROR_LEASE_MS,
  MIRRORS_MAX,
  type Mirror,
  type MirrorAction,
  type MirrorLag,
  type MirrorPhase,
  type MirrorRoot,
  mirrorLag
} from './mirrors/mirrors.ts'
export {
  actingHolders,
  applyMember,
  createHolders,
  type Holders,
  isUncounted,
  removeExpiredMembers,
  seatMembers
} from './placement/holders.ts'
export * from './placement/placement.ts'
export { type PlacementMember, WEIGHT_MAX, WEIGHT_QUANTUM_BYTES, weightOf } from './placement/rendezvous.ts'
export { seatIn, votersIn } from './placement/seating.ts'
export { needsReconfiguration } from './refs/configuration.ts'
export { directoryPhase } from './refs/directory.ts'
export { canVote, catchingUp } from './refs/eligibility.ts'
export { allNodesSupport, type Feature, hasFeature, withFeatures, withoutFeatures } from './refs/features.ts'
export { isRefCollector } from './refs/gc.ts'
export { readLatestRef } from './refs/latest-read.ts'
export { quorumCount } from './refs/quorum-count.ts'
export { knowEveryName, mayBeSuperseded } from './refs/quorum-list.ts'
export { bestRef, type RefOptions, reconfigurationOf } from './refs/refs.ts'
export {
  BACKUP_REPORT,
  BACKUP_SETTINGS,
  type BackupReport,
  backupReportOf,
  encodeBackupReport,
  incompleteBackups
} from './refs/rules/backup-report.ts'
export { START_BYTES } from './refs/rules/ballot.ts'
export {
  COUNTED_MARK,
  checkRestrictedUpdate,
  guardRefUpdate,
  isMarked,
  PLAIN_MARK,
  RULES_MARK,
  type RulesMark,
  withBucketMarks,
  writtenByNodesOnly
} from './refs/rules/bucket-guard.ts'
export {
  BACKUP_STATE_LABEL,
  claimGroupName,
  claimGroupOf,
  groupEntryStatus
} from './refs/rules/claim-groups.ts'
export {
  claimsToAbandon,
  claimsToEnd,
  claimsToMake,
  DAMAGE_ACCEPTED,
  DAMAGED_MARK,
  digestRoots,
  forkClaimsToMake,
  type Holding,
  isDamaged,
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
  CREDENTIAL_CREATED,
  CREDENTIAL_PREFIXES,
  credentialTombstone,
  mergeCredentials
} from './refs/rules/credential-merge.ts'
export type { Draft, RefWant } from './refs/rules/draft.ts'
export { draftProblem, hasExpectedVoters } from './refs/rules/draft-check.ts'
export { type KnownRef, knownAcknowledged, type RefEntry, readEntry, recordsOf } from './refs/rules/entry.ts'
export { noQuorum, refFailure } from './refs/rules/errors.ts'
export { isFinal } from './refs/rules/finality.ts'
export { checkInternalForksRetained, RESOLVED_FORKS, resolvingForks } from './refs/rules/forks.ts'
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
export {
  INLINE_HANDOFF_MS,
  INLINE_MARK,
  isInline,
  type LoggedBlock
} from './refs/rules/inline.ts'
export { LOG_MARK, type LogMark, leavesLogIntact, logMarkOf } from './refs/rules/log-mark.ts'
export * from './refs/rules/name.ts'
export {
  adoptedUploads,
  changeByPut,
  claimsAnew,
  claimsInGroup,
  claimsWith,
  groupOfPin,
  hasOnlyGroupClaims,
  hasPastClaims,
  PIN_CLAIM_KEYS,
  type PinNow,
  sameClaims,
  UPLOAD_LIVE,
  UPLOAD_TOMBSTONE_SEQUENCE
} from './refs/rules/pin-claims.ts'
export { LINEAGE_PREFIX, promotedBody, soleVoterOf } from './refs/rules/promotion.ts'
export { type RefReceipt, readVote, signVote } from './refs/rules/receipt.ts'
export {
  claimedRefId,
  compareRefs,
  decodeRefBody,
  ELECTORATE_MAX,
  ELECTORATE_MIN,
  encodeRefBody,
  HISTORY_MAX,
  isAcknowledged,
  METADATA_MAX,
  METADATA_VALUE_BYTES_MAX,
  majorityOf,
  PIN_MARK,
  PREDECESSORS_MAX,
  REF_BYTES_MAX,
  type RefBody,
  type RefMetadata,
  type RefPast,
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
export {
  BUCKET_CREATED,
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
export {
  DIRECTORY_NAME,
  INVITE_NAME_PREFIX,
  type InternalRefKind,
  internalRefKind,
  isClaimGroupName,
  isTrashName,
  KEYS_BUCKET,
  TRASH_NAME_PREFIX
} from './refs/rules/system-names.ts'
export type { UpdateOutcome } from './refs/rules/update.ts'
export {
  newRefWriter,
  onRefWriter,
  type RefNews,
  type RefResult,
  type RefStep,
  type RefWriter
} from './refs/rules/writer.ts'
export * from './refs/siblings.ts'
export { type RefAction, type RefEvent, unkeptRefs } from './refs/state.ts'
export { checkRefState, isStoredBy, joinStates, onlineSlotLearners, recordsInState } from './refs/table.ts'
export { createRefWorklist, refsToVisit } from './refs/worklist.ts'
export type { AtRiskKey } from './safety/at-risk.ts'
export type { Departure } from './safety/decommission.ts'
export {
  abstentions,
  blockedByAbstentions,
  isConfirmedProblem,
  type RefProblem,
  refProblems
} from './safety/quorums.ts'
export { type Count, type ShortCount, safeInMs, type Tally, takersIn } from './safety/replica-count.ts'
export { SCRUB_RUN_BYTES, type ScrubMessage } from './safety/scrub.ts'
export type { SurveyMessage } from './safety/survey.ts'
export { handOverVotes } from './safety/vote-handover.ts'
export type { OwnedCopy } from './seats/messages.ts'
export { mayHaveLostLease } from './seats/own-lease.ts'
export { estimateUsage, freeQuota, type OwnerQuota, quotaExceeded, quotaText } from './seats/owner-quota.ts'
export { panelOf, witnessesAmong } from './seats/panel.ts'
export { SEAT_STATES, type SeatProspect, seatText } from './seats/prospect.ts'
export {
  chargeOf,
  eventualQuota,
  isQuotaRefusal,
  overQuota,
  type QuotaContext,
  quotaOf,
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
export {
  createHedge,
  type Hedge,
  hedgeAfter,
  recordFirstReply,
  recordHedge,
  recordPrimary
} from './transfer/hedge.ts'
export type { FetchPurpose } from './transfer/transfers.ts'
export type { FetchOutcome, Tried } from './transfer/want-list.ts'
export type { PutRequest, SendOutcome, SettledBlock } from './transfer/write.ts'
export { type Ack, FULL_MARK } from './transfer/write-quorum.ts'
export { COPY_UNDER_WAY, isCopyUnderWay } from './transfer/write-state.ts'
export type { Core, CoreAction, CoreEvent, CoreOptions } from './types.ts'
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
  isConstrained,
  type SendFlow,
  type SendPriority,
  SMALL_REQUEST_BYTES,
  type Uplink
} from './uplink/uplink.ts'
export { isLeaseRenewed, leaseHereMs, logView, seatHere } from './views.ts'
export * from './wire.ts'
