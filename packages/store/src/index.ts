/** Block storage: blocks and their claims on one or several disks. */

export { blockBuffers } from '@cairn/blocks/hashing'
export { type Compressed, type Compressor, createCompressor, unpooled } from '@cairn/blocks/node'
export { blockstoreOf } from './blockstore.ts'
export { type CacheChange, type CacheTable, openCacheTable } from './cache-table.ts'
export { levelDb } from './catalog/leveldb.ts'
export { createScratchSet, type ScratchSet } from './catalog/scratch.ts'
export { type CheckedTable, openCheckedTable } from './checked-table.ts'
export * from './contract/claims.ts'
export * from './contract/store.ts'
export type { DiskStore } from './disk.ts'
export type { Disks } from './disks/disks.ts'
export { LAYOUT_NAME } from './disks/startup.ts'
export { exportBlocks, openOffline } from './export.ts'
export { type HeldLock, holdLock } from './lock.ts'
export type { ScrubOptions } from './maintenance/background.ts'
export type { RecoveryProgress } from './maintenance/recover.ts'
export { openStore } from './open.ts'
export { type DisksOptions, openDisks } from './open-disks.ts'
export { createStoreCounters } from './segments/counters.ts'
export { CAPACITY_MIN, dropBallast } from './segments/free-space.ts'
export type { Identity } from './segments/identity.ts'
export { verifiedBlock, verifySoon } from './segments/verify.ts'
export { Watchdog } from './segments/watchdog.ts'
export {
  bytesToReopen,
  damagedTable,
  openSortedTable,
  type SortedTable,
  type TableRow
} from './sorted-table.ts'
export { copyReadableRows } from './table-salvage.ts'
