/** Block storage: blocks and their claims on one or several disks, or in memory. */

export { blockBuffers } from '@cairn/blocks/hashing'
export {
  type Compressed,
  type Compressor,
  compress,
  createCompressor,
  isWorthCompressing,
  unpooled
} from '@cairn/blocks/internal/node'
export { type Blockstore, type BlockstoreOptions, type BlockstorePair, blockstoreOf } from './blockstore.ts'
export { createScratchSet, type ScratchSet } from './catalog/scratch.ts'
export { type CheckedTable, openCheckedTable } from './checked-table.ts'
export * from './contract/claims.ts'
export * from './contract/store.ts'
export * from './deprecated.ts'
export type { DiskStore } from './disk.ts'
export type { DiskSpec } from './disks/attach.ts'
export type { Disks } from './disks/disks.ts'
export { LAYOUT_NAME } from './disks/startup.ts'
export { exportBlocks } from './export.ts'
export { type HeldLock, holdLock } from './lock.ts'
export type { ScrubOptions } from './maintenance/background.ts'
export type { RecoveryProgress } from './maintenance/recover.ts'
export type { ScrubReport } from './maintenance/scrub.ts'
export * from './memory/memory.ts'
export { type OpenOptions, openStore, rebuildStore } from './open.ts'
export { type DisksOptions, openDisks } from './open-disks.ts'
export { createStoreCounters, type StoreCounters } from './segments/counters.ts'
export { CAPACITY_MIN, dropBallast } from './segments/free-space.ts'
export type { Identity } from './segments/identity.ts'
export { syncDirectory } from './segments/sync-directory.ts'
export { matches as matchesKey, verifiedBlock, verifySoon } from './segments/verify.ts'
export { HUNG_AFTER_S, Watchdog } from './segments/watchdog.ts'
