/**
 * Entry point of `cairn-client`: the functions that a user needs, and the types of their signatures.
 * `docs/reference/library.md` lists them. What only Cairn's own packages use belongs in `internal.ts`.
 */

export type {
  Attributes,
  Block,
  BucketQuota,
  BucketUsage,
  ByteSource,
  Damage,
  Digested,
  DigestName,
  Digests,
  Edited,
  Entry,
  HashName,
  ImportFinding,
  ImportProgress,
  ImportRequest,
  ImportSource,
  InTree,
  KeyRange,
  Losses,
  LostKeys,
  LostObject,
  PathEdit,
  Restored,
  Root,
  SmallSource,
  TrashEntry,
  TreeEntry,
  WalkEntry,
  Walked
} from '@cairn/blocks'
export {
  CairnError,
  type CairnErrorOptions,
  type ErrorBody,
  type ErrorCode,
  type FaultKind,
  type Member,
  type MemberMetadata,
  type MemberState,
  type MirrorPhase,
  type OwnerQuota,
  type PeerId,
  type PersonUsage,
  type RefTerms,
  type RefUpdateOptions,
  type SeatProspect,
  type SeatRules
} from '@cairn/core'
export type { Admin, Client, ClientOptions, Content } from './api.ts'
export { createClient } from './client.ts'
export type { Found, WithDigests } from './download/digest-lookup.ts'
export type { GetOptions, Got, Range } from './download/get.ts'
export { type Link, parseLink } from './encryption/link.ts'
export { phraseOf, secretOf } from './encryption/phrase.ts'
export type { Change } from './history/tree-diff.ts'
export type { HistoryEntry, RefHistory, Rollback, RollbackOptions } from './history/types.ts'
export {
  exportKey,
  importKey,
  type NetworkName,
  newSeed,
  type RefKey,
  type RefMemory,
  type RefRank,
  refKey
} from './names/keys.ts'
export type { StateLock, StateLocks } from './names/locks.ts'
export type { MirrorOptions, MirrorPromotion, Mirrors } from './names/mirrors.ts'
export type { OpenedPin, PinListOptions, PinOptions, Pins, PinToAdd, PinToRemove } from './names/pins.ts'
export type { RefListOptions, Replaced, Resolved } from './names/ref-types.ts'
export type {
  Ref,
  RefOptions,
  RefReceiptInfo,
  RefSetOptions,
  RefState,
  Refs,
  RefWithReceipts
} from './names/refs.ts'
export type { Meant } from './names/resolve.ts'
export type { Kept, KeptCopies, KeptLimit } from './names/retained-blocks.ts'
export type { S3Key, S3Keys } from './names/s3.ts'
export type { TreeCache } from './names/tree-cache.ts'
export type { WhatIfOptions } from './names/what-if.ts'
export type { Origins, Token, TokenOptions, Tokens } from './nodes/access.ts'
export type {
  AdmissionCalls,
  Expulsion,
  InviteLimits,
  Revocation,
  RevocationOptions
} from './nodes/admission.ts'
export type { List } from './nodes/list.ts'
export type { EventOptions, ImportOptions } from './nodes/ndjson-calls.ts'
export type { NodeCalls } from './nodes/node-calls.ts'
export type { Fetch, OnWork } from './nodes/nodes.ts'
export type {
  AbsentNode,
  Ack,
  Affected,
  AuditState,
  ClockProblem,
  Connectivity,
  ContentStat,
  DagStatus,
  DamageStatus,
  DiskState,
  DiskStatus,
  Forecast,
  FsckName,
  FsckProblem,
  FsckProgress,
  FsckReport,
  GcResult,
  HeldReceipt,
  Holding,
  LeaseRenewal,
  LeaseRenewalRequest,
  LeaveProgress,
  LendingStatus,
  MemberScrub,
  Mirror,
  NameProblem,
  NameUsage,
  NetworkScrub,
  NodeEvent,
  NodeInfo,
  NodeStatus,
  Outcome,
  Outlook,
  PathCheck,
  PeerInfo,
  Pin,
  Promoted,
  ProofCount,
  ProofProgress,
  ProofResult,
  RenewedOwner,
  Safety,
  ScrubProgress,
  ScrubResult,
  ScrubStatus,
  ShortBlock,
  Signalled,
  Usage,
  UsageReport,
  Verdict,
  WhatIf,
  WorkProgress
} from './nodes/types.ts'
export type { EncryptedTreeInfo, UploadRoot } from './nodes/upload-blocks.ts'
export type {
  Bucket,
  BucketPutOptions,
  BucketPutResult,
  CommonPrefix,
  KeyChange,
  KeyInfo,
  ListOptions,
  Unless,
  WatchOptions
} from './upload/bucket-types.ts'
export type { Expect } from './upload/expect.ts'
export type { OnFile } from './upload/file-digests.ts'
export type { PutOptions, TreeOptions } from './upload/importer.ts'
export type { CreatedLink, LinkOptions } from './upload/link.ts'
export type { WithNaming } from './upload/naming.ts'
export type { Progress, Put, PutResult } from './upload/put.ts'
export type { RefToPoint, RefUpdate } from './upload/set-name.ts'
export type { Shared, ShareOptions } from './upload/share.ts'
export type { Bytes, DirEntry, PathContent, Source } from './upload/source.ts'
export type { DeleteOptions, Trash, TrashPath, TrashWork } from './upload/trash.ts'
export type { RemovedRoots } from './upload/trash-roots.ts'
export type { UploadOptions } from './upload/upload.ts'
