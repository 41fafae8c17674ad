/** Content addressing: UnixFS import and export, CIDs, checksums, CAR and encryption. Browser-safe. */

export { DEFAULT_DIGESTS } from '#digests'
export { digest, loadHash } from '#hash'
export { recordGarbage, setYoung } from '#young'
export type * from './api.ts'
export { untilAborted } from './blockstore/abort.ts'
export {
  type BlockBytes,
  type BlockOperations,
  type Blockstore,
  type BlockstoreCallOptions,
  type BlockstorePair,
  blockstoreOver,
  type Many
} from './blockstore/interface.ts'
export * from './bucket/batch-limits.ts'
export {
  checkAcceptsPlaintext,
  hasBindingSettings,
  hasDeny,
  retainsBindingSettings
} from './bucket/binding-settings.ts'
export {
  applyChanges,
  type Changed,
  emptyBucket,
  type ObjectChange
} from './bucket/change.ts'
export { isDeltaBlock } from './bucket/delta-block.ts'
export { writeAbove, writeBucket } from './bucket/delta-write.ts'
export { differingKeys } from './bucket/diff.ts'
export { createExpirySearch, type ExpiryQuery } from './bucket/expiry-search.ts'
export { type BaseTree, treeOfBase, withoutBase } from './bucket/flatten.ts'
export { hasFolder } from './bucket/folder.ts'
export { type Folder, folderOf } from './bucket/folder-cid.ts'
export { createGroupCommit, fitWithin, type GroupCommit } from './bucket/group-commit.ts'
export { bucketAt } from './bucket/history.ts'
export type * from './bucket/import-types.ts'
export { checkKey, compareKeys, HIDDEN, KEY_BYTES_MAX } from './bucket/keys.ts'
export * from './bucket/lifecycle.ts'
export { findObject, getObject, objectReader } from './bucket/lookup.ts'
export { deletionRecords } from './bucket/lost-ranges.ts'
export {
  checkNotLost,
  checkReadableObject,
  decodeObjectAttributes,
  EMPTY_FILE,
  encodeObjectAttributes,
  NO_ETAG,
  NULL_VERSION,
  OBJECT_ATTRIBUTES_BYTES_MAX,
  type ObjectAttributes,
  type Retention,
  type StoredObject,
  WRAPPED_KEY_HEADER
} from './bucket/object.ts'
export { checkDeletable } from './bucket/object-lock.ts'
export { type Base, bucketOver, isOverBase } from './bucket/overlay.ts'
export { pathClashOf } from './bucket/path-clash.ts'
export { leftOut } from './bucket/paths.ts'
export { createMemoryTables } from './bucket/pending.ts'
export { type Condition, type Settled, settle } from './bucket/preconditions.ts'
export { bucketRulesOf, refFieldsOf } from './bucket/protection.ts'
export { describeKeys, type KeyRange, type UnreadablePart } from './bucket/range.ts'
export {
  listedEntries,
  lostRangesOf,
  type Page,
  type PageOptions,
  pageOf,
  walkObjects
} from './bucket/read.ts'
export { REQUEST_TRAITS } from './bucket/request-traits.ts'
export {
  type Amendment,
  type Applied,
  isConditional,
  isRemoval,
  type RequestedChange,
  type VersionOptions
} from './bucket/rules.ts'
export { promiseTask, retryConflicts, runTask, systemRuntime } from './bucket/runtime.ts'
export { isBucketLeaf } from './bucket/scan.ts'
export * from './bucket/settings.ts'
export { editOf, isStepChange, newStep, STEP_PATTERN, stepOf } from './bucket/step.ts'
export { type BucketSnapshot, type Transaction, transact } from './bucket/transaction.ts'
export {
  type BucketUsage,
  type Counters,
  countersChange,
  countMore,
  decodeCounters,
  NO_USAGE,
  PARTS_PREFIX,
  quotaUsage,
  USAGE_KEY
} from './bucket/usage.ts'
export {
  groupVersions,
  listVersions,
  objectsAt,
  type VersionListOptions,
  viewOfSnapshot
} from './bucket/version-listing.ts'
export {
  type BucketView,
  createVersionId,
  findVersion,
  fingerprintOf,
  impliedRank,
  isVersionId,
  latestVersion,
  type ObjectVersion,
  rankOf,
  VERSION_ID_RANDOM_BYTES,
  VERSIONS_PREFIX
} from './bucket/versions.ts'
export { type Activity, FOLD_KEY, IDLE_MS, paceCommit } from './bucket/write-pace.ts'
export type { Attributes } from './dag/attributes.ts'
export * from './dag/cid.ts'
export { parseDagPath } from './dag/dag-path.ts'
export type { Link } from './dag/dag-pb.ts'
export { idOfCid, textOfCid } from './dag/default-cid.ts'
export { depthFirst, READ_AHEAD_BLOCKS } from './dag/depth-first.ts'
export { hasUnknownCodec, linksOf } from './dag/links.ts'
export type { Entry } from './dag/listing.ts'
export { CLAIM_GROUP_ENTRIES, NESTING_MAX } from './dag/names.ts'
export { FILE_DEPTH_MAX, type ReadOptions, readFile } from './dag/read-file.ts'
export { cidOfLink, descriptionIn, encodeDirectory, readNode, type UnixfsNode } from './dag/unixfs.ts'
export { parseSums } from './digests/checksum-file.ts'
export { formatSum, type Sum } from './digests/checksum-line.ts'
export * from './digests/digests.ts'
export { readRecord } from './digests/read-record.ts'
export * from './digests/record.ts'
export { isPacked, isVersion1 } from './encryption/access.ts'
export { type AccessTable, createAccessTable } from './encryption/access-table.ts'
export { emptyEncryptedBucket, sealBucket } from './encryption/bucket.ts'
export { openRequest, sealRequest } from './encryption/bucket-request.ts'
export {
  accessTo,
  createOpener,
  isEncrypted,
  isLeafFile,
  keptAs,
  linked,
  type Opener,
  openPart
} from './encryption/decrypt-tree.ts'
export { createSealer, type Sealer, type SealerOptions } from './encryption/encrypt-tree.ts'
export { joinEncrypted, sealFile } from './encryption/file.ts'
export { keyFor, SECRET_BYTES } from './encryption/keys.ts'
export {
  HIDDEN_PREFIX,
  hideName,
  NAME_BYTES_MAX as HIDDEN_NAME_BYTES_MAX,
  openLabel,
  openName,
  sealLabel
} from './encryption/label.ts'
export { ciphertextIn } from './encryption/node-ciphertext.ts'
export { decryptingLeaves, encryptedFileOver } from './encryption/object-file.ts'
export { spanOf, UNRECORDED_BYTES_MAX } from './encryption/packed-access.ts'
export { createPacker, PACKED_BYTES_LIMIT, type PackerOptions } from './encryption/packer.ts'
export { ENCRYPTED_ROOT_BYTES_MAX, encryptedRoot } from './encryption/root.ts'
export { createSealQueue } from './encryption/seal-queue.ts'
export { createStoredNodes, type StoredDirectories, type StoredNodes } from './encryption/stored-nodes.ts'
export { unwrapSecret, wrapSecret } from './encryption/wrap.ts'
export type {
  FirstStartChoice,
  FirstStartDefaults,
  FirstStartState,
  FirstStartWarning
} from './first-start.ts'
export { type Buffers, createBuffers } from './memory/buffer-pool.ts'
export { copyInto } from './memory/copy.ts'
export { createHashIndex } from './memory/hash-index.ts'
export { enableV8Tuning, isTestedV8, isV8TuningEnabled } from './memory/v8-opt-in.ts'
export { salvageBucket } from './salvage/bucket.ts'
export {
  type Damage,
  isDamagedFile,
  type Losses,
  type LostKeys,
  type LostObject,
  lossesOfTree,
  noLosses
} from './salvage/damage.ts'
export { droppedFiles } from './salvage/deleted-files.ts'
export type { BucketRemains } from './salvage/index-blocks.ts'
export { isBucketNode } from './salvage/orphans.ts'
export { labelOfTitle, longTitleOf, parseStateTitle, stateTitles } from './text/state-title.ts'
export { decodeText } from './text/text.ts'
export { zipDateOf } from './text/zip-date.ts'
export type { Edited, PathEdit, TrashUpdate } from './trash/edit.ts'
export { encodeTrashEntry, type TrashEntry, trashEntryOf } from './trash/entry.ts'
export type { Restored } from './trash/restore.ts'
export { CAR_ROOTS_MAX, type CarSection, COMPRESSED_CAR_TYPE, carLength, carOf, readCar } from './tree/car.ts'
export { createCdc } from './tree/cdc.ts'
export { type Completeness, completeness } from './tree/completeness.ts'
export { contentSize } from './tree/content-size.ts'
export type { DirectoryLayout, InTree } from './tree/directory.ts'
export {
  DIRECTORY_BYTES_MAX,
  type DirectoryEntry,
  directoryBlocks,
  symlinkBlock,
  type TreeEntry,
  type TreeOptions,
  treeBlocks
} from './tree/directory.ts'
export {
  type ByteSource,
  CHUNK_BYTES,
  type Chunker,
  chunks,
  fileBlocks,
  fileOver,
  isHashed,
  joinFiles,
  type Root,
  type SmallSource,
  type WriteOptions
} from './tree/file.ts'
export { LINK_HEADERS, type LinkTerms, linkRootBlock, readLinkRoot } from './tree/link-root.ts'
export { dagNodes } from './tree/nodes.ts'
export {
  describeRoot,
  readDirectory,
  resolvePath,
  type Stat,
  stat
} from './tree/read.ts'
export { dagBlocks, type WalkEntry, type Walked, walk } from './tree/walk.ts'
