/** Exports for Cairn's own packages, scripts and tests. They may change in any version. Browser-safe. */

export { clientOver } from './client.ts'
export { changeCopies } from './copies.ts'
export { withBlockCache } from './download/block-cache.ts'
export type { FetchBlock } from './download/fetch-blocks.ts'
export { linkText } from './encryption/link.ts'
export { seedOf } from './encryption/phrase.ts'
export { digestsFor } from './history/digest-order.ts'
export { statesToCompare } from './history/last-edit.ts'
export { diffTrees } from './history/tree-diff.ts'
export { BACKUP_RECORD, openBackupRecord } from './names/backup-record.ts'
export { leastCopies } from './names/least-copies.ts'
export { isNameEncrypted } from './names/name-encryption.ts'
export { splitOwner } from './names/owners.ts'
export { isLinkPin } from './names/pins.ts'
export { portableTerms } from './names/portable-terms.ts'
export { provenRoot, putFacts, putMetadataOf, withPutOf, writerOf } from './names/put-metadata.ts'
export { removedIfExpired } from './names/read-before-update.ts'
export { titledPin } from './names/resolve.ts'
export { rootsKept } from './names/retained-blocks.ts'
export { checkOptions, type KnownOptions } from './nodes/known-options.ts'
export type { Call, NodeAt, Nodes } from './nodes/nodes.ts'
export { isUncounted } from './nodes/placement.ts'
export {
  copiesByCount,
  copiesByNetwork,
  hasAllCopies,
  type Listing,
  latestBackups
} from './summary/copies.ts'
export { problemLines, withoutCiphertext } from './summary/diagnosis.ts'
export { summarize } from './summary/summary.ts'
export type * from './summary/types.ts'
export { recordedIntervals } from './summary/unscheduled.ts'
export { treeOfRoot } from './upload/bucket-tree.ts'
export type { KnownFile } from './upload/file-digests.ts'
export { inBatches, sendWindowed } from './upload/stages.ts'
export { createUploadWindow, type UploadWindow } from './upload/window.ts'
