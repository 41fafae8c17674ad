/** The embeddable node: libp2p, the disk and timers carry out the core's decisions. */

export { blockBuffers, exportBlocks, openOffline, verifySoon } from '@cairn/store'
export {
  CREDENTIALS_MAX,
  type CredentialStore,
  type CredentialStoreOptions,
  type CredentialWrite,
  createCredentialStore,
  isInMajority
} from './access/credential-store.ts'
export { createCredentialRegistry } from './access/registry.ts'
export { INLINE_FILE_BYTES_MAX } from './api/files.ts'
export type * from './api/index.ts'
export { toJson } from './base/json.ts'
export { createSemaphore, type Release, type Semaphore, type SemaphoreOptions } from './base/semaphore.ts'
export { VERSION } from './base/version.ts'
export { within } from './base/within.ts'
export { sharedBlocks, treeSize } from './claims/tree-diff.ts'
export { createAccess } from './home/access.ts'
export { ARCHIVE_VERSION, indexPrefixOf, rowsOfSummary, STATE, summaryOf } from './home/archive-format.ts'
export { createPartitions } from './home/archive-partitions.ts'
export { ARCHIVE_FOLDER } from './home/archive-startup.ts'
export { refuseOther } from './home/foreign-files.ts'
export { readHome, savedSettings } from './home/home.ts'
export { verifier } from './home/identity.ts'
export { type Invite, inviteExpiryMs, inviteText, parseInvite } from './home/network.ts'
export { nameOf } from './home/node-names.ts'
export { defaultCapacity } from './home/options.ts'
export { type ArchiveStore, openArchive } from './home/ref-archive.ts'
export { notAmongFriends, replaceIdentity } from './home/replace-identity.ts'
export { inProcessClient } from './in-process/client.ts'
export { siblingPinName } from './names/pin-lookup.ts'
export { replacedMsOf } from './names/replacement-time.ts'
export { createNode } from './node.ts'
export { rebuildHome } from './rebuild.ts'
export { addObject, mayOnlyAdd } from './routes/add-only.ts'
export { uploadOutcome, withCompressionOffer } from './routes/uploads.ts'
export { startLoop, type Timing } from './shell/loop.ts'
