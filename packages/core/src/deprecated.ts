/** Deprecated aliases: the names under which earlier releases exported what has since been renamed. */

export type {
  /** @deprecated Use `ChallengedRange`. */
  ChallengedRange as Asked
} from './audits/auditor.ts'
export {
  /** @deprecated Use `omitUndefined`. */
  omitUndefined as given,
  /** @deprecated Use `WithoutUndefined`. */
  type WithoutUndefined as Given
} from './base/omit-undefined.ts'
export {
  /** @deprecated Use `isUnclaimed`. */
  isUnclaimed as isEnded
} from './claims/claim.ts'
export {
  /** @deprecated Use `isDeleting`. */
  isDeleting as isLettingGo,
  /** @deprecated Use `pendingHandoff`. */
  pendingHandoff as leftToHandOver,
  /** @deprecated Use `repairPausedFor`. */
  repairPausedFor as brakedFor
} from './core.ts'
export type {
  /** @deprecated Use `TombstonedCopy`. */
  TombstonedCopy as EndedCopy
} from './gc/tombstones.ts'
export {
  /** @deprecated Use `checkMetadata`. */
  checkMetadata as checkFacts,
  /** @deprecated Use `isOnline`. */
  isOnline as isLiving,
  /** @deprecated Use `MemberMetadata`. */
  type MemberMetadata as Facts,
  /** @deprecated Use `OnlineMember`. */
  type OnlineMember as LivingMember,
  /** @deprecated Use `sameMetadata`. */
  sameMetadata as sameFacts,
  /** @deprecated Use `signedMemberCodec`. */
  signedMemberCodec as livingCodec
} from './membership/member.ts'
export {
  /** @deprecated Use `metadataStatement`. */
  metadataStatement as factsStatement,
  /** @deprecated Use `signMetadata`. */
  signMetadata as signFacts
} from './membership/signed-metadata.ts'
export type {
  /** @deprecated Use `DiscoveryMode`. */
  DiscoveryMode as Looking
} from './membership/state.ts'
export {
  /** @deprecated Use `applyMember`. */
  applyMember as placeMember,
  /** @deprecated Use `removeExpiredMembers`. */
  removeExpiredMembers as vacatePlaces
} from './placement/holders.ts'
export type {
  /** @deprecated Use `PlacementMember`. */
  PlacementMember as PlacedMember
} from './placement/rendezvous.ts'
export {
  /** @deprecated Use `claimsToAbandon`. */
  claimsToAbandon as toGiveUp,
  /** @deprecated Use `claimsToEnd`. */
  claimsToEnd as toLetGo,
  /** @deprecated Use `claimsToMake`. */
  claimsToMake as toHold,
  /** @deprecated Use `LOGGED_ROOTS_MAX`. */
  LOGGED_ROOTS_MAX as NOTED_ROOTS_MAX,
  /** @deprecated Use `LoggedRoot`. */
  type LoggedRoot as NotedRoot,
  /** @deprecated Use `retainedTrees`. */
  retainedTrees as keptTrees
} from './refs/rules/claims.ts'
export {
  /** @deprecated Use `draftProblem`. */
  draftProblem as doubtOf,
  /** @deprecated Use `hasExpectedVoters`. */
  hasExpectedVoters as isPlaced
} from './refs/rules/draft-check.ts'
export {
  /** @deprecated Use `UPLOAD_TOMBSTONE_SEQUENCE`. */
  UPLOAD_TOMBSTONE_SEQUENCE as UPLOAD_ENDED
} from './refs/rules/pin-claims.ts'
export {
  /** @deprecated Use `soleVoterOf`. */
  soleVoterOf as standsAlone
} from './refs/rules/promotion.ts'
export {
  /** @deprecated Use `declinesRetention`. */
  declinesRetention as wantsNothingSpared,
  /** @deprecated Use `isReplacedVersion`. */
  isReplacedVersion as isSpared,
  /** @deprecated Use `REPLACED_RETENTION_MS`. */
  REPLACED_RETENTION_MS as SPARED_MS,
  /** @deprecated Use `replacedVersionLabel`. */
  replacedVersionLabel as sparedLabel,
  /** @deprecated Use `replacedVersionName`. */
  replacedVersionName as sparedName,
  /** @deprecated Use `shouldRetainReplaced`. */
  shouldRetainReplaced as isToSpare
} from './refs/rules/replaced-versions.ts'
export type {
  /** @deprecated Use `SiblingContext`. */
  SiblingContext as SiblingScene
} from './refs/siblings.ts'
export {
  /** @deprecated Use `onlineSlotLearners`. */
  onlineSlotLearners as livingSlotCarriers
} from './refs/table.ts'
export {
  /** @deprecated Nodes no longer use it. */
  lowestReplicas,
  /** @deprecated It misses the loss of blocks that had too few copies. Use the verdict of a status. */
  mayHaveLostBlocks
} from './safety/absent-nodes.ts'
export type {
  /** @deprecated Use `AtRiskKey`. */
  AtRiskKey as DoomedKey
} from './safety/at-risk.ts'
export type {
  /** @deprecated Use `QuotaContext`. */
  QuotaContext as QuotaScene
} from './seats/quota.ts'
export {
  /** @deprecated Use `Attestation`. */
  type Attestation as Vouched,
  /** @deprecated Use `buildVoucher`. */
  buildVoucher as vouchFor,
  /** @deprecated Use `receiveVouchers`. */
  receiveVouchers as hearVouchers
} from './seats/seats.ts'
export {
  /** @deprecated Use `recordFirstReply`. */
  recordFirstReply as answeredAfter,
  /** @deprecated Use `recordHedge`. */
  recordHedge as askedTwice,
  /** @deprecated Use `recordPrimary`. */
  recordPrimary as askedOnce
} from './transfer/hedge.ts'
export {
  /** @deprecated Use `isAtRiskMessage`. */
  isAtRiskMessage as isDoomed,
  /** @deprecated Use `isGc`. */
  isGc as isFreeing
} from './wire.ts'
