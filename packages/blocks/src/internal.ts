/** Exports for Cairn's own packages, scripts and tests. They may change in any release. Browser-safe. */

export {
  checkAcceptsPlaintext,
  hasBindingSettings,
  hasDeny,
  retainsBindingSettings
} from './bucket/binding-settings.ts'
export { differingKeys } from './bucket/diff.ts'
export { checkReadableObject, isEncryptedByS3, WRAPPED_KEY_HEADER } from './bucket/object.ts'
export { pathClashOf } from './bucket/path-clash.ts'
export { leftOut } from './bucket/paths.ts'
export { SETTINGS_MARK } from './bucket/protection.ts'
export { CLAIM_GROUP_ENTRIES } from './dag/names.ts'
export { descriptionIn } from './dag/unixfs.ts'
export { isPacked } from './encryption/access.ts'
export { type AccessTable, createAccessTable } from './encryption/access-table.ts'
export { NAME_BYTES_MAX as HIDDEN_NAME_BYTES_MAX } from './encryption/label.ts'
export { decryptingLeaves, encryptedFileOver } from './encryption/object-file.ts'
export { spanOf, UNRECORDED_BYTES_MAX } from './encryption/packed-access.ts'
export { createPacker, PACKED_BYTES_LIMIT, type PackerOptions } from './encryption/packer.ts'
export { ENCRYPTED_ROOT_BYTES_MAX } from './encryption/root.ts'
export { createStoredNodes, type StoredDirectories, type StoredNodes } from './encryption/stored-nodes.ts'
export { unwrapSecret, wrapSecret } from './encryption/wrap.ts'
export type {
  FirstStartChoice,
  FirstStartDefaults,
  FirstStartState,
  FirstStartWarning
} from './first-start.ts'
export { createHashIndex } from './memory/hash-index.ts'
export { isDamagedFile } from './salvage/damage.ts'
export { droppedFiles } from './salvage/deleted-files.ts'
export { labelOfTitle, longTitleOf, parseStateTitle, stateTitles } from './text/state-title.ts'
export { zipDateOf } from './text/zip-date.ts'
export { type CarSection, COMPRESSED_CAR_TYPE } from './tree/car.ts'
export type { DirectoryLayout } from './tree/directory.ts'
export { LINK_HEADERS, type LinkTerms, linkRootBlock, readLinkRoot } from './tree/link-root.ts'
